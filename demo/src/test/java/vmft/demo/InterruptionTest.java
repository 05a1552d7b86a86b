package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.testing.Wait;

/** However a demo ends, its processes end with it. */
@Tag("campaign")
class InterruptionTest {
  @TempDir private Path folder;

  @Test
  void interruptedDemoLeavesNoProcessBehind() throws Exception {
    assertNothingSurvives("INT");
  }

  @Test
  void killedDemoLeavesNoProcessBehind() throws Exception {
    assertNothingSurvives("KILL");
  }

  private void assertNothingSurvives(String signal) throws Exception {
    String run = folder.resolve("run").toString();
    try (UserCommand demo = UserCommand.start(folder, "demo", "--seconds", "60", "--dir", run)) {
      Wait.until("the machine is protected", () -> demo.out().contains("PROTECTED"));
      List<ProcessHandle> children = demo.handle().descendants().toList();
      assertThat(children)
          .as("hosts, switch, replicas and their memory keepers")
          .hasSize(3 + 1 + 2 * 2);
      demo.signal(signal);
      demo.await();
      Wait.until("all have ended", () -> children.stream().noneMatch(ProcessHandle::isAlive));
    }
  }
}
