package vmft.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import vmft.control.MachineReport;
import vmft.control.ReplicaReport;
import vmft.event.Event;
import vmft.picture.PictureData;
import vmft.picture.PictureData.Machine;
import vmft.picture.PictureData.Moment;
import vmft.picture.PictureData.Replica;
import vmft.picture.PictureData.Step;
import vmft.picture.PictureData.Takeover;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/** What the page shows of running machines. */
final class LivePicture {
  private LivePicture() {}

  static PictureData of(List<MachineHistory> machines, Optional<Votes> votes, boolean good) {
    String title = !good ? "✕ NOT PROTECTED" : machines.isEmpty() ? "vmft" : "✓ protected";
    List<String> stopped =
        machines.stream().filter(MachineHistory::isStopped).map(MachineHistory::name).toList();
    Map<String, String> architectures = new TreeMap<>();
    machines.forEach(it -> it.architecture().ifPresent(own -> architectures.put(it.name(), own)));
    return new PictureData(
        System.currentTimeMillis(),
        title,
        machines.stream().map(LivePicture::machine).toList(),
        votes
            .map(it ->
                new PictureData.Overview(
                    it.hosts(), stopped, it.answers() ? null : it.unknown(), architectures))
            .orElse(null));
  }

  private static Machine machine(MachineHistory machine) {
    List<ReplicaReport> replicas = machine.last().map(MachineReport::replicas).orElse(List.of());
    return new Machine(
        machine.name(),
        machine.isProtected(),
        machine.headline(),
        pair(machine, replicas),
        machine.samples(),
        machine.events().stream()
            .map(it -> new Moment(it.millis(), it.kind().toString(), it.text()))
            .toList(),
        replicas.stream()
            .filter(it -> it.status().state().isLive() && it.takeover() != null)
            .findFirst()
            .map(it -> takeover(it, machine.movedFrom(), machine.hostOf(it)))
            .orElse(null),
        null,
        null);
  }

  private static List<Replica> pair(MachineHistory machine, List<ReplicaReport> replicas) {
    List<Replica> pair = new ArrayList<>();
    if (replicas.size() == 1 && replicas.get(0).status().state() == ReplicaState.BACKUP) {
      // The live replica has not answered yet, but its backup hears it.
      pair.add(new Replica(machine.hostOfPrimary(replicas.get(0)), "live", null, null));
    }
    for (int i = 0; i < replicas.size(); i++) {
      pair.add(
          replica(replicas.get(i), machine.hostOf(replicas.get(i)), i == 0 && !machine.isSilent()));
    }
    return pair;
  }

  /**
   * @param first whether this replica knows most. Another one that calls itself live has lost the
   *     machine, and does not know it.
   */
  private static Replica replica(ReplicaReport replica, String host, boolean first) {
    ReplicaStatus status = replica.status();
    boolean live = status.state().isLive();
    return new Replica(
        host,
        !live ? "backup" : first ? "live" : "lost",
        status.count(),
        live ? status.pending().heldOutputs() : null);
  }

  /** The last message of the other replica is the best guess of when it failed. */
  private static Takeover takeover(ReplicaReport live, String from, String to) {
    List<Event> events = live.takeover().stream().filter(Objects::nonNull).toList();
    if (events.isEmpty()) {
      return null;
    }
    long died = events.get(0).atMicros();
    return new Takeover(
        from,
        to,
        died / 1e3,
        (events.getLast().atMicros() - died) / 1e3,
        events.stream()
            .flatMap(
                it -> it.step().map(what -> new Step((it.atMicros() - died) / 1e3, what)).stream())
            .toList(),
        null);
  }
}
