package vmft.host.volume;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import vmft.core.DurableFile;
import vmft.core.UncachedFile;
import vmft.host.records.Progress;
import vmft.store.linux.FileCache;
import vmft.volume.Revision;

/**
 * The {@link Progress} of a volume, in a file beside its image. It changes after the flush that it
 * names, so it never says more than the image has. Thread-safe.
 *
 * <p>The size of the image and the {@link Revision} of its checksums follow, each after a blank.
 * Releases without checksums leave the revision out, which shows that they have changed the image.
 */
public final class ProgressFile implements AutoCloseable {
  /** A sync after every flush would double the time of a commit. */
  private static final long SYNC_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The file is overwritten in place, which needs no space and cannot tear. */
  private static final int BYTES = 64;

  private final Path path;

  /** The open file, or null before the first write. */
  private FileChannel file;

  private long term;
  private long count;
  private long imageBytes;
  private long syncedAt;

  /** What the file says. It stays until the volume has come further. */
  private Progress written = Progress.NONE;

  private Revision revision = Revision.NONE;

  /**
   * @param term 0 while the volume is not current; it has no progress until it is
   */
  public ProgressFile(Path path, long term) {
    this.path = path;
    this.term = term;
  }

  /** Makes durable what it returns. */
  public static Progress read(Path path) throws IOException {
    // After a failed sync, the page cache says more than the disk, and another sync succeeds.
    try (InputStream file = UncachedFile.stream(path, FileCache.of(path))) {
      Progress progress = Progress.parse(words(file.readNBytes(BYTES))[0]);
      DurableFile.adopt(path);
      return progress;
    } catch (NoSuchFileException e) {
      return Progress.NONE;
    }
  }

  /** How large the image has been; 0 if that is unknown. An image never shrinks. */
  public static long imageBytes(Path path) throws IOException {
    try {
      String[] words = words(path);
      return words.length > 1 && words[1].matches("\\d{1,18}") ? Long.parseLong(words[1]) : 0;
    } catch (NoSuchFileException e) {
      return 0;
    }
  }

  static Revision revision(Path path) throws IOException {
    try {
      String[] words = words(path);
      return words.length > 2 && words[2].matches("[0-7][0-9a-f]{15}")
          ? new Revision(HexFormat.fromHexDigitsToLong(words[2]))
          : Revision.NONE;
    } catch (NoSuchFileException e) {
      return Revision.NONE;
    }
  }

  /** Durably sets the revision of a volume that no replica uses. */
  public static void setRevision(Path path, Revision revision) throws IOException {
    replace(path, read(path), imageBytes(path), revision);
  }

  /** Gives a file the revision of another one. */
  public static void inheritRevision(Path path, Path from) throws IOException {
    setRevision(path, revision(from));
  }

  /** Makes a volume that is about to be overwritten count for nothing. It keeps its checksums. */
  public static void reset(Path path) throws IOException {
    if (Files.exists(path)) {
      replace(path, Progress.NONE, 0, revision(path));
    }
  }

  private static void replace(Path path, Progress progress, long imageBytes, Revision revision)
      throws IOException {
    DurableFile.replace(path, line(progress, imageBytes, revision), DurableFile.PRIVATE);
  }

  private static byte[] line(Progress progress, long imageBytes, Revision revision) {
    String text = progress + " " + imageBytes;
    if (!revision.equals(Revision.NONE)) {
      text += " " + HexFormat.of().toHexDigits(revision.number());
    }
    return (text + " ".repeat(BYTES - 1 - text.length()) + "\n").getBytes(US_ASCII);
  }

  private static String[] words(Path path) throws IOException {
    return words(Files.readAllBytes(path));
  }

  private static String[] words(byte[] line) {
    return new String(line, US_ASCII).strip().split(" ", -1);
  }

  /** Precedes all changes. */
  synchronized void load(long bytesOfImage) throws IOException {
    imageBytes = bytesOfImage;
    written = read(path);
    revision = revision(path);
  }

  synchronized void onDurable(Revision latest) throws IOException {
    revision = latest;
    write(false);
  }

  /** The volume is current in this term. */
  public synchronized void onTerm(long current) throws IOException {
    term = current;
    written = new Progress(term, count);
    write(true);
  }

  /** A new copy has what the guest has flushed with requests below this number. */
  public synchronized void onCopied(long requests) {
    count = Math.max(count, requests);
  }

  /** The image has flushed for the guest's request with this number. */
  public synchronized void onFlushed(long request) throws IOException {
    if (request >= count) {
      count = request + 1;
      if (term > 0) {
        written = new Progress(term, count);
        write(System.nanoTime() - syncedAt >= SYNC_NANOS);
      }
    }
  }

  private void write(boolean sync) throws IOException {
    boolean first = file == null;
    if (first) {
      file = FileChannel.open(path, Set.of(CREATE, WRITE), DurableFile.PRIVATE);
    }
    ByteBuffer line = ByteBuffer.wrap(line(written, imageBytes, revision));
    while (line.hasRemaining()) {
      var _ = file.write(line, line.position());
    }
    if (sync || first) {
      file.force(false);
      syncedAt = System.nanoTime();
    }
    if (first) {
      DurableFile.syncName(path);
    }
  }

  @Override
  public synchronized void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}
