package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import vmft.json.Json;
import vmft.playback.OtherRelease;
import vmft.trace.TraceReader;

/** What earlier releases have written stays usable. {@link Release} has the files. */
@Tag("end-to-end")
@Timeout(value = 15, unit = TimeUnit.MINUTES) // the first trace of a release builds it
class ReleasedDataTest {
  @TempDir private static Path scratch;

  /** The traces of releases whose machines differ from today's, with the harts of each. */
  static Stream<Arguments> earlierTraces() {
    Stream<Arguments> first =
        Stream.of(
                "clock",
                "torture-short",
                "privileged-atomics",
                "privileged-float",
                "privileged-traps")
            .map(guest -> arguments(Release.A8F80D7, guest, 1));
    Stream<Arguments> later =
        Stream.of(
            arguments(Release.DE3C8AB0, "clock", 1),
            arguments(Release.DE3C8AB0, "harts-short", 4),
            arguments(Release.V8AE2B1E2, "clock", 1),
            arguments(Release.V8AE2B1E2, "harts-short", 4),
            arguments(Release.V8AE2B1E2, "privileged-paging", 1),
            arguments(Release.D59513D0, "clock", 1),
            arguments(Release.D59513D0, "harts-short", 4),
            arguments(Release.D59513D0, "privileged-paging", 1));
    return Stream.concat(first, later);
  }

  private static Path trace(Release release, String guest, int harts) throws Exception {
    return harts == 1
        ? release.trace(scratch, guest)
        : release.trace(scratch, guest, "--smp", "" + harts);
  }

  /** This needs no build of the release. */
  @ParameterizedTest
  @MethodSource("earlierTraces")
  void tracesAreReadToTheirEndAndNameTheirRelease(Release release, String guest, int harts)
      throws Exception {
    Path trace = trace(release, guest, harts);
    try (TraceReader reader = TraceReader.open(trace)) {
      assertThat(new OtherRelease(trace, reader.header()).release()).contains(release.commit);
    }
    StringWriter out = new StringWriter();
    CommandLine dump =
        Main.commandLineFor("trace").setOut(new PrintWriter(out)).setErr(new PrintWriter(out));

    assertThat(dump.execute("trace", "stats", trace.toString(), "--json")).as("%s", out).isZero();
    JsonNode stats = Json.read(out.toString(), JsonNode.class).orElseThrow();
    assertThat(stats.get("ending").asString()).isEqualTo("complete");
    assertThat(stats.at("/all/entries").asLong()).isPositive();
  }

  @ParameterizedTest
  @MethodSource("earlierTraces")
  @Tag("campaign")
  void tracesReplayOnTheReleaseThatRecordedThem(Release release, String guest, int harts)
      throws Exception {
    JsonNode result = replay(trace(release, guest, harts));
    assertThat(result.get("count").asLong()).isPositive();
    assertThat(harts == 1 || result.get("endedInOrder").asBoolean()).isTrue();
  }

  /**
   * These releases have today's boards and engines. A home without {@code tools/release} has no
   * other.
   */
  @ParameterizedTest
  @CsvSource({
    "V9120E5E7, clock, 1",
    "V9120E5E7, privileged-paging, 1",
    "V9120E5E7, harts-short, 4",
    "V06E0D366, clock, 1",
    "V06E0D366, privileged-paging, 1",
    "V06E0D366, harts-short, 4",
    "V06E0D366, hello-amd64, 1",
    "V06E0D366, privileged-amd64, 1",
    "V5D9C6994, clock, 1",
    "V5D9C6994, privileged-paging, 1",
    "V5D9C6994, harts-short, 4",
    "V5D9C6994, hello-amd64, 1",
    "V5D9C6994, privileged-amd64, 1"
  })
  void tracesOfRecentReleasesReplayOnThisEngine(Release release, String guest, String harts)
      throws Exception {
    Path trace = release.trace(scratch, guest, "--smp", harts);
    assertThat(replay(scratch, trace).get("endedInOrder").asBoolean()).isTrue();
  }

  /**
   * Linux and six programs on two amd64 harts. An AMD processor has recorded them, so a replay on
   * Intel's compares the two vendors. Only the saved files have this trace.
   */
  @TestFactory
  Stream<DynamicTest> programsThatAnotherProcessorHasRecordedReplay() {
    return Release.V06E0D366.kept().stream()
        .map(folder -> dynamicTest("programs", () -> replayPrograms(folder)));
  }

  private static void replayPrograms(Path folder) throws Exception {
    ProcessBuilder unpack = new ProcessBuilder("tar", "-xf", folder + "/programs.tar.xz");
    assertThat(unpack.directory(scratch.toFile()).start().waitFor()).isZero();
    Path guest = scratch.resolve("programs");

    JsonNode result =
        replayWith(
            scratch,
            folder.resolve("programs.trace"),
            List.of("--image", guest + "/Image", "--initrd", guest + "/initramfs.cpio"));

    assertThat(result.get("endedInOrder").asBoolean()).isTrue();
    assertThat(result.get("count").asLong()).isGreaterThan(2_000_000_000);
  }

  @Test
  @Tag("campaign")
  void traceReplaysFromItsCheckpoint() throws Exception {
    Path trace = Release.DE3C8AB0.trace(scratch, "torture");
    assertThat(replay(trace, "--slice", "2/2").get("startCount").asLong()).isPositive();
  }

  @ParameterizedTest
  @EnumSource
  void snapshotsContinue(Release release) throws Exception {
    Release.Snapshot snapshot = release.snapshot(scratch);
    Process run =
        vmft(
            Release.CLONE,
            List.of(
                "run",
                "--from",
                snapshot.file().toString(),
                "--kernel",
                snapshot.image().toString()));
    try (BufferedReader console = run.inputReader(UTF_8)) {
      String round = snapshot.report().replaceFirst("steady .*", "");
      assertThat(Release.lineFrom(console, round)).isEqualTo(snapshot.report());
    } finally {
      run.destroyForcibly();
    }
  }

  /** Returns the result of a replay that has matched its recording. */
  private static JsonNode replay(Path trace, String... options) throws Exception {
    return replay(Release.CLONE, trace, options);
  }

  private static JsonNode replay(Path home, Path trace, String... options) throws Exception {
    List<String> all = new ArrayList<>(List.of("--image", Release.imageOf(trace).toString()));
    all.addAll(List.of(options));
    return replayWith(home, trace, all);
  }

  private static JsonNode replayWith(Path home, Path trace, List<String> options) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("replay", trace.toString(), "--json"));
    arguments.addAll(options);
    Process replay = vmft(home, arguments);
    String output = new String(replay.getInputStream().readAllBytes(), UTF_8);
    assertThat(replay.waitFor()).as(output).isZero();
    JsonNode result = Json.read(output, JsonNode.class).orElseThrow();
    assertThat(result.get("same").asBoolean()).as(output).isTrue();
    return result;
  }

  private static Process vmft(Path home, List<String> arguments) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(JavaCommand.of(List.of(), arguments));
    builder.environment().put("VMFT_HOME", home.toString());
    return builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }
}
