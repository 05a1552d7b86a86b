package vmft.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import vmft.core.Term;

final class HolderTest {
  private static final Optional<Term> OWNER = Optional.of(new Term("m", 5));

  private static Optional<String> refusal(String machine, long term, boolean begins, boolean use) {
    return new Holder(new Term(machine, term), begins).refusal(OWNER, use);
  }

  @Test
  void firstHolderGetsADiskWithoutOwner() {
    assertThat(new Holder(new Term("m", 3), false).refusal(Optional.empty(), false)).isEmpty();
  }

  @Test
  void ownerMayReopenInTheSameOrALaterTerm() {
    assertThat(refusal("m", 5, false, true)).isEmpty();
    assertThat(refusal("m", 6, false, true)).isEmpty();
  }

  @Test
  void replacedReplicaIsRefusedEvenIfItBegins() {
    assertThat(refusal("m", 4, false, false))
        .contains("expected term 5 or later, found 4: another replica has taken over machine m");
    assertThat(refusal("m", 4, true, false)).isPresent();
  }

  @Test
  void anotherMachineMustBeginAndFindTheDiskUnused() {
    assertThat(refusal("n", 9, false, false)).isPresent();
    assertThat(refusal("n", 1, true, true))
        .contains("the disk belongs to machine m term 5, which is using it; stop it first");
    assertThat(refusal("n", 1, true, false)).isEmpty();
  }
}
