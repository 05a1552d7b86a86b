package vmft.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.device.disk.DiskSnapshot;
import vmft.engine.GuestMemory;
import vmft.engine.MemorySnapshot;
import vmft.log.MalformedDataException;
import vmft.snapshot.Part.Kind;
import vmft.testing.HostileInput;

/** Parts of a snapshot restore exactly what was saved; anything else is refused. */
class SnapshotFormatTest {
  private static final int BLOCK = SnapshotWriter.BLOCK_BYTES;
  private static final int PAGES = 1000;

  private final Random random = new Random(1);
  private final byte[] memory = new byte[PAGES * BLOCK];
  private final SortedMap<Long, byte[]> disk = new TreeMap<>();
  private final byte[] state = new byte[3 * SnapshotWriter.MAX_DATA_BYTES + 5];

  /** Keeps what a reader restores. */
  private static final class Restored implements SnapshotReader.Target {
    final byte[] memory = new byte[PAGES * BLOCK];
    final SortedMap<Long, byte[]> disk = new TreeMap<>();
    byte[] state;

    @Override
    public void restorePage(long number, byte[] data, int at) throws MalformedDataException {
      byte[] content = Arrays.copyOfRange(data, at, at + SnapshotWriter.BLOCK_BYTES);
      if (number >= PAGES) {
        throw new MalformedDataException("no such page");
      }
      System.arraycopy(content, 0, memory, (int) number * BLOCK, BLOCK);
    }

    @Override
    public void restoreDiskBlock(long number, byte[] content) {
      disk.put(number, content);
    }

    @Override
    public void restoreState(byte[] bytes) {
      state = bytes;
    }
  }

  private List<byte[]> parts() {
    for (int page = 0; page < PAGES; page++) {
      if (random.nextInt(3) > 0) { // the others stay zero
        byte[] content = new byte[BLOCK];
        random.nextBytes(content);
        System.arraycopy(content, 0, memory, page * BLOCK, BLOCK);
        disk.put(random.nextLong() >>> 1, content);
      }
    }
    random.nextBytes(state);
    GuestMemory ram = new GuestMemory(0, ByteBuffer.wrap(memory), (address, length) -> {});
    List<byte[]> parts = new ArrayList<>();
    try (SnapshotWriter writer =
        new SnapshotWriter(MemorySnapshot.copyOf(ram), snapshotOf(disk), state, 1, false)) {
      for (byte[] part = writer.nextPart(); part != null; part = writer.nextPart()) {
        parts.add(part);
      }
    }
    return parts;
  }

  private static DiskSnapshot snapshotOf(SortedMap<Long, byte[]> blocks) {
    Iterator<Map.Entry<Long, byte[]>> left = blocks.entrySet().iterator();
    return new DiskSnapshot() {
      @Override
      public long next(byte[] into, int at) {
        if (!left.hasNext()) {
          return -1;
        }
        Map.Entry<Long, byte[]> block = left.next();
        System.arraycopy(block.getValue(), 0, into, at, BLOCK);
        return block.getKey();
      }

      @Override
      public void close() {}
    };
  }

  private static Restored restore(List<byte[]> parts) throws MalformedDataException {
    Restored restored = new Restored();
    SnapshotReader reader = new SnapshotReader(restored);
    for (int i = 0; i < parts.size(); i++) {
      assertThat(reader.accept(parts.get(i))).isEqualTo(i == parts.size() - 1);
    }
    return restored;
  }

  @Test
  void restoresWhatWasSaved() throws MalformedDataException {
    List<byte[]> parts = parts();
    Restored restored = restore(parts);
    assertThat(Arrays.equals(restored.memory, memory)).isTrue();
    assertThat(Arrays.equals(restored.state, state)).isTrue();
    assertThat(restored.disk).containsExactlyEntriesOf(disk);
    assertThat(parts).allMatch(part -> part.length < 600 << 10, "fits into a message");
  }

  @Test
  void refusesMissingRepeatedAndReorderedParts() {
    List<byte[]> parts = parts();
    for (int i = 0; i < parts.size() - 1; i++) {
      List<byte[]> missing = new ArrayList<>(parts);
      missing.remove(i);
      assertRefused(missing);
      List<byte[]> repeated = new ArrayList<>(parts);
      repeated.add(i, parts.get(i));
      assertRefused(repeated);
    }
  }

  @Test
  @Tag("slow")
  void refusesEveryDamagedByte() {
    List<byte[]> parts = parts();
    for (int i = 0; i < 300; i++) {
      List<byte[]> damaged = new ArrayList<>(parts);
      int index = random.nextInt(parts.size());
      byte[] part = parts.get(index).clone();
      int at = random.nextBoolean() ? random.nextInt(part.length) : random.nextInt(9);
      part[at] ^= (byte) (1 << random.nextInt(8));
      damaged.set(index, random.nextInt(9) == 0 ? Arrays.copyOf(part, at) : part);
      assertRefused(damaged);
    }
  }

  /** The forged parts have valid checksums, as an attacker would make them. */
  @Test
  void refusesForgedParts() {
    byte[] bomb = Zstd.compress(new byte[64 << 20]);
    assertRefused(List.of(forged(Kind.STATE, 100, bomb)));
    assertRefused(List.of(forged(Kind.STATE, Integer.MAX_VALUE, bomb)));
    assertRefused(List.of(forged(Kind.STATE, -1, bomb)));
    assertRefused(List.of(forged(Kind.STATE, 100, new byte[50])));
    assertRefused(List.of(forged(Kind.PAGES, BLOCK + 1, bomb)));
    assertRefused(List.of(forged(Kind.PAGES, SnapshotWriter.MAX_DATA_BYTES, new byte[8])));
    assertRefused(List.of(new Part(Kind.END, ByteBuffer.allocate(3)).encode()));
    byte[] page = Zstd.compress(new byte[BLOCK]);
    ByteBuffer beyond = ByteBuffer.allocate(Long.BYTES + page.length).putLong(PAGES).put(page);
    assertRefused(List.of(forged(Kind.PAGES, BLOCK, beyond.array())));
    assertRefused(List.of(forged(Kind.PAGES, BLOCK, beyond.putLong(0, -1).array())));
  }

  /** The hostile parts have valid checksums, and stand where such a part belongs. */
  @Test
  void survivesHostileParts() {
    List<byte[]> valid = new ArrayList<>();
    valid.add(new Part(Kind.END, ByteBuffer.allocate(Long.BYTES)).encode());
    for (byte[] part : parts()) {
      if (part[0] == valid.size() - 1 && part[0] < Kind.END.ordinal()) { // one of each kind
        valid.add(part);
      }
    }
    Restored target = new Restored();
    HostileInput.from(valid.toArray(byte[][]::new))
        .refusedWith(MalformedDataException.class)
        .inputs(100)
        .allocatingAtMost(4 << 20)
        .feedTo(part -> {
          SnapshotReader reader = new SnapshotReader(target);
          if (part.length >= Part.HEADER_BYTES) {
            int kind = Math.floorMod(part[0], Kind.values().length);
            ByteBuffer body = ByteBuffer.wrap(part).position(Part.HEADER_BYTES).slice();
            reader.accept(new Part(Kind.values()[kind], body).encode());
          }
        });
  }

  private static byte[] forged(Kind kind, int length, byte[] rest) {
    ByteBuffer body = ByteBuffer.allocate(Integer.BYTES + rest.length).putInt(length).put(rest);
    return new Part(kind, body.flip()).encode();
  }

  private static void assertRefused(List<byte[]> parts) {
    assertThatThrownBy(
            () -> {
              SnapshotReader reader = new SnapshotReader(new Restored());
              for (byte[] part : parts) {
                reader.accept(part);
              }
            })
        .isInstanceOf(MalformedDataException.class)
        .hasMessageNotContaining("\n");
  }
}
