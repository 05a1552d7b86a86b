package vmft.find;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Which machines a name selects. */
class NamesTest {
  private static final String KV = "kv-aaaaaaaaaaaaaaaa";
  private static final String OTHER_KV = "kv-bbbbbbbbbbbbbbbb";
  private static final String KV_2 = "kv-2-cccccccccccccccc";

  @Test
  void wholeNameBeatsABeginningOfAnEarlierKind() {
    assertThat(select("kv", List.of(KV_2), List.of(KV))).containsExactly(KV);
  }

  @Test
  void earlierKindWinsAndLaterOnesAreNotAsked() {
    assertThat(Names.select("kv", List.of(() -> List.of(KV), () -> fail("asked"))))
        .containsExactly(KV);
  }

  @Test
  void hashReachesAMachineOfALaterKind() {
    assertThat(select(OTHER_KV, List.of(KV), List.of(OTHER_KV))).containsExactly(OTHER_KV);
  }

  @Test
  void hashOfAnotherMachineSelectsNothing() {
    assertThat(select(OTHER_KV, List.of(KV), List.of())).isEmpty();
  }

  @Test
  void equalNamesOfOneKindAreAmbiguous() {
    assertThat(select("kv", List.of(), List.of(KV, OTHER_KV, KV_2))).containsExactly(KV, OTHER_KV);
    assertThat(select("kv", List.of(), List.of(KV, "kv"))).containsExactly("kv");
  }

  @Test
  void beginningSelectsEachMachineOfEveryKindOnce() {
    assertThat(select("k", List.of(KV), List.of(KV, KV_2, "web"))).containsExactly(KV, KV_2);
    assertThat(select("", List.of(KV), List.of("web"))).containsExactly(KV, "web");
  }

  @Test
  void beginningOfTheHashIsNoWholeName() {
    assertThat(select("kv-a", List.of(KV), List.of(OTHER_KV))).containsExactly(KV);
    assertThat(Names.isWhole("kv-a", KV)).isFalse();
  }

  @Test
  void candidatesShowHashesOnlyIfNamesAreEqual() {
    assertThat(Names.shown(List.of(KV, KV_2))).containsExactly("kv", "kv-2");
    assertThat(Names.shown(List.of(KV, OTHER_KV))).containsExactly(KV, OTHER_KV);
  }

  @Test
  void firstWishThatAnyCandidateMeetsDecides() {
    List<String> all = List.of(KV, OTHER_KV, KV_2);
    assertThat(Names.prefer(all, List.of(KV_2::equals, KV::equals))).containsExactly(KV_2);
    assertThat(Names.prefer(all, List.of("web"::equals, KV::equals))).containsExactly(KV);
    assertThat(Names.prefer(all, List.of("web"::equals))).isEqualTo(all);
  }

  private static List<String> select(String name, List<String> first, List<String> second) {
    return Names.select(name, List.of(() -> first, () -> second));
  }
}
