package vmft.run;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import vmft.core.DurableFile;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;

/** The file of a {@link Volume}. Closing it makes all completed writes durable. */
final class VolumeImage implements BlockStore {
  private final Path path;
  private final long bytes;

  /** Null until the first request of a joining backup. */
  private volatile FileStore file;

  private Clearance clearance = Clearance.NONE;
  private boolean closed;

  private VolumeImage(Path path, long bytes, FileStore file) {
    this.path = path;
    this.bytes = bytes;
    this.file = file;
  }

  static VolumeImage open(Path path) throws IOException {
    FileStore file = FileStore.open(path, false);
    try {
      DurableFile.syncName(path); // a flush of a new file does not cover its name
    } catch (IOException e) {
      file.close();
      throw e;
    }
    return new VolumeImage(path, file.bytes(), file);
  }

  /** Leaves the file alone until the first request, which creates or resizes it. */
  static VolumeImage createOnFirstUse(Path path, long bytes) {
    return new VolumeImage(path, bytes, null);
  }

  synchronized void createAfter(Clearance first) {
    clearance = first;
  }

  private FileStore file() throws IOException {
    FileStore open = file;
    return open != null ? open : create();
  }

  private synchronized FileStore create() throws IOException {
    if (closed) {
      throw new IOException("image " + path + ": closed");
    }
    if (file == null) {
      clearance.beforeWrite();
      file = FileStore.create(path, bytes);
    }
    return file;
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public boolean readOnly() {
    return false;
  }

  @Override
  public boolean isCached(long offset, int length) {
    FileStore open = file;
    return open != null && open.isCached(offset, length);
  }

  @Override
  public boolean mayStall() {
    return false;
  }

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    file().read(offset, into);
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    file().write(offset, from);
  }

  @Override
  public void flush() throws IOException {
    file().flush();
  }

  @Override
  public void trim(long offset, long length) throws IOException {
    file().trim(offset, length);
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
    file().writeZeroes(offset, length, mayTrim);
  }

  @Override
  public List<Extent> extents(long offset, long length) throws IOException {
    return file().extents(offset, length);
  }

  @Override
  public synchronized void close() throws IOException {
    boolean open = !closed && file != null;
    closed = true;
    if (open) {
      try (FileStore last = file) {
        last.flush();
      }
    }
  }
}
