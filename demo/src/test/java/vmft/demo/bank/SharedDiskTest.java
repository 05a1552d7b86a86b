package vmft.demo.bank;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.Pair;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Scenario;
import vmft.demo.scenario.Screen;
import vmft.event.Event;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.RemoteStore;
import vmft.picture.PictureData.Check;
import vmft.testing.Wait;

/** Faults of and around a shared disk, with real processes. All tests use one bank in turn. */
@Tag("end-to-end")
class SharedDiskTest {
  private static final long SEED = Long.getLong("vmft.seed", 40_400);
  private static final int CLIENTS = 8;

  @TempDir private static Path folder;

  private static BankCluster bank;

  @BeforeAll
  static void startCluster() throws Exception {
    bank = new BankCluster("bank", folder.resolve("services"), 16, true);
  }

  @AfterAll
  static void closeCluster() {
    bank.close();
  }

  @Test
  void lateWritesOfAFrozenPrimaryAreRefused() throws Exception {
    DiskFailover.Settings settings = new DiskFailover.Settings(1, CLIENTS, SEED);
    Scenario.Result result =
        DiskFailover.run(bank, Fault.FREEZE, folder.resolve("freeze"), settings, Screen.none());
    assertThat(result.checks()).as("seed %d: %s", SEED, result.timeline()).allMatch(Check::passed);
  }

  /** The server's disk is copied first, while it is in use. */
  @Test
  void bankWaitsForAKilledDiskServerAndLosesNothing() throws Exception {
    try (Pair pair =
        bank.startBackup(folder.resolve("restart"), false, "--silence-limit", "5000")) {
      pair.protect();
      try (BankWorkload clients = new BankWorkload(bank.cluster(), CLIENTS, SEED)) {
        AnswerTimes answers = startAndAwaitWork(clients);
        assertThatCopyIsASnapshotOfOneMoment(answers);
        bank.disk().process().kill();
        long killed = System.nanoTime();
        Wait.until("the primary misses its disk", () -> noted(pair, "disk stalled"));
        long whileAway = answers.since(killed).count();
        bank.disk().restart();
        Wait.until("the disk is back", () -> noted(pair, "disk connected again"));
        Wait.until("the bank works again", () -> answers.since(killed).count() > whileAway + 50);
        assertThat(pair.isProtected()).isTrue();
        BankClient.State state = shutDown(clients, pair);
        // Each client had one request in flight, whose answer may have been on its way.
        assertThat(whileAway).isLessThanOrEqualTo(CLIENTS);
        assertThat(state.diskErrors()).isZero();
        assertThat(state.wrongReads()).isZero();
        assertThat(clients.history().unanswered()).isZero();
      }
    }
  }

  private static void assertThatCopyIsASnapshotOfOneMoment(AnswerTimes answers) throws Exception {
    Path copy = folder.resolve("copy.img");
    copyDiskTo(copy);
    long copied = answers.count();
    Wait.until("the bank keeps working", () -> answers.count() > copied + 50);

    Audit.Result books = new Audit().examine(BankImage.read(copy));
    assertThat(books.findings()).as("seed %d", SEED).isEmpty();
    assertThat(books.transfers()).isPositive();
  }

  private static AnswerTimes startAndAwaitWork(BankWorkload clients) throws InterruptedException {
    clients.start();
    AnswerTimes answers = clients.history().acknowledgements();
    Wait.until("the bank works", () -> answers.count() > 50);
    return answers;
  }

  private static BankClient.State shutDown(BankWorkload clients, Pair pair) throws Exception {
    BankClient.State state = clients.shutDown(pair.primary());
    assertThat(pair.primary().exitCode()).hasValue(0);
    assertThat(bank.checkBooks(clients.history(), new Proof()).findings()).isEmpty();
    return state;
  }

  private static void copyDiskTo(Path copy) throws IOException {
    NbdUri disk = NbdUri.parse(bank.disk().uri());
    try (BlockStore from = RemoteStore.openFrozen(disk, ClientSettings.defaults());
        BlockStore to = FileStore.create(copy, from.bytes())) {
      DiskCopy.copy(from, to, DiskCopy.Progress.NONE);
    }
  }

  private static boolean noted(Pair pair, String note) {
    return pair.primary().events().stream()
        .anyMatch(event -> event.name().equals(Event.NOTE) && event.detail().startsWith(note));
  }
}
