package vmft.watch;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.control.ArbiterRecords;
import vmft.control.ControlSocket;
import vmft.control.MachineRecord;
import vmft.control.MachineReport;
import vmft.control.ReplicaReport;
import vmft.core.Daemon;
import vmft.protocol.ReplicaState;
import vmft.run.OfferedMachine;
import vmft.tls.TlsSettings;
import vmft.watch.WatchPages.Page;

/**
 * Follows the machines of this user on this host, and with a list of hosts those of all hosts. Asks
 * every replica several times a second, because the one that knows of a failure is the other one.
 */
public final class MachineWatch implements AutoCloseable {
  private static final long PERIOD_MILLIS = 250;

  /** Each question costs another host a TLS handshake. */
  private static final long ELSEWHERE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long RECORDS_MILLIS = 2_000;
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  /** Replicas that wait for a machine or its state, and those that have lost it. */
  private static final Set<ReplicaState> WITHOUT_MACHINE =
      Set.of(
          ReplicaState.PAIRING,
          ReplicaState.JOINING,
          ReplicaState.POWERED_OFF,
          ReplicaState.HALTED);

  /** A replica that is silent for this long is lost; even a very busy host answers sooner. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** After a run on one computer has ended. With a list of hosts, the arbiter decides. */
  private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** Bounds threads. More replicas than this wait for their turn. */
  private static final int MAX_QUESTIONS = 100;

  private final TlsSettings tls;

  /** Read once, because a renewed certificate has no effect until a restart. */
  private final Optional<Instant> certificateEnd;

  private final Optional<ArbiterRecords> arbiter;
  private final Consumer<String> notes;

  private final ThreadFactory threads = Daemon.threads("machine-watch");
  private final ScheduledExecutorService clock = Executors.newScheduledThreadPool(2, threads);
  private final ThreadPoolExecutor questions =
      new ThreadPoolExecutor(
          0, MAX_QUESTIONS, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), threads);

  /** By socket or, on another host, by address. Guarded by this, like the machines. */
  private final Map<Object, Source> sources = new HashMap<>();

  private final Map<String, Watched> machines = new TreeMap<>();

  /** Why the last poll failed; empty if it succeeded. */
  private String failure = "";

  /** What the arbiter knows, by machine. */
  private volatile Map<String, MachineRecord> records = Map.of();

  /** Asks one replica. */
  @FunctionalInterface
  private interface Question {
    Optional<ReplicaReport> ask() throws IOException;
  }

  /** A replica, and what it last said. */
  private static final class Source {
    final Question question;
    final long periodNanos;
    long askedNanos;
    volatile boolean asking;
    volatile ReplicaReport report;
    volatile long heardNanos = System.nanoTime();

    Source(Question question, long periodNanos) {
      this.question = question;
      this.periodNanos = periodNanos;
      this.askedNanos = heardNanos - periodNanos;
    }

    void ask() {
      try {
        question
            .ask()
            .ifPresent(
                answer -> {
                  heardNanos = System.nanoTime();
                  report = answer;
                });
      } catch (IOException e) {
        // its process has ended, or its host cannot be reached
      } finally {
        asking = false;
      }
    }

    boolean isSilent(long now) {
      return now - heardNanos > SILENCE_NANOS;
    }
  }

  private static final class Watched {
    final MachineHistory history;
    long heardNanos;

    Watched(String name, long now) {
      history = new MachineHistory(name);
      heardNanos = now;
    }
  }

  /**
   * @param arbiter of the list of hosts; empty without one
   * @param notes receives one line if watching fails
   */
  public MachineWatch(TlsSettings tls, Optional<ArbiterRecords> arbiter, Consumer<String> notes) {
    this.tls = tls;
    this.certificateEnd = tls.certificateEnd();
    this.arbiter = arbiter;
    this.notes = notes;
  }

  /**
   * Starts to watch.
   *
   * @param listener receives events; called on one thread, which it must not block
   */
  public void start(Consumer<MachineEvent> listener) {
    arbiter.ifPresent(
        it -> {
          var unused =
              clock.scheduleWithFixedDelay(
                  () -> readRecords(it), 0, RECORDS_MILLIS, TimeUnit.MILLISECONDS);
        });
    var unused =
        clock.scheduleAtFixedRate(() -> look(listener), 0, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void readRecords(ArbiterRecords from) {
    try {
      records = from.machines();
    } catch (IOException e) {
      // no majority of the hosts answers; live replicas say so, too
    }
  }

  // ---- questions -------------------------------------------------------------------------------

  /** One malformed answer must not stop the alarms. */
  private void look(Consumer<MachineEvent> listener) {
    try {
      look(System.nanoTime()).forEach(listener);
      failure = "";
    } catch (RuntimeException e) {
      if (!failure.equals(e.toString())) {
        failure = e.toString();
        notes.accept("WARNING: cannot watch the machines: " + failure + ". Retrying.");
      }
    }
  }

  private synchronized List<MachineEvent> look(long now) {
    findSources(now);
    for (Source source : sources.values()) {
      if (!source.asking && now - source.askedNanos >= source.periodNanos) {
        source.asking = true;
        source.askedNanos = now;
        try {
          questions.execute(source::ask);
        } catch (RejectedExecutionException e) {
          source.asking = false;
        }
      }
    }
    return update(now);
  }

  private void findSources(long now) {
    Set<Object> wanted = new HashSet<>();
    try {
      wanted.addAll(ControlSocket.sockets());
    } catch (IOException e) {
      // without a folder that can be trusted there are no replicas here
    }
    wanted.addAll(elsewhere(now));
    sources.keySet().retainAll(wanted);
    for (Object key : wanted) {
      sources.computeIfAbsent(
          key,
          it ->
              it instanceof HostAndPort address
                  ? new Source(
                      () -> Optional.of(OfferedMachine.status(address, tls, PATIENCE).elsewhere()),
                      ELSEWHERE_NANOS)
                  : new Source(() -> ControlSocket.status((Path) it, PATIENCE), 0));
    }
  }

  /** Where the arbiter or a replica says that there is one, unless it is on this host. */
  private Set<HostAndPort> elsewhere(long now) {
    Set<HostAndPort> found = new HashSet<>();
    records.values().forEach(record -> record.address().ifPresent(found::add));
    sources.forEach(
        (key, source) -> {
          if (source.report != null && !source.isSilent(now)) {
            if (key instanceof HostAndPort address) {
              found.add(address);
            }
            if (source.report.status().isProtected() && source.report.partner() != null) {
              parse(source.report.partner()).ifPresent(found::add);
            }
          }
        });
    sources.forEach(
        (key, source) -> {
          if (key instanceof Path && source.report != null && source.report.address() != null) {
            parse(source.report.address()).ifPresent(found::remove);
          }
        });
    return found;
  }

  private static Optional<HostAndPort> parse(String address) {
    try {
      return Optional.of(HostAndPort.parse(address));
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // another host has written it
    }
  }

  // ---- answers ---------------------------------------------------------------------------------

  private List<MachineEvent> update(long now) {
    records.forEach(
        (name, record) -> {
          if (record.address().isPresent()) {
            machines.computeIfAbsent(name, it -> new Watched(name, now));
          }
        });
    List<ReplicaReport> replicas =
        sources.values().stream()
            .filter(source -> !source.isSilent(now))
            .map(source -> source.report)
            .filter(Objects::nonNull)
            .filter(this::isOfMachine)
            .toList();
    long millis = System.currentTimeMillis();
    List<MachineEvent> events = new ArrayList<>();
    for (MachineReport machine : MachineReport.of(replicas)) {
      Watched watched = machines.computeIfAbsent(machine.name(), name -> new Watched(name, now));
      watched.heardNanos = now;
      events.addAll(watched.history.update(machine, millis));
    }
    machines.entrySet().removeIf(it -> isOver(it.getKey(), it.getValue(), now));
    machines.forEach(
        (name, watched) -> {
          if (now - watched.heardNanos > SILENCE_NANOS) {
            events.addAll(watched.history.fallSilent(silence(watched.history), millis));
          }
        });
    return events;
  }

  private boolean isOver(String machine, Watched watched, long now) {
    MachineRecord record = records.get(machine);
    long silence = now - watched.heardNanos;
    return record == null
        ? watched.history.last().isEmpty() || silence > FORGET_NANOS
        : record.address().isEmpty() && silence > 0; // its guest has switched it off
  }

  private String silence(MachineHistory machine) {
    MachineRecord record = records.get(machine.name());
    return record == null
        ? "%s does NOT ANSWER. It ran at %s."
            .formatted(machine.name(), machine.last().orElseThrow().first().place())
        : record.silent(machine.name());
  }

  /** What a browser gets at a path. */
  public synchronized Page page(String path) {
    return WatchPages.at(
        path, machines.values().stream().map(it -> it.history).toList(), certificateEnd);
  }

  /** Accepts a remote replica only if its machine is known already. */
  private boolean isOfMachine(ReplicaReport replica) {
    ReplicaState state = replica.status().state();
    return !WITHOUT_MACHINE.contains(state)
        && (replica.isHere() || machines.containsKey(replica.machine()));
  }

  @Override
  public void close() {
    clock.shutdownNow();
    questions.shutdownNow();
  }
}
