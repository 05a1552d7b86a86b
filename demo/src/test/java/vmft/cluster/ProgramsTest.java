package vmft.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ProgramsTest {
  private static final String[] FAILING = {"sh", "-c", "echo out; echo complaint >&2; exit 4"};

  @Test
  void programThatMayFailGivesItsExitCodeAndAllItsOutput() throws Exception {
    assertThat(Programs.attempt(FAILING)).isEqualTo(new Programs.Outcome(4, "out\ncomplaint"));
  }

  @Test
  void programThatMustSucceedFailsWithItsLastLine() {
    assertThatThrownBy(() -> Programs.run(FAILING)).hasMessage("complaint");
    assertThatThrownBy(() -> Programs.run("no-such-command"))
        .hasMessageContaining("no-such-command");
  }
}
