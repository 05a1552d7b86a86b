package vmft.run;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import vmft.core.DurableFile;
import vmft.host.records.Progress;

/**
 * The {@link Progress} of a volume, in a file beside its image. It changes after the flush that it
 * names, so it never says more than the image has. The size of the image follows after a blank.
 * Thread-safe.
 */
public final class ProgressFile implements AutoCloseable {
  /** A sync after every flush would double the time of a commit. */
  private static final long SYNC_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The file is overwritten in place, which needs no space and cannot tear. */
  private static final int BYTES = 64;

  private final Path path;

  /** Null before the first write. */
  private FileChannel file;

  private long term;
  private long count;
  private long imageBytes;
  private long syncedAt;

  /**
   * @param term 0 while the volume is not current; nothing is written until it is
   */
  public ProgressFile(Path path, long term) {
    this.path = path;
    this.term = term;
  }

  /** Makes durable what it returns. */
  public static Progress read(Path path) throws IOException {
    try {
      Progress progress = Progress.parse(words(path)[0]);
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

  private static String[] words(Path path) throws IOException {
    return new String(Files.readAllBytes(path), US_ASCII).strip().split(" ", -1);
  }

  synchronized void setImageBytes(long bytes) {
    imageBytes = bytes;
  }

  /** The volume is current in this term. */
  public synchronized void onTerm(long current) throws IOException {
    term = current;
    write(true);
  }

  /** A new copy has what the guest has flushed with requests below this number. */
  synchronized void onCopied(long requests) {
    count = Math.max(count, requests);
  }

  /** The image has flushed for the guest's request with this number. */
  synchronized void onFlushed(long request) throws IOException {
    if (request >= count) {
      count = request + 1;
      if (term > 0) {
        write(System.nanoTime() - syncedAt >= SYNC_NANOS);
      }
    }
  }

  private void write(boolean sync) throws IOException {
    boolean first = file == null;
    if (first) {
      file = FileChannel.open(path, Set.of(CREATE, WRITE), DurableFile.PRIVATE);
    }
    String text = new Progress(term, count) + " " + imageBytes;
    ByteBuffer line = US_ASCII.encode(text + " ".repeat(BYTES - 1 - text.length()) + "\n");
    while (line.hasRemaining()) {
      var unused = file.write(line, line.position());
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
