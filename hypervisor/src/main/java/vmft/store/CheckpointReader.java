package vmft.store;

import java.io.DataInput;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import vmft.log.MalformedDataException;
import vmft.replay.ReplayableMachine;
import vmft.snapshot.SnapshotReader;
import vmft.store.Catalog.CheckpointName;

/** Reads one checkpoint of a store. Failures are {@link StoreException}s. For any thread. */
public final class CheckpointReader implements AutoCloseable {
  private static final int PASSED_BYTES = 8 << 20;

  /** The smallest file for which reading ahead pays. */
  private static final int READ_AHEAD_FROM = 512 << 10;

  private final StoreFiles files;
  private final CheckpointName name;
  private final StoreFiles.Input file;
  private final AtomicLong partsRead = new AtomicLong();

  public CheckpointReader(StoreFiles files, CheckpointName name) {
    this.files = files;
    this.name = name;
    this.file = files.open(name.toString());
  }

  public SnapshotHeader header() {
    return read(in -> true);
  }

  /**
   * @param machine new for a full checkpoint; otherwise it has restored the one before
   */
  public SnapshotHeader restore(ReplayableMachine machine) {
    return restore(machine, () -> true);
  }

  /**
   * @param wanted asked before each part; false ends with an exception
   */
  SnapshotHeader restore(ReplayableMachine machine, BooleanSupplier wanted) {
    SnapshotHeader header;
    if (file.bytes() < READ_AHEAD_FROM) {
      header = read(in -> machine.restore(TraceCheckpoints.readPart(in)), wanted);
    } else {
      try (PartsAhead parts = new PartsAhead(machine)) {
        header = read(in -> parts.next(in).restore(), wanted);
      }
    }
    if (machine.count() != header.at().count()) {
      throw StoreException.damaged(name.toString(), "the header belongs to another machine");
    }
    return header;
  }

  /** Returns the number of parts that all calls together have read. */
  long partsRead() {
    return partsRead.get();
  }

  /** Finds damage without a machine. */
  public SnapshotHeader verify() {
    return read(in -> SnapshotReader.isIntactEnd(TraceCheckpoints.readPart(in)));
  }

  @FunctionalInterface
  private interface PartReader {
    /** Returns whether that was the last part. */
    boolean read(DataInput in) throws IOException, MalformedDataException;
  }

  private SnapshotHeader read(PartReader parts) {
    return read(parts, () -> true);
  }

  private SnapshotHeader read(PartReader parts, BooleanSupplier wanted) {
    try {
      DataInput in = new DataInputStream(new Content());
      SnapshotHeader header = SnapshotHeader.read(in);
      if (!header.id().equals(name.toString()) || header.console() == null) {
        throw new MalformedDataException("it is another checkpoint than its name says");
      }
      for (boolean last = false; !last; ) {
        if (!wanted.getAsBoolean()) {
          throw new StoreException(name + " is not wanted any more");
        }
        last = parts.read(in);
        partsRead.incrementAndGet();
      }
      return header;
    } catch (IOException e) {
      throw StoreException.damaged(name.toString(), "it is cut off");
    } catch (MalformedDataException e) {
      throw StoreException.damaged(name.toString(), e.getMessage());
    }
  }

  private final class Content extends InputStream {
    private long offset;

    @Override
    public int read() {
      return offset == file.bytes() ? -1 : file.read(offset++, 1)[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int at, int length) {
      int count = (int) Math.min(length, file.bytes() - offset);
      file.read(offset, into, at, count);
      if ((offset + count) / PASSED_BYTES > offset / PASSED_BYTES) {
        files.passed(name.toString(), offset);
      }
      offset += count;
      return count == 0 && length > 0 ? -1 : count;
    }
  }

  @Override
  public void close() {
    file.close();
  }
}
