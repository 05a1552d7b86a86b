package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.ZstdInputStream;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.function.LongConsumer;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.io.input.ProxyInputStream;

/** Reads a tar file, plain or compressed with gzip or zstd, with bounded memory. */
final class HostileTar implements Closeable {
  /** Names and attributes are read into memory, and may claim any size. */
  private static final int MAX_HEADER_BYTES = 1 << 20;

  private static final int BUFFER_BYTES = 1 << 16;

  private final TarArchiveInputStream tar;
  private long budget;

  private HostileTar(InputStream plain) {
    tar = new TarArchiveInputStream(new Counting(plain, this::spend), UTF_8.name());
  }

  /**
   * @param read is told how many more bytes of the file have been read
   */
  static HostileTar open(Path file, LongConsumer read) throws IOException {
    InputStream raw =
        new BufferedInputStream(
            new Counting(Files.newInputStream(file), read::accept), BUFFER_BYTES);
    try {
      raw.mark(Integer.BYTES);
      String magic = HexFormat.of().formatHex(raw.readNBytes(Integer.BYTES));
      raw.reset();
      InputStream plain =
          magic.startsWith("1f8b")
              ? new GZIPInputStream(raw, BUFFER_BYTES)
              : magic.equals("28b52ffd") ? new ZstdInputStream(raw) : raw;
      return new HostileTar(new BufferedInputStream(plain, BUFFER_BYTES));
    } catch (IOException e) {
      raw.close();
      throw e;
    }
  }

  private void spend(int bytes) throws IOException {
    budget -= bytes;
    if (budget < 0) {
      throw new IOException(
          "expected headers of at most %d bytes, found more".formatted(MAX_HEADER_BYTES));
    }
  }

  /** Null at the end. */
  TarArchiveEntry next() throws IOException {
    try {
      if (tar.getCurrentEntry() != null) {
        copyTo(OutputStream.nullOutputStream());
      }
      budget = MAX_HEADER_BYTES;
      TarArchiveEntry entry = tar.getNextEntry();
      if (entry != null
          && (entry.getRealSize() > ContainerDisk.MAX_BYTES || !entry.isCheckSumOK())) {
        throw new IOException(
            entry.isCheckSumOK() ? ContainerDisk.TOO_LARGE : "it is no tar file, or a damaged one");
      }
      budget = Long.MAX_VALUE;
      return entry;
    } catch (RuntimeException | StackOverflowError e) { // each of a row of headers is a call
      throw new IOException("it has a damaged header", e);
    }
  }

  /** Copies the rest of the present entry. */
  void copyTo(OutputStream out) throws IOException {
    tar.transferTo(out);
  }

  @Override
  public void close() throws IOException {
    tar.close();
  }

  private interface Counter {
    void add(int bytes) throws IOException;
  }

  private static final class Counting extends ProxyInputStream {
    private final Counter counter;

    Counting(InputStream in, Counter counter) {
      super(in);
      this.counter = counter;
    }

    @Override
    protected void afterRead(int bytes) throws IOException {
      counter.add(Math.max(0, bytes));
    }
  }
}
