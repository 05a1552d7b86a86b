package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import vmft.setup.TestGuests;

/** Commands that run a guest on two CPU engines. */
class EnginesTest {
  private final StringWriter out = new StringWriter();
  @TempDir private Path folder;

  private int vmft(String... arguments) {
    CommandLine vmft = Main.commandLineFor(arguments);
    return vmft.setOut(new PrintWriter(out)).setErr(new PrintWriter(out)).execute(arguments);
  }

  @ParameterizedTest
  @CsvSource({"jit, unicorn", "unicorn, jit"})
  void traceOfOneEngineReplaysOnTheOther(String recorder, String replayer) {
    String guest = TestGuests.path("privileged-interrupts").toString();
    String trace = folder.resolve("trace").toString();
    String console = folder.resolve("console").toString();
    assertThat(
            vmft(
                "run",
                guest,
                "--engine=" + recorder,
                "--cpu=rv64gc",
                "--trace=" + trace,
                "--digest-every=5000",
                "--console=" + console))
        .as(out.toString())
        .isZero();
    assertThat(vmft("replay", trace, "--engine", replayer)).as(out.toString()).isZero();
    assertThat(out.toString()).contains("The log ends with power-off.");
  }
}
