package vmft.device.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Random;
import org.junit.jupiter.api.Test;
import vmft.device.StateWriter;

class OverlayDiskTest {
  private static final int SECTOR = ImageDisk.SECTOR_BYTES;

  /** The disk's size, which is deliberately no multiple of the block size. */
  private static final int BYTES = 3 * (1 << 20) + 3 * SECTOR;

  private final MemoryDisk image = new MemoryDisk(BYTES);

  @Test
  void behavesLikeArrayAndLeavesImageUnchanged() {
    Random random = new Random(11);
    OverlayDisk disk = image.copyOnWrite();
    byte[] model = image.content().clone();
    byte[] before = image.content().clone();
    for (int step = 0; step < 400; step++) {
      int sectors = 1 + random.nextInt(20);
      int sector = random.nextInt(BYTES / SECTOR - sectors + 1) % 500;
      byte[] data = new byte[sectors * SECTOR];
      if (random.nextBoolean()) {
        random.nextBytes(data);
        assertThat(disk.write(sector, data)).isTrue();
        System.arraycopy(data, 0, model, sector * SECTOR, data.length);
      }
      assertThat(disk.read(sector, data.length))
          .isEqualTo(Arrays.copyOfRange(model, sector * SECTOR, sector * SECTOR + data.length));
    }
    assertThat(image.content()).isEqualTo(before);
  }

  @Test
  void lastBlockMayBeShort() {
    OverlayDisk disk = image.copyOnWrite();
    long last = BYTES / SECTOR - 1;
    byte[] data = new byte[SECTOR];
    assertThat(disk.write(last, data)).isTrue();
    assertThat(disk.read(last, SECTOR)).isEqualTo(data);
  }

  @Test
  void containsHandlesExtremeRanges() {
    OverlayDisk disk = image.readOnly();
    long sectors = BYTES / SECTOR;
    assertThat(disk.config().contains(0, BYTES)).isTrue();
    assertThat(disk.config().contains(sectors, 0)).isTrue();
    assertThat(disk.config().contains(sectors - 1, SECTOR + 1)).isFalse();
    assertThat(disk.config().contains(sectors, 1)).isFalse();
    assertThat(disk.config().contains(-1, 0)).isFalse();
    assertThat(disk.config().contains(Long.MAX_VALUE, 1)).isFalse();
    assertThat(disk.config().contains(Long.MIN_VALUE, Long.MAX_VALUE)).isFalse();
    assertThat(disk.config().contains(1, Long.MAX_VALUE)).isFalse();
  }

  @Test
  void readOnlyDiskRejectsWrites() {
    OverlayDisk disk = image.readOnly();
    assertThat(disk.write(0, new byte[SECTOR])).isFalse();
    assertThat(disk.read(0, SECTOR)).isEqualTo(Arrays.copyOf(image.content(), SECTOR));
  }

  @Test
  void limitRejectsWholeWriteButAllowsRewriting() {
    OverlayDisk disk = image.copyOnWrite();
    assertThat(disk.write(8, new byte[(1 << 20) - 4096])).isTrue();
    byte[] fingerprint = fingerprint(disk);
    assertThat(disk.write(3000, new byte[3 * 4096])).isFalse();
    assertThat(fingerprint(disk)).isEqualTo(fingerprint);
    assertThat(disk.write(16, new byte[8192])).isTrue();
    assertThat(disk.write(4000, new byte[SECTOR])).isTrue();
    assertThat(disk.write(5000, new byte[SECTOR])).isFalse();
  }

  @Test
  void fingerprintDependsOnlyOnContent() {
    OverlayDisk one = image.copyOnWrite();
    OverlayDisk other = image.copyOnWrite();
    byte[] data = new byte[2 * SECTOR];
    Arrays.fill(data, (byte) 7);
    one.write(7, data);
    other.write(8, Arrays.copyOf(data, SECTOR));
    assertThat(fingerprint(one)).isNotEqualTo(fingerprint(other));
    other.write(7, new byte[SECTOR]);
    assertThat(fingerprint(one)).isNotEqualTo(fingerprint(other));
    other.write(7, Arrays.copyOf(data, SECTOR));
    assertThat(fingerprint(one)).isEqualTo(fingerprint(other));
  }

  @Test
  void swappedBlocksChangeFingerprint() {
    OverlayDisk one = image.copyOnWrite();
    OverlayDisk other = image.copyOnWrite();
    byte[] ones = new byte[4096];
    Arrays.fill(ones, (byte) 1);
    one.write(0, ones);
    one.write(8, new byte[4096]);
    other.write(8, ones);
    other.write(0, new byte[4096]);
    assertThat(fingerprint(one)).isNotEqualTo(fingerprint(other));
  }

  @Test
  void restoresWrittenBlocksAsTheyWere() {
    OverlayDisk disk = image.copyOnWrite();
    disk.write(5, Arrays.copyOf(image.content(), 10 * SECTOR));
    byte[] before = disk.read(0, 32 * SECTOR);
    byte[] fingerprint = fingerprint(disk);
    try (DiskSnapshot snapshot = disk.snapshot(0)) {
      disk.write(7, new byte[SECTOR]);
      OverlayDisk restored = restored(snapshot);
      assertThat(fingerprint(restored)).isEqualTo(fingerprint);
      assertThat(restored.read(0, 32 * SECTOR)).isEqualTo(before);
    }
  }

  private OverlayDisk restored(DiskSnapshot snapshot) {
    OverlayDisk restored = image.copyOnWrite();
    byte[] block = new byte[OverlayDisk.BLOCK_BYTES];
    for (long number = snapshot.next(block, 0); number >= 0; number = snapshot.next(block, 0)) {
      restored.restoreBlock(number, block);
    }
    return restored;
  }

  @Test
  void snapshotsKeepTheirContentWhileGuestWrites() {
    Random random = new Random(3);
    OverlayDisk disk = image.copyOnWrite();
    Deque<DiskSnapshot> open = new ArrayDeque<>();
    Deque<byte[]> expected = new ArrayDeque<>();
    for (int step = 0; step < 3_000; step++) {
      byte[] data = new byte[SECTOR * (1 + random.nextInt(12))];
      random.nextBytes(data);
      disk.write(random.nextInt(200), data);
      if (random.nextInt(20) == 0) {
        open.add(disk.snapshot(0));
        expected.add(fingerprint(disk));
      }
      if (random.nextInt(20) == 0 && !open.isEmpty()) {
        boolean oldest = random.nextBoolean();
        DiskSnapshot snapshot = oldest ? open.removeFirst() : open.removeLast();
        byte[] fingerprint = oldest ? expected.removeFirst() : expected.removeLast();
        assertThat(fingerprint(restored(snapshot))).as("step %d", step).isEqualTo(fingerprint);
        snapshot.close();
      }
    }
  }

  /** 20 snapshots of all blocks would need 20 MiB more. */
  @Test
  void closedSnapshotsFreeTheirMemory() {
    BufferPoolMXBean direct =
        ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .filter(pool -> pool.getName().equals("direct"))
            .findAny()
            .orElseThrow();
    OverlayDisk disk = image.copyOnWrite();
    byte[] all = new byte[1 << 20];
    disk.write(0, all);
    long before = direct.getMemoryUsed();
    for (int i = 0; i < 20; i++) {
      DiskSnapshot snapshot = disk.snapshot(0);
      disk.write(0, all);
      snapshot.close();
    }
    assertThat(direct.getMemoryUsed() - before).isLessThan(4 << 20);
  }

  @Test
  void refusesBlocksThatGuestCannotHaveWritten() {
    byte[] block = new byte[OverlayDisk.BLOCK_BYTES];
    OverlayDisk disk = image.copyOnWrite();
    for (long number : new long[] {-1, Long.MIN_VALUE, image.bytes() / block.length + 1}) {
      assertThatThrownBy(() -> disk.restoreBlock(number, block)).hasMessageContaining("block");
    }
    assertThatThrownBy(() -> image.readOnly().restoreBlock(0, block)).hasMessageContaining("block");
  }

  @Test
  void canonicalTextRoundTrips() {
    for (OverlayDisk disk : new OverlayDisk[] {image.copyOnWrite(), image.readOnly()}) {
      ImageDisk settings = disk.config();
      assertThat(ImageDisk.parse(settings.canonicalText())).isEqualTo(settings);
    }
    assertThatThrownBy(() -> ImageDisk.parse("rw bytes:512"))
        .hasMessageContaining("found 'rw bytes:512'");
  }

  @Test
  void rejectsInvalidSettings() {
    assertThatThrownBy(() -> settings(ImageDisk.Mode.READ_ONLY, 513, 0))
        .hasMessageContaining("multiple of 512 bytes, found 513");
    assertThatThrownBy(() -> settings(ImageDisk.Mode.READ_ONLY, 512, 1))
        .hasMessage("disk limit with mode ro: expected 0 to 0 MiB, found 1");
    assertThatThrownBy(() -> settings(ImageDisk.Mode.COPY_ON_WRITE, 512, 0))
        .hasMessage("disk limit with mode cow: expected 1 to 65536 MiB, found 0");
  }

  private static ImageDisk settings(ImageDisk.Mode mode, long bytes, int limit) {
    return new ImageDisk(mode, bytes, limit, MemoryDisk.SHA256);
  }

  private static byte[] fingerprint(OverlayDisk disk) {
    StateWriter out = new StateWriter();
    disk.fingerprint(out);
    return out.toBytes();
  }
}
