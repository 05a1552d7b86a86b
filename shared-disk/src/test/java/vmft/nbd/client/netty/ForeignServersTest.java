package vmft.nbd.client.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.ClientState;
import vmft.nbd.wire.NbdError;

/** Our client against standard NBD servers. Tests are skipped if a server is not installed. */
@Tag("slow")
final class ForeignServersTest {
  private static final int BYTES = 24 << 20;
  private static final ClientSettings SETTINGS =
      ClientSettings.defaults()
          .withOpenTimeout(Duration.ofSeconds(10))
          .withContexts(List.of("base:allocation"));

  @TempDir private Path folder;

  @Test
  void worksWithNbdkit() throws Exception {
    assumeTrue(ForeignServer.installed("nbdkit"), "nbdkit is not installed");
    try (ForeignServer server = ForeignServer.nbdkit("memory", String.valueOf(BYTES))) {
      writesAndReadsBack(server.uri("disk"));
    }
  }

  @Test
  void worksWithQemuNbd() throws Exception {
    assumeTrue(ForeignServer.installed("qemu-nbd"), "qemu-nbd is not installed");
    try (ForeignServer server = ForeignServer.qemuNbd(image(), "-x", "disk")) {
      writesAndReadsBack(server.uri("disk"));
    }
  }

  @Test
  void worksWithNbdServer() throws Exception {
    assumeTrue(ForeignServer.installed("nbd-server"), "nbd-server is not installed");
    try (ForeignServer server =
        ForeignServer.nbdServer(image(), folder.resolve("settings"), "flush = true")) {
      writesAndReadsBack(server.uri("disk"));
    }
  }

  @Test
  void opensServerWithoutFencing() throws Exception {
    assumeTrue(ForeignServer.installed("qemu-nbd"), "qemu-nbd is not installed");
    try (ForeignServer server = ForeignServer.qemuNbd(image(), "-x", "disk");
        BlockClient client =
            NbdClient.open(
                server.uri("disk"),
                Optional.of(new Holder(new Term("m", 1), true)),
                SETTINGS,
                state -> {})) {
      assertThat(client.info().fenced()).isFalse();
      assertThat(new Calls(client).write(0, new byte[512])).isEqualTo(NbdError.OK);
    }
  }

  @Test
  void reportsMissingExport() throws Exception {
    assumeTrue(ForeignServer.installed("qemu-nbd"), "qemu-nbd is not installed");
    try (ForeignServer server = ForeignServer.qemuNbd(image(), "-x", "disk")) {
      assertThatThrownBy(() -> open(server.uri("other")))
          .isInstanceOfSatisfying(
              NbdException.class,
              e -> assertThat(e.reason()).isEqualTo(NbdException.Reason.NO_SUCH_EXPORT))
          .hasMessageContaining("no such export");
    }
  }

  @Test
  void survivesKillsOfNbdkit() throws Exception {
    assumeTrue(ForeignServer.installed("nbdkit"), "nbdkit is not installed");
    try (ForeignServer server = ForeignServer.nbdkit("file", image().toString())) {
      survivesKills(server);
    }
  }

  @Test
  void survivesKillsOfQemuNbd() throws Exception {
    assumeTrue(ForeignServer.installed("qemu-nbd"), "qemu-nbd is not installed");
    try (ForeignServer server = ForeignServer.qemuNbd(image(), "-x", "disk")) {
      survivesKills(server);
    }
  }

  @Test
  void reportsStorageErrorsAndWaitsOutDelays() throws Exception {
    assumeTrue(ForeignServer.installed("nbdkit"), "nbdkit is not installed");
    try (ForeignServer server =
            ForeignServer.nbdkit(
                "--filter=error",
                "--filter=delay",
                "memory",
                String.valueOf(BYTES),
                "error-pwrite=ENOSPC",
                "error-pwrite-rate=100%",
                "rdelay=200ms");
        BlockClient client = open(server.uri(""))) {
      Calls calls = new Calls(client);
      assertThat(calls.write(0, new byte[4096])).isEqualTo(NbdError.ENOSPC);
      assertThat(calls.read(0, 4096)).isEqualTo(new byte[4096]);
      assertThat(client.state().kind()).isEqualTo(ClientState.Kind.CONNECTED);
    }
  }

  @Test
  void slowNetworkDoesNotBreakTheConnection() throws Exception {
    assumeTrue(ForeignServer.installed("nbdkit"), "nbdkit is not installed");
    Queue<ClientState.Kind> states = new ConcurrentLinkedQueue<>();
    try (ForeignServer server =
            ForeignServer.nbdkit(
                "--filter=rate", "memory", String.valueOf(BYTES), "rate=32M", "burstiness=0.1");
        BlockClient client =
            NbdClient.open(
                server.uri(""), Optional.empty(), SETTINGS, state -> states.add(state.kind()))) {
      byte[] content = new byte[4 << 20]; // takes longer than a second
      new Random(3).nextBytes(content);
      Calls calls = new Calls(client);
      assertThat(calls.write(0, content)).isEqualTo(NbdError.OK);
      assertThat(calls.read(0, content.length)).isEqualTo(content);
      assertThat(states).doesNotContain(ClientState.Kind.STALLED);
    }
  }

  /** Writes while the server is killed and restarted, then checks the content. */
  private static void survivesKills(ForeignServer server) throws Exception {
    int blocks = 256;
    byte[][] last = new byte[blocks][];
    Random random = new Random(5);
    try (BlockClient client = open(server.uri("disk"))) {
      for (int round = 0; round < 3; round++) {
        CountDownLatch answers = new CountDownLatch(blocks);
        for (int block = 0; block < blocks; block++) {
          last[block] = new byte[16 << 10];
          random.nextBytes(last[block]);
          client.write((long) block * (16 << 10), last[block], status -> answers.countDown());
          if (block == blocks / 2) {
            server.kill();
            server.started();
          }
        }
        assertThat(answers.await(20, TimeUnit.SECONDS)).as("round %d", round).isTrue();
      }
      Calls calls = new Calls(client);
      assertThat(calls.flush()).isEqualTo(NbdError.OK);
      for (int block = 0; block < blocks; block++) {
        assertThat(calls.read((long) block * (16 << 10), 16 << 10)).isEqualTo(last[block]);
      }
    }
  }

  private void writesAndReadsBack(NbdUri uri) throws IOException {
    byte[] content = new byte[5 << 20];
    new Random(7).nextBytes(content);
    try (BlockClient client = open(uri)) {
      Calls calls = new Calls(client);
      assertThat(client.info().bytes()).isEqualTo(BYTES);
      assertThat(calls.write(1 << 20, content)).isEqualTo(NbdError.OK);
      assertThat(calls.flush()).isEqualTo(NbdError.OK);
      assertThat(calls.read(1 << 20, content.length)).isEqualTo(content);
      assertThat(calls.zero(2 << 20, 1 << 20)).isEqualTo(NbdError.OK);
      assertThat(calls.read((2 << 20) - 512, (1 << 20) + 1024))
          .isEqualTo(withZeros(content, 1 << 20, 1 << 20, (1 << 20) - 512, (1 << 20) + 1024));
      assertThat(calls.trim(0, 1 << 20)).isEqualTo(NbdError.OK);
      assertThat(calls.readStatus(BYTES - 512, 1024)).isEqualTo(NbdError.EINVAL);
    }
  }

  private static byte[] withZeros(byte[] content, int from, int length, int at, int bytes) {
    byte[] changed = content.clone();
    Arrays.fill(changed, from, from + length, (byte) 0);
    return Arrays.copyOfRange(changed, at, at + bytes);
  }

  private static BlockClient open(NbdUri uri) throws NbdException {
    return NbdClient.open(uri, Optional.empty(), SETTINGS, state -> {});
  }

  private Path image() throws IOException {
    Path image = folder.resolve("disk.img");
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(BYTES);
    }
    return image;
  }
}
