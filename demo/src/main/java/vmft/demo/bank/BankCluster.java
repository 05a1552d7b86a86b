package vmft.demo.bank;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.demo.harness.Await;
import vmft.nbd.server.ServerEvent.Kind;
import vmft.replica.Facts;

/** A cluster with one bank's disk, which one pair after another uses. Confined to one thread. */
public final class BankCluster implements AutoCloseable {
  private final Cluster cluster;
  private final DiskServer disk;

  /**
   * Starts the services and waits until they are ready.
   *
   * @param folder for logs and for the disk, {@code bank.img}
   * @param imageMib size of the disk, which is blank at first
   */
  public BankCluster(Path folder, int imageMib, boolean capture)
      throws IOException, InterruptedException {
    cluster = new Cluster(folder);
    try {
      cluster.startServices(capture);
      Path image = DiskServer.createImage(folder.resolve("bank.img"), imageMib);
      disk = cluster.startDiskServer("disk", image);
      cluster.awaitServices(progress -> {});
      disk.awaitReady();
    } catch (IOException | InterruptedException | ClusterException e) {
      cluster.close();
      throw e;
    }
  }

  /**
   * Starts the backup of a bank that uses the disk, and returns at once.
   *
   * @param options further options for both replicas
   */
  public Pair startBackup(Path folder, boolean traced, String... options) throws IOException {
    List<String> all = new ArrayList<>(List.of("--disk", disk.uri()));
    all.addAll(List.of(options));
    return cluster.startPair(folder, new Pair.Settings("bank", null, traced, all));
  }

  /** Attaches clients and waits until the bank answers. */
  public BankWorkload attachClients() throws IOException, InterruptedException {
    return BankWorkload.attach(cluster.switchAddress().toSocketAddress());
  }

  /** Waits until no machine has the disk open, so that nothing more is written to the image. */
  void awaitDiskClosed() throws InterruptedException {
    Await.until(
        () -> count(Kind.OPENED) <= count(Kind.CLOSED),
        Duration.ofSeconds(30),
        () -> "a machine that has ended did not close the disk");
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

  Cluster cluster() {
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
