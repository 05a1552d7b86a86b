package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import vmft.bench.Section.Figure;
import vmft.json.Json;

class SectionTest {
  @Test
  void medianOfEvenNumberIsMeanOfMiddleTwo() {
    Figure figure = Figure.of("ratio", "", 4, 1, 3, 10);
    assertThat(figure.median()).isEqualTo(3.5);
    assertThat(figure.low()).isEqualTo(1);
    assertThat(figure.high()).isEqualTo(10);
  }

  @Test
  void figureShowsItsSpreadAndKeepsTheReleasedFields() {
    Figure ratio = Figure.of("counting / bare", "", 0.8, 0.9, 0.84);

    assertThat(ratio.toText()).contains("0.84").endsWith("(0.80 to 0.90)");
    assertThat(Json.line(ratio)).contains("\"goal\":\"\"", "\"met\":true");
    assertThat(ratio.withPaper("0.98").toText()).endsWith("(0.80 to 0.90)   paper: 0.98");
  }
}
