package vmft.nbd.client.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.nbd.Holder;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.wire.NbdError;
import vmft.tls.TlsSettings;

/** Connections that break repeatedly, after any number of bytes. */
final class CutConnectionTest {
  private static final int BYTES = 1 << 20;
  private static final int SEEDS = Integer.getInteger("vmft.cuts", 1);
  private static final int WRITES = 200;
  private static final int LONGEST = 16 << 10;
  private static final Holder HOLDER = new Holder(new Term("m", 1), true);

  @TempDir private Path folder;

  @Test
  void everyWriteIsExecutedInOrderDespiteCuts() throws Exception {
    for (long seed = 1; seed <= SEEDS; seed++) {
      Random random = new Random(seed);
      Path image = folder.resolve("disk-" + seed);
      byte[] wanted = new byte[BYTES];
      try (TestServer server = TestServer.of(image, BYTES);
          CuttingRelay relay = CuttingRelay.to(server.address(), () -> random.nextInt(1_000_000));
          BlockClient client = open(relay.port())) {
        writeMuch(client, new Random(seed), wanted);
        assertThat(new Calls(client).flush()).as("seed %d", seed).isEqualTo(NbdError.OK);
        for (int at = 0; at < BYTES; at += LONGEST) {
          assertThat(new Calls(client).read(at, LONGEST))
              .as("seed %d", seed)
              .isEqualTo(Arrays.copyOfRange(wanted, at, at + LONGEST));
        }
        assertThat(relay.cuts()).as("seed %d", seed).isPositive();
      }
      assertThat(Files.readAllBytes(image)).as("seed %d", seed).isEqualTo(wanted);
    }
  }

  private static void writeMuch(BlockClient client, Random random, byte[] wanted)
      throws InterruptedException {
    CountDownLatch answers = new CountDownLatch(WRITES);
    for (int i = 0; i < WRITES; i++) {
      byte[] bytes = new byte[1 + random.nextInt(LONGEST)];
      random.nextBytes(bytes);
      int offset = random.nextInt(BYTES - bytes.length);
      System.arraycopy(bytes, 0, wanted, offset, bytes.length);
      client.write(
          offset,
          bytes,
          status -> {
            if (status == NbdError.OK) {
              answers.countDown();
            }
          });
    }
    assertThat(answers.await(30, TimeUnit.SECONDS)).as("all writes answered").isTrue();
  }

  private static ClientSettings settings() {
    ClientSettings defaults = ClientSettings.defaults();
    return new ClientSettings(
        Duration.ofSeconds(20),
        defaults.connectTimeout(),
        defaults.requestTimeout(),
        defaults.firstPause(),
        defaults.maxPause(),
        defaults.maxInFlightBytes(),
        defaults.maxRequestBytes(),
        64 << 10,
        defaults.maxUnflushedTime(),
        List.of(),
        TlsSettings.LOCAL_ONLY);
  }

  private static BlockClient open(int port) throws Exception {
    return NbdClient.open(
        new NbdUri("127.0.0.1", port, "disk", false), Optional.of(HOLDER), settings(), state -> {});
  }
}
