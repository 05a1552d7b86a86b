package vmft.engine.jit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RelayoutTest {
  private static final int MIB = 1 << 20;

  private final Relayout relayout = new Relayout();
  private int bytes = 20 * MIB;

  /** Runs 20 periods, and returns those after which the code shrinks to 9 MiB. */
  private List<Integer> run(int pages, int growth) {
    List<Integer> due = new ArrayList<>();
    for (int period = 0; period < 20; period++) {
      bytes += growth;
      for (int slice = 0; slice < Relayout.PERIOD; slice++) {
        if (relayout.isDue(slice % pages * 4096, bytes)) {
          due.add(period);
          bytes = 9 * MIB;
        }
      }
    }
    return due;
  }

  @Test
  void settledServiceIsTranslatedAgainOnceAndLaterEachTime() {
    assertThat(run(1000, 0)).containsExactly(2);
    bytes *= 2;
    assertThat(run(1000, 0)).containsExactly(16);
  }

  @Test
  void hotLoopsAndStartingProgramsKeepTheirCode() {
    assertThat(run(10, 0)).isEmpty();
    assertThat(run(1000, MIB)).isEmpty();
  }
}
