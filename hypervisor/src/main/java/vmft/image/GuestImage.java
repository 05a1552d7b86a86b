package vmft.image;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import vmft.core.FileDigest;
import vmft.core.Sha256;
import vmft.engine.AddressRange;
import vmft.engine.GuestMemory;

/**
 * The initial content of RAM, and how the hart enters it.
 *
 * @param name as the user gave it, for messages
 * @param entry physical address of the first instruction
 * @param segments in loading order, all within RAM
 * @param sha256 digest of the file, or {@code part=digest} pairs if there are several. Replicas
 *     compare it when they pair
 * @param containerDisk see {@link GuestFiles#containerDisk}
 */
public record GuestImage(
    String name,
    long entry,
    List<Segment> segments,
    String sha256,
    Start start,
    Optional<DiskFile> containerDisk) {
  /** No guest, for a machine that is not switched on. */
  public static final GuestImage EMPTY = new GuestImage("none", 0, List.of(), "", Start.PLAIN);

  public GuestImage {
    segments = List.copyOf(segments);
  }

  public GuestImage(String name, long entry, List<Segment> segments, String sha256, Start start) {
    this(name, entry, segments, sha256, start, Optional.empty());
  }

  /**
   * @param address physical
   * @param data the initialized part
   * @param memoryBytes total size; the rest after {@code data} is zero
   */
  public record Segment(long address, ByteBuffer data, long memoryBytes) {
    /** Returns the first address after the segment. */
    public long end() {
      return address + memoryBytes;
    }
  }

  /** What a board needs to start the guest, beyond its entry. Each architecture has its own. */
  public interface Start {
    /** The start of a guest that needs no preparation. */
    Start PLAIN = new Start() {};
  }

  /** Fills RAM, which must be zero. */
  public void copyTo(GuestMemory memory) {
    byte[] chunk = new byte[1 << 20];
    for (Segment segment : segments) {
      ByteBuffer data = segment.data().duplicate();
      for (long address = segment.address(); data.hasRemaining(); ) {
        int length = Math.min(chunk.length, data.remaining());
        data.get(chunk, 0, length);
        memory.write(address, chunk, 0, length);
        address += length;
      }
    }
  }

  public long lowestAddress() {
    return segments.stream().mapToLong(Segment::address).min().orElse(entry);
  }

  public GuestImage startingAt(long address) {
    return new GuestImage(name, address, segments, sha256, start, containerDisk);
  }

  /** A file and its digest. */
  public record Content(ByteBuffer bytes, String sha256) {
    public Content(byte[] file) {
      this(ByteBuffer.wrap(file), Sha256.of(file));
    }
  }

  /**
   * Returns the content of a large file. A file that cannot change is mapped instead of read,
   * because a machine that is restored needs it only if its guest reboots.
   */
  public static Content content(Path path, AddressRange ram) throws BadImageException {
    return read(
        path,
        ram,
        () -> {
          if (!FileDigest.isFrozen(path) || Files.size(path) > Integer.MAX_VALUE) {
            return new Content(Files.readAllBytes(path));
          }
          try (FileChannel file = FileChannel.open(path)) {
            return new Content(
                file.map(FileChannel.MapMode.READ_ONLY, 0, file.size()), FileDigest.of(path, file));
          }
        });
  }

  public static byte[] read(Path path, AddressRange ram) throws BadImageException {
    return read(path, ram, () -> Files.readAllBytes(path));
  }

  @FunctionalInterface
  private interface Reading<T> {
    T read() throws IOException;
  }

  private static <T> T read(Path path, AddressRange ram, Reading<T> file) throws BadImageException {
    String name = path.toString();
    if (!Files.isRegularFile(path)) {
      String found = Files.exists(path) ? "a directory or device" : "none of this name";
      throw new BadImageException(name, "expected a file, found " + found);
    }
    try {
      long bytes = Files.size(path);
      if (bytes > ram.length()) { // checked first, because a huge file would exhaust the heap
        throw new BadImageException(
            name,
            String.format(
                "expected at most %d bytes to fit into memory, found %d; give the machine more"
                    + " memory or strip the image",
                ram.length(), bytes));
      }
      return file.read();
    } catch (IOException e) {
      String reason = e instanceof AccessDeniedException ? "no permission" : e.toString();
      throw new BadImageException(name, "expected a readable file, found: " + reason);
    }
  }
}
