package vmft.replica;

import java.util.List;
import java.util.Optional;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.core.ByteRange;
import vmft.net.AddressObserver;
import vmft.protocol.LiveProtocol;
import vmft.replay.MachineSnapshot;
import vmft.replay.Recorder;
import vmft.replay.ReplayableMachine;
import vmft.store.ConsoleTail;

/** Takes the snapshots for a joining backup, and sends them while the guest runs on. */
final class SnapshotSender {
  private final LiveReplica live;
  private final ReplicaPorts ports;
  private final LiveProtocol protocol;
  private final Recorder recorder;
  private final AddressObserver address;

  /** What a joining backup has not been sent yet; null if there is nothing. */
  private MachineSnapshot snapshot;

  /** Number of the last snapshot for a joining backup. */
  private int snapshotNumber;

  SnapshotSender(
      LiveReplica live, LiveProtocol protocol, Recorder recorder, AddressObserver address) {
    this.live = live;
    this.ports = live.ports;
    this.protocol = protocol;
    this.recorder = recorder;
    this.address = address;
  }

  /**
   * Sends the next part of the snapshot between two runs of the guest, so that the transfer takes
   * only a share of its time.
   *
   * @return whether there is more to send at once
   */
  boolean sendPart() {
    Optional<ReplicaId> channel = protocol.snapshotChannel();
    if (channel.isEmpty()) { // perhaps the next backup has said Hello already
      dropSnapshot();
      live.disk().onNoUpgrade();
    }
    if (snapshot == null || !snapshot.isReady() || !ports.channelWritable(channel.orElseThrow())) {
      return false;
    }
    byte[] part;
    try {
      part = snapshot.nextPart();
    } catch (IllegalStateException e) { // the machine runs on without this backup
      dropSnapshot();
      ports.closeChannel(channel.orElseThrow(), e.getMessage());
      return false;
    }
    if (part == null) {
      dropSnapshot();
      return false;
    }
    protocol.onSnapshotPart(part);
    return true;
  }

  private void dropSnapshot() {
    if (snapshot != null) {
      snapshot.close();
      snapshot = null;
    }
  }

  void takeSnapshot(boolean onlyChanges) {
    ReplayableMachine machine = live.machine;
    ports.tether().onJoin();
    dropSnapshot();
    recorder.startDigests(protocol.digests(), machine.count());
    int since = onlyChanges ? snapshotNumber : 0;
    MachineSnapshot taken;
    List<ByteRange> changedOnDisk = List.of();
    if (protocol.isUpgrading()) {
      changedOnDisk = live.disk().onUpgradeSnapshot();
      recorder.recordDigest(machine); // acknowledgements name a snapshot by its place in the log
      taken = machine.snapshotForUpgrade(since);
    } else {
      taken = live.snapshotAtCheckpoint(since);
    }
    snapshotNumber = taken.number();
    snapshot = ports.readAhead(taken);
    ConsoleTail console = live.consoleTail();
    protocol.onSnapshotTaken(
        new Message.Snapshot(
            protocol.logEnd(),
            machine.count(),
            recorder.guestTicks(),
            live.at().consoleTaken(),
            console.written(),
            address.announcement().orElse(new byte[0]),
            console.newest(ports.consoleOutput().length),
            changedOnDisk),
        live.milestones.now);
  }
}
