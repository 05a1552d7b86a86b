package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import vmft.bench.Guest.Phase;
import vmft.bench.Transcript.Line;

class TranscriptTest {
  private final Transcript console =
      Transcripts.of(
          1,
          """

          OpenSBI v1.3
          vmft: init
          begin gzip 1.00
          gzip: result
          end gzip 2.00
          begin awk 2.00
          awk: not found
          vmft: ended with 127 after 3.00 s
          """);

  @Test
  void measuresEachPhaseBetweenItsLines() {
    assertThat(console.lap(Phase.workload("gzip"))).isEqualTo(new Lap(2_000_000_000, 200, 400, 14));
  }

  @Test
  void bootCountsFromTheStartOfTheProcess() {
    assertThat(console.lap(Phase.BOOT).cpuNanos()).isEqualTo(200);
  }

  @Test
  void searchesOnlyFromALineOn() {
    Pattern begin = Pattern.compile("begin (\\w+)");
    assertThat(console.find(begin)).hasValue("gzip");
    assertThat(console.from("end gzip").find(begin)).hasValue("awk");
    assertThat(console.from("never").find(begin)).isEmpty();
  }

  @Test
  void reportsMissingPhaseWithLastLine() {
    assertThatThrownBy(() -> console.lap(Phase.workload("awk")))
        .hasMessage("QEMU: expected a line with 'end awk'; last line: awk: not found");
  }

  @Test
  void refusesAPhaseWhoseThreadHasEnded() {
    Transcript late =
        new Transcript(
            "alone",
            List.of(
                new Line("", new Lap(0, 0, 0, 0)),
                new Line("vmft: init", new Lap(9, Proc.GONE, 0, 0))));
    assertThatThrownBy(() -> late.lap(Phase.BOOT)).hasMessageContaining("found no thread");
  }
}
