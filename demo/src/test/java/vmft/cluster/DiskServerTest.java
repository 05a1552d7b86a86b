package vmft.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.nbd.Holder;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.netty.NbdClient;
import vmft.nbd.store.FileStore;
import vmft.nbd.wire.NbdError;
import vmft.testing.Wait;

/** The disk server as a process: what it has confirmed is true, whatever happens to it. */
@Timeout(300)
@Tag("slow")
final class DiskServerTest {
  private static final int BLOCK = 4096;
  private static final int BLOCKS = 256;
  private static final int KILLS = 2;

  @TempDir private Path folder;

  /** The version of each block at the last confirmed flush. */
  private final AtomicLongArray durable = new AtomicLongArray(BLOCKS);

  private final AtomicBoolean stop = new AtomicBoolean();

  private Path image(String name, long bytes) throws Exception {
    Path image = folder.resolve(name);
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(bytes);
    }
    return image;
  }

  private static BlockClient open(String uri) throws Exception {
    return NbdClient.open(
        NbdUri.parse(uri),
        Optional.of(new Holder(new Term("test", 1), true)),
        ClientSettings.defaults(),
        state -> {});
  }

  /** The page cache outlives a kill. ExportTest shows that a flush reaches the disk. */
  @Test
  void killedServerKeepsNoConfirmedWriteInItsOwnMemory() throws Exception {
    Path image = image("disk.img", (long) BLOCK * BLOCKS);
    try (Cluster cluster = new Cluster(folder.resolve("run"))) {
      DiskServer server = cluster.startDiskServer("disk", image);
      assertThatThrownBy(() -> FileStore.open(image, false))
          .hasMessageContaining("locked by another program");
      try (BlockClient client = open(server.uri())) {
        CompletableFuture<long[]> load =
            CompletableFuture.supplyAsync(() -> load(client), Daemon.executor("test"));
        for (int kill = 0; kill < KILLS; kill++) {
          awaitFurtherFlush();
          server.process().kill();
          assertNothingLost(image);
          server.restart();
        }
        awaitFurtherFlush();
        stop.set(true);
        assertVersions(image, load.get(60, TimeUnit.SECONDS));
      }
    }
  }

  /** Writes versions of random blocks and flushes; the version of each block at the end. */
  private long[] load(BlockClient client) {
    Random random = new Random(11);
    long[] versions = new long[BLOCKS];
    for (long version = 1; !stop.get(); ) {
      List<CompletableFuture<NbdError>> writes = new ArrayList<>();
      for (int block : random.ints(32, 0, BLOCKS).distinct().toArray()) {
        versions[block] = version++;
        CompletableFuture<NbdError> write = new CompletableFuture<>();
        client.write((long) block * BLOCK, filled(versions[block]), write::complete);
        writes.add(write);
      }
      writes.forEach(write -> assertThat(write.join()).isEqualTo(NbdError.OK));
      CompletableFuture<NbdError> flush = new CompletableFuture<>();
      client.flush(flush::complete);
      assertThat(flush.join()).isEqualTo(NbdError.OK);
      for (int block = 0; block < BLOCKS; block++) {
        durable.set(block, versions[block]);
      }
    }
    return versions;
  }

  private static byte[] filled(long version) {
    ByteBuffer bytes = ByteBuffer.allocate(BLOCK);
    while (bytes.hasRemaining()) {
      bytes.putLong(version);
    }
    return bytes.array();
  }

  private void awaitFurtherFlush() {
    long before = newest();
    Wait.until(() -> newest() > before + 100);
  }

  private long newest() {
    long newest = 0;
    for (int block = 0; block < BLOCKS; block++) {
      newest = Math.max(newest, durable.get(block));
    }
    return newest;
  }

  private void assertNothingLost(Path image) throws Exception {
    ByteBuffer found = ByteBuffer.wrap(Files.readAllBytes(image));
    for (int block = 0; block < BLOCKS; block++) {
      assertThat(found.getLong(block * BLOCK)).isGreaterThanOrEqualTo(durable.get(block));
    }
  }

  private static void assertVersions(Path image, long[] versions) throws Exception {
    ByteBuffer found = ByteBuffer.wrap(Files.readAllBytes(image));
    for (int block = 0; block < BLOCKS; block++) {
      byte[] bytes = new byte[BLOCK];
      found.get(block * BLOCK, bytes);
      assertThat(bytes).isEqualTo(filled(versions[block]));
    }
  }

  @Test
  void fullFileSystemFailsWritesAndNothingElse() throws Exception {
    Path mount = Files.createDirectory(folder.resolve("small"));
    String prepare =
        "mount -t tmpfs -o size=4m none '%s' && truncate -s 64M '%s'/d.img".formatted(mount, mount);
    assumeThat(inNamespace(prepare).start().waitFor())
        .as("this user can mount file systems in a namespace")
        .isZero();
    HostAndPort address = Cluster.freePort();
    List<String> serve =
        JavaCommand.of(
            List.of("-Xmx128m"),
            List.of(
                "disk",
                "serve",
                "--json",
                "--listen",
                address.toString(),
                "--export",
                "d=" + mount.resolve("d.img")));
    ProcessBuilder line = inNamespace(prepare + " && exec '" + String.join("' '", serve) + "'");
    try (VmftProcess server = VmftProcess.start("disk", line, folder)) {
      server.awaitReady(Duration.ofMinutes(1));
      try (BlockClient client = open("nbd://" + address + "/d")) {
        fillUp(client);
      }
    }
  }

  private static ProcessBuilder inNamespace(String script) {
    return new ProcessBuilder("unshare", "-r", "-m", "sh", "-c", script);
  }

  private static void fillUp(BlockClient client) {
    byte[] megabyte = new byte[1 << 20];
    Arrays.fill(megabyte, (byte) 7);
    int written = 0;
    while (write(client, (long) written << 20, megabyte) == NbdError.OK) {
      written++;
    }
    assertThat(written).isBetween(1, 4);
    assertThat(write(client, (long) written << 20, megabyte)).isEqualTo(NbdError.ENOSPC);
    assertThat(write(client, 0, megabyte)).isEqualTo(NbdError.OK);
    CompletableFuture<NbdError> flushed = new CompletableFuture<>();
    client.flush(flushed::complete);
    assertThat(flushed.join()).isEqualTo(NbdError.OK);
    CompletableFuture<byte[]> read = new CompletableFuture<>();
    client.read(0, 1 << 20, (status, data) -> read.complete(data));
    assertThat(read.join()).isEqualTo(megabyte);
  }

  private static NbdError write(BlockClient client, long offset, byte[] bytes) {
    CompletableFuture<NbdError> done = new CompletableFuture<>();
    client.write(offset, bytes, done::complete);
    return done.join();
  }
}
