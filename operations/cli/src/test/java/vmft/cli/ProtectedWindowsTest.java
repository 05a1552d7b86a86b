package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import vmft.engine.jit.memory.WindowRules;
import vmft.setup.Guests;

/** Protected machines whose guests strain the host's MMU, and whose replicas die. */
@Tag("campaign")
class ProtectedWindowsTest {
  private static final String LINUX = "linux-redis-server-riscv64";

  @TempDir private Path folder;
  private Computer computer;

  @BeforeEach
  void createComputer() throws IOException {
    computer = new Computer(folder);
    assumeThat(WindowRules.obstacle()).isEmpty();
  }

  @AfterEach
  void powerOff() {
    computer.close();
  }

  static IntStream rounds() {
    return IntStream.rangeClosed(1, Integer.getInteger("vmft.rounds", 1));
  }

  /** The eight processes together want more mappings than Linux allows. */
  @ParameterizedTest
  @MethodSource("rounds")
  void scatteredProcessesFinishAlthoughThePrimaryIsKilled(int round) throws Exception {
    assumeThat(Guests.resolve(LINUX)).as("see ./vmft image linux").exists();
    Computer.Command up = computer.start("up %s --name test".formatted(LINUX));
    up.awaitOutput(":~# ");
    ProcessHandle primary = computer.awaitProtected("test", "PRIMARY");

    up.type("scatter; echo exit code $?").awaitOutput("process " + (6 - (round - 1) % 6) + " has");
    assertThat(primary.destroyForcibly()).isTrue();

    up.awaitOutput("exit code 0");
    computer.awaitProtected("test", "PRIMARY");
    assertThat(computer.run(0, "status test")).doesNotContain("run slower");
    assertThat(up.type("poweroff -f").awaitExit(0).lines().filter(it -> it.contains("scatter:")))
        .containsExactlyElementsOf(
            IntStream.rangeClosed(1, 8)
                .mapToObj(it -> "scatter: process " + it + " has ended")
                .toList());
    try (Stream<Path> files = Files.list(folder)) {
      assertThat(files).noneMatch(it -> it.getFileName().toString().startsWith("hs_err"));
    }
  }

  @Test
  void successorOfCrashedReplicaDoesWithoutWindowsAndStatusSaysSo() throws Exception {
    Computer.Command up =
        computer.start("up scatter --name test --memory 16").awaitMessage("kill -9");
    ProcessHandle primary = computer.awaitProtected("test", "PRIMARY");
    up.press('s').awaitOutput("done");

    new ProcessBuilder("sh", "-c", "kill -SEGV " + primary.pid()).start().waitFor();
    primary.onExit().join();

    ProcessHandle successor = computer.awaitProtected("test", "BACKUP");
    assertThat(computer.run(0, "status test"))
        .containsPattern(
            "process %d is the backup.*\n +WARNING: .*run slower because of the crash .*hs_err_pid%d"
                .formatted(successor.pid(), primary.pid()));
    assertThat(up.press('s').press('q').awaitExit(0).lines()).containsExactly("done", "done");
  }
}
