package vmft.host.commands;

import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import vmft.core.Program;
import vmft.host.decisions.Health;
import vmft.host.files.Neighbours;
import vmft.host.records.Finding;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.HostRecord;
import vmft.host.volume.DamageLog;

/** What status says about the damage that hosts have found. */
public final class RecentFindings {
  private static final int SHOWN_OF_HOST = 3;

  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm");

  private RecentFindings() {}

  /** Asks the hosts that have found anything lately. Returns lines, by the machine's name. */
  public static Map<String, List<String>> of(Neighbours neighbours, List<Checkup> checkups) {
    Fleet fleet = neighbours.fleet().get();
    long now = System.currentTimeMillis();
    Map<String, List<String>> lines = new TreeMap<>();
    Set<String> damaged = new HashSet<>();
    for (HostRecord host : fleet.hosts()) {
      if (now - host.disk().map(HostDisk::foundMillis).orElse(0L) >= Finding.RECENT.toMillis()) {
        continue;
      }
      List<Finding> all = new ArrayList<>();
      List<String> failure = new ArrayList<>();
      try {
        all.addAll(neighbours.findings(host.name()));
      } catch (IOException e) {
        failure.add(
            "%s has found damage, but which is UNKNOWN: %s".formatted(host.name(), e.getMessage()));
      }
      all.removeIf(it -> !it.isRecent(now));
      all.stream()
          .filter(it -> it.kind() == Finding.Kind.DAMAGED)
          .forEach(it -> damaged.add(it.machine()));
      for (String name : fleet.names()) {
        List<String> own = lines.computeIfAbsent(name, it -> new ArrayList<>());
        own.addAll(failure);
        own.addAll(
            lines(host.name(), all.stream().filter(it -> it.machine().equals(name)).toList()));
      }
    }
    for (Checkup checkup : checkups) {
      String name = checkup.machine().name();
      // A known damaged block would end the protection. So if the machine is protected, its
      // replicas no longer know of the damage that was found.
      if (damaged.contains(name) && checkup.health().level() == Health.Level.PROTECTED) {
        lines
            .get(name)
            .add(
                Program.named(
                        "Its replicas know of no damaged block now. To check: ./vmft disk verify ")
                    + name);
      }
    }
    return lines;
  }

  private static List<String> lines(String host, List<Finding> findings) {
    int hidden = Math.max(0, findings.size() - SHOWN_OF_HOST);
    List<String> lines = new ArrayList<>();
    if (hidden > 0) {
      lines.add(
          "%s has %d earlier findings in its file %s.".formatted(host, hidden, DamageLog.FILE));
    }
    for (Finding it : findings.subList(hidden, findings.size())) {
      String time = TIME.format(Instant.ofEpochMilli(it.millis()).atZone(ZoneId.systemDefault()));
      lines.add(time + ": " + it.sentence(host));
    }
    return lines;
  }
}
