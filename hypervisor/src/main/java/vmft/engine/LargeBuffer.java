package vmft.engine;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Little-endian memory of any size. A {@link ByteBuffer} ends below 2 GiB, so this has several. */
public final class LargeBuffer {
  private static final int SHIFT = 30;
  private static final int PART_BYTES = 1 << SHIFT;

  /** Parts overlap, so that each one contains every small access that begins in it. */
  private static final int OVERLAP = MemorySnapshot.PAGE_BYTES;

  /** Gives access to a part of the memory. */
  @FunctionalInterface
  public interface Memory {
    ByteBuffer part(long offset, long length);
  }

  private final long size;
  private final ByteBuffer[] parts;

  public LargeBuffer(long size, Memory memory) {
    this.size = size;
    parts = new ByteBuffer[(int) (size + PART_BYTES - 1 >>> SHIFT)];
    Arrays.setAll(
        parts,
        i -> {
          long offset = (long) i << SHIFT;
          long length = Math.min(size - offset, PART_BYTES + OVERLAP);
          return memory.part(offset, length).order(ByteOrder.LITTLE_ENDIAN);
        });
  }

  public long size() {
    return size;
  }

  /** The buffer that contains an access of up to a page, at {@link #index}. */
  public ByteBuffer part(long offset) {
    ByteBuffer part = parts[(int) (offset >>> SHIFT)];
    if (part == null) {
      throw new IllegalStateException("the machine has been closed");
    }
    return part;
  }

  /** Where an offset lies within its {@link #part}. */
  public static int index(long offset) {
    return (int) offset & PART_BYTES - 1;
  }

  public void get(long offset, byte[] into, int from, int length) {
    for (int done = 0; done < length; ) {
      int count = Math.min(length - done, PART_BYTES - index(offset + done));
      part(offset + done).get(index(offset + done), into, from + done, count);
      done += count;
    }
  }

  public void put(long offset, byte[] source, int from, int length) {
    for (int done = 0; done < length; ) {
      int count = Math.min(length - done, PART_BYTES - index(offset + done));
      part(offset + done).put(index(offset + done), source, from + done, count);
      done += count;
    }
  }

  /** The memory is about to be unmapped. Later accesses throw, instead of crashing the JVM. */
  public void revoke() {
    Arrays.fill(parts, null);
  }

  /** A copy outside the Java heap. */
  LargeBuffer copy() {
    return new LargeBuffer(
        size,
        (offset, length) ->
            ByteBuffer.allocateDirect((int) length).put(part(offset).duplicate().rewind()));
  }
}
