package vmft.engine.jit.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PayoffTest {
  private final Payoff payoff = new Payoff(100);

  /** Returns the slices until the window opens or closes, at most 100,000. */
  private int untilChange(int faultsOfASlice) {
    boolean open = payoff.isOpen();
    int slices = 0;
    for (; payoff.isOpen() == open && slices < 100_000; slices++) {
      payoff.charge(faultsOfASlice * (Payoff.SIGNAL + Payoff.MAPPING));
      payoff.sliceEnded();
    }
    return slices;
  }

  @Test
  void opensAfterTheTrialAndStaysOpenWhileFaultsArePaid() {
    assertThat(untilChange(0)).isEqualTo(100);
    assertThat(untilChange(1)).isEqualTo(100_000);
  }

  @Test
  void staysClosedLongerEachTimeThatItHasNotPaid() {
    untilChange(0);
    assertThat(untilChange(2)).isEqualTo(501);
    assertThat(untilChange(0)).isEqualTo(500);
    untilChange(2);
    assertThat(untilChange(0)).isEqualTo(900);
  }

  @Test
  void longRunEarnsOnlyLimitedCredit() {
    untilChange(0);
    untilChange(0);
    assertThat(untilChange(2)).isEqualTo(2001);
  }

  @Test
  void closesWhenTheHostHasNoMoreMappings() {
    untilChange(0);
    payoff.giveUp();
    assertThat(untilChange(0)).isEqualTo(1);
  }
}
