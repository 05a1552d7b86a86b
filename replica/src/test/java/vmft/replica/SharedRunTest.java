package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Welcome;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaState;
import vmft.replay.ScriptedMachine;
import vmft.store.Store;
import vmft.store.StoreFolder;
import vmft.store.StoreLimits;

/** The guest's blocks play the threads that use the replica while the guest runs. */
class SharedRunTest {
  private static final long MS = 1_000_000;
  private static final MachineIdentity IDENTITY =
      new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);

  private final ScriptedMachine machine = new ScriptedMachine().withDisk(Use.SEPARATE);
  private final RecordedPorts ports = new RecordedPorts();
  private LiveReplica replica;

  private void protectAndPrint() {
    ports.canShareRuns = true;
    replica =
        LiveStart.powerOn(machine, entry -> {})
            .elected(true, IDENTITY, "", ProtocolSettings.defaults(), ports, 0);
    turn(0);
    replica.onMessage(ReplicaId.NONE, new Welcome(), 0);
    acknowledge(LogPosition.START, 0);
    turn(0);
    assertThat(replica.state()).isEqualTo(ReplicaState.PRIMARY);
    machine.prints(10, "first").prints(10, "second").prints(10, "third");
    turn(MS);
    turn(2 * MS);
    ports.sent.clear();
    turn(3 * MS);
    assertThat(ports.sent).as("the guest's thread leaves the batch to others").isEmpty();
  }

  @Test
  void outputLeavesWithinOneRun() {
    protectAndPrint();
    machine.block(
        10,
        running -> {
          assertThat(replica.duringRun(3 * MS + 1)).as("the next call").isEqualTo(4 * MS + 1);
          assertThat(ports.transmitted).isEmpty();
          acknowledge(((Batch) ports.sent.get(0)).end(), 3 * MS + 2);
          assertThat(replica.needsTurn(3 * MS + 2)).isFalse();
          assertThat(ports.transmitted).hasSize(3);
          assertThat(replica.duringRun(8 * MS)).as("the run ends in time").isEqualTo(8 * MS);
        });
    turn(3 * MS);
    assertThat(ports.transmitted).hasSize(3);
  }

  @Test
  void wrongAcknowledgementStopsTheRunAndReleasesNothing() {
    protectAndPrint();
    machine.block(
        10,
        running -> {
          acknowledge(new LogPosition(1000), 3 * MS + 1);
          assertThat(replica.needsTurn(3 * MS + 1)).isTrue();
          assertThat(replica.duringRun(3 * MS + 2)).isEqualTo(3 * MS + 2);
          running.print("more");
        });
    turn(3 * MS);
    assertThat(replica.state()).isEqualTo(ReplicaState.CLAIMING_TO_STAY_LIVE);
    assertThat(ports.transmitted).isEmpty();
  }

  /** A recovery would run up to a later count, and miss the clock reads on its way. */
  @Test
  void storeLearnsNoCountFromWithinARun(@TempDir Path folder) {
    AtomicLong cuts = new AtomicLong();
    Store.Worker resting = job -> {};
    Store store =
        Store.create(
            new Store.Parts(
                new StoreFolder(folder),
                Optional.empty(),
                "release",
                IDENTITY,
                "guest",
                StoreLimits.of(Duration.ZERO, 1),
                resting,
                resting,
                resting,
                cuts::incrementAndGet, // each cut notes the time
                () -> 0));
    ports.durability = new Durability(() -> store, Durability.Timing.DEFAULT);
    ports.durability.continueWith(store, false);
    protectAndPrint();
    long before = cuts.get();
    machine.readsClock(5).block(5, running -> replica.onStore(2_000 * MS));

    turn(3 * MS);

    assertThat(machine.answers()).hasSize(1);
    assertThat(cuts).hasValue(before);
  }

  private void turn(long now) {
    machine.stopAfter(10);
    var unused = replica.turn(now);
  }

  private void acknowledge(LogPosition end, long now) {
    replica.onMessage(ReplicaId.NONE, new Acknowledgement(end, 0, true), now);
  }
}
