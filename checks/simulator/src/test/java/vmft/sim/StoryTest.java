package vmft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What is told without a rule is tested with docs/tutorials/PAPER.md. */
class StoryTest {
  /** With all rules, no client is lied to. So only the missing rule can be the reason for a lie. */
  @ParameterizedTest
  @EnumSource(Rule.class)
  void nobodyIsLiedToWithAllRules(Rule rule) {
    assertThat(
            LongStream.range(0, 20)
                .mapToObj(seed -> new Story.Run(seed, rule, PlantedBug.NONE).tell(3)))
        .allMatch(Optional::isEmpty);
  }
}
