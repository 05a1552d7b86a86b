package vmft.tas;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class MajorityTest {
  private static final List<String> THREE = List.of("a", "b", "c");

  @Test
  void needsMoreThanHalfOfTheMembers() {
    assertThat(Majority.of(THREE, List.of("a", "b")).exists()).isTrue();
    assertThat(Majority.of(THREE, List.of("a", "stranger")).exists()).isFalse();
    assertThat(Majority.of(List.of("a", "b", "c", "d"), List.of("a", "b")).exists()).isFalse();
    assertThat(Majority.of(List.of(), List.of()).exists()).isFalse();
  }

  @Test
  void fourHostsWithOneDeadBearNoFurtherLoss() {
    assertThat(Majority.of(THREE, THREE).losing("a").exists()).isTrue();
    assertThat(Majority.of(List.of("a", "b", "c", "d"), THREE).losing("a").exists()).isFalse();
  }

  @Test
  void whileOneOfThreeIsDeadOnlyThatOneCanBeRemoved() {
    Majority withoutA = Majority.of(THREE, List.of("b", "c"));

    assertThat(withoutA.removing("a").exists()).isTrue();
    assertThat(withoutA.removing("b").exists()).isFalse();
  }
}
