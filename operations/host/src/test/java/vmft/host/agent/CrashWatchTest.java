package vmft.host.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.engine.jit.memory.WindowRules;

/** Real JVMs lock a machine's folder one after the other, and end by signals. */
@Timeout(300)
@Tag("slow")
class CrashWatchTest {
  private static final String WITH_WINDOWS = "windows";

  @TempDir Path folder;

  @BeforeEach
  void needsWindows() {
    assumeThat(WindowRules.obstacle()).isEmpty();
  }

  /** Says whether it has windows, and waits for its end. */
  static final class Replica {
    public static void main(String[] arguments) throws IOException {
      String note = new CrashWatch(Path.of(""), Optional.empty()).begin("a").orElse("");
      System.out.println(WindowRules.obstacle().orElse(WITH_WINDOWS) + note);
      var _ = System.in.read();
    }
  }

  private String replicaThatEndsBy(String signal, String windows) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:-CreateCoredumpOnCrash",
            "-cp",
            System.getProperty("java.class.path"),
            Replica.class.getName());
    builder.environment().put("VMFT_WINDOWS", windows);
    Process replica = builder.directory(folder.toFile()).start();
    String said = replica.inputReader(UTF_8).readLine();
    new ProcessBuilder("sh", "-c", "kill -" + signal + " " + replica.pid()).start().waitFor();
    replica.waitFor();
    return said;
  }

  @Test
  void onlyCrashWithWindowsTurnsThemOffUntilOperatorDeletesFile() throws Exception {
    assertThat(replicaThatEndsBy("SEGV", "off")).isEqualTo("VMFT_WINDOWS=off");
    assertThat(replicaThatEndsBy("KILL", "on")).isEqualTo(WITH_WINDOWS);
    assertThat(replicaThatEndsBy("SEGV", "on")).isEqualTo(WITH_WINDOWS);
    for (int successor = 0; successor < 2; successor++) {
      assertThat(replicaThatEndsBy("KILL", "on"))
          .startsWith("the crash of an earlier replica")
          .contains("WARNING: Linux guests run slower", "hs_err_pid", "delete no-windows");
    }
    Files.delete(folder.resolve("no-windows"));
    assertThat(replicaThatEndsBy("KILL", "on")).isEqualTo(WITH_WINDOWS);
  }

  @Test
  void parentNoticesCrashWithoutReport() throws Exception {
    new CrashWatch(folder, Optional.empty())
        .watch(new ProcessBuilder("sh", "-c", "ulimit -c 0; kill -SEGV $$").start());
    while (folder.resolve("no-windows").toFile().length() == 0 && !Thread.interrupted()) {
      LockSupport.parkNanos(1_000_000);
    }
    assertThat(replicaThatEndsBy("KILL", "on")).contains("replica (SIGSEGV)");
  }
}
