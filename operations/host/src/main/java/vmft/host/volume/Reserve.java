package vmft.host.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import vmft.host.records.Room;
import vmft.nbd.store.BlockStore;

/** Stops a copy before it takes the room that its host needs in order to vote. */
public final class Reserve {
  private Reserve() {}

  /**
   * @param folder that receives the copy
   * @param bytes that are about to be written
   * @throws IOException with one line if they would not leave {@link Room#RESERVE_BYTES}
   */
  public static void require(Path folder, long bytes) throws IOException {
    long free = folder.toFile().getUsableSpace();
    if (free - Room.RESERVE_BYTES < bytes) {
      throw new IOException(
          "the copy does not fit, because %d MiB must stay free; make room for %s"
              .formatted(Room.RESERVE_BYTES >> 20, folder));
    }
  }

  /** Wraps an image so that each of its writes has to {@link #require} its room. */
  public static BlockStore guard(BlockStore image, Path folder) {
    return new Guarded(image, folder);
  }

  private record Guarded(BlockStore image, Path folder) implements BlockStore {
    @Override
    public void write(long offset, ByteBuffer from) throws IOException {
      require(folder, from.remaining());
      image.write(offset, from);
    }

    @Override
    public long bytes() {
      return image.bytes();
    }

    @Override
    public boolean readOnly() {
      return image.readOnly();
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      image.read(offset, into);
    }

    @Override
    public void flush() throws IOException {
      image.flush();
    }

    @Override
    public void trim(long offset, long length) throws IOException {
      image.trim(offset, length);
    }

    @Override
    public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
      image.writeZeroes(offset, length, mayTrim);
    }

    @Override
    public void close() throws IOException {
      image.close();
    }
  }
}
