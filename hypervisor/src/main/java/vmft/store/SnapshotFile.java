package vmft.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.UUID;
import vmft.core.Checksum;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.core.Version;
import vmft.core.VmftException;
import vmft.image.GuestFiles;
import vmft.json.Json;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.Checkpoint;
import vmft.trace.TraceException;
import vmft.trace.TraceHeader;

/**
 * A saved machine: magic number, format version, a header in JSON, then the parts of its snapshot.
 * {@code docs/SNAPSHOTS.md} describes the format.
 */
public final class SnapshotFile {
  private static final long MAGIC = 0x766d_6674_736e_6170L; // "vmftsnap"

  /**
   * Increment it when a machine saves more than before, so that older versions refuse the file. A
   * restored machine takes the reset value for what an older file lacks.
   */
  private static final int FORMAT_VERSION = 3;

  private static final int MAX_HEADER_BYTES = 1 << 20;
  private static final int BUFFER_BYTES = 1 << 20;

  /**
   * @param id distinguishes the snapshot from all others
   * @param guestFiles where the writer found the guest
   */
  private record Header(
      String id,
      String vmft,
      long savedAtMillis,
      MachineIdentity machine,
      String guestFiles,
      Checkpoint at) {

    /** Checks only the fields of version 1, because old files lack those added since. */
    boolean isComplete() {
      return id != null
          && vmft != null
          && machine != null
          && machine.machine() != null
          && machine.imageDigest() != null
          && machine.configuration() != null
          && machine.engine() != null
          && guestFiles != null
          && at != null;
    }
  }

  private final Path path;
  private final Header header;
  private final GuestFiles files;

  /** The saved machine, as one of this version. */
  private final MachineIdentity machine;

  /**
   * @throws IllegalArgumentException if the header names files that cannot exist, or a machine that
   *     this version cannot continue
   */
  private SnapshotFile(Path path, Header header) {
    this.path = path;
    this.header = header;
    this.files = GuestFiles.parse(header.guestFiles).withSnapshot(path.toAbsolutePath());
    MachineIdentity saved = header.machine;
    this.machine = saved.withConfiguration(MachineConfig.continued(saved.configuration()));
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
    Header header =
        new Header(
            id,
            Version.ofTheBuild(),
            System.currentTimeMillis(),
            ImageIdentity.startingFrom(null, machine),
            GuestFiles.parse(guestFiles).withSnapshot(null).text(),
            at);
    byte[] json = Json.line(header).getBytes(UTF_8);
    return DurableFile.replace(
        path,
        file -> {
          DataOutputStream out = new DataOutputStream(file);
          out.writeLong(MAGIC);
          out.writeInt(FORMAT_VERSION);
          out.writeInt(json.length);
          out.writeInt(Checksum.of(json));
          out.write(json);
          for (byte[] part = snapshot.nextPart(); part != null; part = snapshot.nextPart()) {
            out.write(part);
          }
        },
        DurableFile.PRIVATE);
  }

  /** Whether a file begins like a snapshot. */
  public static boolean isSnapshot(Path path) {
    try (DataInputStream in = input(path)) {
      return in.readLong() == MAGIC;
    } catch (IOException e) {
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

  private static Header readHeader(DataInputStream in) throws IOException, MalformedDataException {
    if (in.readLong() != MAGIC) {
      throw new MalformedDataException("it is no saved machine");
    }
    int version = in.readInt();
    if (version < 1 || version > FORMAT_VERSION) {
      throw new MalformedDataException(
          "expected format 1 to "
              + FORMAT_VERSION
              + ", found "
              + version
              + "; use the vmft version that wrote it");
    }
    int length = in.readInt();
    int checksum = in.readInt();
    byte[] json = new byte[Math.max(0, Math.min(length, MAX_HEADER_BYTES))];
    in.readFully(json);
    if (json.length != length || Checksum.of(json) != checksum) {
      throw new MalformedDataException("the header is damaged");
    }
    return Json.read(new String(json, UTF_8), Header.class)
        .filter(Header::isComplete)
        .orElseThrow(() -> new MalformedDataException("the header is not valid"));
  }

  /** Describes the saved machine, like a trace that starts from this snapshot. */
  public TraceHeader description() {
    return new TraceHeader(
        header.vmft,
        identity(machine.machine(), machine.engine()),
        TraceHeader.Role.UNPROTECTED,
        header.savedAtMillis,
        files.text());
  }

  /**
   * Identifies a machine that starts from this snapshot.
   *
   * @param engine that runs it
   */
  public MachineIdentity identity(MachineId name, String engine) {
    return ImageIdentity.startingFrom(header.id, machine).in(new Term(name, 1)).withEngine(engine);
  }

  /** The file for the state with which a trace starts. */
  public static Path startOf(Path trace) {
    return trace.resolveSibling(trace.getFileName() + ".vm");
  }

  public Checkpoint at() {
    return header.at;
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
      if (machine.count() != header.at.count()) {
        throw new MalformedDataException("the header belongs to another machine");
      }
    } catch (IOException | MalformedDataException e) {
      machine.close();
      throw unreadable(path, e);
    }
  }
}
