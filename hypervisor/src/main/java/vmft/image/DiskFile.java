package vmft.image;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import vmft.core.FileDigest;
import vmft.core.RawImage;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.DiskImage;

/**
 * A disk image in a file that must not change while the machine runs.
 *
 * <p>It is not read through a mapping, because truncating a mapped file crashes the process.
 */
public final class DiskFile implements DiskImage, AutoCloseable {

  private final Path path;
  private final FileChannel channel;
  private final PageCache cache;
  private final long bytes;
  private final String sha256;

  private DiskFile(Path path, FileChannel channel) throws IOException {
    this.path = path;
    this.channel = channel;
    this.cache = new PageCache(channel, Files.isWritable(path));
    this.bytes = channel.size();
    this.sha256 = FileDigest.of(path, channel);
  }

  /**
   * Opens a raw image and reads all of it once, for its digest.
   *
   * @throws BadImageException if the file cannot be read, is not raw, or has no valid disk size
   */
  public static DiskFile open(Path path) throws BadImageException {
    return open(path, true);
  }

  private static DiskFile open(Path path, boolean checkFormat) throws BadImageException {
    if (!Files.isRegularFile(path)) {
      String found = Files.exists(path) ? "a directory or device" : "none of this name";
      throw BadImageException.ofDisk(path, "expected a file, found " + found);
    }
    try {
      FileChannel channel = FileChannel.open(path);
      try {
        Optional<String> objection =
            checkFormat ? RawImage.objection(path, channel) : Optional.empty();
        if (objection.isPresent()) {
          throw BadImageException.ofDisk(path, objection.get());
        }
        requireSectors(path, channel.size());
        return new DiskFile(path, channel);
      } catch (IOException | UncheckedIOException | BadImageException e) {
        channel.close();
        throw e;
      }
    } catch (IOException | UncheckedIOException e) {
      String reason = e instanceof AccessDeniedException ? "no permission" : e.getMessage();
      throw BadImageException.ofDisk(path, "expected a readable file, found: " + reason);
    }
  }

  /**
   * Opens the image of an existing machine, whatever its first bytes look like. The caller must
   * compare the digest with the machine's.
   */
  public static DiskFile reopen(Path path) throws BadImageException {
    return open(path, false);
  }

  private static void requireSectors(Path path, long size) throws BadImageException {
    if (size == 0 || size % DiskConfig.SECTOR_BYTES != 0) {
      throw BadImageException.ofDisk(
          path,
          String.format(
              "expected a size that is a multiple of 512 bytes, found %d bytes; pad it with:"
                  + " truncate --size=%%512 %s",
              size, path));
    }
  }

  @Override
  public long bytes() {
    return bytes;
  }

  public Path path() {
    return path;
  }

  /** Digest of the whole image, 64 hexadecimal digits. */
  public String sha256() {
    return sha256;
  }

  @Override
  public boolean prepare(List<Extent> extents) {
    return cache.prepare(extents);
  }

  @Override
  public void read(long offset, byte[] into, int length) {
    ByteBuffer rest = ByteBuffer.wrap(into, 0, length);
    try {
      while (rest.hasRemaining()) {
        if (channel.read(rest, offset + rest.position()) < 0) {
          throw new EOFException("the file was cut short while the machine ran");
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          String.format(
              "disk %s: expected to read %d bytes at %d, found: %s",
              path, length, offset, e.getMessage()),
          e);
    }
  }

  @Override
  public void close() throws IOException {
    cache.close();
    channel.close();
  }
}
