package vmft.run;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import vmft.core.DurableFile;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;

/** Copies the image of a volume without taking its lock, and leaves holes where it has zeros. */
public final class ImageCopy {
  private static final int CHUNK = 64 << 10;

  private ImageCopy() {}

  /**
   * @param to is replaced; only this user can read it
   * @return the copy, open
   */
  public static BlockStore of(Path from, Path to) throws IOException {
    try (FileChannel source = FileChannel.open(from)) {
      DurableFile.replace(to, new byte[0], DurableFile.PRIVATE);
      DurableFile.resize(to, source.size());
      BlockStore copy = FileStore.open(to, false);
      try {
        copy(source, copy);
        return copy;
      } catch (IOException e) {
        copy.close();
        throw e;
      }
    }
  }

  private static void copy(FileChannel source, BlockStore copy) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK);
    ByteBuffer zeros = ByteBuffer.allocateDirect(CHUNK);
    for (long offset = 0; offset < copy.bytes(); ) {
      int length = source.read(chunk.clear(), offset);
      if (length < 0) {
        throw new EOFException("the image has shrunk");
      }
      if (!chunk.flip().equals(zeros.limit(length))) {
        copy.write(offset, chunk);
      }
      offset += length;
    }
  }
}
