package vmft.run;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import vmft.core.DurableFile;
import vmft.host.volume.ProgressFile;
import vmft.host.volume.Upkeep;
import vmft.host.volume.VolumeFiles;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.volume.CheckedImage;

/** The checked image of a {@link Volume}. Closing it makes all completed writes durable. */
final class VolumeImage implements BlockStore {
  private final VolumeFiles files;
  private final ProgressFile progress;
  private final long bytes;

  /** The image's upkeep, or null until the first request of a joining backup. */
  private volatile Upkeep upkeep;

  private Clearance clearance = Clearance.NONE;
  private boolean closed;

  /** Leaves the files alone until the first request, which creates or resizes them. */
  VolumeImage(VolumeFiles files, ProgressFile progress, long bytes) {
    this.files = files;
    this.progress = progress;
    this.bytes = bytes;
  }

  /**
   * @param file the image; closed with the result, or after a failure
   */
  static VolumeImage open(VolumeFiles files, ProgressFile progress, FileStore file)
      throws IOException {
    VolumeImage image = new VolumeImage(files, progress, file.bytes());
    try {
      DurableFile.syncName(files.image()); // a flush of a new file does not cover its name
      image.upkeep = Upkeep.open(files, file, progress);
      return image;
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  synchronized void createAfter(Clearance first) {
    clearance = first;
  }

  /** Returns the image's upkeep, or empty while the files are left alone. */
  Optional<Upkeep> upkeep() {
    return Optional.ofNullable(upkeep);
  }

  CheckedImage checked() throws IOException {
    Upkeep open = upkeep;
    return (open != null ? open : create()).image();
  }

  private synchronized Upkeep create() throws IOException {
    if (closed) {
      throw new IOException("image " + files.image() + ": closed");
    }
    if (upkeep == null) {
      clearance.beforeWrite();
      // Resizing counts as a change of the file, which would look like another program's.
      boolean fits = files.image().toFile().length() == bytes;
      FileStore file =
          fits ? FileStore.open(files.image(), false) : FileStore.create(files.image(), bytes);
      upkeep = Upkeep.open(files, file, progress);
    }
    return upkeep;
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
  public boolean mayStall() {
    return false;
  }

  @Override
  public boolean readAtOnce(long offset, ByteBuffer into) throws IOException {
    return upkeep != null && checked().readAtOnce(offset, into);
  }

  @Override
  public boolean writeAtOnce(long offset, ByteBuffer from) throws IOException {
    return upkeep != null && checked().writeAtOnce(offset, from);
  }

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    checked().read(offset, into);
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    checked().write(offset, from);
  }

  @Override
  public void flush() throws IOException {
    checked().flush();
  }

  @Override
  public void trim(long offset, long length) throws IOException {
    checked().trim(offset, length);
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
    checked().writeZeroes(offset, length, mayTrim);
  }

  @Override
  public List<Extent> extents(long offset, long length) throws IOException {
    return checked().extents(offset, length);
  }

  @Override
  public synchronized void close() throws IOException {
    boolean open = !closed && upkeep != null;
    closed = true;
    if (open) {
      upkeep.close();
    }
  }
}
