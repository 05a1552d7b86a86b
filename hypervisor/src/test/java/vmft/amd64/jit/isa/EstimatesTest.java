package vmft.amd64.jit.isa;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.icedland.iced.x86.Mnemonic;
import java.math.BigInteger;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EstimatesTest {
  private static final int ROUNDS = 3000;

  /** Five bits more than the estimates promise. */
  private static final int RIGHT_BITS = 90;

  private final Random random = new Random(1);

  @ParameterizedTest
  @ValueSource(ints = {Mnemonic.F2XM1, Mnemonic.FYL2X, Mnemonic.FYL2XP1, Mnemonic.FPATAN})
  void estimateAgreesWithTheSeries(int mnemonic) {
    int estimated = 0;
    for (int i = 0; i < ROUNDS; i++) {
      Real x = operand();
      Real y = operand();
      Optional<Real> estimate = Estimates.of(mnemonic, x, y);
      if (estimate.isPresent()) {
        estimated++;
        Real exact = Transcendental.bySeries(mnemonic, x, y).get(0);
        assertThat(estimate.get().minus(exact).magnitude())
            .as("%s, %s", x, y)
            .isLessThan(exact.magnitude() - RIGHT_BITS);
      }
    }
    assertThat(estimated).isGreaterThan(ROUNDS / 4);
  }

  /** Many lie just above or below a power of two. */
  private Real operand() {
    BigInteger noise = new BigInteger(random.nextBoolean() ? 63 : 1 + random.nextInt(63), random);
    BigInteger digits =
        random.nextBoolean()
            ? noise.setBit(63)
            : BigInteger.ONE.shiftLeft(64).subtract(noise).subtract(BigInteger.ONE);
    int magnitude = random.nextInt(4) == 0 ? random.nextInt(400) - 200 : random.nextInt(6) - 3;
    return new Real(random.nextInt(4) == 0 ? digits.negate() : digits, magnitude - 64);
  }
}
