package vmft.demo.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.event.Event;
import vmft.replica.Milestone;
import vmft.testing.Wait;

/** Each replica has its own disk (paper §4.1), and the survivor's has every byte. */
@TestMethodOrder(OrderAnnotation.class)
@Tag("campaign")
class SeparateDisksTest {
  /** Knows the transfers of earlier tests, which stay on the disks. */
  private static final Audit AUDIT = new Audit();

  private static final long SEED = Long.getLong("vmft.seed", 51_500);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private static Path folder;

  private static Cluster cluster;
  private static DiskServer primaryDisk;
  private static DiskServer backupDisk;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = new Cluster(folder.resolve("services"));
    cluster.startServices(false);
    primaryDisk = serve("primary-disk");
    backupDisk = serve("backup-disk");
    cluster.awaitServices();
  }

  private static DiskServer serve(String name) throws Exception {
    return cluster.startDiskServer(name, DiskServer.createImage(folder.resolve(name + ".img"), 16));
  }

  @AfterAll
  static void closeCluster() {
    cluster.close();
  }

  @Test
  @Order(1)
  void survivorsDiskHasEveryAcknowledgedTransfer() throws Exception {
    try (Pair pair = startBackup("kill")) {
      pair.protect(options(primaryDisk));
      try (BankWorkload clients = new BankWorkload(cluster, 8, SEED)) {
        clients.start();
        TransferHistory history = clients.history();
        Wait.until("the bank works", () -> history.acknowledgements().count() > 100);
        pair.primary().kill();
        long killed = System.nanoTime();
        assertThat(pair.backup().await(Milestone.Kind.LIVE, Duration.ofSeconds(30))).isPresent();
        Wait.until(
            "the bank works again", () -> history.acknowledgements().since(killed).count() > 100);
        BankClient.State state = clients.shutDown(pair.backup());
        assertThat(pair.backup().exitCode()).hasValue(0);
        assertThat(state.wrongReads()).as("seed %d", SEED).isZero();
        assertThat(state.diskErrors()).isZero();
        assertThat(history.unanswered()).isZero();
        assertThat(AUDIT.examine(BankImage.read(backupDisk.image()), history).findings())
            .as("seed %d", SEED)
            .isEmpty();
      }
    }
  }

  /** The killed primary's disk is out of date by now. */
  @Test
  @Order(2)
  void replicasWithDifferentDisksDoNotPair() throws Exception {
    try (Pair pair = startBackup("differ")) {
      assertThatThrownBy(() -> pair.protect(options(primaryDisk)))
          .isInstanceOf(ClusterException.class)
          .hasMessageContaining("disk");
    }
  }

  /**
   * The primary updates its old disk first. One new backup has an old copy, the next one an empty
   * disk.
   */
  @Test
  @Order(3)
  void machineGetsNewBackupsWithDisksOfTheirOwn() throws Exception {
    DiskServer emptyDisk = serve("empty-disk");
    try (Pair pair = startBackup("replace")) {
      pair.protect(
          List.of("--disk", primaryDisk.uri() + ",mode=separate,from=" + backupDisk.uri()));
      try (BankWorkload clients = new BankWorkload(cluster, 8, SEED)) {
        clients.start();
        awaitTransfers(clients);
        pair.primary().kill();
        assertThat(pair.backup().await(Milestone.Kind.LIVE, TIMEOUT)).isPresent();
        awaitTransfers(clients); // the dead primary's disk lacks them
        try (VmftProcess second = join("second", pair.backupAddress(), primaryDisk)) {
          awaitTransfers(clients);
          pair.backup().kill();
          assertThat(second.await(Milestone.Kind.LIVE, TIMEOUT)).isPresent();
          awaitTransfers(clients);
          try (VmftProcess third = join("third", addressOf(second), emptyDisk)) {
            awaitTransfers(clients);
            second.kill();
            assertThat(third.await(Milestone.Kind.LIVE, TIMEOUT)).isPresent();
            try (VmftProcess fourth = join("fourth", addressOf(third), backupDisk)) {
              awaitTransfers(clients);
              TransferHistory history = clients.history();
              BankClient.State state = clients.shutDown(third);
              assertThat(fourth.awaitExit(TIMEOUT)).hasValue(0);
              assertThat(state.wrongReads()).as("seed %d", SEED).isZero();
              assertThat(state.diskErrors()).isZero();
              assertThat(history.unanswered()).isZero();
              assertThat(AUDIT.examine(BankImage.read(emptyDisk.image()), history).findings())
                  .as("seed %d", SEED)
                  .isEmpty();
              assertThat(Files.mismatch(emptyDisk.image(), backupDisk.image()))
                  .as("the disks are equal")
                  .isEqualTo(-1);
            }
          }
        }
      }
    }
  }

  private static void awaitTransfers(BankWorkload clients) throws InterruptedException {
    long now = System.nanoTime();
    Wait.until("transfers", () -> clients.history().acknowledgements().since(now).count() > 100);
  }

  private static HostAndPort addressOf(VmftProcess replica) throws InterruptedException {
    return new HostAndPort("127.0.0.1", replica.awaitReady(TIMEOUT).port());
  }

  /** Starts a backup for the running machine, and waits until it protects that. */
  private static VmftProcess join(String name, HostAndPort live, DiskServer disk) throws Exception {
    List<String> command =
        List.of(
            "backup",
            "bank",
            "--join",
            live.toString(),
            "--listen",
            "127.0.0.1:0",
            "--tas",
            cluster.arbiterGroup(),
            "--switch",
            cluster.switchAddress().toString(),
            "--disk",
            disk.uri() + ",mode=separate",
            "--json",
            "--stop-with-stdin");
    VmftProcess backup =
        VmftProcess.start(name, new ProcessBuilder(JavaCommand.of(List.of(), command)), folder);
    assertThat(backup.await(SeparateDisksTest::isProtecting, TIMEOUT))
        .as("%s: %s", name, backup.events())
        .isPresent();
    return backup;
  }

  private static boolean isProtecting(Event event) {
    return event.name().equals(Milestone.Kind.STATE_CHANGED.name())
        && event.detail().startsWith("JOINING to BACKUP");
  }

  private static Pair startBackup(String name) throws Exception {
    Pair.Settings settings = new Pair.Settings("bank", false, false, options(backupDisk));
    return new Pair(cluster, folder.resolve(name), settings);
  }

  private static List<String> options(DiskServer disk) {
    return List.of("--disk", disk.uri() + ",mode=separate", "--silence-limit", "5000");
  }
}
