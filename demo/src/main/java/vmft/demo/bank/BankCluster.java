package vmft.demo.bank;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import vmft.cluster.Await;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.cluster.Programs;
import vmft.demo.scenario.Proof;
import vmft.nbd.server.ServerEvent.Kind;
import vmft.replica.Facts;

/**
 * A cluster with one bank's disk, which one pair after another uses, and which is audited after
 * each. Confined to one thread.
 */
public final class BankCluster implements AutoCloseable {
  private final String guest;
  private final Cluster cluster;
  private final DiskServer disk;
  private final Audit audit = new Audit();

  /** The image before the last pair used it. */
  private byte[] before;

  private byte[] now;

  /**
   * Starts the services.
   *
   * @param guest the bank for one architecture
   * @param folder for logs and for the disk, {@code bank.img}
   * @param imageMib size of the disk, which is blank at first
   */
  public BankCluster(String guest, Path folder, int imageMib, boolean capture)
      throws IOException, InterruptedException {
    this.guest = guest;
    cluster = new Cluster(folder);
    try {
      cluster.startServices(capture);
      Path image = DiskServer.createImage(folder.resolve("bank.img"), imageMib);
      disk = cluster.startDiskServer("disk", image);
      now = Files.readAllBytes(image);
    } catch (IOException | InterruptedException | ClusterException e) {
      cluster.close();
      throw e;
    }
  }

  /** Starts the backup of a bank that uses the disk, with further options for both replicas. */
  public Pair startBackup(Path folder, boolean traced, String... options)
      throws IOException, InterruptedException {
    List<String> all = Programs.concat(List.of("--disk", disk.uri()), options);
    return new Pair(cluster, folder, new Pair.Settings(guest, false, traced, all));
  }

  /**
   * Audits the books, once no machine has the disk open.
   *
   * @param history of all clients since the last audit
   */
  public Audit.Result checkBooks(TransferHistory history, Proof proof)
      throws IOException, InterruptedException {
    Await.until(
        () -> count(Kind.OPENED) <= count(Kind.CLOSED),
        Duration.ofSeconds(30),
        () -> "a machine that has ended did not close the disk");
    before = now;
    now = Files.readAllBytes(disk.image());
    try {
      Audit.Result books = audit.examine(BankImage.parse(now), history);
      proof.checkNo(
          books.findings(),
          "the bank's books on the disk are correct and contain every acknowledged transfer",
          "%d new transfers, %d acknowledged"
              .formatted(books.newTransfers(), books.acknowledged()));
      return books;
    } catch (BankImage.NotABankException e) {
      throw new ClusterException(disk.image() + ": " + e.getMessage());
    }
  }

  /**
   * Compares every sector with the log of a machine that has powered off. Call it after {@link
   * #checkBooks}.
   *
   * @return the number of requests in that log
   */
  public int checkSectors(Path trace, Proof proof) throws IOException {
    ImpliedDisk implied = new ImpliedDisk(before.clone());
    implied.replay(trace);
    implied.compare(now);
    proof.checkNo(
        implied.requests() > 0 ? implied.findings() : List.of("the log has no request"),
        "every sector of the disk is what the survivor's log implies",
        implied.requests() + " requests replayed");
    return implied.requests();
  }

  /** Saves the images of the last audit for an investigation. */
  public void saveImages(Path folder) throws IOException {
    Files.write(folder.resolve("before.img"), before);
    Files.write(folder.resolve("after.img"), now);
  }

  private long count(Kind kind) {
    return disk.process().events().stream()
        .filter(event -> event.name().equals(kind.name()))
        .filter(event -> event.facts().topic() == Facts.Topic.EXPORT_OF_MACHINE)
        .count();
  }

  /** All transfers that demos requested from this bank, for {@code vmft bank}. */
  Path history() {
    return cluster.folder().resolve("history.jsonl");
  }

  public Cluster cluster() {
    return cluster;
  }

  DiskServer disk() {
    return disk;
  }

  @Override
  public void close() {
    cluster.close();
  }
}
