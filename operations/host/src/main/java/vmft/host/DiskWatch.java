package vmft.host;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import vmft.core.TimeLimit;
import vmft.host.records.Finding;
import vmft.host.records.HostDisk;
import vmft.host.records.HostDisk.State;
import vmft.host.volume.DamageLog;

/** Finds out whether the disk under a folder works. Its callers never wait for that disk. */
final class DiskWatch {
  static final Duration PERIOD = Duration.ofSeconds(3);

  /** The time after which a disk counts as hung. It is longer than a sync takes on a busy disk. */
  static final Duration HANG = TimeLimit.ofSeconds(10);

  /**
   * The free space below which the disk counts as full. With less, a replica would fail again at
   * once.
   */
  private static final long FULL_MIB = 4;

  /**
   * The upper limit of the reported free space. Changes above it matter to no machine, so they need
   * no report.
   */
  private static final long MAX_ROOM_MIB = 8192;

  private final Path folder;
  private final String name;
  private final Executor threads;
  private final LongSupplier nanos;
  private final DamageLog log;
  private final Consumer<Finding> listener;
  private CompletableFuture<HostDisk> check;
  private long checkBegan;
  private HostDisk last;

  // Used by one check at a time
  private List<Finding> findings;
  private long logBytes;

  /**
   * Checks the disk once.
   *
   * @param listener learns each later finding, on one of the threads
   */
  DiskWatch(Path folder, Executor threads, LongSupplier nanos, Consumer<Finding> listener)
      throws IOException {
    this.log = new DamageLog(folder);
    this.listener = listener;
    this.logBytes = log.bytes();
    this.findings = log.read();
    this.folder = folder;
    this.name = mountPoint(folder.toRealPath()).toString();
    this.threads = threads;
    this.nanos = nanos;
    this.last = measure();
    this.check = CompletableFuture.completedFuture(last);
    this.checkBegan = nanos.getAsLong();
  }

  private static Path mountPoint(Path path) throws IOException {
    Path parent = path.getParent();
    return parent != null && device(parent).equals(device(path)) ? mountPoint(parent) : path;
  }

  private static Object device(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev");
  }

  /** What the last check has found. Begins the next one if that is due. */
  synchronized HostDisk disk() {
    long age = nanos.getAsLong() - checkBegan;
    if (!check.isDone()) {
      return age < HANG.toNanos()
          ? last
          : new HostDisk(name, State.HANGS, last.roomMiB(), last.foundMillis());
    }
    last = check.join();
    if (age >= PERIOD.toNanos()) {
      checkBegan = nanos.getAsLong();
      check = CompletableFuture.supplyAsync(this::measure, threads);
    }
    return last;
  }

  private HostDisk measure() {
    long room = rounded(folder.toFile().getUsableSpace() >> 20);
    try {
      Files.write(folder.resolve("probe"), new byte[] {'\n'}, CREATE, WRITE, DSYNC);
      readFindings();
      boolean damages = Finding.showSickDisk(findings, System.currentTimeMillis());
      return disk(room < FULL_MIB ? State.FULL : damages ? State.DAMAGES : State.WORKS, room);
    } catch (IOException e) {
      boolean full = room < FULL_MIB && Files.isWritable(folder);
      return disk(full ? State.FULL : State.FAILS, room);
    }
  }

  private HostDisk disk(State state, long roomMiB) {
    long found = findings.isEmpty() ? 0 : findings.getLast().millis();
    return new HostDisk(name, state, roomMiB, found);
  }

  private void readFindings() throws IOException {
    if (log.bytes() != logBytes) {
      log.trim();
      logBytes = log.bytes();
      Set<Finding> known = Set.copyOf(findings);
      findings = log.read();
      findings.stream().filter(it -> !known.contains(it)).forEach(listener);
    }
  }

  private static long rounded(long mebibytes) {
    long step = Math.max(1, Long.highestOneBit(mebibytes) / 8);
    return Math.min(MAX_ROOM_MIB, mebibytes / step * step);
  }
}
