package vmft.nbd.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Several disks, one behind the other. A request must not reach from one into the next. */
public final class JoinedStore implements BlockStore {
  private final NavigableMap<Long, BlockStore> byStart = new TreeMap<>();
  private final long bytes;

  /**
   * @param parts closed with this
   */
  public JoinedStore(List<? extends BlockStore> parts) {
    long end = 0;
    for (BlockStore part : parts) {
      byStart.put(end, part);
      end += part.bytes();
    }
    bytes = end;
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public boolean readOnly() {
    return byStart.values().stream().allMatch(BlockStore::readOnly);
  }

  private BlockStore at(long offset) {
    return byStart.floorEntry(offset).getValue();
  }

  private long within(long offset) {
    return offset - byStart.floorKey(offset);
  }

  @Override
  public boolean isCached(long offset, int length) {
    return at(offset).isCached(within(offset), length);
  }

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    at(offset).read(within(offset), into);
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    at(offset).write(within(offset), from);
  }

  @Override
  public void trim(long offset, long length) throws IOException {
    at(offset).trim(within(offset), length);
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
    at(offset).writeZeroes(within(offset), length, mayTrim);
  }

  @Override
  public void flush() throws IOException {
    for (BlockStore part : byStart.values()) {
      if (!part.readOnly()) {
        part.flush();
      }
    }
  }

  @Override
  public void close() throws IOException {
    IOException failure = null;
    for (BlockStore part : byStart.values()) {
      try {
        part.close();
      } catch (IOException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
