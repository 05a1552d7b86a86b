package vmft.cli;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import vmft.core.DurableFile;
import vmft.core.RawImage;
import vmft.host.volume.ProvidedImage;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;

/** An image that gets its name only once it is complete, so a failed backup keeps the last one. */
final class NewImage implements Closeable {
  private final Path file;
  private final Path unfinished;

  /** Holds the lock of the image that is replaced; null if there is none. */
  private FileStore old;

  private FileStore store;

  private NewImage(Path file) {
    this.file = file;
    this.unfinished = file.resolveSibling(file.getFileName() + DurableFile.UNFINISHED);
  }

  /** Whether a new file can take this name. */
  static boolean isPossible(Path path) throws IOException {
    return !Files.exists(path)
        || (Files.isRegularFile(path) && Files.isWritable(path.toRealPath().getParent()));
  }

  /**
   * @param bytes the size, whatever that of an existing file is
   */
  static NewImage create(Path path, long bytes) throws IOException {
    boolean exists = Files.exists(path);
    NewImage image = new NewImage(exists ? path.toRealPath() : path);
    try {
      image.old = exists && Files.size(path) > 0 ? FileStore.open(path, false) : null;
      DurableFile.makePrivate(image.unfinished); // a killed command may have left it
      image.store = FileStore.create(image.unfinished, bytes);
      if (exists) {
        image.inheritOwner();
      }
      return image;
    } catch (IOException e) {
      image.close();
      throw e;
    }
  }

  private void inheritOwner() throws IOException {
    try {
      Files.setOwner(unfinished, Files.getOwner(file));
    } catch (FileSystemException e) {
      // only root may give a file away
    }
  }

  /** Gives this image the content of the one that it replaces, which has the same size. */
  void copyOld() throws IOException {
    if (old != null) {
      DiskCopy.copy(old, store, DiskCopy.Progress.NONE);
    }
  }

  BlockStore store() {
    return store;
  }

  /** Follows a flush of the store. */
  void finish() throws IOException {
    ProvidedImage.recordSize(unfinished);
    RawImage.rename(unfinished, file);
  }

  @Override
  public void close() throws IOException {
    try (FileStore first = old;
        FileStore second = store) {
      if (store != null) {
        Files.deleteIfExists(unfinished);
      }
    }
  }
}
