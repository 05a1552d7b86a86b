package vmft.host.volume;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import vmft.core.DurableFile;
import vmft.host.records.Finding;
import vmft.volume.ImageCopy;

/**
 * A sparse image with the blocks that a copy has overwritten with unproven ones, each at its place
 * in the volume. Only an operator deletes it. Thread-safe.
 */
public final class ReplacedBlocks implements ImageCopy.Keeper, Closeable {
  private final Path path;
  private final Findings findings;

  /** The open image, or null before the first block. */
  private FileChannel file;

  private long count;

  ReplacedBlocks(Path path, Findings findings) {
    this.path = path;
    this.findings = findings;
  }

  @Override
  public synchronized void keep(long offset, ByteBuffer block) throws IOException {
    if (file == null) {
      file = FileChannel.open(path, Set.of(CREATE, WRITE), DurableFile.PRIVATE);
      DurableFile.syncName(path);
    }
    for (long at = offset; block.hasRemaining(); ) {
      at += file.write(block, at);
    }
    count++;
  }

  @Override
  public synchronized void flush() throws IOException {
    file.force(false);
  }

  @Override
  public synchronized void close() throws IOException {
    if (file != null && file.isOpen()) {
      file.close();
      String blocks = count == 1 ? "1 block" : String.format(Locale.ROOT, "%,d blocks", count);
      findings.note(Finding.Kind.DIFFERED, blocks, count);
    }
  }
}
