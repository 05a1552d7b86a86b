package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Welcome;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.protocol.Objection;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaState;
import vmft.replay.ReplayableMachine;
import vmft.replay.ScriptedMachine;
import vmft.store.Store;
import vmft.store.StoreFolder;
import vmft.store.StoreLimits;

/** The guest's blocks play the threads that use the replica while the guest runs. */
class SharedRunTest {
  private static final long MS = 1_000_000;
  private static final MachineIdentity IDENTITY =
      new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);

  private ScriptedMachine machine = new ScriptedMachine().withDisk(Use.SEPARATE);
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
    replica.onDiskOpened(0);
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

  @Test
  void everyCallToTheMachineThrowsDuringASharedRun() {
    GuardedMachine guarded = new GuardedMachine(machine);
    guarded.beginSharedRun();
    for (Method method : ReplayableMachine.class.getMethods()) {
      Object[] arguments =
          Stream.of(method.getParameterTypes())
              .map(type -> Array.get(Array.newInstance(type, 1), 0))
              .toArray();
      if (!method.getName().equals("requestStop")) {
        assertThatThrownBy(() -> method.invoke(guarded, arguments), "%s", method)
            .hasRootCauseMessage("machine used during a shared run: from=0");
      }
    }
  }

  /** A read of more than 64 KiB reaches the guest in several turns, with runs between them. */
  @Test
  void writeIsReleasedDuringARunWhileAReadIsHalfDelivered() {
    machine = new ScriptedMachine().withDisk(Use.SHARED_BACKUP_READS);
    protectAndPrint();
    DiskRequest read = machine.ask(DiskRequest.Operation.READ, 0, 4096);
    replica.disk().submitNew();
    replica.record(new LogEntry.DiskData(machine.count(), read.number(), 0, new byte[512]));
    DiskRequest elsewhere = machine.ask(DiskRequest.Operation.WRITE, 8192, 512);
    DiskRequest overlapping = machine.ask(DiskRequest.Operation.WRITE, 512, 512);
    assertThat(ports.takeSubmitted()).containsExactly(read.number());
    machine.block(
        10,
        running -> {
          replica.disk().release(elsewhere);
          replica.disk().release(overlapping);
        });
    turn(3 * MS);
    assertThat(ports.takeSubmitted()).containsExactly(elsewhere.number());
  }

  @Test
  void resetIsConfirmedOnlyOnceTheBackupHasIt() {
    protectAndPrint();
    List<Optional<Objection>> answers = new ArrayList<>();
    LogPosition before = replica.logEnd();
    replica.reset(answers::add);
    machine.plain(10).plain(10).plain(10);
    turn(4 * MS);
    replica.reset(answers::add);
    acknowledge(before, 5 * MS);
    turn(20 * MS);
    assertThat(machine.applied()).filteredOn(LogEntry.Control.class::isInstance).hasSize(1);
    assertThat(answers).isEmpty();

    acknowledge(replica.logEnd(), 21 * MS);
    turn(21 * MS);
    assertThat(answers).containsExactly(Optional.empty(), Optional.empty());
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
    var _ = replica.turn(now);
  }

  private void acknowledge(LogPosition end, long now) {
    replica.onMessage(ReplicaId.NONE, new Acknowledgement(end, 0, true), now);
  }
}
