package vmft.service.image;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.ZstdInputStream;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.io.input.ProxyInputStream;
import org.apache.commons.io.input.TeeInputStream;

/** Reads a tar file, plain or compressed with gzip or zstd, with bounded memory. */
final class HostileTar implements Closeable {
  /** Names and attributes are read into memory, and may claim any size. */
  private static final int MAX_HEADER_BYTES = 1 << 20;

  private static final int BUFFER_BYTES = 1 << 16;
  private static final int BLOCK_BYTES = 512;
  private static final String GZIP = "1f8b";
  private static final String ZSTD = "28b52ffd";
  private static final String DAMAGED_HEADER = "it has a damaged header";
  private static final String HUGE_HEADERS =
      "expected headers of at most %d bytes, found more".formatted(MAX_HEADER_BYTES);

  /** Versions 2 and 3 of the attribute: flags, the version, and four masks. */
  private static final Pattern CAPABILITIES =
      Pattern.compile(
          "\\d SCHILY\\.xattr\\.security\\.capability=([\\x00\\x01]\\x00\\x00)[\\x02\\x03](.{16})",
          Pattern.DOTALL);

  private final Headers headers = new Headers();
  private final Counting plain;
  private final TarArchiveInputStream tar;
  private long budget;
  private long position;

  /**
   * The sum of the sizes that the entries claim. It includes those that are left out, because
   * skipping them takes time, too.
   */
  private long claimedBytes;

  private HostileTar(InputStream uncompressed) {
    plain = new Counting(new TeeInputStream(uncompressed, headers), this::spend);
    tar = new TarArchiveInputStream(plain, UTF_8.name());
  }

  /**
   * @param read is told how many more bytes of the file have been read
   */
  static HostileTar open(Path file, LongConsumer read) throws IOException {
    return new HostileTar(uncompressed(file, read));
  }

  static boolean isCompressed(Path file) throws IOException {
    try (InputStream raw = Files.newInputStream(file)) {
      String magic = magicOf(raw);
      return magic.startsWith(GZIP) || magic.equals(ZSTD);
    }
  }

  private static String magicOf(InputStream raw) throws IOException {
    return HexFormat.of().formatHex(raw.readNBytes(Integer.BYTES));
  }

  /** The bytes of the tar file, without a limit. */
  static InputStream uncompressed(Path file, LongConsumer read) throws IOException {
    InputStream raw =
        new BufferedInputStream(
            new Counting(Files.newInputStream(file), read::accept), BUFFER_BYTES);
    try {
      raw.mark(Integer.BYTES);
      String magic = magicOf(raw);
      raw.reset();
      InputStream plain =
          magic.startsWith(GZIP)
              ? new GZIPInputStream(raw, BUFFER_BYTES)
              : magic.equals(ZSTD) ? new ZstdInputStream(raw) : raw;
      return new BufferedInputStream(plain, BUFFER_BYTES);
    } catch (IOException e) {
      raw.close();
      throw e;
    }
  }

  private void spend(int bytes) throws IOException {
    position += bytes;
    budget -= bytes;
    if (budget < 0) {
      throw new IOException(HUGE_HEADERS);
    }
  }

  /** Returns the next entry, or null at the end. */
  TarArchiveEntry next() throws IOException {
    try {
      if (tar.getCurrentEntry() != null) {
        copyTo(OutputStream.nullOutputStream());
      }
      budget = MAX_HEADER_BYTES;
      headers.reset();
      headers.isOpen = true;
      TarArchiveEntry entry = nextHeader();
      headers.isOpen = false;
      budget = Long.MAX_VALUE;
      if (entry != null) {
        check(entry);
      }
      return entry;
    } catch (RuntimeException | StackOverflowError e) { // each of a row of headers is a call
      throw new IOException(DAMAGED_HEADER, e);
    }
  }

  /**
   * Reads the next header. As in Docker, a file may end right after the data of an entry, but not
   * inside a header.
   */
  private TarArchiveEntry nextHeader() throws IOException {
    long dataEnd = position;
    long headerStart = dataEnd + Math.floorMod(-dataEnd, BLOCK_BYTES);
    TarArchiveEntry entry;
    try {
      entry = tar.getNextEntry();
    } catch (IOException e) {
      if (plain.hasEnded && position == dataEnd) {
        return null;
      }
      throw e;
    }
    if (entry == null && position > headerStart && position < headerStart + BLOCK_BYTES) {
      throw new IOException("it is cut off");
    }
    return entry;
  }

  private void check(TarArchiveEntry entry) throws IOException {
    if (!entry.isCheckSumOK()) {
      throw new IOException("it is no tar file, or a damaged one");
    }
    if (entry.getRealSize() < 0) {
      throw new IOException(DAMAGED_HEADER);
    }
    if (entry.getRealSize() > ContainerDisk.MAX_BYTES - claimedBytes) {
      throw new IOException(ContainerDisk.TOO_LARGE);
    }
    claimedBytes += entry.getRealSize() + BLOCK_BYTES;
    long attributeBytes = // global headers add up from entry to entry
        entry.getExtraPaxHeaders().entrySet().stream()
            .mapToLong(it -> it.getKey().length() + it.getValue().length())
            .sum();
    if (attributeBytes > MAX_HEADER_BYTES) {
      throw new IOException(HUGE_HEADERS);
    }
  }

  /**
   * The file capabilities of the present entry, in version 2, which holds in any user namespace.
   */
  Optional<byte[]> capabilities() {
    if (tar.getCurrentEntry().getExtraPaxHeader("SCHILY.xattr.security.capability") == null) {
      return Optional.empty();
    }
    return CAPABILITIES
        .matcher(headers.toString(ISO_8859_1))
        .results()
        .findFirst()
        .map(it -> (it.group(1) + "\2" + it.group(2)).getBytes(ISO_8859_1));
  }

  /** The rest of the present entry. Do not close it. */
  InputStream content() {
    return tar;
  }

  /** Copies the rest of the present entry. */
  void copyTo(OutputStream out) throws IOException {
    tar.transferTo(out);
  }

  @Override
  public void close() throws IOException {
    tar.close();
  }

  /**
   * The bytes before an entry. The library decodes attributes as UTF-8, which spoils binary ones.
   */
  private static final class Headers extends ByteArrayOutputStream {
    private boolean isOpen;

    @Override
    public synchronized void write(int value) {
      if (isOpen) {
        super.write(value);
      }
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
      if (isOpen) {
        super.write(bytes, offset, length);
      }
    }
  }

  private interface Counter {
    void add(int bytes) throws IOException;
  }

  private static final class Counting extends ProxyInputStream {
    private final Counter counter;
    private boolean hasEnded;

    Counting(InputStream in, Counter counter) {
      super(in);
      this.counter = counter;
    }

    @Override
    protected void afterRead(int bytes) throws IOException {
      hasEnded |= bytes < 0;
      counter.add(Math.max(0, bytes));
    }
  }
}
