package vmft.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.control.ControlSocket;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.event.Event;
import vmft.replica.Milestone;
import vmft.replica.ReplicaStatus;

/**
 * A vmft process that reports events as JSON on stdout. Its stdin is a pipe from this process; it
 * exits when the pipe closes, so it never outlives its parent. Thread-safe.
 */
public final class VmftProcess extends ChildProcess {

  private volatile boolean frozen;

  /** Every event except status samples, of which only the latest matters. */
  private final List<Event> events = new ArrayList<>();

  private Event lastSample;

  private VmftProcess(String name, ProcessBuilder command, Path log) throws IOException {
    super(name, command, log);
  }

  /** Starts a process that writes {@code NAME.log} and {@code NAME.events} into a folder. */
  public static VmftProcess start(String name, ProcessBuilder command, Path folder)
      throws IOException {
    Path eventFile = folder.resolve(name + ".events");
    // Others read the file while the process runs, so each line is written at once.
    PrintWriter copy =
        new PrintWriter(Files.newBufferedWriter(eventFile, UTF_8, CREATE, APPEND), true);
    VmftProcess started = new VmftProcess(name, command, folder.resolve(name + ".log"));
    started.read(
        line -> {
          Event.parse(line).ifPresent(started::add);
          copy.println(line);
        },
        copy::close);
    return started;
  }

  private synchronized void add(Event event) {
    if (event.name().equals(Event.STATUS)) {
      lastSample = event;
    } else {
      events.add(event);
    }
    notifyAll();
  }

  /** All events so far except status samples, oldest first. */
  public synchronized List<Event> events() {
    return List.copyOf(events);
  }

  /** The first event of a kind, if the process has reported one. */
  public Optional<Event> first(Milestone.Kind kind) {
    return first(named(kind.eventName()));
  }

  private synchronized Optional<Event> first(Predicate<Event> wanted) {
    return events.stream().filter(wanted).findFirst();
  }

  /** The latest status event; empty for processes that are not replicas. */
  public synchronized Optional<Event> lastSample() {
    return Optional.ofNullable(lastSample);
  }

  public Optional<ReplicaStatus> status() {
    return lastSample().map(Event::status);
  }

  /** Whether the process runs, and its latest status is as wanted. */
  public boolean is(Predicate<ReplicaStatus> wanted) {
    return isAlive() && status().filter(wanted).isPresent();
  }

  public Optional<Event> await(Milestone.Kind kind, Duration timeout) throws InterruptedException {
    return await(named(kind.eventName()), timeout);
  }

  /**
   * Waits for a matching event, past or future.
   *
   * @return empty after the timeout, or if the process exits without reporting one
   */
  public Optional<Event> await(Predicate<Event> wanted, Duration timeout)
      throws InterruptedException {
    return awaitOutput(() -> first(wanted), timeout);
  }

  /**
   * Waits for an event that must come.
   *
   * @throws ClusterException after the timeout, or if the process exits
   */
  public void require(Milestone.Kind kind, Duration timeout) throws InterruptedException {
    if (await(kind, timeout).isEmpty()) {
      String reason = status().map(ReplicaStatus::reason).orElse("no status");
      throw new ClusterException(
          "%s did not report %s within %d s: %s"
              .formatted(name(), kind, timeout.toSeconds(), reason));
    }
  }

  private static Predicate<Event> named(String name) {
    return event -> event.name().equals(name);
  }

  /**
   * Waits for the process to report that it is ready.
   *
   * @throws ClusterException if it exits instead, or the timeout passes
   */
  public Event awaitReady(Duration timeout) throws InterruptedException {
    Optional<Event> ready = await(named(Event.READY), timeout);
    if (ready.isPresent()) {
      return ready.get();
    }
    if (awaitExit(Duration.ofMillis(500)).isEmpty()) {
      throw new ClusterException(
          "%s was not ready within %d s; see %s".formatted(name(), timeout.toSeconds(), log()));
    }
    throw new ClusterException(exitReason());
  }

  /** Lets a primary hand over, as {@code vmft failover} does. Fails while it is too busy. */
  public ReplicaReport handOver(Duration timeout) throws IOException {
    ReplicaReport report =
        ControlSocket.ask(pid(), new ReplicaRequest(ReplicaRequest.Kind.FAILOVER, null), timeout);
    if (report.obstacle() != null) {
      throw new IOException("the primary cannot hand over: " + report.obstacle());
    }
    return report;
  }

  public boolean isFrozen() {
    return frozen;
  }

  /** Sends SIGSTOP. */
  public void freeze() throws IOException, InterruptedException {
    signal("STOP");
    frozen = true;
  }

  /** Sends SIGCONT. */
  public void thaw() throws IOException, InterruptedException {
    signal("CONT");
    frozen = false;
  }
}
