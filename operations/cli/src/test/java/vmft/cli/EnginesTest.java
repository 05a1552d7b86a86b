package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import vmft.setup.TestGuests;

/** Commands that run a guest on two CPU engines. */
@Tag("slow")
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

  /** With a trace, the replica's own thread may be the one that needs the memory. */
  @ParameterizedTest
  @CsvSource({"-v, 4", "-d, 2"})
  void limitOfTheHostIsNamed(String limit, int gibibytes) throws Exception {
    List<String> line = new ArrayList<>();
    line.addAll(
        List.of("sh", "-c", "ulimit %s %d; exec \"$@\"".formatted(limit, gibibytes << 20), "-"));
    line.addAll(
        JavaCommand.of(
            List.of("-Xms32m", "-Xmx256m", "-XX:CompressedClassSpaceSize=128m"),
            List.of("run", "scatter", "--memory=4096", "--trace=" + folder.resolve("trace"))));
    ProcessBuilder builder = new ProcessBuilder(line).directory(folder.toFile());
    builder.environment().put("MALLOC_ARENA_MAX", "2");
    builder.redirectInput(Files.writeString(folder.resolve("jobs"), "eq").toFile());
    Process process = builder.redirectErrorStream(true).start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .contains("but 'ulimit " + limit + "' leaves")
        .doesNotContain("bug");
    assertThat(process.waitFor()).isEqualTo(ExitStatus.MISSING.code());
  }
}
