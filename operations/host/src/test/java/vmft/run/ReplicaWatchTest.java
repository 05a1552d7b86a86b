package vmft.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.protocol.ReplicaState.HALTED;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.event.Event;
import vmft.image.BadImageException;
import vmft.image.GuestImage;
import vmft.json.Json;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.protocol.HaltCause;
import vmft.protocol.Roster;
import vmft.replica.Milestone;
import vmft.replica.Milestone.Kind;
import vmft.replica.ReplicaStatus;
import vmft.riscv64.boot.RiscvImages;
import vmft.setup.TestGuests;

/** What users read about their machine while it runs and when it ends. */
class ReplicaWatchTest {
  private static final MachineConfig CONFIG = MachineConfig.DEFAULT.withMemoryMiB(4);
  private static final long SECOND = 1_000_000_000;

  /** {@code li a0, 1; jr zero}: address 0 has neither code nor a trap handler. */
  private static final String JUMPS_NOWHERE = "1305100067000000";

  private final List<Event> events = new ArrayList<>();

  @Test
  void takeoverIsOneLine() {
    takeOver(new ReplicaWatch(events::add, false, false));
    assertThat(details())
        .containsExactly("TAKEN OVER after 0.5 s. This is now the only copy: NOT PROTECTED.");
  }

  @Test
  void lossOfTheBackupIsNoTakeover() {
    ReplicaWatch watch = new ReplicaWatch(events::add, false, false);
    watch.accept(new Milestone(Kind.SUSPECTED, SECOND, "no message for 1000 ms"));
    watch.accept(new Milestone(Kind.LIVE, 2 * SECOND, "won the next term"));
    watch.close();
    assertThat(details())
        .first()
        .isEqualTo("NOT PROTECTED: the backup is gone. This is now the only copy.");
  }

  @Test
  void lossOfTheNextBackupAfterATakeoverIsNoTakeover() {
    ReplicaWatch watch = new ReplicaWatch(events::add, false, false);
    watch.accept(new Milestone(Kind.LAST_MESSAGE, SECOND, ""));
    watch.accept(new Milestone(Kind.LIVE, 2 * SECOND, "won the next term"));
    watch.accept(new Milestone(Kind.LIVE, 60 * SECOND, "won the next term"));
    watch.close();

    assertThat(details()).last().asString().startsWith("NOT PROTECTED: the backup is gone.");
  }

  @Test
  void verboseOutputHasEveryStep() {
    takeOver(new ReplicaWatch(events::add, false, true));
    assertThat(events)
        .extracting(Event::name)
        .containsExactly("LAST_MESSAGE", "SUSPECTED", "LIVE", Event.NOTE);
  }

  @Test
  void programsGetTheStepsOnly() {
    takeOver(new ReplicaWatch(events::add, true, false));
    assertThat(events).extracting(Event::name).containsExactly("LAST_MESSAGE", "SUSPECTED", "LIVE");
  }

  @Test
  void longTestAndSetOutageIsReportedOnce() {
    ReplicaWatch watch = new ReplicaWatch(events::add, false, false);
    watch.accept(new Milestone(Kind.CLAIM_UNANSWERED, 1, ""));
    watch.accept(new Milestone(Kind.CLAIM_UNANSWERED, 2, ""));
    watch.close();
    assertThat(details()).singleElement().asString().startsWith("PAUSED: ");
  }

  @Test
  void deadGuestIsExplainedWithItsRegisters() throws BadImageException {
    try (Machine machine = machine()) {
      while (!machine.poweredOff()) {
        machine.run(1000);
      }
      ReplicaWatch.reportPowerOff(machine, events::add);
      assertThat(machine.exitCode()).isEqualTo(1);
      assertThat(events).extracting(Event::name).containsOnly(Event.NOTE);
      assertThat(details()).first().asString().contains("dead", "cause 1");
      assertThat(details())
          .anyMatch(line -> line.contains("machine mode  after 2 instructions"))
          .anyMatch(line -> line.contains("a0   0000000000000001"));
    }
  }

  @Test
  void orderlyPowerOffIsSilent() throws BadImageException {
    try (Machine machine = machine()) {
      machine.apply(new Control(0, Command.POWER_OFF));
      ReplicaWatch.reportPowerOff(machine, events::add);
      assertThat(machine.exitCode()).isZero();
      assertThat(events).isEmpty();
    }
  }

  @Test
  void causeOfAHaltChoosesFailureAndMessage() {
    assertThatThrownBy(() -> reportHalt(HaltCause.DIVERGED))
        .isInstanceOfSatisfying(
            VmftException.class, e -> assertThat(e.failure()).isEqualTo(Failure.DIVERGED));
    assertThat(reportHalt(HaltCause.REPLACED)).contains("the backup has taken over");
    assertThat(reportHalt(HaltCause.PRIMARY_STAYS_LIVE)).contains("the primary is still running");
    assertThat(reportHalt(HaltCause.FAULT)).isEqualTo("STOPPED: why");
  }

  private String reportHalt(HaltCause cause) {
    ReplicaStatus end =
        new ReplicaStatus(
            HALTED,
            "why",
            cause,
            false,
            1,
            null,
            null,
            null,
            null,
            "kv",
            1,
            false,
            null,
            null,
            ReplicaStatus.Tolerance.NONE,
            Roster.UNKNOWN);
    assertThat(Json.line(end)).doesNotContain("haltCause");
    ReplicaWatch.reportEnd(end, null, false, events::add);
    return events.remove(0).detail();
  }

  private static void takeOver(ReplicaWatch watch) {
    watch.accept(new Milestone(Kind.LAST_MESSAGE, SECOND, ""));
    watch.accept(new Milestone(Kind.SUSPECTED, SECOND * 14 / 10, "no message for 400 ms"));
    watch.accept(new Milestone(Kind.LIVE, SECOND * 15 / 10, "replayed every entry received"));
    watch.close();
  }

  private List<String> details() {
    return events.stream().map(Event::detail).toList();
  }

  private static Machine machine() throws BadImageException {
    byte[] code = HexFormat.of().parseHex(JUMPS_NOWHERE);
    GuestImage image = RiscvImages.parse("by hand", code, CONFIG.imageRange());
    return new Machine(CONFIG, image, TestGuests.ENGINE);
  }
}
