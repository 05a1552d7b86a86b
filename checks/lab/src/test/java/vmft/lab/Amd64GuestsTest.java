package vmft.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.cli.Main;
import vmft.machine.Architecture;
import vmft.setup.Engine;

/** The bare-metal guests for amd64, as {@code --arch} selects them. */
@Tag("slow")
class Amd64GuestsTest {
  @TempDir private Path folder;

  @BeforeAll
  static void requireHost() {
    Optional<String> obstacle = Engine.obstacleTo(Architecture.AMD64);
    assumeTrue(obstacle.isEmpty(), () -> "this host " + obstacle.get());
  }

  @Test
  void helloCountsItsTicks() throws IOException {
    assertThat(run("hello", "jit")).contains("a guest on x86-64", "tick 10", "hello: done");
  }

  @ParameterizedTest
  @ValueSource(strings = {"jit", "interpreter"})
  void pagingExceptionsInterruptsAndTimerPassTheirChecks(String engine) throws IOException {
    assertThat(run("privileged", engine)).contains("done: all groups ok").doesNotContain("known");
  }

  @Test
  void thoseChecksReplayIdentically() {
    assertThat(Main.commandLine().execute("determinism", "--arch=amd64", "--runs=2", "--memory=8"))
        .isZero();
  }

  private String run(String guest, String engine) throws IOException {
    Path console = folder.resolve("console");
    int status =
        Main.commandLine()
            .execute("run", guest, "--arch=amd64", "--engine=" + engine, "--console=" + console);
    String text = Files.readString(console);
    assertThat(status).as(text).isZero();
    return text;
  }
}
