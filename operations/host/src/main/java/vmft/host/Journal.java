package vmft.host;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Watch;

/**
 * One line for each change of a machine, and for each host that falls silent or returns, from the
 * reads that a host makes anyway. Not thread-safe.
 */
final class Journal {
  /** Each machine as the lines so far describe it. */
  private final Map<String, MachineRecord> told = new HashMap<>();

  private final Map<String, Watch> watches = new HashMap<>();

  /** The time since which the reads contradict what the lines so far say about each host. */
  private final Map<String, Long> differsSince = new HashMap<>();

  private final Set<String> toldSilent = new HashSet<>();

  /**
   * @param nanos the monotonic time of the read
   */
  List<String> changesIn(Fleet fleet, long nanos) {
    told.keySet().retainAll(fleet.machines().keySet());
    watches.keySet().retainAll(fleet.machines().keySet());
    List<String> lines = changesOfHosts(fleet, nanos);
    for (MachineRecord now : fleet.machines().values()) {
      Watch watch = watches.computeIfAbsent(now.name(), name -> new Watch());
      if (watch.onRead(now, nanos, nanos).state() != now.state()) {
        continue; // after an outage of the arbiter, every machine looks lost for a moment
      }
      MachineRecord before = told.getOrDefault(now.name(), MachineRecord.unknown(now.name()));
      told.put(now.name(), now);
      if (before.hasReplica()
          && now.hasReplica()
          && !before.holder().replica().equals(now.holder().replica())) {
        lines.add(
            "%s %s on %s%s."
                .formatted(
                    now.name(),
                    now.wasBooted() ? "was booted again" : "continues",
                    now.holder().host(),
                    now.holder().host().equals(before.holder().host())
                        ? ""
                        : ", after it had run on " + before.holder().host()));
      }
      boolean removedLongAgo =
          now.state() == MachineState.REMOVED && before.state() == MachineState.UNKNOWN;
      if (!state(now).equals(state(before)) && !removedLongAgo) {
        lines.add("%s %s.".formatted(now.name(), state(now)));
      }
    }
    return lines;
  }

  /**
   * Returns the lines for hosts whose change has lasted. For a moment, an outage of the arbiter
   * makes hosts look dead, and a new leader makes them look alive.
   */
  private List<String> changesOfHosts(Fleet fleet, long nanos) {
    differsSince.keySet().removeIf(host -> fleet.host(host).isEmpty());
    toldSilent.removeIf(host -> fleet.host(host).isEmpty());
    List<String> lines = new ArrayList<>();
    for (HostRecord host : fleet.hosts()) {
      String name = host.name();
      boolean silent = host.facts().isPresent() && !fleet.isUp(name);
      if (silent == toldSilent.contains(name)) {
        differsSince.remove(name);
      } else if (nanos - differsSince.computeIfAbsent(name, it -> nanos)
          >= HostFacts.DEAD.toNanos()) {
        differsSince.remove(name);
        if (!toldSilent.remove(name)) {
          toldSilent.add(name);
        }
        lines.add("The host %s is %s.".formatted(name, silent ? "silent" : "back"));
      }
    }
    return lines;
  }

  private static String state(MachineRecord machine) {
    return switch (machine.state()) {
      case RUNNING ->
          "runs on %s, %s"
              .formatted(
                  machine.holder().host(),
                  machine.backups().isEmpty()
                      ? "without a backup"
                      : "with a backup on " + String.join(" and ", machine.backupHosts()));
      case LOST -> "has lost its replicas";
      case BOOTING -> "waits for its boot";
      case SAVED -> "is saved on " + machine.holder().host();
      case OFF -> "is off";
      case REPLACING -> "is being replaced";
      case REMOVED -> "was removed";
      case UNKNOWN, UNDESCRIBED, UNCLAIMED -> "has no complete record";
    };
  }
}
