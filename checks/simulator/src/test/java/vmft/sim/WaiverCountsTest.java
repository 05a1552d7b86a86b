package vmft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WaiverCountsTest {
  private static List<Waiver> excessive(int waived, int seeds) {
    WaiverCounts counts = new WaiverCounts(WaiverCounts.Kind.FLEET);
    for (int seed = 0; seed < seeds; seed++) {
      Set<Waiver> waivers = seed < waived ? Set.of(Waiver.CANNOT_SAVE) : Set.of();
      counts.add(new Report(seed, Optional.empty(), 0, Map.of(), waivers, List.of(), ""));
    }
    return counts.excessive();
  }

  @Test
  void rareWaiverThatBecomesCommonIsExcessive() {
    assertThat(excessive(10, 100_000)).isEmpty();
    assertThat(excessive(1_000, 100_000)).containsExactly(Waiver.CANNOT_SAVE);
  }

  @Test
  void shortRunDoesNotFailByChance() {
    assertThat(excessive(2, 5)).isEmpty();
  }
}
