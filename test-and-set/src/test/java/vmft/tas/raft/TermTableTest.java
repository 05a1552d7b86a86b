package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static vmft.tas.TestAndSet.Verdict.LOST;
import static vmft.tas.TestAndSet.Verdict.UNKNOWN;
import static vmft.tas.TestAndSet.Verdict.WON;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.testing.HostileInput;

class TermTableTest {
  private static final Term TERM = new Term("m", 7);

  private final TermTable table = new TermTable();

  @TempDir private Path directory;

  @Test
  void firstClaimantWinsAndOthersLose() {
    assertThat(table.claim(TERM, "a")).isEqualTo(WON);
    assertThat(table.claim(TERM, "b")).isEqualTo(LOST);
    assertThat(table.claim(TERM, "c")).isEqualTo(LOST);
  }

  @Test
  void retriedClaimStillWins() {
    table.claim(TERM, "a");
    table.claim(TERM, "b");

    assertThat(table.claim(TERM, "a")).isEqualTo(WON);
  }

  @Test
  void loserNeverWinsLater() {
    table.claim(TERM, "a");

    for (int i = 0; i < 100; i++) {
      assertThat(table.claim(TERM, "b")).isEqualTo(LOST);
    }
  }

  @Test
  void eachTermOfEachMachineHasItsOwnWinner() {
    table.claim(TERM, "a");

    assertThat(table.claim(new Term("m", 8), "b")).isEqualTo(WON);
    assertThat(table.claim(new Term("n", 7), "c")).isEqualTo(WON);
    assertThat(table.claim(TERM, "b")).isEqualTo(LOST);
  }

  @Test
  void lateClaimsOfOldTermsLose() {
    table.claim(TERM, "a");
    table.claim(new Term("m", 9), "b");

    for (long old = 1; old < 9; old++) {
      assertThat(table.claim(new Term("m", old), "c")).isEqualTo(LOST);
    }
    assertThat(table.wonClaims()).containsExactly(new Claim(new Term("m", 9), "b"));
  }

  @Test
  void readsTheWinnersOfARange() {
    claimTwoTerms();
    assertThat(read("", "~")).isEqualTo(table.wonClaims());
    assertThat(read("", "m1")).isEqualTo(table.wonClaims().subList(0, 1));
    assertThat(read("m1", "~")).isEqualTo(table.wonClaims().subList(1, 2));
    assertThat(read("o", "~")).isEmpty();
  }

  private List<Claim> read(String from, String end) {
    return table.winners(from, end).stream().map(Winner::claim).toList();
  }

  @Test
  void tellsHowLongEachWinnerHasBeenSilent() throws Exception {
    AtomicLong now = new AtomicLong();
    TermTable timed = new TermTable(now::get);
    Term term = new Term("m", 1);
    timed.claim(term, "a");
    now.addAndGet(TimeUnit.SECONDS.toNanos(9));
    timed.claim(term, "b");
    assertThat(silence(timed)).isEqualTo(Duration.ofSeconds(9));
    timed.claim(term, "a");
    assertThat(silence(timed)).isZero();
  }

  private static Duration silence(TermTable table) {
    return table.winners("m", "n").getFirst().silence();
  }

  @Test
  void fullTableKeepsItsMachinesAndDecidesNothingElse() {
    for (int machine = 0; machine < TermTable.MAX_MACHINES; machine++) {
      table.claim(new Term("m" + machine, 1), "a");
    }

    assertThat(table.claim(new Term("new", 1), "a")).isEqualTo(UNKNOWN);
    assertThat(table.claim(new Term("m0", 1), "b")).isEqualTo(LOST);
    assertThat(table.claim(new Term("m0", 2), "b")).isEqualTo(WON);
  }

  @Test
  void repeatingWonClaimsRebuildsTable() {
    table.claim(new Term("n", 1), "c");
    table.claim(TERM, "a");
    table.claim(TERM, "b");

    TermTable copy = new TermTable();
    table.wonClaims().forEach(claim -> copy.claim(claim.term(), claim.claimant()));

    assertThat(copy.wonClaims())
        .isEqualTo(table.wonClaims())
        .containsExactly(new Claim(TERM, "a"), new Claim(new Term("n", 1), "c"));
  }

  @Test
  void snapshotRoundTrips() throws Exception {
    claimTwoTerms();
    table.save(file());

    assertThat(TermTable.load(file()).wonClaims()).isEqualTo(table.wonClaims());
    assertThat(directory).isDirectoryNotContaining("glob:**.unfinished");
  }

  @Test
  void emptySnapshotRoundTrips() throws Exception {
    new TermTable().save(file());

    assertThat(TermTable.load(file()).wonClaims()).isEmpty();
  }

  @Test
  void detectsAnyFlippedBit() throws Exception {
    claimTwoTerms();
    byte[] intact = table.encode();
    for (int bit = 0; bit < intact.length * 8; bit++) {
      byte[] damaged = intact.clone();
      damaged[bit / 8] ^= (byte) (1 << (bit % 8));
      assertIsRefused(damaged);
    }
  }

  /** The hostile snapshot has a valid checksum. */
  @Test
  void hostileSnapshotIsReadOrRefused() {
    claimTwoTerms();
    byte[] intact = table.encode();
    HostileInput.from(Arrays.copyOf(intact, intact.length - Integer.BYTES))
        .refusedWith(MalformedCommandException.class)
        .feedTo(content -> {
          CRC32C crc = new CRC32C();
          crc.update(content);
          ByteBuffer snapshot = ByteBuffer.allocate(content.length + Integer.BYTES);
          snapshot.put(content).putInt((int) crc.getValue()).flip();
          TermTable.decode(snapshot).encode();
        });
  }

  @Test
  void detectsTruncatedSnapshot() throws Exception {
    claimTwoTerms();
    byte[] intact = table.encode();
    for (int length = 0; length < intact.length; length++) {
      assertIsRefused(Arrays.copyOf(intact, length));
    }
  }

  @Test
  void missingSnapshotIsNotEmpty() {
    assertThatIOException()
        .isThrownBy(() -> TermTable.load(file()))
        .isInstanceOf(NoSuchFileException.class);
  }

  private Path file() {
    return directory.resolve("snapshot");
  }

  private void claimTwoTerms() {
    table.claim(new Term("m", 1), "a");
    table.claim(new Term("n", 2), "b");
  }

  private void assertIsRefused(byte[] damaged) throws Exception {
    Files.write(file(), damaged);
    assertThatIOException()
        .isThrownBy(() -> TermTable.load(file()))
        .withMessageContaining("is damaged: ");
  }
}
