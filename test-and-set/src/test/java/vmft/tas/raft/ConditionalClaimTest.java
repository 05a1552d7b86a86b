package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.tas.Condition;
import vmft.tas.raft.Command.MalformedCommandException;

/** The form of a claim with conditions, and when the table admits it. */
class ConditionalClaimTest {
  private static final Term NEXT = new Term("m", 8);
  private static final Condition SILENT = new Condition("m", 7, Duration.ofSeconds(15));

  private final AtomicLong clock = new AtomicLong();
  private final TermTable table = new TermTable(clock::get);

  @Test
  void silenceMustLastAndEndsWithRenewal() {
    table.claim(new Term("m", 7), "a");
    clock.set(TimeUnit.SECONDS.toNanos(15) - 1);
    assertThat(table.admits(NEXT, List.of(SILENT))).isFalse();
    clock.incrementAndGet();
    table.claim(new Term("m", 7), "loser");
    assertThat(table.admits(NEXT, List.of(SILENT))).isTrue();
    table.claim(new Term("m", 7), "a");
    assertThat(table.admits(NEXT, List.of(SILENT))).isFalse();
  }

  @Test
  void laterTermOfAnyConditionRefuses() {
    table.claim(new Term("want", 2), "a");

    assertThat(table.admits(NEXT, List.of(SILENT, Condition.unchanged("want", 2)))).isTrue();
    assertThat(table.admits(NEXT, List.of(SILENT, Condition.unchanged("want", 1)))).isFalse();
    assertThat(table.admits(NEXT, List.of(Condition.unchanged("want", 0)))).isFalse();
  }

  @Test
  void renewalOfAnEarlierTermDoesNotBreakSilence() {
    table.claim(new Term("m", 6), "a");

    assertThat(table.admits(NEXT, List.of(SILENT))).isTrue();
  }

  @Test
  void retryIsAdmittedAlthoughItsOwnSuccessBreaksItsCondition() {
    table.claim(NEXT, "a");

    assertThat(table.admits(NEXT, List.of(SILENT))).isTrue();
  }

  @Test
  void survivesEncodingAndPlainRequestHasNoConditions() throws MalformedCommandException {
    byte[] plain = new Command.Set(NEXT, "a").encodeRequest();
    ConditionalClaim decoded =
        ConditionalClaim.decode(new ConditionalClaim(List.of(SILENT), plain).encode());

    assertThat(decoded.conditions()).containsExactly(SILENT);
    assertThat(decoded.request()).isEqualTo(plain);
    assertThat(ConditionalClaim.decode(plain).conditions()).isEmpty();
  }

  @Test
  void truncatedOrTooManyConditionsAreMalformed() {
    byte[] whole = new ConditionalClaim(List.of(SILENT, SILENT), new byte[0]).encode();
    for (int length = 2; length < whole.length; length++) {
      byte[] cut = Arrays.copyOf(whole, length);
      assertThatThrownBy(() -> ConditionalClaim.decode(cut))
          .isInstanceOf(MalformedCommandException.class);
    }
    assertThatThrownBy(() -> ConditionalClaim.decode(new byte[] {2, (byte) 255}))
        .hasMessageContaining("at most 8");
  }
}
