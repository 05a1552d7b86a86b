package vmft.host.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.host.doctor.HostReport.Link;
import vmft.host.doctor.HostReport.Step;
import vmft.host.records.Fleet;

/** Judges what an {@link Examination} has found. All maps have the names of hosts as their keys. */
public final class Diagnosis {
  /** A guest's date follows the host of its primary, so it would jump by the difference. */
  private static final long MAX_SKEW_MILLIS = 1000;

  /**
   * The least free memory, and the least free disk space, that a host needs. It is enough for one
   * replica of a small Linux.
   */
  private static final long MIN_ROOM_MIB = 512;

  private static final long MIN_WITNESS_ROOM_MIB = 64;

  private final Map<String, HostReport> reports;
  private final Map<String, Clock> clocks;
  private final Map<String, String> silent;

  /** The bounds of how far a host's clock is ahead of this computer's. */
  record Clock(long leastMillis, long mostMillis) {}

  /** A topic is unknown if it has no problem, but some hosts could not be asked. */
  public enum Verdict {
    OK,
    UNKNOWN,
    PROBLEM
  }

  /** One line for the operator. */
  public record Line(Verdict verdict, String topic, String text) {}

  /**
   * @param silent why each of the other hosts has sent no report
   */
  Diagnosis(
      Map<String, HostReport> reports, Map<String, Clock> clocks, Map<String, String> silent) {
    this.reports = new TreeMap<>(reports);
    this.clocks = new TreeMap<>(clocks);
    this.silent = new TreeMap<>(silent);
  }

  public List<Line> lines() {
    return Stream.of(
            topic("hosts", String.join(", ", reports.keySet()) + " answer", hosts()),
            topic(
                "names",
                "each host finds the others",
                links(
                    it -> it.reached() == Step.NOTHING,
                    "%s cannot resolve the name of %s; add it to /etc/hosts on %1$s")),
            topic(
                "ports",
                "open in both directions; one port of each range was tried",
                links(
                    it -> !it.closed().isEmpty(),
                    "%s does not reach %s at %s; open 7200-7302 and 7500-7699 for TCP, and 7200-7299 for UDP")),
            topic(
                "packets",
                "full packets pass wherever the arbiter's port is open",
                links(
                    it -> it.reached() == Step.CONNECTION,
                    "%s connects to %s, but a full packet gets no answer; check the MTU of both, and of tunnels between them")),
            topic("clocks", "no difference of more than a second was found", clocks()),
            topic("versions", "all hosts run the same release", versions()),
            topic("room", "each host has free memory and disk space", room()))
        .flatMap(List::stream)
        .toList();
  }

  /** Whether each host could take each machine; empty without machines. */
  public static List<Line> spares(Fleet fleet) {
    List<Line> problems = new ArrayList<>();
    for (String name : fleet.names()) {
      for (String complaint : fleet.complaints(fleet.machine(name))) {
        problems.add(new Line(Verdict.PROBLEM, "spares", "for %s, %s".formatted(name, complaint)));
      }
    }
    return problems.isEmpty() && !fleet.names().isEmpty()
        ? List.of(new Line(Verdict.OK, "spares", "no host that is up refuses a machine"))
        : problems;
  }

  private List<Line> topic(String topic, String ifWell, List<String> problems) {
    if (!problems.isEmpty()) {
      return problems.stream().map(it -> new Line(Verdict.PROBLEM, topic, it)).toList();
    }
    return List.of(
        silent.isEmpty()
            ? new Line(Verdict.OK, topic, ifWell)
            : new Line(
                Verdict.UNKNOWN, topic, "not checked for " + String.join(", ", silent.keySet())));
  }

  private List<String> hosts() {
    List<String> problems = new ArrayList<>();
    silent.forEach((host, why) -> problems.add(host + ": " + why));
    if (reports.size() + silent.size() < 3) {
      problems.add(Program.named("a takeover needs three hosts; to add one: ./vmft host invite"));
    }
    reports.forEach((host, report) ->
        reports.keySet().stream()
            .filter(other -> !other.equals(host) && !report.links().containsKey(other))
            .forEach(other ->
                problems.add(
                    "%s does not have %s in its list of hosts; see the logs of both"
                        .formatted(host, other))));
    return problems;
  }

  /**
   * @param format gets both hosts, and the closed ports
   */
  private List<String> links(Predicate<Link> isBad, String format) {
    List<String> problems = new ArrayList<>();
    reports.forEach((from, report) -> {
      for (String to : reports.keySet()) {
        Link link = report.links().get(to);
        if (link != null && isBad.test(link)) {
          problems.add(format.formatted(from, to, String.join(", ", link.closed())));
        }
      }
    });
    return problems;
  }

  /** A slow answer widens the bounds, and so raises no alarm. */
  private List<String> clocks() {
    List<String> problems = new ArrayList<>();
    clocks.forEach((ahead, fast) ->
        clocks.forEach((behind, slow) -> {
          long millis = fast.leastMillis - slow.mostMillis;
          if (millis > MAX_SKEW_MILLIS) {
            problems.add(
                "%s is %d s ahead of %s, so a guest's date jumps at a takeover; turn NTP on"
                    .formatted(ahead, Math.round(millis / 1e3), behind));
          }
        }));
    return problems;
  }

  private List<String> versions() {
    if (reports.values().stream().map(HostReport::version).distinct().count() <= 1) {
      return List.of();
    }
    return List.of(
        reports.entrySet().stream()
            .map(it -> it.getKey() + " runs " + it.getValue().version())
            .collect(Collectors.joining(", ", "", "; finish the upgrade, host by host")));
  }

  private List<String> room() {
    List<String> problems = new ArrayList<>();
    reports.forEach((host, report) -> {
      long needed = report.witness() ? MIN_WITNESS_ROOM_MIB : MIN_ROOM_MIB;
      if (Math.min(report.memoryMiB(), report.diskMiB()) < needed) {
        problems.add(
            "%s has %d MiB of memory and %d MiB of disk left; free at least %d MiB of each"
                .formatted(host, report.memoryMiB(), report.diskMiB(), needed));
      }
    });
    return problems;
  }
}
