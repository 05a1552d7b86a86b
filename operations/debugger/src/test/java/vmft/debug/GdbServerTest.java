package vmft.debug;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;
import vmft.inspect.Recordings;
import vmft.replay.DigestSchedule;
import vmft.setup.TestGuests;
import vmft.testing.HostileInput;
import vmft.trace.TraceReader;

/** A real gdb looks at a recording. */
@Tag("slow")
class GdbServerTest {
  @TempDir private Path folder;

  /** gdb expects a watchpoint of amd64 to stop after the access. */
  @Test
  @EnabledOnOs(architectures = "amd64")
  void gdbKnowsTheRegistersAndWatchpointsOfAmd64() throws Exception {
    String output =
        look(
            "hello-amd64",
            "monitor when",
            "break *print_all",
            "continue",
            "print $eflags",
            "print/x {$ftag, $fctrl, $mxcsr, $cr3 != 0, $ymm15.v8_int32[7]}",
            "set var $first = $pc",
            "delete",
            "awatch -l *(long *) ($sp - 8)",
            "continue",
            "print $pc - $first",
            "reverse-continue",
            "print $pc - $first",
            "monitor info mem",
            "delete",
            "continue",
            "reverse-continue",
            "monitor when",
            "detach");
    assertThat(output)
        .containsPattern("(?s)(count 0, guest time \\S+ s).*\\1")
        .containsSubsequence("Breakpoint 1, ", "$1 = [ ", "$2 = {0xffff, 0x37f, 0x1f80, 0x1, 0x0}")
        .containsPattern("\\$3 = [12]\n")
        .contains("$4 = 0", "0000000000000000-0000000100000000 0000000100000000 -rw");
  }

  @Test
  void gdbMovesForwardsAndBackwards() throws Exception {
    String output =
        look(
            "hello",
            "print $pc",
            "break main",
            "continue",
            "print $priv",
            "print $mstatus != 0",
            "x/2i $pc",
            "set var $first = $pc",
            "stepi",
            "reverse-stepi",
            "print $pc == $first",
            "monitor when",
            "delete",
            "watch *(long *) &tick_count",
            "continue",
            "delete",
            "continue",
            "break print",
            "reverse-continue",
            "backtrace",
            "delete",
            "reverse-continue",
            "maintenance packet qqemu.PhyMemMode",
            "monitor goto 1000",
            "continue",
            "monitor when",
            "set var *(int *) $sp = 1",
            "detach");
    assertThat(output)
        .contains("$1 = (void (*)()) 0x80000000 <_start>")
        .contains("Breakpoint 1, ")
        .contains("$2 = 3")
        .contains("$3 = 1")
        .contains("$4 = 1")
        .contains("Hardware watchpoint 2")
        .contains("Old value")
        .containsPattern("(?s)No more reverse-execution history.*No more reverse-execution history")
        .contains("received: \"0\"")
        .contains("count 1000, guest time")
        .contains("Cannot access memory");
  }

  /** A large machine takes seconds until gdb can look at it. */
  @Test
  void gdbWaitsForMachine() throws Exception {
    Path image = TestGuests.path("hello");
    Path file = Recordings.record(image, DigestSchedule.OFF, folder.resolve("trace"));
    byte[] question = GdbClient.framed("?".getBytes(US_ASCII));
    try (GdbListener listener = new GdbListener(0);
        Socket gdb = new Socket(InetAddress.getLoopbackAddress(), listener.port());
        TraceReader trace = TraceReader.open(file);
        Debugger debugger = Gdb.debugger(image, trace);
        GdbListener.Connection connection = listener.accept()) {
      gdb.getOutputStream().write(question);
      assertThat(gdb.getInputStream().readNBytes(3)).containsOnly('+');
      gdb.getOutputStream().write(question);
      gdb.getOutputStream().write('-');
      gdb.shutdownOutput();
      connection.serve(debugger, line -> {});
      connection.close();
      assertThat(new String(gdb.getInputStream().readAllBytes(), US_ASCII))
          .matches("\\++\\$T05thread:01;#[0-9a-f]{2}");
    }
  }

  @Test
  void watchpointIsReportedAtItsStoreInBothDirectionsAndDuringSteps() throws Exception {
    String output =
        look(
            "hello",
            "tbreak on_tick",
            "continue",
            "watch *(long *) &tick_count",
            "stepi 100",
            "x/i $pc",
            "reverse-stepi 100",
            "x/i $pc");

    assertThat(output)
        .containsPattern(
            "(?s)Old value = 0\\s+New value = 1.*Old value = 1\\s+New value = 0.*=> \\S+ <on_tick\\S*\\s+(c\\.)?sd\\s");
  }

  @Test
  void lockedSchedulerPassesTheBreakpointsOfOtherHarts() throws Exception {
    String output =
        look("harts-short", "thread 3", "set scheduler-locking on", "break run_relay", "continue");

    assertThat(output).contains("Thread 3 hit Breakpoint 1").doesNotContain("Thread 1 hit");
  }

  @Test
  void eachHartIsAThread() throws Exception {
    String output =
        look(
            "harts-short",
            "break run_relay",
            "continue",
            "info threads",
            "thread 3",
            "stepi",
            "delete",
            "thread 3",
            "stepi",
            "thread",
            "continue");
    assertThat(output)
        .contains("Thread 4 (hart 3)")
        .contains("[Switching to thread 3 (Thread 3)]")
        .contains("Thread 2 hit Breakpoint 1") // on the way to the turn of thread 3
        .contains("[Current thread is 3 (Thread 3)]")
        .contains("No more reverse-execution history");
  }

  @Test
  void survivesHostilePackets() throws Exception {
    Path image = TestGuests.path("hello");
    Path file = Recordings.record(image, DigestSchedule.OFF, folder.resolve("trace"));
    try (TraceReader trace = TraceReader.open(file);
        Debugger debugger = Gdb.debugger(image, trace)) {
      HostileInput.from(
              "m80000000,10",
              "Z2,80000100,8",
              "z0,80000100,2",
              "p20",
              "vCont;c:1",
              "qSupported:multiprocess+;xmlRegisters=i386",
              "qXfer:features:read:target.xml:0,ffb",
              "qRcmd,7768656e",
              "Qqemu.PhyMemMode:1")
          .refusedWith(IOException.class)
          .inputs(150)
          .allocatingAtMost(64 << 20)
          .feedTo(packet -> {
            serve(debugger, GdbClient.framed(packet));
            serve(debugger, packet);
          });
    }
  }

  private static void serve(Debugger debugger, byte[] input) throws IOException {
    OutputStream nowhere = OutputStream.nullOutputStream();
    new GdbServer(
            debugger,
            new MachineInferior(debugger),
            new GdbPackets(new ByteArrayInputStream(input), nowhere),
            note -> {})
        .serve();
  }

  private String look(String guest, String... commands) throws Exception {
    Path image = TestGuests.path(guest);
    Path trace = Recordings.record(image, DigestSchedule.OFF, folder.resolve("trace"));
    return Gdb.look(image, trace, List.of(commands));
  }
}
