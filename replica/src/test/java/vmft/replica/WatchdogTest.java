package vmft.replica;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.OutputKind;
import vmft.replay.Output;
import vmft.replica.Watchdog.Cure;
import vmft.replica.Watchdog.Death;
import vmft.replica.Watchdog.Kind;

class WatchdogTest implements Watchdog.Guest, Watchdog.Listener {
  private static final long MS = 1_000_000;
  private static final String PANIC =
      "[ 5.1] ---[ end Kernel panic - not syncing: out of luck ]---\r\n";
  private static final byte[] REPORT = {1};

  private final List<Death> deaths = new ArrayList<>();
  private final List<Command> commands = new ArrayList<>();
  private final StringBuilder console = new StringBuilder();
  private Watchdog watchdog = watchdog(Cure.RESET, Kind.LINUX);
  private long now = -5000 * MS;
  private long count;
  private long diskRequests;
  private boolean free = true;
  private boolean idle;
  private boolean inKernel = true;
  private long instructionsPerMilli = 500_000;

  private Watchdog watchdog(Cure cure, Kind kind) {
    return new Watchdog(
        new Watchdog.Rules(cure, kind, it -> it.length == 1, this, Watchdog.Scale.REAL),
        () -> console.toString().getBytes(US_ASCII));
  }

  private void pass(double seconds) {
    for (int turn = 0; turn < seconds * 100; turn++) {
      now += 10 * MS;
      count += free && !idle && !watchdog.holdsGuest() ? 10 * instructionsPerMilli : 0;
      watchdog
          .onTurn(this, now)
          .ifPresent(it -> {
            commands.add(it);
            watchdog.onCommand(it, now);
          });
    }
  }

  private void print(String text) {
    console.append(text);
    send(OutputKind.CONSOLE, text.getBytes(US_ASCII));
  }

  private void send(OutputKind kind, byte[] data) {
    watchdog.onOutput(new Output(count, kind, data));
  }

  /** An IPv4 frame with a header of 20 bytes for TCP, and this much data. */
  private static byte[] frame(int protocol, int payload) {
    String ip = "4500%04x0000000040%02x0000".formatted(40 + payload, protocol) + "00".repeat(8);
    return HexFormat.of()
        .parseHex(
            "00".repeat(12) + "0800" + ip + "00".repeat(12) + "50" + "00".repeat(7 + payload));
  }

  @Test
  void panicIsResetAfterAPauseThatGrowsUntilTheGuestIsStable() {
    for (int death = 0; death < 9; death++) {
      print("a line\r\n" + PANIC);
      pass(150);
    }
    pass(600);
    print(PANIC);
    pass(3);

    assertThat(deaths)
        .map(it -> it.pause() / 1000 / MS)
        .containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 64L, 120L, 120L, 1L);
    assertThat(commands).hasSize(10).containsOnly(Command.RESET);
    assertThat(deaths.get(0).cause()).isEqualTo("its kernel has panicked: out of luck");
    assertThat(deaths.get(0).lastLines()).containsExactly("a line", PANIC.strip());
  }

  @Test
  void panicOfAnOlderKernelEndsInASecondLine() {
    print(
        "[ 9.1] ---[ end Kernel panic - not syncing: Attempted to kill init!\r\n[ 9.1]  ]---\r\n");
    pass(3);

    assertThat(deaths)
        .map(Watchdog.Death::cause)
        .containsExactly("its kernel has panicked: Attempted to kill init!");
  }

  @Test
  void replicaThatTakesOverFindsAnEarlierPanicAlthoughClientsKeepTrying() {
    console.append(PANIC);
    for (int segment = 0; segment < 30; segment++) {
      pass(0.1);
      send(OutputKind.FRAME, frame(6, 1)); // its kernel still repeats data
    }
    assertThat(commands).containsExactly(Command.RESET);
  }

  @Test
  void programThatPrintsAPanicIsNone() {
    for (Runnable sign :
        List.<Runnable>of(
            () -> idle = true,
            () -> inKernel = false,
            () -> send(OutputKind.FRAME, REPORT),
            () -> print("$ "))) {
      print(PANIC);
      pass(0.5);
      sign.run();
      pass(0.1);
      idle = false;
      inKernel = true;
      pass(10);
    }
    assertThat(deaths).isEmpty();
  }

  @Test
  void keptGuestNeedsNoTurnUntilAnOperatorResetsIt() {
    watchdog = watchdog(Cure.KEEP, Kind.LINUX);
    print(PANIC);
    pass(1000);
    assertThat(deaths).hasSize(1);
    assertThat(commands).isEmpty();
    assertThat(watchdog.nextDeadline()).isEqualTo(Long.MAX_VALUE);

    watchdog.onCommand(Command.RESET, now);
    assertThat(watchdog.holdsGuest()).isFalse();
  }

  @Test
  void onlyAGuestThatHasReportedCanFallSilent() {
    idle = true;
    pass(1000);
    send(OutputKind.FRAME, REPORT);
    pass(59);
    assertThat(deaths).isEmpty();
    pass(3);
    assertThat(commands).containsExactly(Command.RESET);

    pass(170);
    assertThat(deaths).as("a boot takes longer").hasSize(1);
    pass(15);
    assertThat(deaths).hasSize(2);
  }

  @Test
  void supervisorThatHasHungBeforeATakeoverIsFound() {
    watchdog = watchdog(Cure.RESET, Kind.SERVICES);
    idle = true;
    pass(179);
    assertThat(deaths).isEmpty();
    pass(3);
    assertThat(commands).containsExactly(Command.RESET);
  }

  @Test
  void onlyLinuxIsRevivedAfterACrash() {
    assertThat(watchdog(Cure.RESET, Kind.OTHER).onCrash("triple fault", now)).isFalse();
    assertThat(watchdog(Cure.KEEP, Kind.LINUX).onCrash("triple fault", now)).isFalse();
    assertThat(watchdog.onCrash("triple fault", now)).isTrue();
    assertThat(watchdog.holdsGuest()).isTrue();
    pass(1.1);
    assertThat(deaths).map(Death::cause).containsExactly("it has crashed: triple fault");
    assertThat(commands).containsExactly(Command.RESET);
  }

  @Test
  void timeThatTheGuestWasNotGivenIsNoSilence() {
    send(OutputKind.FRAME, REPORT);
    free = false; // its disk stalls, or its pair is paused
    pass(600);
    free = true;
    instructionsPerMilli = 5000; // its host is starved
    pass(600);
    idle = true;
    now += 3_600_000 * MS; // its process is frozen
    pass(10);
    assertThat(deaths).isEmpty();
    pass(30);
    assertThat(deaths).hasSize(1);
  }

  @Test
  void diskAndAnswersSpareASilentGuestButHandshakesDoNot() {
    send(OutputKind.FRAME, REPORT);
    for (int round = 0; round < 6; round++) {
      pass(40);
      if (round % 3 == 0) {
        diskRequests++;
      } else {
        send(OutputKind.FRAME, round % 3 == 1 ? frame(6, 1) : frame(17, 0));
      }
    }
    assertThat(deaths).isEmpty();
    pass(40);
    send(OutputKind.FRAME, frame(6, 0));
    pass(25);
    assertThat(deaths).hasSize(1);
  }

  @Override
  public long count() {
    return count;
  }

  @Override
  public long diskRequestsMade() {
    return diskRequests;
  }

  @Override
  public boolean wasFree() {
    return free;
  }

  @Override
  public boolean isIdle() {
    return idle;
  }

  @Override
  public boolean runsKernel() {
    return inKernel;
  }

  @Override
  public void onDeath(Death death) {
    deaths.add(death);
  }

  @Override
  public void onRevival() {}
}
