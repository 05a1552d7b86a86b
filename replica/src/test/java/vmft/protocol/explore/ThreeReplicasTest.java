package vmft.protocol.explore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** docs/internals/PROTOCOL.md, "Two backups", has the argument that this checks. */
@Tag("slow")
class ThreeReplicasTest {
  private static final int OUTPUTS = Integer.getInteger("vmft.outputs", 1);
  private static final int FAULTS = Integer.getInteger("vmft.faults", 2);

  @Test
  void everyOrderKeepsThePromises() {
    int states = Exploration.run(OUTPUTS, FAULTS, Bug.NONE);

    System.out.printf("%d outputs and %d faults: %,d states%n", OUTPUTS, FAULTS, states);
    assertThat(states).isGreaterThan(1000);
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void findsPlantedBug(Bug bug) {
    assertThatThrownBy(() -> Exploration.run(1, 2, bug))
        .hasMessageStartingWith(
            bug == Bug.CLAIM_NAMES_NO_HEIR ? Exploration.SURVIVAL : World.ONE_HISTORY);
  }
}
