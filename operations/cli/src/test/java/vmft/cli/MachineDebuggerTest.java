package vmft.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.core.Daemon;
import vmft.core.FreePorts;
import vmft.debug.Gdb;
import vmft.setup.TestGuests;

/** A real gdb debugs a running machine, as in a student's first exercise. */
@Tag("slow")
class MachineDebuggerTest {
  private final StringWriter err = new StringWriter();

  @TempDir private Path folder;

  private int exitCode;

  private Path console() {
    return folder.resolve("console");
  }

  /** Returns what gdb prints, once the machine has ended and its trace has been replayed. */
  private String debug(String guest, String... commands) throws Exception {
    Path image = TestGuests.path(guest);
    Path trace = folder.resolve("trace");
    int port = FreePorts.next();
    CompletableFuture<Integer> machine =
        CompletableFuture.supplyAsync(
            () ->
                vmft(
                    "run",
                    "" + image,
                    "--gdb=" + port,
                    "--stopped",
                    "--console=" + console(),
                    "--trace=" + trace),
            Daemon.executor("test"));

    String output = Gdb.run(image, port, List.of(commands));

    exitCode = machine.get(30, TimeUnit.SECONDS);
    assertThat(vmft("replay", "" + trace)).as("%s%s", output, err).isZero();
    return output;
  }

  @Test
  void gdbStartsGuestAndGoesBack() throws Exception {
    String output =
        debug(
            "hello",
            "monitor when",
            "break main",
            "continue",
            "stepi",
            "reverse-stepi",
            "delete",
            "break power_off",
            "continue",
            "watch *(long *) &tick_count",
            "reverse-continue",
            "detach");

    assertThat(output)
        .contains("count 0, guest time")
        .containsPattern("Breakpoint 1, .* in main")
        .containsPattern("Breakpoint 2, .* in power_off")
        .containsPattern("Old value = \\d+\\s+New value = \\d+\\s.* in on_tick");
    assertThat(exitCode).isZero();
    assertThat(Files.readString(console())).endsWith("hello: done\n");
  }

  /** The machine has long printed more, and the UART still collects the line. */
  @Test
  void consoleStandsWhereGdbDoesAlsoIfThatKillsTheMachine() throws Exception {
    String output = debug("hello", "break print", "ignore 1 1", "continue", "finish", "kill");

    assertThat(output).contains("killed");
    assertThat(Files.readString(console())).endsWith("one hart\ntick 1\n");
  }

  /** Ctrl-A X ends the machine while gdb is connected. */
  @Test
  void whatGdbHasNotSeenNeverLeaves() throws Exception {
    Path image = TestGuests.path("hello");
    int port = FreePorts.next();
    Process machine =
        new ProcessBuilder(
                JavaCommand.of(
                    List.of(),
                    List.of(
                        "run",
                        "" + image,
                        "--interactive",
                        "--gdb=" + port,
                        "--stopped",
                        "--console=" + console())))
            .redirectErrorStream(true)
            .start();
    try {
      Gdb.run(
          image,
          port,
          List.of(
              "break print",
              "ignore 1 1",
              "continue",
              "finish",
              "shell printf '\\001x' >/proc/%d/fd/0".formatted(machine.pid()),
              "shell timeout 30 tail -s 0.1 --pid=%d -f /dev/null".formatted(machine.pid())));

      assertThat(machine.waitFor(30, TimeUnit.SECONDS)).isTrue();
      assertThat(machine.exitValue()).isZero();
      assertThat(Files.readString(console())).endsWith("one hart\ntick 1\n");
    } finally {
      machine.destroyForcibly();
    }
  }

  @Test
  void machineStandsForTheNextGdbAndResumedOneCanBeChanged() throws Exception {
    Path image = TestGuests.path("hello");
    Path trace = folder.resolve("trace");
    assertThat(vmft("run", "" + image, "--trace=" + trace, "--console=/dev/null")).isZero();
    int port = FreePorts.next();
    CompletableFuture<Integer> machine =
        CompletableFuture.supplyAsync(
            () ->
                vmft(
                    "run",
                    "--from=" + trace,
                    "--at=100",
                    "--gdb=" + port,
                    "--stopped",
                    "--console=" + console()),
            Daemon.executor("test"));

    Gdb.run(image, port, List.of("break power_off", "continue", "disconnect"));
    String output =
        Gdb.run(image, port, List.of("reverse-stepi", "stepi", "set var $a0 = 7", "detach"));

    assertThat(output).contains("in power_off");
    assertThat(machine.get(30, TimeUnit.SECONDS)).isEqualTo(7);
  }

  /** MIT's grader begins like this. The copy is created only when the guest stops. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientThatBeginsWithContinueCanGoBack(boolean interrupts) throws Exception {
    Path image = Files.copy(TestGuests.path("hello"), folder.resolve("kernel"));
    int port = FreePorts.next();
    CompletableFuture<Integer> machine =
        CompletableFuture.supplyAsync(
            () -> vmft("run", "" + image, "--gdb=" + port, "--stopped", "--console=" + console()),
            Daemon.executor("test"));

    try (Socket gdb = connect(port, machine)) {
      Files.delete(image); // the copy must not need the file, which make may replace
      if (interrupts) {
        assertThat(answerTo(gdb, "$c#63\003")).startsWith("T02");
      }
      assertThat(answerTo(gdb, "$c#63")).contains("replaylog:end");
      assertThat(answerTo(gdb, "$bc#c5")).contains("replaylog:begin");
      assertThat(answerTo(gdb, "$D#44")).isEqualTo("OK");
    }

    assertThat(machine.get(30, TimeUnit.SECONDS)).isZero();
    assertThat(Files.readString(console())).containsOnlyOnce("hello: done\n");
  }

  private static Socket connect(int port, CompletableFuture<Integer> machine) throws Exception {
    while (true) {
      try {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(30_000);
        return socket;
      } catch (ConnectException e) {
        assertThat(machine).isNotDone();
        TimeUnit.MILLISECONDS.sleep(10);
      }
    }
  }

  /** Skips acknowledgements, and packets with text for gdb's user. */
  private static String answerTo(Socket gdb, String bytes) throws IOException {
    gdb.getOutputStream().write(bytes.getBytes(US_ASCII));
    Scanner answers = new Scanner(gdb.getInputStream(), US_ASCII);
    assertThat(answers.findWithinHorizon("\\$(OK|[^O#][^#]*)#..", 0)).isNotNull();
    return answers.match().group(1);
  }

  @Test
  void startThatFailsReplacesNoFile() throws Exception {
    Path image = Files.copy(TestGuests.path("hello"), folder.resolve("kernel"));
    Path disk = Files.write(folder.resolve("disk"), new byte[4096]);
    Path trace = Files.writeString(folder.resolve("trace"), "old");
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(vmft("run", "" + image, "--trace=" + trace, "--gdb=" + taken.getLocalPort()))
          .isEqualTo(2);
    }
    try (FileChannel other = OutputFiles.lockTrace(trace)) {
      assertThat(vmft("run", "" + image, "--trace=" + trace)).isEqualTo(2);
    }
    assertThat(vmft("run", "" + image, "--trace=" + image)).isEqualTo(2);
    assertThat(vmft("run", "" + image, "--disk=" + disk + ",mode=rw", "--console=" + disk))
        .isEqualTo(2);

    assertThat(err.toString())
        .contains("another machine records", "--console would replace the file of --disk");
    assertThat(trace).hasContent("old");
    assertThat(image).hasSameBinaryContentAs(TestGuests.path("hello"));
    assertThat(disk).hasBinaryContent(new byte[4096]);
  }

  @Test
  void machineWaitsAtItsEndAndThenExits() throws Exception {
    String output =
        debug(
            "hello",
            "break power_off",
            "continue",
            "set var $a0 = 7",
            "continue",
            "reverse-stepi",
            "backtrace",
            "continue",
            "continue");

    assertThat(output)
        .contains("powered off with exit code 7", "in power_off", "exited with code 07");
    assertThat(exitCode).isEqualTo(7);
  }

  @Test
  void callsAndChangesInThePastAreRecorded() throws Exception {
    String output =
        debug(
            "hello",
            "load",
            "tbreak power_off",
            "continue",
            "print (long) ticks() >= 10",
            "call (void) uart_put('!')",
            "tbreak ticks_start",
            "reverse-continue",
            "set var *(long *) &tick_count = 1000",
            "stepi",
            "reverse-stepi",
            "print *(long *) &tick_count",
            "detach");

    assertThat(output).contains("Start address", "$1 = 1", "$2 = 1000");
    assertThat(Files.readString(console()))
        .containsPattern("(?s)hello: done\n!tick 1\n.*hello: done\n$");
  }

  @Test
  void gdbSeesControlRegistersDevicesAndTheMonitor() throws Exception {
    String output =
        debug(
            "privileged-paging",
            "tbreak main",
            "continue",
            "set var $pmpaddr3 = 0x12345",
            "stepi",
            "print/x $pmpaddr3",
            "x/bx 0x10000005",
            "x/wx 0x10001000",
            "x/wx 0x100000",
            "monitor xp /2wx 0x10001000",
            "monitor info registers",
            "monitor info mem",
            "monitor quit");

    assertThat(output)
        .contains(
            "$1 = 0x12345", ":\t0x60", ":\t0x74726976", "Cannot access memory at address 0x100000")
        .contains(
            "0000000010001000: 0x74726976 0x00000002",
            " mhartid  0000000000000000",
            "No translation");
  }

  private int vmft(String... arguments) {
    PrintWriter out = new PrintWriter(err, true);
    return Main.commandLineFor(arguments).setOut(out).setErr(out).execute(arguments);
  }
}
