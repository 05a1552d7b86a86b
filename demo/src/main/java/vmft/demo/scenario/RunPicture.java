package vmft.demo.scenario;

import static vmft.demo.scenario.Demo.text;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.event.Event;
import vmft.picture.PictureData.Machine;
import vmft.picture.PictureData.Moment;
import vmft.picture.PictureData.Replica;
import vmft.picture.PictureData.Sample;
import vmft.picture.PictureData.Step;
import vmft.picture.PictureData.Takeover;
import vmft.replica.ReplicaStatus;

/** What a run looked like, from the reports of the replicas and the answers that clients got. */
final class RunPicture {
  /** More points than this are not visible in a chart. */
  private static final int MAX_SAMPLES = 300;

  /** More answers than this are not visible beside a timeline. */
  private static final int MAX_ANSWERS = 1000;

  private final Incident incident;
  private final Pair pair;

  /** Microseconds since 1970, in order. */
  private final long[] answers;

  RunPicture(Incident incident, Pair pair, AnswerTimes answers) {
    this.incident = incident;
    this.pair = pair;
    this.answers = answers.since(Long.MIN_VALUE).map(incident::toMicros).toArray();
  }

  /** The machine after one fault. */
  Machine machine(Proof proof, double longestPauseMillis) throws IOException {
    String claim =
        text(
            "%s; nothing was lost, and clients waited at most %.2f s at the failure.",
            incident.fault().outcome(), longestPauseMillis / 1e3);
    return machine(claim, List.of(), takeover(), proof);
  }

  /** The machine after several failures. */
  Machine machine(String claim, List<Moment> failures, Proof proof) throws IOException {
    return machine(claim + "; nothing was lost.", failures, null, proof);
  }

  private Machine machine(String claim, List<Moment> events, Takeover takeover, Proof proof)
      throws IOException {

    return new Machine(
        pair.folder().getFileName().toString(),
        null,
        proof
            .failure()
            .map(check -> "NOT PROVED: " + check.claim() + ".")
            .orElse(claim.substring(0, 1).toUpperCase(Locale.ROOT) + claim.substring(1)),
        replicas(),
        samples(),
        events,
        takeover,
        new vmft.picture.PictureData.Proof(proof.passed(), proof.checks()),
        null);
  }

  private List<Replica> replicas() {
    VmftProcess live = incident.survivor();
    VmftProcess other = live == pair.primary() ? pair.backup() : pair.primary();
    return List.of(replica(live, "live"), replica(other, pair.isProtected() ? "backup" : "lost"));
  }

  private static Replica replica(VmftProcess process, String role) {
    Long instructions = process.status().map(ReplicaStatus::count).orElse(null);
    return new Replica(process.name(), role, instructions, null);
  }

  private Takeover takeover() {
    List<Step> steps =
        incident.timeline().stream()
            .map(step -> new Step(step.millis(), step.who() + " " + step.what()))
            .toList();
    double last = steps.getLast().at();
    double width = Math.max(0.1, last / MAX_ANSWERS);
    List<Double> near =
        Arrays.stream(answers)
            .mapToDouble(at -> (at - incident.atMicros()) / 1e3)
            .filter(at -> at >= -last && at <= last)
            .map(at -> Math.round(Math.rint(at / width) * width * 10) / 10.0)
            .distinct()
            .boxed()
            .toList();
    return new Takeover(
        incident.tookOver() ? incident.loser().name() : null,
        incident.tookOver() ? incident.survivor().name() : null,
        incident.atMicros() / 1e3,
        incident.tookOver() ? incident.millisToLive() : null,
        steps,
        near);
  }

  /** What happened while clients worked. */
  private List<Sample> samples() throws IOException {
    List<Sample> samples = new ArrayList<>();
    if (answers.length == 0) {
      return samples;
    }
    long width = (answers[answers.length - 1] - answers[0]) / MAX_SAMPLES;
    Event before = null;
    for (Event report : reports()) {
      if (before == null) {
        before = report;
      } else if (report.atMicros() - before.atMicros() >= width
          && report.status().term() >= before.status().term()) {
        // A lower term comes from an old primary that does not know yet that it has lost.
        samples.add(sample(before, report));
        before = report;
      }
    }
    return samples;
  }

  /** What live replicas reported while clients worked, in order. */
  private List<Event> reports() throws IOException {
    List<Event> reports = new ArrayList<>();
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(pair.folder(), "{primary,backup}*.events")) {
      for (Path file : files) {
        try (Stream<String> lines = Files.lines(file)) {
          lines
              .flatMap(line -> Event.parse(line).stream())
              .filter(event -> event.atMicros() >= answers[0])
              .filter(event -> event.atMicros() <= answers[answers.length - 1])
              .filter(event -> event.status() != null && event.status().state().isLive())
              .forEach(reports::add);
        }
      }
    }
    reports.sort(Comparator.comparingLong(Event::atMicros));
    return reports;
  }

  private Sample sample(Event before, Event after) {
    double seconds = (after.atMicros() - before.atMicros()) / 1e6;
    ReplicaStatus old = before.status();
    ReplicaStatus status = after.status();
    boolean sameReplica = old.term() == status.term();
    return new Sample(
        after.atMicros() / 1000,
        sameReplica ? (status.count() - old.count()) / seconds : null,
        sameReplica ? (status.log().entries() - old.log().entries()) / seconds : null,
        null,
        (answersUntil(after.atMicros()) - answersUntil(before.atMicros())) / seconds,
        status.isProtected() ? status.pace().holdNanos() / 1e3 : null,
        status.isProtected() ? status.pace().lagNanos() / 1e3 : null);
  }

  private int answersUntil(long micros) {
    int at = Arrays.binarySearch(answers, micros);
    return at < 0 ? -at - 1 : at;
  }
}
