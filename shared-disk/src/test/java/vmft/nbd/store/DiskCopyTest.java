package vmft.nbd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import vmft.nbd.BlockDigest;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.netty.CuttingRelay;
import vmft.nbd.client.netty.NbdClient;
import vmft.nbd.client.netty.TestServer;
import vmft.nbd.sparse.Allocated;
import vmft.nbd.store.DiskCopy.Progress;
import vmft.nbd.wire.ChunkPayload.Extent;
import vmft.testing.Wait;

@Tag("slow")
final class DiskCopyTest {
  private static final int BLOCK = BlockDigest.BLOCK_BYTES;

  /** The last block is short. */
  private static final int BYTES = 160 * BLOCK + 4608;

  private static final ClientSettings COPY =
      ClientSettings.defaults().withContexts(List.of(Extent.ALLOCATION));
  private static final ClientSettings COMPARE =
      ClientSettings.defaults().withContexts(BlockDigest.CONTEXTS);

  @TempDir private Path folder;

  private static BlockStore open(NbdUri uri, ClientSettings settings) throws IOException {
    return RemoteStore.open(uri, false, settings, state -> {});
  }

  @Test
  void copiesToAnExportAndBack() throws Exception {
    Path original = original();
    Path back = folder.resolve("back");
    try (TestServer server = TestServer.of(folder.resolve("served"), BYTES)) {
      try (BlockStore from = FileStore.open(original, true);
          BlockStore to = open(server.uri(), COPY)) {
        DiskCopy.copy(from, to, Progress.NONE);
      }
      try (BlockStore from = RemoteStore.openFrozen(server.uri(), COPY);
          BlockStore to = FileStore.create(back, BYTES)) {
        DiskCopy.copy(from, to, Progress.NONE);
      }
    }
    assertThat(back).hasSameBinaryContentAs(original);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void copiesZerosAsHoles() throws Exception {
    Path full = Files.write(folder.resolve("full"), new byte[64 << 20]);
    Path copy = folder.resolve("copy");
    try (BlockStore holes = FileStore.create(folder.resolve("holes"), 64 << 20);
        BlockStore data = FileStore.open(full, false);
        BlockStore created = FileStore.create(copy, 64 << 20)) {
      DiskCopy.copy(data, created, Progress.NONE);
      DiskCopy.copy(holes, data, Progress.NONE);
    }
    assertThat(Allocated.bytes(full)).isZero();
    assertThat(Allocated.bytes(copy)).isZero();
  }

  @Test
  void refusesDisksOfDifferentSizes() throws Exception {
    try (BlockStore from = FileStore.open(original(), true);
        BlockStore to = FileStore.create(folder.resolve("small"), 512)) {
      assertThatThrownBy(() -> DiskCopy.copy(from, to, Progress.NONE))
          .hasMessageContaining("same size")
          .hasMessageContaining("512");
    }
  }

  @Test
  void readOnlyTargetIsRefusedWithTheWayToRestoreIt() throws Exception {
    try (BlockStore disk = FileStore.open(original(), true)) {
      assertThatThrownBy(() -> DiskCopy.copy(disk, disk, Progress.NONE))
          .hasMessageContaining("To restore it");
    }
  }

  @Test
  void levellingCopiesOnlyBlocksThatDiffer() throws Exception {
    Path original = original();
    Path served = folder.resolve("served");
    byte[] changed = Files.readAllBytes(original);
    changed[3 * BLOCK + 5]++;
    changed[BYTES - 1]++;
    Files.write(served, changed);
    try (TestServer server = TestServer.of(served, BYTES);
        BlockStore from = FileStore.open(original, true);
        BlockStore to = open(server.uri(), COMPARE)) {
      assertThat(DiskCopy.level(from, to, Progress.NONE)).isEqualTo(BLOCK + BYTES % BLOCK);
      assertThat(DiskCopy.level(from, to, Progress.NONE)).isZero();
    }
    assertThat(served).hasSameBinaryContentAs(original);
  }

  @Test
  void interruptedLevellingContinuesWithTheRest() throws Exception {
    int writes = 5;
    try (BlockStore from = FileStore.open(original(), true);
        FileStore to = FileStore.create(folder.resolve("target"), BYTES)) {
      assertThatThrownBy(() -> DiskCopy.level(from, new FailingStore(to, writes), Progress.NONE))
          .hasMessageContaining("broken off");
      long rest = DiskCopy.level(from, to, Progress.NONE);
      assertThat(rest).isBetween(1L, BYTES - 50L * BLOCK - (long) writes * BLOCK);
      assertThat(DiskCopy.level(from, to, Progress.NONE)).isZero();
    }
  }

  @Test
  void digestIsTheSameForServedAndLocalDisks() throws Exception {
    Path original = original();
    Path served = folder.resolve("served");
    Files.copy(original, served);
    try (TestServer server = TestServer.of(served, BYTES);
        BlockStore computedByServer = open(server.uri(), COMPARE);
        BlockStore read = open(server.uri(), ClientSettings.defaults());
        BlockStore file = FileStore.open(original, true)) {
      assertThat(DiskCopy.digest(computedByServer, Progress.NONE))
          .hasSize(64)
          .isEqualTo(DiskCopy.digest(read, Progress.NONE))
          .isEqualTo(DiskCopy.digest(file, Progress.NONE));
    }
  }

  @Test
  void comparingEqualDisksTransfersOnlyDigests() throws Exception {
    Path original = original();
    Path served = folder.resolve("served");
    Files.copy(original, served);
    try (TestServer server = TestServer.of(served, BYTES);
        CuttingRelay relay = CuttingRelay.to(server.address(), () -> Long.MAX_VALUE);
        BlockStore from = FileStore.open(original, true);
        BlockStore to = open(behind(relay), COMPARE)) {
      assertThat(DiskCopy.level(from, to, Progress.NONE)).isZero();
      // 32 bytes a block and the handshake: half a megabyte for a gibibyte
      assertThat(relay.bytes()).isLessThan(160 * 32 + 2000);
    }
  }

  /**
   * A client writes a number at the start of the disk, waits for the answer, and writes it at the
   * end. A copy of a changing disk would contain a higher number at the end.
   */
  @Test
  void copyOfADiskInUseShowsOneMoment() throws Exception {
    Path copy = folder.resolve("copy");
    try (TestServer server = TestServer.of(folder.resolve("served"), BYTES);
        BlockClient writer = NbdClient.open(server.uri(), Optional.empty(), COPY, state -> {})) {
      AtomicLong last = new AtomicLong();
      count(writer, 1, last);
      await(last, 1);
      try (BlockStore from = RemoteStore.openFrozen(server.uri(), COPY);
          BlockStore to = FileStore.create(copy, BYTES)) {
        await(last, last.get() + 100);
        DiskCopy.copy(from, to, Progress.NONE);
      }
    }
    ByteBuffer copied = ByteBuffer.wrap(Files.readAllBytes(copy));
    assertThat(copied.getLong(0) - copied.getLong(BYTES - Long.BYTES)).isBetween(0L, 1L);
    assertThat(copied.getLong(0)).isPositive();
  }

  private static void count(BlockClient disk, long number, AtomicLong last) {
    byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    disk.write(
        0,
        bytes,
        first ->
            disk.write(
                BYTES - Long.BYTES,
                bytes,
                second -> {
                  last.set(number);
                  count(disk, number + 1, last);
                }));
  }

  private static void await(AtomicLong number, long least) {
    Wait.until(() -> number.get() >= least);
  }

  @Test
  void levellingCompletesACopyWhoseConnectionBroke() throws Exception {
    Path original = original();
    Path served = folder.resolve("served");
    Path copy = folder.resolve("copy");
    Files.copy(original, served);
    try (TestServer server = TestServer.of(served, BYTES);
        CuttingRelay relay = CuttingRelay.to(server.address(), () -> BYTES / 4)) {
      try (BlockStore from = RemoteStore.openFrozen(behind(relay), COPY);
          BlockStore to = FileStore.create(copy, BYTES)) {
        assertThatThrownBy(() -> DiskCopy.copy(from, to, Progress.NONE))
            .hasMessageContaining("the reading cannot resume");
      }
      try (BlockStore from = RemoteStore.openFrozen(server.uri(), COMPARE);
          BlockStore to = FileStore.open(copy, false)) {
        assertThat(DiskCopy.level(from, to, Progress.NONE)).isPositive();
      }
    }
    assertThat(copy).hasSameBinaryContentAs(original);
  }

  private static NbdUri behind(CuttingRelay relay) {
    return new NbdUri("127.0.0.1", relay.port(), "disk", false);
  }

  /** Random data with 50 blocks of zeros. */
  private Path original() throws IOException {
    byte[] bytes = new byte[BYTES];
    new Random(11).nextBytes(bytes);
    Arrays.fill(bytes, 30 * BLOCK, 80 * BLOCK, (byte) 0);
    return Files.write(folder.resolve("original"), bytes);
  }

  /** Fails after a number of writes. */
  private static final class FailingStore implements BlockStore {
    private final BlockStore store;
    private int left;

    FailingStore(BlockStore store, int writes) {
      this.store = store;
      this.left = writes;
    }

    @Override
    public synchronized void write(long offset, ByteBuffer from) throws IOException {
      left--;
      if (left < 0) {
        throw new IOException("broken off");
      }
      store.write(offset, from);
    }

    @Override
    public long bytes() {
      return store.bytes();
    }

    @Override
    public boolean readOnly() {
      return false;
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      store.read(offset, into);
    }

    @Override
    public void flush() throws IOException {
      store.flush();
    }

    @Override
    public void trim(long offset, long length) throws IOException {
      store.trim(offset, length);
    }

    @Override
    public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
      store.writeZeroes(offset, length, mayTrim);
    }

    @Override
    public void close() {}
  }
}
