package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import vmft.device.disk.RemoteDisk.Use;
import vmft.engine.GuestClock;
import vmft.log.MarkSink;
import vmft.replay.DigestSchedule;
import vmft.replay.ScriptedMachine;

class SlowHostTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final ScriptedMachine machine = new ScriptedMachine().withDisk(Use.SHARED);
  private final RecordedPorts ports = new RecordedPorts();

  @Test
  void guestWithoutBackupStandsStillUntilHostKeepsUp() {
    LiveReplica replica =
        LiveStart.powerOn(machine, entry -> {}).unprotected(0, DigestSchedule.OFF, ports, 0);
    ports.keepsUp = false;
    assertThat(replica.turn(SECOND)).isBetween(SECOND + 1, SECOND + SECOND / 10);
    assertThat(machine.count()).isZero();
    ports.keepsUp = true;
    machine.stopAfter(100);
    replica.turn(2 * SECOND);
    assertThat(machine.count()).isPositive();
  }

  /** A guest with a periodic timer would otherwise begin with an interrupt for each missed tick. */
  @Test
  void guestTimeStartsWhenGuestMayFirstRun() {
    List<Long> times = new ArrayList<>();
    ports.marks =
        new MarkSink() {
          @Override
          public void clock(long count, long ticks) {
            times.add(ticks);
          }
        };
    LiveReplica replica =
        LiveStart.powerOn(machine, entry -> {}).unprotected(0, DigestSchedule.OFF, ports, 0);
    ports.keepsUp = false;
    replica.turn(SECOND);
    ports.keepsUp = true;
    machine.stopAfter(100_000_000);
    replica.turn(8 * SECOND);
    machine.stopAfter(100);
    replica.turn(9 * SECOND);
    assertThat(times).containsExactly(0L, SECOND / GuestClock.NANOS_PER_TICK);
  }
}
