package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.playback.KeptGuest;
import vmft.run.Tracing;
import vmft.setup.TestGuests;
import vmft.trace.TraceEnding;
import vmft.trace.TraceException;
import vmft.trace.TraceReader;

class TracingTest {
  @TempDir private Path folder;

  @Test
  @Timeout(300)
  void terminatedProcessLeavesCompleteTrace() throws Exception {
    Path trace = folder.resolve("run.trace");
    Process run =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                "vmft.cli.Main",
                "run",
                TestGuests.path("kv").toString(),
                "--trace",
                trace.toString())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile())
            .start();
    try {
      while (run.isAlive() && !hasBlocks(trace)) {
        TimeUnit.MILLISECONDS.sleep(20);
      }
      assertThat(run.isAlive()).as(Files.readString(folder.resolve("output"))).isTrue();
      run.destroy(); // SIGTERM runs the same shutdown hooks as Ctrl-C
      run.waitFor();
      try (TraceReader reader = TraceReader.open(trace)) {
        assertThat(reader.ending().kind()).isEqualTo(TraceEnding.Kind.COMPLETE);
      }
    } finally {
      run.destroyForcibly();
    }
  }

  @Test
  void guestThatCannotBeKeptNamesItsTrace() throws Exception {
    Path trace = folder.resolve("run.trace");
    Files.createFile(KeptGuest.folderOf(trace));
    try (Tracing tracing = new Tracing(Tracing.numbered(trace, 2), null)) {
      assertThatThrownBy(() -> tracing.shareGuest(TestGuests.path("kv").toString()))
          .hasMessageStartingWith("trace " + trace + ": cannot be written: ");
    }
  }

  private static boolean hasBlocks(Path trace) throws Exception {
    if (!Files.exists(trace) || Files.size(trace) == 0) {
      return false;
    }
    try (TraceReader reader = TraceReader.open(trace)) {
      return !reader.blocks().isEmpty();
    } catch (TraceException e) {
      return false; // the header is still being written
    }
  }
}
