package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.tas.Condition;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.Transaction;
import vmft.tas.raft.Command.MalformedCommandException;

/** The form of a transaction, when the leader admits it, and how every server applies it. */
class TransactionTest {
  private static final Term NEXT = new Term("m", 8);
  private static final Condition SILENT = new Condition("m", 7, Duration.ofSeconds(15));

  private final AtomicLong clock = new AtomicLong();
  private final TermTable table = new TermTable(clock::get);

  private static final Claim BOOT = new Claim(NEXT, "boot");
  private static final Claim DESCRIPTION = new Claim(new Term("want", 3), "running");
  private static final Transaction BOTH =
      new Transaction(List.of(BOOT, DESCRIPTION), List.of(Condition.unchanged("other", 0)));

  private static Transaction claimIf(List<Condition> conditions) {
    return new Transaction(List.of(new Claim(NEXT, "a")), conditions);
  }

  private boolean admits(List<Condition> conditions) {
    return table.admit(claimIf(conditions), List.of()).isPresent();
  }

  private Verdict apply(Transaction entry) {
    return table.apply(entry, won -> {});
  }

  @Test
  void entryLosesIfAnEarlierOneHasBrokenItsCondition() {
    Transaction entry = table.admit(BOTH, List.of()).orElseThrow();
    table.claim(new Term("other", 1), "removed");

    assertThat(apply(entry)).isEqualTo(Verdict.LOST);
    assertThat(table.wonClaims()).hasSize(1);
  }

  @Test
  void noClaimWinsUnlessAllDo() {
    table.claim(DESCRIPTION.term(), DESCRIPTION.claimant());

    assertThat(apply(BOTH)).isEqualTo(Verdict.LOST);
    assertThat(table.wonClaims()).containsExactly(DESCRIPTION);
  }

  @Test
  void retryWinsAfterItsConditionsHaveEnded() {
    assertThat(apply(BOTH)).isEqualTo(Verdict.WON);
    assertThat(table.wonClaims()).containsExactly(BOOT, DESCRIPTION);
    table.claim(new Term("other", 1), "removed");
    table.claim(new Term("want", 4), "stopped");

    assertThat(apply(BOTH)).isEqualTo(Verdict.WON);
  }

  @Test
  void applyingIgnoresTheClockOfTheServer() {
    table.claim(new Term("m", 7), "just replayed");

    assertThat(apply(claimIf(List.of(SILENT)))).isEqualTo(Verdict.WON);
  }

  @Test
  void logHasOnlyPlainClaimsWhileAMemberRunsRelease13() {
    MachineId record = MachineId.create(Transaction.HOST_PREFIX + "a-1");
    table.claim(new Term(record, 1), "host;votes=true");
    Transaction single = claimIf(List.of(SILENT));

    assertThat(table.admit(single, List.of("a", "a-1"))).contains(Transaction.of(single.first()));
    assertThat(table.admit(BOTH, List.of("a", "a-1"))).isEmpty();
    assertThat(table.admit(BOTH, List.of("a"))).as("after its removal").contains(BOTH);
    table.claim(new Term(record, 2), "host;votes=true;v=2.0.0");
    assertThat(table.admit(BOTH, List.of("a", "a-1"))).as("after its upgrade").contains(BOTH);
  }

  @Test
  void silenceMustLastAndEndsWithRenewal() {
    table.claim(new Term("m", 7), "a");
    clock.set(TimeUnit.SECONDS.toNanos(15) - 1);
    assertThat(admits(List.of(SILENT))).isFalse();
    clock.incrementAndGet();
    table.claim(new Term("m", 7), "loser");
    assertThat(admits(List.of(SILENT))).isTrue();
    table.claim(new Term("m", 7), "a");
    assertThat(admits(List.of(SILENT))).isFalse();
  }

  @Test
  void laterTermOfAnyConditionRefuses() {
    table.claim(new Term("want", 2), "a");

    assertThat(admits(List.of(SILENT, Condition.unchanged("want", 2)))).isTrue();
    assertThat(admits(List.of(SILENT, Condition.unchanged("want", 1)))).isFalse();
    assertThat(admits(List.of(Condition.unchanged("want", 0)))).isFalse();
  }

  @Test
  void renewalOfAnEarlierTermDoesNotBreakSilence() {
    table.claim(new Term("m", 6), "a");

    assertThat(admits(List.of(SILENT))).isTrue();
  }

  @Test
  void retryIsAdmittedAlthoughItsOwnSuccessBreaksItsCondition() {
    table.claim(NEXT, "a");

    assertThat(admits(List.of(SILENT))).isTrue();
  }

  @Test
  void requestForOneClaimHasTheFormOfRelease13() throws MalformedCommandException {
    Command command = Command.of(claimIf(List.of(SILENT)));
    String conditions = "0201" + "016d" + "0000000000000007" + "000f";
    String claim = "0101" + "016d" + "0000000000000007" + "0161" + "00".repeat(16);

    assertThat(command.encodeRequest()).asHexString().isEqualToIgnoringCase(conditions + claim);
    assertThat(Command.decodeRequest(command.encodeRequest())).isEqualTo(command);
  }

  @Test
  void everyClaimNeedsItsKey() {
    MachineId foreign = MachineId.of(MachineId.create("foreign").name());
    Claim forged = new Claim(new Term(foreign, 1), "a");
    byte[] request = Command.of(new Transaction(List.of(BOOT, forged), List.of())).encodeRequest();

    assertThatThrownBy(() -> Command.decodeRequest(request)).isInstanceOf(SecurityException.class);
  }

  @Test
  void onlyWholeRequestsDecode() throws MalformedCommandException {
    for (Transaction sent : List.of(BOTH, claimIf(List.of(SILENT, SILENT)))) {
      Command command = Command.of(sent);
      byte[] whole = command.encodeRequest();
      assertThat(Command.decodeRequest(whole)).isEqualTo(command);
      assertThat(Command.decode(command.encode())).isEqualTo(command);
      for (int length = 0; length < whole.length; length++) {
        byte[] cut = Arrays.copyOf(whole, length);
        assertThatThrownBy(() -> Command.decodeRequest(cut))
            .isInstanceOf(MalformedCommandException.class);
      }
    }
    assertThatThrownBy(() -> Command.decodeRequest(new byte[] {2, (byte) 255}))
        .hasMessageContaining("at most 8");
    assertThatThrownBy(() -> Command.decode(new byte[] {1, Command.Commit.KIND, 0, 0}))
        .hasMessageContaining("1 to 4 claims");
  }
}
