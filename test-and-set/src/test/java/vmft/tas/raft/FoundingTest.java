package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FoundingTest {
  private static final UUID RELEASED = UUID.fromString("ffffffff-ffff-4fff-bfff-ffffffffffff");
  private static final UUID ALSO_RELEASED = UUID.fromString("00000000-0000-4000-8000-000000000000");
  private static final UUID OLD = Founding.newId(1_800_000_000_000L, RELEASED);
  private static final UUID NEW = Founding.newId(1_800_000_000_001L, ALSO_RELEASED);

  private static Founding working(UUID id) {
    return new Founding(id, true, true, 3);
  }

  @Test
  void newerFoundingWins() {
    assertThat(working(OLD).yieldsTo(working(NEW))).isTrue();
    assertThat(working(RELEASED).yieldsTo(working(OLD))).isTrue();
    assertThat(new Founding(NEW, true, false, 3).yieldsTo(working(OLD))).isFalse();
  }

  @Test
  void groupWithoutMachinesNeverBeatsOneWithMachines() {
    Founding empty = new Founding(NEW, false, true, 3);
    assertThat(new Founding(OLD, true, false, 3).yieldsTo(empty)).isFalse();
    assertThat(empty.yieldsTo(working(RELEASED))).isTrue();
  }

  @Test
  void amongGroupsOfEarlierReleasesTheLedAndThenTheSmallerOneWins() {
    assertThat(working(RELEASED).yieldsTo(new Founding(ALSO_RELEASED, true, true, 1))).isTrue();
    assertThat(new Founding(RELEASED, true, false, 1).yieldsTo(working(ALSO_RELEASED))).isTrue();
  }

  @Test
  void exactlyOneOfTwoLedGroupsYieldsAndNoneYieldsToALeaderlessOne() {
    List<Founding> all = new ArrayList<>();
    for (UUID id : List.of(RELEASED, ALSO_RELEASED, OLD, NEW)) {
      for (int bits = 0; bits < 8; bits++) {
        all.add(new Founding(id, (bits & 1) != 0, (bits & 2) != 0, bits < 4 ? 1 : 3));
      }
    }
    for (Founding own : all) {
      for (Founding other : all) {
        if (!other.led()) {
          assertThat(own.yieldsTo(other)).isFalse();
        } else if (own.led() && !own.id().equals(other.id())) {
          assertThat(own.yieldsTo(other)).isNotEqualTo(other.yieldsTo(own));
        }
      }
    }
  }
}
