package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.bench.Section.Figure;

class SectionTest {
  @Test
  void medianOfEvenNumberIsMeanOfMiddleTwo() {
    Figure figure = Figure.of("ratio", "", 4, 1, 3, 10);
    assertThat(figure.median()).isEqualTo(3.5);
    assertThat(figure.low()).isEqualTo(1);
    assertThat(figure.high()).isEqualTo(10);
  }

  @Test
  void figureShowsWhetherGoalIsMet() {
    Figure ratio = Figure.of("counting / bare", "", 0.8, 0.9, 0.84);
    assertThat(ratio.atLeast(0.85).toText()).contains("0.84", "(0.80 to 0.90)", "NOT met");
    assertThat(ratio.atLeast(0.8).toText()).contains("at least 0.8: met");
    assertThat(ratio.atMost(0.8).met()).isFalse();
  }

  @Test
  void sectionMeetsItsGoalsIfAllFiguresDo() {
    Figure good = Figure.of("a", "B", 1).atMost(8);
    Figure bad = Figure.of("b", "B", 9).atMost(8);
    assertThat(new Section("t", "w", List.of(good), List.of()).met()).isTrue();
    assertThat(new Section("t", "w", List.of(good, bad), List.of()).met()).isFalse();
  }
}
