package vmft.library;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import vmft.api.MachineException;
import vmft.api.MachineException.Reason;
import vmft.core.DurableFile;
import vmft.core.VmftException;
import vmft.image.GuestFiles;
import vmft.store.SnapshotFile;
import vmft.trace.TraceException;
import vmft.trace.TraceReader;

/**
 * The right to write a snapshot or a trace. Each replaces only an empty file or one of its own
 * kind, and never a file of the guest or of a recording that goes on.
 */
final class Reservation {
  /** Real paths of what the machines in this JVM are writing, or need for their recordings. */
  private static final Set<Path> RESERVED = ConcurrentHashMap.newKeySet();

  /** Real paths of traces, once for each open replay. */
  private static final Queue<Path> REPLAYED = new ConcurrentLinkedQueue<>();

  private final GuestFiles guest;
  private final List<Path> paths = new ArrayList<>();

  /** Keeps other processes from recording into the trace; null for none. */
  private FileChannel lock;

  /** Holds nothing yet. Call {@link #release} in the end, also after a refusal. */
  Reservation(GuestFiles guest) {
    this.guest = guest;
  }

  /** Keeps recordings from replacing a trace until the result is closed. */
  static AutoCloseable forReplay(Path trace) throws IOException {
    Path real = realPath(trace);
    REPLAYED.add(real);
    return () -> REPLAYED.remove(real);
  }

  void addSnapshot(Path file) {
    add("snapshot", file, SnapshotFile::isSnapshot, "a snapshot");
  }

  /**
   * @param withStart whether a snapshot is written beside the trace
   */
  void addTrace(Path trace, boolean withStart) {
    add("trace", trace, TraceReader::isTrace, "a trace");
    if (withStart) {
      add(
          "the trace's snapshot",
          SnapshotFile.startOf(trace),
          start -> isStartOf(trace, start),
          "the start of the trace that is replaced");
    }
    try { // last, because closing any channel of a file drops the lock
      lock = FileChannel.open(trace, Set.of(CREATE, WRITE), DurableFile.PRIVATE);
      if (lock.tryLock() == null) {
        throw inUse("trace", trace);
      }
    } catch (OverlappingFileLockException e) { // through a hard link
      throw inUse("trace", trace);
    } catch (IOException e) {
      throw unwritable("trace", trace, e);
    }
  }

  private void add(String what, Path file, Predicate<Path> replaceable, String expected) {
    Failures.requireOnDisk(file);
    try {
      Path real = realPath(file);
      if (REPLAYED.contains(real)) {
        throw refusal(what, file, "a replay that is not closed reads it");
      }
      if (!RESERVED.add(real)) {
        throw inUse(what, file);
      }
      paths.add(real);
      if (!Files.exists(file)) {
        return;
      }
      if (!Files.isRegularFile(file)) {
        throw refusal(what, file, "it is a folder or a device");
      }
      for (Path part : guest.parts()) {
        if (Files.exists(part) && Files.isSameFile(part, file)) {
          throw refusal(what, file, "it is a file of the guest");
        }
      }
      if (Files.size(file) > 0 && !replaceable.test(file)) {
        throw refusal(what, file, "it exists, and is not " + expected);
      }
    } catch (IOException e) {
      throw unwritable(what, file, e);
    }
  }

  private static Path realPath(Path file) throws IOException {
    return Files.exists(file)
        ? file.toRealPath()
        : file.toAbsolutePath().getParent().toRealPath().resolve(file.getFileName());
  }

  private static boolean isStartOf(Path trace, Path snapshot) {
    try (TraceReader old = TraceReader.open(trace)) {
      String image = SnapshotFile.open(snapshot).description().identity().imageDigest();
      return image.equals(old.header().identity().imageDigest());
    } catch (IOException | VmftException e) {
      return false;
    }
  }

  private static MachineException inUse(String what, Path file) {
    return refusal(what, file, "a machine is writing it, or needs it for its recording");
  }

  private static MachineException refusal(String what, Path file, String why) {
    return Failures.badInput("%s %s cannot be written: %s; choose another name", what, file, why);
  }

  private static MachineException unwritable(String what, Path file, IOException e) {
    Failures.requireNoInterrupt();
    String message = "%s %s cannot be written: %s".formatted(what, file, TraceException.reason(e));
    return new MachineException(Reason.BAD_INPUT, message, e);
  }

  /** Gives up all files. More can be added afterwards. */
  void release() {
    Failures.closeAll(lock);
    lock = null;
    paths.forEach(RESERVED::remove);
    paths.clear();
  }
}
