package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.cluster.VmftProcess;

/**
 * What earlier releases have written stays usable. The files lie beside the clone, because the
 * repository has no binaries: {@code ../shared/compat/COMMIT}.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES) // the first trace builds the old release
class ReleasedDataTest {
  private static final Path FILES =
      Path.of("../../shared/compat/a8f80d7").toAbsolutePath().normalize();

  @BeforeEach
  void requireFiles() {
    assumeTrue(Files.isDirectory(FILES), "needs the files of an earlier release in " + FILES);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "clock",
        "torture-short",
        "privileged-atomics",
        "privileged-float",
        "privileged-traps"
      })
  void tracesReplayOnTheReleaseThatRecordedThem(String guest) throws Exception {
    String trace = FILES.resolve(guest + ".trace").toString();
    String image = FILES.resolve(guest + ".elf").toString();
    Process replay = vmft("replay", trace, "--image", image, "--json");
    try (InputStream output = replay.getInputStream()) {
      assertThat(new String(output.readAllBytes(), UTF_8)).contains("\"same\":true");
    }
    assertThat(replay.waitFor()).isZero();
  }

  @Test
  void snapshotsContinue() throws Exception {
    String image = FILES.resolve("torture.elf").toString();
    Process run = vmft("run", "--from", FILES.resolve("torture.vm").toString(), "--kernel", image);
    try (BufferedReader console =
        new BufferedReader(new InputStreamReader(run.getInputStream(), UTF_8))) {
      // The guest hashes all that it computes from power-on; this is its result on any machine.
      assertThat(console.readLine()).isEqualTo("torture: round 4400 steady c1d1172c07213f05");
    } finally {
      run.destroyForcibly();
    }
  }

  private static Process vmft(String... arguments) throws IOException {
    return new ProcessBuilder(VmftProcess.commandLine(List.of(), List.of(arguments)))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }
}
