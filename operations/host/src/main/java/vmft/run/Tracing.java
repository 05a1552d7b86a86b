package vmft.run;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.function.Consumer;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.FileDigest;
import vmft.core.Version;
import vmft.core.VmftException;
import vmft.device.disk.ImageDisk;
import vmft.event.EventSink;
import vmft.image.GuestFiles;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.log.Mark;
import vmft.log.MarkSink;
import vmft.machine.MachineConfig;
import vmft.playback.KeptGuest;
import vmft.replay.MachineSnapshot;
import vmft.replica.runtime.CheckpointSaver;
import vmft.replica.runtime.RunningReplica;
import vmft.snapshot.Checkpoint;
import vmft.store.ImageIdentity;
import vmft.store.SnapshotFile;
import vmft.store.TraceCheckpoints;
import vmft.trace.TraceException;
import vmft.trace.TraceHeader;
import vmft.trace.TraceHeader.Role;
import vmft.trace.TraceWriter;

/**
 * Writes the trace file of a replica, if the user asked for one. The file starts once the machine
 * is known; for a backup, that is after pairing. Ctrl-C completes it.
 */
public final class Tracing implements AutoCloseable {
  private final Path path;
  private final EventSink events;
  private final Thread onExit = new Thread(this::finish, "trace-closer");
  private volatile TraceWriter writer;

  private CheckpointSaver checkpoints;

  /** Writes the state with which the trace starts; null if it starts at power-on. */
  private volatile Thread originWriter;

  /** Writes the {@link KeptGuest}; null if there is nothing to write. */
  private volatile Thread guestKeeper;

  private boolean isGuestKept;

  /**
   * @param path null for no trace
   */
  public Tracing(Path path, EventSink events) {
    this.path = path;
    this.events = events;
  }

  /**
   * Starts the file.
   *
   * @param guestFiles where a replay can find the guest; see {@link vmft.image.GuestFiles#text}
   * @return receives the log entries
   */
  public Consumer<LogEntry> begin(MachineIdentity identity, Role role, String guestFiles) {
    if (path == null) {
      return entry -> {};
    }
    TraceHeader header =
        new TraceHeader(
            Version.ofTheBuild(), identity, role, System.currentTimeMillis(), guestFiles);
    try {
      writer = TraceWriter.create(path, header, events::note);
      TraceCheckpoints.delete(path);
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
    Runtime.getRuntime().addShutdownHook(onExit);
    keepGuest(identity, GuestFiles.parse(guestFiles));
    checkpoints = new CheckpointSaver(path, header, events::note);
    return checkpoints.andThen(entry -> writer.append(entry));
  }

  /**
   * Keeps the guest's files for the trace. It works on another thread, because a backup starts its
   * trace while the primary waits for it.
   */
  private void keepGuest(MachineIdentity identity, GuestFiles all) {
    if (isGuestKept || !MachineConfig.isOfThisBoard(identity.configuration())) {
      return; // only the primary's release knows the configuration of another board
    }
    // The log has all data of any other disk.
    boolean needsDisk =
        MachineConfig.parse(identity.configuration()).disk().orElse(null) instanceof ImageDisk;
    GuestFiles files = needsDisk ? all : all.withDisk(null);
    if (!Files.isRegularFile(path) || !files.exist()) {
      return;
    }
    guestKeeper =
        new Thread(
            () -> {
              try {
                KeptGuest.keep(path, files);
              } catch (IOException e) {
                events.note(
                    "trace %s replays only while its guest stays as it is: cannot keep that in %s: %s"
                        .formatted(path, KeptGuest.folderOf(path), TraceException.reason(e)));
              }
            },
            "trace-guest");
    guestKeeper.start();
  }

  /**
   * Keeps the guest now, and only once for all {@linkplain #numbered traces of a command}.
   *
   * @param guestFiles named for their digests; they never change
   * @return the kept files, for {@link #begin}
   */
  public String shareGuest(String guestFiles) throws IOException {
    Path first = Path.of(path.toString().replaceFirst("\\.\\d+$", ""));
    Path kept = KeptGuest.folderOf(first);
    GuestFiles files = GuestFiles.parse(guestFiles);
    try {
      DurableFile.createFolders(kept, DurableFile.PRIVATE_FOLDER);
      for (Path file : files.parts()) {
        Path name = kept.resolve(file.getFileName());
        if (!Files.exists(name) || !FileDigest.of(name).equals(FileDigest.of(file))) {
          DurableFile.share(file, name);
        }
      }
    } catch (IOException e) {
      throw TraceException.unwritable(first, e);
    }
    isGuestKept = true;
    return files.map(file -> kept.resolve(file.getFileName())).text();
  }

  /** Takes the last entries out of a trace that gets no checkpoints. On the replica's thread. */
  public void dropLast(int entries) {
    if (writer == null || entries == 0) {
      return;
    }
    writer.close();
    try {
      if (writer.isComplete()) {
        writer = TraceWriter.resume(path, entries, events::note);
      }
    } catch (IOException e) {
      events.note("trace %s ends before this change: %s".formatted(path, TraceException.reason(e)));
    }
  }

  /**
   * Saves states of the machine beside the trace from now on, so that replays can start there. With
   * a backup, both replicas would have to pause for that.
   */
  public void saveCheckpoints(RunningReplica unprotected) {
    if (checkpoints != null) {
      checkpoints.start(unprotected, CheckpointSaver.FIRST);
    }
  }

  /** Drops marks that precede the start of the file. */
  public MarkSink marks() {
    return path == null ? MarkSink.NONE : new Marks();
  }

  private final class Marks implements MarkSink {
    @Override
    public void clock(long count, long ticks) {
      if (writer != null) {
        writer.clock(count, ticks);
      }
    }

    @Override
    public void mark(Mark.Kind kind, long entriesAfter, long count, byte[] data) {
      if (writer != null) {
        writer.mark(kind, entriesAfter, count, data);
      }
    }

    @Override
    public long timeAfter(long turnBegan) {
      return System.nanoTime();
    }
  }

  /** Returns the trace's path, or null without a trace. */
  public Path path() {
    return path;
  }

  /** The trace of the Nth replica that one command starts: FILE, FILE.2, FILE.3 and so on. */
  public static Path numbered(Path trace, int replica) {
    return replica == 1 ? trace : trace.resolveSibling(trace.getFileName() + "." + replica);
  }

  /** Starts the file for a machine that continues from a snapshot, which is copied beside it. */
  public Consumer<LogEntry> beginAt(Path snapshot, MachineIdentity identity, String guestFiles)
      throws IOException {
    if (path == null) {
      return entry -> {};
    }
    Path origin = SnapshotFile.startOf(path).toAbsolutePath();
    var _ = DurableFile.replace(origin, out -> Files.copy(snapshot, out), DurableFile.PRIVATE);
    String id = ImageIdentity.of(SnapshotFile.open(origin).description().identity()).snapshot();
    String files = GuestFiles.parse(guestFiles).withSnapshot(origin).text();
    return begin(ImageIdentity.startingFrom(id, identity), Role.PRIMARY, files);
  }

  /** A backup joins a running machine: the trace starts with the state that it gets. */
  public Origin fromRunningMachine(String guestFiles) {
    return path == null ? null : new Origin(guestFiles);
  }

  /** The initial state of a trace. It is saved in a file beside the trace. */
  public final class Origin {
    private final String id = UUID.randomUUID().toString();
    private final Path file = SnapshotFile.startOf(path);
    private final String guestFiles;
    private MachineIdentity machine;

    private Origin(String guestFiles) {
      this.guestFiles = guestFiles;
    }

    public Consumer<LogEntry> begin(MachineIdentity identity) {
      return begin(identity, Role.BACKUP);
    }

    public Consumer<LogEntry> begin(MachineIdentity identity, Role role) {
      machine = identity;
      String files = GuestFiles.parse(guestFiles).withSnapshot(file.toAbsolutePath()).text();
      return Tracing.this.begin(ImageIdentity.startingFrom(id, identity), role, files);
    }

    /** Writes the file on another thread. {@link #begin} comes first. */
    public void save(Checkpoint at, MachineSnapshot state) {
      originWriter = new Thread(() -> write(at, state), "trace-origin");
      originWriter.start();
    }

    private void write(Checkpoint at, MachineSnapshot state) {
      try (state) {
        SnapshotFile.write(file, id, machine, guestFiles, at, state);
      } catch (IOException
          | IllegalStateException e) { // IllegalStateException means that the machine has ended
        String reason = e instanceof IOException io ? TraceException.reason(io) : e.getMessage();
        String problem = "trace %s cannot be replayed: cannot write %s: %s";
        events.note(problem.formatted(path, file, reason));
      }
    }
  }

  /** Whether the disk keeps up with the log. */
  public boolean keepsUp() {
    return writer == null || writer.keepsUp();
  }

  private void finish() {
    writer.close();
    try {
      for (Thread other : new Thread[] {originWriter, guestKeeper}) {
        if (other != null) {
          other.join();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    if (writer == null) {
      return;
    }
    finish();
    try {
      Runtime.getRuntime().removeShutdownHook(onExit);
    } catch (IllegalStateException e) {
      // The process is exiting already.
    }
  }
}
