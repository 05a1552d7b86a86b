package vmft.nbd.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FrozenViews;

/** Changes an export's disk from the server's own process, and keeps frozen views intact. */
record LocalWriter(BlockStore store, FrozenViews views) implements BlockStore {
  @Override
  public long bytes() {
    return store.bytes();
  }

  @Override
  public boolean readOnly() {
    return store.readOnly();
  }

  @Override
  public boolean readAtOnce(long offset, ByteBuffer into) throws IOException {
    return store.readAtOnce(offset, into);
  }

  @Override
  public boolean writeAtOnce(long offset, ByteBuffer from) throws IOException {
    return views.changeWithoutViews(() -> store.writeAtOnce(offset, from));
  }

  @Override
  public boolean mayStall() {
    return store.mayStall();
  }

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    store.read(offset, into);
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    views.change(offset, from.remaining(), () -> store.write(offset, from));
  }

  @Override
  public void flush() throws IOException {
    store.flush();
  }

  @Override
  public void trim(long offset, long length) throws IOException {
    views.change(offset, length, () -> store.trim(offset, length));
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
    views.change(offset, length, () -> store.writeZeroes(offset, length, mayTrim));
  }

  @Override
  public List<Extent> extents(long offset, long length) throws IOException {
    return store.extents(offset, length);
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
