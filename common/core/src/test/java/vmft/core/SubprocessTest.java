package vmft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.core.Subprocess.Outcome;

class SubprocessTest {
  private static Subprocess shell(String script) {
    return new Subprocess(List.of("sh", "-c", script));
  }

  @Test
  void inputAndOutputMayExceedAPipe() throws Exception {
    Outcome echo = shell("cat").reading(new byte[1 << 20]).keeping(100_000).run();

    assertThat(echo.succeeded()).isTrue();
    assertThat(echo.output()).hasSize(100_000);
  }

  @Test
  void failureThrowsTheLastLine() {
    assertThatThrownBy(() ->
            shell("echo one; echo two >&2; exit 3").reading(new byte[1 << 20]).run().ofSuccess())
        .hasMessage("two");
  }

  @Test
  void timeoutAlsoKillsAChildThatHoldsTheOutput() throws Exception {
    Outcome late = shell("sleep 1000; true").within(Duration.ofMillis(200)).run();

    assertThat(late.exitCode()).isEqualTo(Subprocess.KILLED);
    assertThat(late.timedOut()).isTrue();
    assertThat(shell("kill -KILL $$").within(Duration.ofHours(1)).run().timedOut()).isFalse();
  }

  @Test
  void listenerSeesEachLineWithoutControlCharacters() throws Exception {
    List<String> seen = new ArrayList<>();

    Outcome outcome =
        shell("printf '1%%\\r2%%\\n\\na\\033b'").run(line -> seen.add(line) && !line.endsWith("%"));

    assertThat(seen).containsExactly("1%", "2%", "a b");
    assertThat(outcome.text()).isEqualTo("a b");
  }

  @Test
  void exceptionOfAListenerEndsTheProgram() {
    assertThatThrownBy(() ->
            shell("echo $$; exec sleep 1000")
                .run(pid -> {
                  throw new IOException(pid);
                }))
        .matches(it -> ProcessHandle.of(Long.parseLong(it.getMessage())).isEmpty());
  }
}
