package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Welcome;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.RemoteDisk.Use;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.LogEntry.WallClockSet;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replay.ScriptedMachine;
import vmft.snapshot.Checkpoint;

class LiveReplicaTest {
  private static final long SECOND = 1_000_000_000;
  private static final MachineIdentity IDENTITY =
      new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);

  private final RecordedPorts ports = new RecordedPorts();
  private final List<LogEntry> log = new ArrayList<>();

  /** Examples are the flush after a write, and the next part of a large read. */
  @Test
  void requestThatFollowsFromAnAnswerLeavesBeforeGuestRunsOn() {
    List<DiskRequest> submitted = new ArrayList<>();
    ScriptedMachine machine =
        new ScriptedMachine()
            .withDisk(Use.SHARED)
            .block(1, guest -> guest.ask(Operation.READ, 0, 0))
            .waits(1)
            .block(1, guest -> submitted.addAll(ports.takeRequests()))
            .waits(1);
    LiveReplica replica =
        LiveStart.powerOn(machine, entry -> {}).unprotected(0, DigestSchedule.OFF, ports, 0);
    replica.turn(1);
    assertThat(ports.takeRequests()).hasSize(1);
    machine.afterEvent = guest -> guest.ask(Operation.FLUSH, 0, 0);
    replica.onInput(new Input.DiskAnswered(DiskAnswer.done(0)));
    replica.turn(2);
    replica.turn(3);
    assertThat(submitted).extracting(DiskRequest::operation).containsExactly(Operation.FLUSH);
  }

  /** The disk still belongs to another machine, so its server would refuse the backup. */
  @Test
  void machineStaysUntilItsDiskIsOpen() {
    LiveReplica replica = primary();
    replica.handOver(obstacle -> {});
    replica.turn(5);
    assertThat(replica.state()).isEqualTo(ReplicaState.PRIMARY);
    replica.onDiskOpened(6);
    replica.turn(7);
    DiskRequest flush = ports.takeRequests().get(0);
    replica.onInput(new Input.DiskAnswered(DiskAnswer.done(flush.number())));
    replica.turn(8);
    assertThat(replica.state()).isEqualTo(ReplicaState.HANDING_OVER);
  }

  /** The flush that precedes other hand-overs would never be answered. */
  @Test
  void machineLeavesAHostThatHasLostTheDisk() {
    LiveReplica replica = primary();
    replica.onDiskOpened(5);
    ports.diskReachable = false;
    for (int tenths = 1; tenths < 405; tenths++) {
      assertThat(replica.state()).isIn(ReplicaState.PRIMARY, ReplicaState.HANDING_OVER);
      long now = tenths * 100_000_000L;
      replica.onMessage(ReplicaId.NONE, new Acknowledgement(LogPosition.START, 1, true), now);
      replica.turn(now);
    }
    assertThat(replica.state()).isEqualTo(ReplicaState.HANDING_OVER);
  }

  /** The guest has not started, so the backup can start it where the disk is. */
  @Test
  void machineThatNeverReachedItsDiskIsLeftToTheBackup() {
    LiveReplica replica = primary();
    ports.diskReachable = false;
    for (int tenths = 1; tenths < 405; tenths++) {
      long now = tenths * 100_000_000L;
      replica.onMessage(ReplicaId.NONE, new Acknowledgement(LogPosition.START, 1, true), now);
      replica.turn(now);
    }
    assertThat(replica.state()).isEqualTo(ReplicaState.HALTED);
    assertThat(replica.reason()).isEqualTo("only the backup reaches the disk");
  }

  @Test
  void acknowledgementWakesOnlyAPrimaryWhoseGuestIsHeldBack() {
    LiveReplica replica = primary();
    replica.onDiskOpened(5);
    for (long now = 6; replica.turn(now) <= now; now++) {}
    assertThat(replica.needsTurn(10)).isFalse();

    ports.channelWritable = false;
    replica.turn(11);
    assertThat(replica.needsTurn(12)).isTrue();
  }

  @Test
  void realTimeClockSkipsTheTimeInWhichMachineWasStopped() {
    long guestTicks = 7 * SECOND / GuestClock.NANOS_PER_TICK;
    ports.wallClock = 60 * SECOND;
    LiveReplica replica =
        new LiveStart(
                new ScriptedMachine().withDisk(Use.SEPARATE).waits(1),
                new Checkpoint(0, guestTicks, 0),
                log::add)
            .elected(false, IDENTITY, "", ProtocolSettings.defaults(), ports, 0);
    replica.turn(100);
    replica.turn(SECOND);
    assertThat(log).containsExactly(new WallClockSet(0, 53 * SECOND));
  }

  @Test
  void realTimeClockFollowsTheHostOnceTheyDifferNoticeably() {
    ScriptedMachine machine = new ScriptedMachine().withDisk(Use.SEPARATE).waits(1);
    LiveReplica replica =
        LiveStart.powerOn(machine, log::add).unprotected(60 * SECOND, DigestSchedule.OFF, ports, 0);
    for (long millis : new long[] {60_010, 60_030, 60_040, 59_100, 50_000}) {
      ports.wallClock = millis * 1_000_000;
      replica.turn(100);
    }
    assertThat(log)
        .extracting(entry -> ((WallClockSet) entry).epochNanos() / 1_000_000)
        .containsExactly(60_030L, 50_000L);
  }

  @Test
  void backupThatCannotReplayTheClockIsRefusedWithTheWayUp() {
    LiveReplica replica = primary(new Welcome(0, false));
    assertThat(replica.state()).isEqualTo(ReplicaState.HALTED);
    assertThat(replica.status(5).reason()).endsWith("upgrade all hosts to 1.3 first");
  }

  private LiveReplica primary() {
    return primary(new Welcome());
  }

  private LiveReplica primary(Welcome welcome) {
    ScriptedMachine machine = new ScriptedMachine().withDisk(Use.SHARED).waits(1);
    LiveReplica replica =
        LiveStart.powerOn(machine, log::add)
            .elected(true, IDENTITY, "", ProtocolSettings.defaults(), ports, 0);
    replica.turn(1);
    replica.onMessage(ReplicaId.NONE, welcome, 2);
    replica.onMessage(ReplicaId.NONE, new Acknowledgement(LogPosition.START, 0, true), 3);
    replica.turn(4);
    return replica;
  }

  @Test
  void operatorLearnsWhyGuestsDeviceStopped() {
    ScriptedMachine machine = new ScriptedMachine().withDisk(Use.SHARED);
    machine.block(1, guest -> guest.note("virtio disk stopped")).waits(1);
    LiveReplica replica =
        LiveStart.powerOn(machine, entry -> {}).unprotected(0, DigestSchedule.OFF, ports, 0);
    replica.turn(1);
    assertThat(ports.milestones)
        .containsExactly(new Milestone(Milestone.Kind.DEVICE_STOPPED, 1, "virtio disk stopped"));
  }
}
