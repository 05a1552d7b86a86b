package vmft.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import vmft.cli.Main;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.playback.ReplayResult;
import vmft.setup.Guests;
import vmft.trace.TraceReader;

@Tag("slow")
class DeterminismCommandTest {
  private static final Path IMAGE = Guests.resolve("hello");

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @TempDir private Path folder;

  /** The trace names the engine, so the replay needs no option. */
  @Test
  void replaysOnEngineOfRecording() {
    assertThat(vmft("determinism", IMAGE.toString(), "--engine=unicorn", "--runs=1")).isZero();
    assertThat(out.toString()).contains("Identical: 1 replays");
  }

  @Test
  void blamesLogWhenReplaysAgree() throws IOException {
    Path trace = folder.resolve("hello");
    assertThat(
            vmft(
                "run",
                IMAGE.toString(),
                "--memory=8",
                "--digest-every=10000",
                "--trace=" + trace,
                "--console=" + folder.resolve("console")))
        .isZero();
    ReplayResult different =
        new ReplayResult(false, "diverged", 0, 40_000, 20_000, 20_000, "", 1, 0, false, 1, 1, 1);
    ReplayRuns.Run run = new ReplayRuns.Run(2, OptionalLong.of(5), different);
    try (TraceReader reader = TraceReader.open(trace)) {
      DeterminismCommand.explain(trace, reader, run, new PrintWriter(out));
    }
    assertThat(out.toString()).contains("agree with each other").contains("log is wrong");
    VmftException failure = DeterminismCommand.difference(trace, run);
    assertThat(failure.failure()).isEqualTo(Failure.DIVERGED);
    assertThat(failure)
        .hasMessageContaining("replay 2: diverged")
        .hasMessageContaining("--from 20000 --to 40000");
  }

  @Test
  void determinismPassesForRealGuest() {
    String image = Guests.resolve("torture-short").toString();
    assertThat(vmft("determinism", image, "--runs", "2", "--memory", "8", "--json"))
        .as(err.toString())
        .isZero();
    JsonNode report = Json.read(out.toString(), JsonNode.class).orElseThrow();
    assertThat(report.get("same").asBoolean()).isTrue();
    assertThat(report.get("comparedCounts").asInt()).isGreaterThanOrEqualTo(100);
    assertThat(report.get("runs")).hasSize(2);
  }

  /** Digests are rare, so that the queue of answers fills between two stops. */
  @Test
  void hartsThatReadClockAndPauseReplay() {
    String trace = "" + folder.resolve("delay");
    String image = Guests.resolve("delay").toString();
    String console = "--console=" + folder.resolve("console");
    assertThat(
            vmft(
                "run",
                image,
                "--smp=2",
                "--memory=8",
                "--digest-every=10000000",
                "--trace=" + trace,
                console))
        .as(err.toString())
        .isZero();
    assertThat(vmft("replay", trace)).as(err.toString()).isZero();
  }

  /** Infinity times 0 plus a quiet NaN is invalid, but Unicorn does not say so. */
  @Test
  void lockstepNamesFirstInstructionWithDifferentResult() {
    assertThat(vmft("lockstep", Guests.resolve("privileged-float").toString())).isEqualTo(5);
    assertThat(out.toString())
        .contains("differs: pc 0x", "float", "* fcsr")
        .containsPattern("x10/a0 +[0-9a-f]{16} \\| [0-9a-f]{16}");
  }

  private int vmft(String... arguments) {
    return Main.commandLine()
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute(arguments);
  }
}
