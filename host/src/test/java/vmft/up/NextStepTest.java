package vmft.up;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import vmft.channel.HostAndPort;
import vmft.control.MachineRecord;
import vmft.control.ReplicaReport;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;
import vmft.up.NextStep.End;
import vmft.up.NextStep.Join;
import vmft.up.NextStep.Start;
import vmft.up.NextStep.Wait;
import vmft.up.NextStep.Wish;

class NextStepTest {
  private static final Wish WISH = new Wish("kv", false, false);
  private static final Wish WITH_DISK = new Wish("kv", false, true);
  private static final Wish ANEW = new Wish("kv", true, false);
  private static final Duration LONG = NextStep.LOST;
  private static final MachineRecord RUNS = new MachineRecord(3, "id a:7200", Duration.ZERO);
  private static final MachineRecord SILENT = new MachineRecord(3, "id a:7200", LONG);
  private static final MachineRecord OFF = new MachineRecord(4, MachineRecord.OFF, LONG);

  private static Optional<ReplicaReport> holder(ReplicaState state, boolean protectionOff) {
    ReplicaStatus status =
        new ReplicaStatus(
            state,
            "",
            null,
            false,
            0,
            new ReplicaStatus.Pace(0, 0, 1, 0),
            new ReplicaStatus.Log(0, 0, 0),
            new ReplicaStatus.Pending(0, 0, 0),
            "kv",
            3,
            protectionOff,
            null,
            null,
            ReplicaStatus.Tolerance.NONE);
    return Optional.of(
        new ReplicaReport(
            null, 0, "kv", 1, "a:7200", null, null, false, 0, null, status, null, null));
  }

  private static NextStep silent(Wish wish, MachineRecord record) {
    return NextStep.of(wish, record, Optional.empty());
  }

  @Test
  void startsAMachineThatHasNeverRun() {
    assertThat(silent(WISH, MachineRecord.NONE)).isEqualTo(new Start(1));
  }

  @Test
  void joinsAMachineWithoutABackup() {
    assertThat(NextStep.of(WISH, RUNS, holder(ReplicaState.UNPROTECTED, false)))
        .isEqualTo(new Join(HostAndPort.parse("a:7200")));
    assertThat(NextStep.of(ANEW, RUNS, holder(ReplicaState.UNPROTECTED, false)))
        .isInstanceOf(Join.class);
  }

  @Test
  void isASpareWhileBothPlacesAreTaken() {
    assertThat(NextStep.of(WISH, RUNS, holder(ReplicaState.PRIMARY, false)))
        .isInstanceOfSatisfying(Wait.class, wait -> assertThat(wait.why()).contains("SPARE"));
    assertThat(NextStep.of(WISH, RUNS, holder(ReplicaState.UNPROTECTED, true)))
        .isInstanceOfSatisfying(Wait.class, wait -> assertThat(wait.why()).contains("reprotect"));
  }

  @Test
  void replacesOnlyAMachineThatTheArbiterMissesToo() {
    assertThat(silent(WITH_DISK, RUNS)).isInstanceOf(Wait.class);
    assertThat(silent(ANEW, RUNS)).isInstanceOf(Wait.class);
    assertThat(silent(WITH_DISK, SILENT)).isEqualTo(new Start(4));
  }

  @Test
  void memoryIsNeverReplacedUnasked() {
    assertThat(silent(WISH, SILENT))
        .isInstanceOfSatisfying(Wait.class, wait -> assertThat(wait.why()).contains("--new"));
    assertThat(silent(ANEW, SILENT)).isEqualTo(new Start(4));
  }

  @Test
  void machineThatItsGuestHasSwitchedOffStaysOff() {
    assertThat(silent(WITH_DISK, OFF)).isInstanceOf(End.class);
    assertThat(silent(ANEW, OFF)).isEqualTo(new Start(5));
  }
}
