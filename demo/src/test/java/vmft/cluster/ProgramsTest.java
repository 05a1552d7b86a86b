package vmft.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import vmft.core.Subprocess;

class ProgramsTest {
  private static final String[] FAILING = {"sh", "-c", "echo out; echo complaint >&2; exit 4"};

  @Test
  void programThatMayFailGivesItsExitCodeAndAllItsOutput() throws Exception {
    assertThat(Programs.attempt(FAILING))
        .returns(4, Subprocess.Outcome::exitCode)
        .returns("out\ncomplaint", Subprocess.Outcome::text);
  }

  @Test
  void programThatMustSucceedFailsWithItsLastLine() {
    assertThatThrownBy(() -> Programs.run(FAILING)).hasMessage("complaint");
    assertThatThrownBy(() -> Programs.run("no-such-command"))
        .hasMessageContaining("no-such-command");
  }
}
