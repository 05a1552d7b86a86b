package vmft.watch;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket;
import vmft.control.MachineReport;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.Daemon;
import vmft.core.TimeLimit;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.host.decisions.HostSummary;
import vmft.host.files.Neighbours;
import vmft.host.records.Fields;
import vmft.host.records.Finding;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.protocol.ReplicaState;
import vmft.run.OfferedMachine;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;
import vmft.watch.WatchPages.Page;

/**
 * Follows the machines of this user on this host, and with a list of hosts those of all hosts. Asks
 * every replica several times a second, because the one that knows of a failure is the other one.
 */
public final class MachineWatch implements AutoCloseable {
  private static final long PERIOD_MILLIS = 250;

  /**
   * The interval between two questions with a list of hosts, where each host asks every replica.
   */
  private static final long LISTED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long RECORDS_MILLIS = 1_000;
  private static final Duration PATIENCE = TimeLimit.ofSeconds(1);

  /** Replicas that wait for a machine or its state, and those that have lost it. */
  private static final Set<ReplicaState> WITHOUT_MACHINE =
      Set.of(
          ReplicaState.PAIRING,
          ReplicaState.JOINING,
          ReplicaState.POWERED_OFF,
          ReplicaState.HALTED);

  /** A replica that is silent for this long is lost; even a very busy host answers sooner. */
  private static final long SILENCE_NANOS = TimeLimit.ofSeconds(5).toNanos();

  /**
   * The time after which an ended run on one computer is forgotten. With a list of hosts, the
   * arbiter decides that.
   */
  private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(5);

  /**
   * How long a read of the arbiter counts as fresh. That is longer than an election of the arbiter.
   */
  private static final long FRESH_NANOS = TimeLimit.ofSeconds(8).toNanos();

  /** The time that a hand-over takes until the records and all reports show the same term. */
  private static final long HAND_OVER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Bounds threads. More replicas than this wait for their turn. */
  private static final int MAX_QUESTIONS = 100;

  private final TlsSettings tls;

  private final Optional<Registry> arbiter;

  private final Consumer<String> notes;

  private final ThreadFactory threads = Daemon.threads("machine-watch");
  private final ScheduledExecutorService clock = Executors.newScheduledThreadPool(3, threads);
  private final ThreadPoolExecutor questions =
      new ThreadPoolExecutor(
          0, MAX_QUESTIONS, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), threads);

  /** The sources, by socket or, on another host, by address. Guarded by this, like the machines. */
  private final Map<Object, Source> sources = new HashMap<>();

  private final Map<String, Watched> machines = new TreeMap<>();

  /** The machines that the arbiter knows. */
  private final Map<String, Watched> listedMachines = new TreeMap<>();

  /** Why the last poll failed; empty if it succeeded. */
  private String failure = "";

  /** The arbiter's last answer; null before the first. */
  private volatile Read read;

  /** The hosts that accepted connections when the arbiter was last overdue. */
  private volatile Set<String> listening = Set.of();

  private final long startNanos = System.nanoTime();
  private final long startMillis = System.currentTimeMillis();
  private final OwnPauses pauses = new OwnPauses(startNanos);

  /** What each host has found, by its name. */
  private final Map<String, List<Finding>> findings = new ConcurrentHashMap<>();

  /** Whether operators were told that the arbiter does not answer. */
  private boolean blind;

  private record Read(Hosts hosts, Fleet fleet, Set<String> voting, long nanos) {}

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
            .ifPresent(answer -> {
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

    /** The findings that the machine's history has seen, by host. */
    final Map<String, List<Finding>> findings = new HashMap<>();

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
  public MachineWatch(TlsSettings tls, Optional<Registry> arbiter, Consumer<String> notes) {
    this.tls = tls;
    this.arbiter = arbiter;
    this.notes = notes;
  }

  /**
   * Starts to watch.
   *
   * @param listener receives events; called on one thread, which it must not block
   */
  public void start(Consumer<MachineEvent> listener) {
    arbiter.ifPresent(it -> {
      var _ =
          clock.scheduleWithFixedDelay(
              () -> readRecords(it), 0, RECORDS_MILLIS, TimeUnit.MILLISECONDS);
      var _ =
          clock.scheduleWithFixedDelay(
              () -> findListening(it), RECORDS_MILLIS, RECORDS_MILLIS, TimeUnit.MILLISECONDS);
    });
    var _ =
        clock.scheduleAtFixedRate(() -> look(listener), 0, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void readRecords(Registry from) {
    try {
      Fleet fleet = from.read();
      read = new Read(from.hosts(), fleet, from.voting(fleet), System.nanoTime());
      readFindings(new Neighbours(from.hosts(), tls, () -> fleet), fleet);
    } catch (IOException | RuntimeException e) {
      // the last answer gets old, and the pages say so
    }
  }

  /** Begins at half the time after which the last answer is too old. */
  private void findListening(Registry hosts) {
    if (!isFresh(System.nanoTime() + FRESH_NANOS / 2)) {
      listening = hosts.listening();
    }
  }

  /** A host's record says when it has found something new. */
  private void readFindings(Neighbours neighbours, Fleet fleet) throws IOException {
    for (HostRecord host : fleet.hosts()) {
      long latest = host.disk().map(HostDisk::foundMillis).orElse(0L);
      List<Finding> known = findings.computeIfAbsent(host.name(), it -> List.of());
      if (latest > 0 && known.stream().noneMatch(it -> it.millis() == latest)) {
        findings.put(host.name(), neighbours.findings(host.name()));
      }
    }
  }

  private boolean isFresh(long now) {
    return read != null && now - read.nanos < FRESH_NANOS;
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
    pauses.tick(now);
    return pauses.isOutdated(now) ? List.of() : update(now);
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
                      LISTED_NANOS)
                  : new Source(
                      () -> ControlSocket.status((Path) it, PATIENCE),
                      arbiter.isPresent() ? LISTED_NANOS : 0));
    }
  }

  /**
   * Where the arbiter says that there is a replica, or where one still answers, unless it is on
   * this host.
   */
  private Set<HostAndPort> elsewhere(long now) {
    Set<HostAndPort> found = new HashSet<>();
    Read last = read;
    for (String name : last == null ? List.<String>of() : last.fleet.names()) {
      MachineRecord machine = last.fleet.machine(name);
      machine.holder().address().ifPresent(found::add);
      found.addAll(machine.backupAddresses().values());
    }
    sources.forEach((key, source) -> {
      if (key instanceof HostAndPort address && source.report != null && !source.isSilent(now)) {
        found.add(address);
      }
    });
    sources.forEach((key, source) -> {
      if (key instanceof Path && source.report != null && source.report.address() != null) {
        Fields.address(source.report.address()).ifPresent(found::remove);
      }
    });
    return found;
  }

  // ---- answers ---------------------------------------------------------------------------------

  private List<MachineEvent> update(long now) {
    List<ReplicaReport> replicas =
        sources.values().stream()
            .filter(source -> !source.isSilent(now))
            .map(source -> source.report)
            .filter(Objects::nonNull)
            .filter(replica -> !WITHOUT_MACHINE.contains(replica.status().state()))
            .toList();
    long millis = System.currentTimeMillis();
    List<MachineEvent> events = new ArrayList<>();
    boolean wasBlind = blind;
    blind = arbiter.isPresent() && !isFresh(now) && now - startNanos > FRESH_NANOS;
    if (blind && !wasBlind) {
      events.add(
          new MachineEvent(
              millis, MachineEvent.Kind.UNKNOWN, "", votes(now).orElseThrow().unknown()));
    }
    Set<String> listed = new HashSet<>();
    Read last = read;
    if (last != null) {
      last.fleet.machines().keySet().forEach(name -> listed.add(last.hosts.machine(name).name()));
      events.addAll(updateListed(last, replicas, now, millis));
    }
    // Other machines are this user's own on this computer. Another host cannot make them up.
    List<ReplicaReport> local =
        replicas.stream()
            .filter(it ->
                it.isHere()
                    && !listed.contains(it.machine())
                    && (last != null || arbiter.isEmpty()))
            .toList();
    events.addAll(updateLocal(local, now, millis));
    return events;
  }

  private List<MachineEvent> updateListed(
      Read last, List<ReplicaReport> replicas, long now, long millis) {
    List<MachineEvent> events = new ArrayList<>();
    listedMachines.keySet().retainAll(last.fleet.names());
    for (String name : last.fleet.names()) {
      String id = last.hosts.machine(name).name();
      Function<HostAndPort, Optional<ReplicaReport>> at =
          address ->
              replicas.stream()
                  .filter(it -> it.machine().equals(id) && address.toString().equals(it.address()))
                  .findFirst();
      Checkup checkup =
          Checkup.of(last.fleet, isFresh(now), isFresh(now) ? last.voting : listening, name, at);
      Watched watched = listedMachines.computeIfAbsent(name, it -> new Watched(id, now));
      if (checkup.health().level() != Health.Level.SILENT) {
        watched.heardNanos = now;
      } else if (watched.history.isProtected()
          && now - watched.heardNanos < HAND_OVER_NANOS
          && checkup.replicas().count() > 1) {
        continue; // a hand-over that keeps a backup must not raise an alarm
      }
      events.addAll(
          watched.history.update(checkup, now - watched.heardNanos > SILENCE_NANOS, millis));
      findings.forEach((host, all) -> {
        if (!all.equals(watched.findings.put(host, all))) {
          List<Finding> own = all.stream().filter(it -> it.machine().equals(name)).toList();
          events.addAll(watched.history.onFindings(host, own, startMillis));
        }
      });
    }
    return events;
  }

  private List<MachineEvent> updateLocal(List<ReplicaReport> replicas, long now, long millis) {
    List<MachineEvent> events = new ArrayList<>();
    for (MachineReport machine : MachineReport.of(replicas)) {
      Watched watched = machines.computeIfAbsent(machine.name(), name -> new Watched(name, now));
      watched.heardNanos = now;
      events.addAll(watched.history.update(machine, millis));
    }
    machines.values().removeIf(it -> now - it.heardNanos > FORGET_NANOS);
    for (Watched watched : machines.values()) {
      if (now - watched.heardNanos > SILENCE_NANOS) {
        MachineHistory history = watched.history;
        String text =
            "%s does NOT ANSWER. It ran at %s."
                .formatted(history.name(), history.last().orElseThrow().first().place());
        events.addAll(history.fallSilent(text, millis));
      }
    }
    return events;
  }

  /** What a browser gets at a path. */
  public synchronized Page page(String path) {
    if (path.equals("/health") && pauses.isOutdated(System.nanoTime())) {
      return Page.text(
          "503 Service Unavailable",
          "The machines are UNKNOWN: this host was frozen, and asks them again.\n");
    }
    List<MachineHistory> all =
        Stream.concat(listedMachines.values().stream(), machines.values().stream())
            .map(it -> it.history)
            .toList();
    return WatchPages.at(path, all, votes(System.nanoTime()), tls.certificateEnd());
  }

  private Optional<Votes> votes(long now) {
    boolean fresh = isFresh(now);
    Read last = read;
    return arbiter.map(it ->
        new Votes(
            fresh,
            last == null ? 0 : last.voting.size(),
            it.hosts().members().size(),
            fresh ? HostSummary.ofAll(last.fleet, last.voting) : List.of(),
            it.noMajority(listening)));
  }

  @Override
  public void close() {
    clock.shutdownNow();
    questions.shutdownNow();
  }
}
