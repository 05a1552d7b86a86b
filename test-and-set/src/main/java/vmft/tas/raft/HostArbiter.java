package vmft.tas.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import vmft.core.Daemon;
import vmft.core.TimeLimit;
import vmft.tas.raft.ArbiterServer.StartException;
import vmft.tls.TlsSettings;

/**
 * A host's part of its cluster's arbiter. It stops while its disk is full, fails or hangs, and
 * starts again when the disk has recovered. Ratis would never write again after one error, and a
 * leader whose disk hangs would keep its followers without committing anything. Thread-safe.
 */
public final class HostArbiter implements AutoCloseable {
  private static final long CHECK_MILLIS = 1000;
  private static final long QUIET_CHECK_MILLIS = 2000;

  /** A busy disk takes seconds for a sync. */
  private static final Duration HANG = TimeLimit.ofSeconds(5);

  /** Two files of the log. With less room, the replica would soon stop again. */
  static final int ROOM_BYTES = 2 << 20;

  private static final int BLOCK_BYTES = 4096;

  private final TlsSettings tls;
  private final String id;
  private final Path directory;
  private final Duration silence;
  private final Consumer<String> notes;
  private final Consumer<ArbiterGroup> changes;

  /** One thread, so that a disk that hangs holds no more. */
  private final ExecutorService disk =
      Executors.newSingleThreadExecutor(Daemon.threads("test-and-set-disk"));

  private final CompletableFuture<Void> removed = new CompletableFuture<>();
  private final Thread watcher = Daemon.threads("test-and-set-watch").newThread(this::watch);

  private volatile ArbiterGroup cluster;
  private volatile ArbiterServer server;
  private volatile Optional<String> fault = Optional.empty();
  private volatile boolean admitted;
  private volatile Function<byte[], CompletionStage<byte[]>> examiner = Requests.NO_EXAMINER;
  private boolean closed;
  private long applied;

  /**
   * Joins the running group, or starts one together with all other hosts if there is none.
   *
   * @param cluster the hosts to ask, including this one
   * @param silence after which the hosts replace a leader; 0.6 s if it is less
   * @param notes receives lines for the operator
   * @param changes receives the members whenever they have changed
   */
  public HostArbiter(
      ArbiterGroup cluster,
      TlsSettings tls,
      String id,
      Path directory,
      Duration silence,
      Consumer<String> notes,
      Consumer<ArbiterGroup> changes)
      throws StartException {
    this.cluster = cluster;
    this.tls = tls;
    this.id = id;
    this.directory = directory;
    this.silence = silence;
    this.notes = notes;
    this.changes = changes;
    start();
    watcher.start();
  }

  private synchronized void start() throws StartException {
    if (!closed) {
      server =
          ArbiterServer.join(
              cluster, tls, id, directory, silence, () -> admitted, notes, this::onChange);
      server.examineWith(question -> examiner.apply(question));
      var _ = server.removed().thenAccept(removed::complete);
    }
  }

  /** Returns the id for {@link #found}. */
  public static UUID newGroup() {
    return Founding.newId(System.currentTimeMillis(), UUID.randomUUID());
  }

  /**
   * Starts the group with all hosts as its members, which saves adding them one by one. Only for
   * hosts that one process has just created, and starts with the same id. If it is cut short, that
   * process must create them anew.
   */
  public void found(UUID group) {
    try {
      server.found(group);
    } catch (IOException e) {
      notes.accept("%s waits to be added to the arbiter: %s".formatted(id, e.getMessage()));
    }
  }

  private void onChange(ArbiterGroup members) {
    if (members.member(id).isPresent()) {
      cluster = members;
    }
    changes.accept(members);
  }

  private void watch() {
    try {
      while (!removed.isDone()) {
        Optional<String> found = check();
        if (found.isPresent()) {
          report(found.get());
          server.close(); // ends its leadership at once, but returns only when the disk answers
          restart();
        }
      }
    } catch (InterruptedException | RejectedExecutionException e) {
      // closed
    }
  }

  /**
   * Waits until a check is due, and returns what is wrong. A log that grows proves the disk, so it
   * costs no further writes.
   */
  private Optional<String> check() throws InterruptedException {
    Optional<String> stopped =
        server.awaitStop(Duration.ofMillis(server.isQuiet() ? QUIET_CHECK_MILLIS : CHECK_MILLIS));
    if (stopped.isPresent()) {
      return stopped.map(this::diskFails);
    }
    if (hasApplied()) {
      return Optional.empty();
    }
    long seconds = Math.max(HANG.toSeconds(), silence.toSeconds());
    try {
      probe(BLOCK_BYTES).get(seconds, TimeUnit.SECONDS);
      return Optional.empty();
    } catch (TimeoutException e) {
      return Optional.of(diskFails("no answer within " + seconds + " s"))
          .filter(it -> !hasApplied());
    } catch (ExecutionException e) {
      return Optional.of(diskFails(StorageDirectory.reason(e.getCause())));
    }
  }

  /** Whether the replica has applied log entries since the last call. */
  private boolean hasApplied() {
    long before = applied;
    applied = server.appliedIndex();
    return applied != before;
  }

  private void restart() throws InterruptedException {
    while (true) {
      TimeUnit.MILLISECONDS.sleep(CHECK_MILLIS);
      try {
        probe(ROOM_BYTES).get();
        start();
        fault = Optional.empty();
        notes.accept("The disk of %s works again, and %s resumes voting.".formatted(directory, id));
        return;
      } catch (ExecutionException e) {
        // The first fault has been reported.
      } catch (StartException e) {
        report(e.getMessage());
      }
    }
  }

  private Future<?> probe(int bytes) {
    return disk.submit(() -> {
      StorageDirectory.probe(directory, bytes);
      return null;
    });
  }

  private String diskFails(String reason) {
    return "the disk of %s fails (%s)".formatted(directory, reason);
  }

  private void report(String found) {
    if (!fault.equals(Optional.of(found))) {
      fault = Optional.of(found);
      notes.accept("WARNING: %s does not vote: %s. It retries every second.".formatted(id, found));
    }
  }

  /**
   * Says whether this process may speak for its host. At first it may not, because it could be a
   * clone: it answers the hosts that reach it, but neither stands for election nor asks to be
   * added.
   */
  public void admit(boolean speaks) {
    admitted = speaks;
  }

  /** Sets what answers {@link LinkProbe#examine}, also without a majority. It must not block. */
  public void examineWith(Function<byte[], CompletionStage<byte[]>> answers) {
    examiner = answers;
  }

  /** See {@link ArbiterServer#leaveLeadTo}. */
  public void leaveLeadTo(String host) {
    server.leaveLeadTo(host);
  }

  /** Whether another computer has lately asked under this host's name. */
  public boolean hasClone() {
    return server.hasClone();
  }

  /** Why this host has stopped voting, in a phrase that names the folder; empty if it has not. */
  public Optional<String> fault() {
    return fault;
  }

  /** Whether this host is a member of its group, with all claims and a working disk. */
  public boolean votes() {
    return fault.isEmpty() && !removed.isDone() && server.isMember();
  }

  /** See {@link ArbiterServer#awaitReady}. */
  public boolean awaitReady(Duration timeout) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (!server.awaitReady(Duration.ofMillis(CHECK_MILLIS))) { // a fault replaces the server
      if (System.nanoTime() - end >= 0) {
        return false;
      }
    }
    return true;
  }

  public int port() {
    return server.port();
  }

  /** Completes when another host has removed this one from the running group. */
  public CompletionStage<Void> removed() {
    return removed.minimalCompletionStage();
  }

  @Override
  public synchronized void close() {
    closed = true;
    watcher.interrupt();
    server.close();
    disk.shutdown();
  }
}
