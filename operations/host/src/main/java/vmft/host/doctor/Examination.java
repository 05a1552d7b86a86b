package vmft.host.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import vmft.core.Daemon;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.host.doctor.Examiner.Question;
import vmft.json.Json;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.LinkProbe;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/** Lets every host open test ports, and then try those of all others. */
public final class Examination {
  /** A host needs up to 20 s for another one behind a firewall that drops packets. */
  private static final Duration PATIENCE = TimeLimit.ofSeconds(25);

  private final ArbiterGroup group;
  private final LinkProbe probe;
  private final Map<String, String> silent = new ConcurrentSkipListMap<>();

  private Examination(ArbiterGroup group, LinkProbe probe) {
    this.group = group;
    this.probe = probe;
  }

  /** Takes about a second, and up to a minute if hosts do not answer. */
  public static Diagnosis of(Hosts hosts, TlsSettings tls) {
    try (LinkProbe probe = new LinkProbe(tls, PATIENCE)) {
      return new Examination(ArbiterGroup.of(hosts), probe).run();
    }
  }

  private Diagnosis run() {
    Set<String> answering = ofAnswering(this::greet).keySet();
    Map<String, Diagnosis.Clock> clocks = ofAnswering(this::clock);
    Question open = new Question(true, Set.of(), Map.of());
    Question reach =
        new Question(false, answering, ofAnswering(it -> ask(it, open).map(HostReport::ports)));
    return new Diagnosis(ofAnswering(it -> ask(it, reach)), clocks, silent);
  }

  private Optional<HostReport> greet(Member host) {
    return switch (Examiner.connect(host)) {
      case NOTHING ->
          giveUp(
              host,
              "the name %s does not resolve here; add it to /etc/hosts".formatted(host.host()));
      case NAME ->
          giveUp(
              host,
              Program.named(
                      "no connection to %s; start vmft.service or ./vmft host there, or open that port in the firewall")
                  .formatted(host.address()));
      default -> ask(host, new Question(false, Set.of(), Map.of()));
    };
  }

  /** The connection is open by now, so the answer comes quickly. */
  private Optional<Diagnosis.Clock> clock(Member host) {
    long before = System.currentTimeMillis();
    return ask(host, new Question(false, Set.of(), Map.of()))
        .map(it ->
            new Diagnosis.Clock(it.millis() - System.currentTimeMillis(), it.millis() - before));
  }

  private Optional<HostReport> ask(Member host, Question question) {
    try {
      byte[] answer = probe.examine(group, host, Json.line(question).getBytes(UTF_8));
      return Json.read(new String(answer, UTF_8), HostReport.class)
          .or(() -> giveUp(host, "its answer cannot be read; install the same release there"));
    } catch (LinkProbe.Declined e) {
      return giveUp(
          host,
          "it declines this check (%.200s); free its ports 7200-7299 and 7500-7699 if other programs use them"
              .formatted(HostReport.printable(e.getMessage())));
    } catch (IOException e) {
      return giveUp(
          host,
          "%s takes connections, but does not answer (%s); check its load, its clock, its certificate, and the MTU on the way"
              .formatted(host.address(), e.getMessage()));
    }
  }

  private Optional<HostReport> giveUp(Member host, String why) {
    silent.put(host.id(), why);
    return Optional.empty();
  }

  private <T> Map<String, T> ofAnswering(Function<Member, Optional<T>> question) {
    Map<String, T> answers = new TreeMap<>();
    atOnce(group.members().stream().filter(it -> !silent.containsKey(it.id())).toList(), question)
        .forEach((host, answer) -> answer.ifPresent(it -> answers.put(host, it)));
    return answers;
  }

  /** Gives each host a thread, because a silent one costs seconds. */
  static <T> Map<String, T> atOnce(List<Member> hosts, Function<Member, T> task) {
    Map<String, CompletableFuture<T>> started = new TreeMap<>();
    for (Member host : hosts) {
      started.put(
          host.id(),
          CompletableFuture.supplyAsync(
              () -> task.apply(host), it -> Daemon.start("examination", it)));
    }
    Map<String, T> results = new TreeMap<>();
    started.forEach((host, result) -> results.put(host, result.join()));
    return results;
  }
}
