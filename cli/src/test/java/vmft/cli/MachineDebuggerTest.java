package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.debug.Gdb;
import vmft.setup.TestGuests;

/** A real gdb looks at a running machine. */
class MachineDebuggerTest {
  private final StringWriter err = new StringWriter();
  @TempDir private Path folder;

  @Test
  void gdbStartsGuestAndGoesBack() throws Exception {
    Path image = TestGuests.path("hello");
    Path console = folder.resolve("console");
    int port = freePort();
    CompletableFuture<Integer> machine =
        CompletableFuture.supplyAsync(
            () -> vmft("run", "" + image, "--gdb=" + port, "--stopped", "--console=" + console));
    String output =
        Gdb.run(
            image,
            port,
            List.of(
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
                "detach"));
    assertThat(output + err)
        .contains("count 0, guest time")
        .containsPattern("Breakpoint 1, .* in main")
        .containsPattern("Breakpoint 2, .* in power_off")
        .containsPattern("Old value = \\d+\\s+New value = \\d+\\s.* in on_tick");
    assertThat(machine.get(30, TimeUnit.SECONDS)).as(err.toString()).isZero();
    assertThat(Files.readString(console)).endsWith("hello: done\n");
  }

  private int vmft(String... arguments) {
    return Main.commandLineFor(arguments).setErr(new PrintWriter(err, true)).execute(arguments);
  }

  private static int freePort() throws Exception {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }
}
