package vmft.store;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.UUID;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.Term;
import vmft.core.Version;
import vmft.core.VmftException;
import vmft.image.GuestFiles;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.machine.Machine;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.Checkpoint;
import vmft.snapshot.SnapshotReader;
import vmft.trace.TraceException;
import vmft.trace.TraceHeader;

/** A saved machine: a {@link SnapshotHeader}, then the parts of its snapshot. */
public final class SnapshotFile {
  private static final int BUFFER_BYTES = 1 << 20;

  private final Path path;
  private final SnapshotHeader header;
  private final GuestFiles files;

  /** The saved machine, as one of this version. */
  private final MachineIdentity machine;

  /**
   * @throws IllegalArgumentException if the header names files that cannot exist, or a machine that
   *     this version cannot continue
   */
  private SnapshotFile(Path path, SnapshotHeader header) {
    this.path = path;
    this.header = header;
    this.files = GuestFiles.parse(header.guestFiles()).withSnapshot(path.toAbsolutePath());
    this.machine = header.continued();
  }

  /**
   * Writes a machine that stands still, as no replica runs it.
   *
   * @return id of the snapshot
   */
  public static String write(Path path, MachineIdentity machine, String guestFiles, Machine stopped)
      throws IOException {
    stopped.apply(new LogEntry.Control(stopped.count(), Command.CHECKPOINT));
    Checkpoint at = new Checkpoint(stopped.count(), stopped.guestTicks(), 0);
    String id = UUID.randomUUID().toString();
    try (MachineSnapshot state = stopped.snapshot(0)) {
      write(path, id, machine, guestFiles, at, state);
    }
    return id;
  }

  /**
   * Writes a machine to a file. An existing file is replaced once the new one is complete. The file
   * is durable when this method returns. Only this user can read it, because it holds the guest's
   * memory.
   *
   * @param id distinguishes the snapshot from all others
   * @param guestFiles see {@link GuestFiles#text}
   * @return size in bytes
   */
  public static long write(
      Path path,
      String id,
      MachineIdentity machine,
      String guestFiles,
      Checkpoint at,
      MachineSnapshot snapshot)
      throws IOException {
    SnapshotHeader header =
        SnapshotHeader.of(
            id, Version.ofTheBuild(), System.currentTimeMillis(), machine, guestFiles, at);
    return DurableFile.replace(
        path,
        out -> {
          out.write(header.encode());
          for (byte[] part = snapshot.nextPart(); part != null; part = snapshot.nextPart()) {
            out.write(part);
          }
        },
        DurableFile.PRIVATE);
  }

  /** Whether a file begins like a snapshot. */
  public static boolean isSnapshot(Path path) {
    try (DataInputStream in = input(path)) {
      return in.readLong() == SnapshotHeader.MAGIC;
    } catch (IOException e) {
      return false;
    }
  }

  /** Whether a snapshot or a store's checkpoint is complete, and has its checksums. */
  public static boolean isIntact(InputStream file) throws IOException {
    DataInputStream in = new DataInputStream(file);
    try {
      var _ = SnapshotHeader.read(in);
      while (!SnapshotReader.isIntactEnd(TraceCheckpoints.readPart(in))) {}
      return in.read() < 0;
    } catch (EOFException | MalformedDataException e) {
      return false;
    }
  }

  /**
   * @throws VmftException if this is no snapshot that this version can read
   */
  public static SnapshotFile open(Path path) {
    try (DataInputStream in = input(path)) {
      return new SnapshotFile(path, readHeader(in));
    } catch (IOException | MalformedDataException | IllegalArgumentException e) {
      throw unreadable(path, e);
    }
  }

  private static DataInputStream input(Path path) throws IOException {
    if (Files.readAttributes(path, BasicFileAttributes.class).isOther()) { // it might wait forever
      throw new IOException("expected a file, found a pipe or a device");
    }
    return new DataInputStream(new BufferedInputStream(Files.newInputStream(path), BUFFER_BYTES));
  }

  private static VmftException unreadable(Path path, Exception e) {
    String reason = e.getMessage();
    if (e instanceof EOFException) {
      reason = "the file is cut off";
    } else if (e instanceof IOException failure) {
      reason = TraceException.reason(failure);
    }
    return new VmftException(
        Failure.BAD_INPUT, "snapshot " + path + " cannot be read: " + reason, e);
  }

  private static SnapshotHeader readHeader(DataInputStream in)
      throws IOException, MalformedDataException {
    SnapshotHeader header = SnapshotHeader.read(in);
    if (header.onlyChanges() != null) {
      throw new MalformedDataException(
          Program.named(
              "it has only the changes of a checkpoint; use ./vmft snapshot NAME FILE --at -1m"));
    }
    return header;
  }

  /** Describes the saved machine, like a trace that starts from this snapshot. */
  public TraceHeader description() {
    return new TraceHeader(
        header.vmft(),
        identity(machine.machine(), machine.engine()),
        TraceHeader.Role.UNPROTECTED,
        header.savedAtMillis(),
        files.text());
  }

  /**
   * Identifies a machine that starts from this snapshot.
   *
   * @param engine that runs it
   */
  public MachineIdentity identity(MachineId name, String engine) {
    return ImageIdentity.startingFrom(header.id(), machine)
        .in(new Term(name, 1))
        .withEngine(engine);
  }

  /** The file for the state with which a trace starts. */
  public static Path startOf(Path trace) {
    return trace.resolveSibling(trace.getFileName() + ".vm");
  }

  /** The file for the volume that a saved machine had. */
  public static Path volumeOf(Path snapshot) {
    return snapshot.resolveSibling(snapshot.getFileName() + ".volume");
  }

  public Checkpoint at() {
    return header.at();
  }

  /**
   * Restores a new machine.
   *
   * @throws VmftException if the file is damaged
   */
  public void restore(Machine machine) {
    try (DataInputStream in = input(path)) {
      readHeader(in);
      boolean complete = false;
      while (!complete) {
        complete = machine.restore(TraceCheckpoints.readPart(in));
      }
      if (in.read() >= 0) {
        throw new MalformedDataException("expected the end of the file, found more");
      }
      if (machine.count() != header.at().count()) {
        throw new MalformedDataException("the header belongs to another machine");
      }
    } catch (IOException | MalformedDataException e) {
      machine.close();
      throw unreadable(path, e);
    }
  }
}
