package vmft.host.loops;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import vmft.channel.HostAndPort;
import vmft.control.ReplicaRequest;
import vmft.control.ReplicaRequest.Kind;
import vmft.host.decisions.Advice;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.Placement;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.Obstacle;
import vmft.log.Invariants;

/**
 * Takes this host's {@link NextStep} for all machines. A replica is a process of its own, which
 * runs a {@link MachineController} and outlives the supervisor.
 */
public final class Supervisor {
  private static final long FIRST_BACKOFF = TimeUnit.SECONDS.toNanos(1);

  /** A machine that cannot start must not keep the host busy. */
  private static final long MAX_BACKOFF = TimeUnit.SECONDS.toNanos(32);

  /**
   * The least time between two attempts to fetch a copy, so that one that fails does not keep the
   * host busy.
   */
  private static final long FETCH_PAUSE = TimeUnit.SECONDS.toNanos(5);

  /** The files of a stopped machine are measured this often, because a restore may replace them. */
  private static final long CHECK = TimeUnit.MINUTES.toNanos(1);

  /** Java adds this to the number of a signal that has ended a process. */
  private static final int SIGNALS = 128;

  /** The folders and processes of this host. */
  public interface Host extends Surveyor.Host {
    int processors();

    /** Whether its next replica is cold, so that it obeys {@link Placement#isHeadStart}. */
    boolean givesHeadStart();

    /** The machines that have a store here, and whose replicas the supervisor starts. */
    List<String> storedMachines() throws IOException;

    Child launch(String machine) throws IOException;
  }

  /** A host holds a new replica back for now, which is no failure. */
  public static final class HeldBackException extends IOException {
    private static final long serialVersionUID = 1L;

    public HeldBackException(String message) {
      super(message);
    }
  }

  /** The process of a replica. */
  public interface Child {
    /** Returns the process's exit code, or empty while it runs. */
    OptionalInt exitCode();

    /** Where its output is, for the operator. */
    String log();

    /** Returns the process's last line, without the program's name. This may block. */
    String lastWords();
  }

  /** What a replica has to know at once. */
  private record News(long version, Map<String, HostAndPort> gateways, List<String> departing) {}

  private final LoopContext context;
  private final EventLoop loop;
  private final Host host;
  private final Surveyor surveyor;
  private final JoinLimit joins;
  private final Map<String, Supervised> machines = new HashMap<>();

  public Supervisor(LoopContext context, Host host, Surveyor surveyor) {
    this.surveyor = surveyor;
    this.context = context;
    this.loop = context.loop();
    this.host = host;
    this.joins = new JoinLimit(host.processors());
  }

  /**
   * Starts the processes of stored machines before the arbiter has answered, because they need as
   * long to start as it does. Each decides for itself, and ends if it has nothing to do. Blocks.
   */
  public static void prepareRecoveries(Host host) {
    try {
      List<String> stored = host.storedMachines();
      for (String name : stored.subList(0, Math.min(stored.size(), host.processors()))) {
        if (!host.files(name).isLocked()) {
          var _ = host.launch(name);
        }
      }
    } catch (IOException e) {
      // the first step for that machine fails in the same way, and says so
    }
  }

  /** Acts on a read that was made between two monotonic times. */
  void onRead(Fleet fleet, long began, long ended) {
    Map<String, HostAndPort> gateways = fleet.gateways();
    List<String> departing =
        fleet.hosts().stream()
            .filter(it -> it.isDraining() || it.hasSickDisk() || fleet.hasBadLink(it.name()))
            .map(HostRecord::name)
            .toList();
    for (MachineRecord machine : fleet.machines().values()) {
      if (machine.description().isPresent()) {
        machines
            .computeIfAbsent(machine.name(), Supervised::new)
            .reconcile(fleet, new News(machine.version(), gateways, departing), began, ended);
      }
    }
  }

  /** One machine. A slow disk or a silent holder delays no other one. */
  private final class Supervised {
    private final String name;
    private final MachineFiles files;
    private final Observer observer;
    private final Surveyor.Surveyed survey;
    private final Notes faults = context.notes();
    private Promise<Void> turn = Promise.done();

    /** The last one that this supervisor has started; null once its exit has been noted. */
    private Child child;

    /** When that process has started or exited. */
    private long changedAt = loop.now();

    /** Whether the arbiter has named a replica here while that process ran. */
    private boolean hasServed;

    private long backoff;
    private long fetchedAt = loop.now() - FETCH_PAUSE;
    private long checkedAt = loop.now() - CHECK;
    private News delivered;

    private record Folder(boolean exists, boolean locked) {}

    Supervised(String name) {
      this.name = name;
      this.files = host.files(name);
      this.observer = new Observer(context, name, true);
      this.survey = surveyor.of(name);
    }

    void reconcile(Fleet fleet, News news, long began, long ended) {
      survey.onRead(fleet);
      if (turn.isPending()) {
        return;
      }
      MachineRecord machine = fleet.machine(name);
      turn =
          reap(fleet)
              // A look at the lock takes it for a moment, which would turn a new child away.
              .then(done ->
                  loop.call(() -> new Folder(files.exists(), child != null || files.isLocked())))
              .then(folder -> {
                if (!folder.locked
                    || fleet.hasAllBackups(machine)
                    || machine.backupHosts().contains(files.host())) {
                  joins.ended(name);
                }
                if (folder.locked) {
                  hasServed |=
                      machine.hasReplicaOn(files.host()) && !machine.isSilentFor(HostFacts.DEAD);
                  return deliver(news, machine);
                }
                return needsAttention(fleet, machine, folder.exists)
                    ? observer
                        .observe(fleet, began, ended, ClusterClient.PATIENCE)
                        .then(this::decide)
                    : Promise.done();
              });
      turn.listen(
          done -> {},
          e ->
              faults.onceItLasts(
                  "WARNING: this host cannot take care of %s: %s".formatted(name, e.getMessage())));
    }

    private Promise<Void> reap(Fleet fleet) {
      OptionalInt code = child == null ? OptionalInt.empty() : child.exitCode();
      if (code.isEmpty()) {
        return Promise.done();
      }
      Child exited = child;
      child = null;
      boolean failed = code.getAsInt() != 0;
      String how =
          code.getAsInt() > SIGNALS
              ? "signal " + (code.getAsInt() - SIGNALS)
              : "exit code " + code.getAsInt();
      boolean lasted = loop.now() - changedAt > MAX_BACKOFF;
      backoff = failed && !lasted ? Math.min(Math.max(FIRST_BACKOFF, 2 * backoff), MAX_BACKOFF) : 0;
      changedAt = loop.now();
      if (!failed) {
        return Promise.done();
      }
      survey.onAttemptEnded();
      // One quick failure may be a lost race with another host, and the next attempt is near.
      boolean isTelling = lasted ? !hasServed : backoff > FIRST_BACKOFF;
      return loop.call(exited::lastWords)
          .map(words -> {
            context.note(
                "The replica of %s has ended with %s; see %s. Its last line: %s",
                name, how, exited.log(), words);
            if (isTelling && !Obstacle.isLostRace(words)) {
              String why = code.getAsInt() > SIGNALS || words.isEmpty() ? how : words;
              survey.onFailure(fleet.machine(name), Obstacle.ofReplica(why));
            }
            survey.onRead(fleet);
            return null;
          });
    }

    private <T> Promise<T> reportingFailure(Observation seen, Promise<T> attempt) {
      attempt.listen(
          done -> {},
          e -> {
            survey.onAttemptEnded();
            if (!(e instanceof HeldBackException)) {
              survey.onFailure(
                  seen.machine(),
                  new Obstacle(Obstacle.Kind.FAILURE, "has failed: " + e.getMessage()));
            }
          });
      return attempt;
    }

    /** Tells this host's replica to read the arbiter. One that does not answer is told again. */
    private Promise<Void> deliver(News news, MachineRecord machine) {
      Optional<HostAndPort> replica = machine.addressOn(files.host());
      if (news.equals(delivered) || replica.isEmpty()) {
        return Promise.done();
      }
      return context
          .cluster()
          .order(replica.get(), name, new ReplicaRequest(Kind.LOOK, null), ClusterClient.PATIENCE)
          .handle(
              report -> {
                delivered = news;
                return Promise.done();
              },
              silence -> Promise.done());
    }

    /** Spares the holders the questions of every host about machines that need nothing. */
    private boolean needsAttention(Fleet fleet, MachineRecord machine, boolean hasFolder) {
      Description description = machine.description().orElseThrow();
      boolean hasBackup =
          machine.hasReplica()
              && fleet.hasAllBackups(machine)
              && machine.silence().compareTo(HostFacts.DEAD) < 0;
      boolean owesReport = context.decisions().owesReport(machine, files.host());
      return description.wanted() == Description.Wanted.REMOVED
          ? hasFolder
          : (owesReport || !hasBackup || survey.hasHalfCopy())
              && (description.detached()
                  || hasFolder
                  || machine.copies().on(files.host()).isPresent());
    }

    private Promise<Void> decide(Observation seen) {
      boolean checks = loop.now() - checkedAt >= CHECK;
      checkedAt = checks ? loop.now() : checkedAt;
      // In a job, so that a strange record of one machine cannot end the loop for all.
      return loop.call(
              () -> {
                Inventory local = files.inventory(seen, Optional.empty(), !checks);
                return Map.entry(context.decisions().nextStep(seen, local, false, false), local);
              })
          .then(decided -> act(decided.getKey(), seen, decided.getValue()));
    }

    private Promise<Void> act(NextStep step, Observation seen, Inventory local) {
      survey.onFilesPresent();
      if (step.needsProcess(local)) {
        boolean due = loop.now() - changedAt >= backoff && !isHeadStart(seen);
        return due && (seen.holder().isEmpty() || joins.admits(name, loop.now()))
            ? reportingFailure(seen, launch())
            : Promise.done();
      }
      if (step instanceof NextStep.Wait wait && wait.lacksFiles(seen.machine(), local)) {
        survey.onFailure(
            seen.machine(),
            new Obstacle(
                wait.missingFiles(seen.machine(), local).orElseThrow(),
                "should start it, but its files are missing in " + files.location()));
        faults.onceItLasts(
            "WARNING: this host should start %s, but its files are missing in %s: %s"
                .formatted(name, files.location(), Advice.of(wait, seen.machine(), local)));
        return Promise.done();
      }
      if (step instanceof NextStep.Fetch) {
        if (loop.now() - fetchedAt < FETCH_PAUSE) {
          return Promise.done();
        }
        fetchedAt = loop.now();
      }
      return loop.<Optional<? extends MachineFiles.Lock>>call(() ->
              files.exists() || step instanceof NextStep.Report || step instanceof NextStep.Fetch
                  ? files.lock()
                  : Optional.empty())
          .then(lock -> lock.isEmpty() ? Promise.done() : takeIdleStep(lock.get(), seen, step));
    }

    private boolean isHeadStart(Observation seen) {
      return host.givesHeadStart()
          && seen.holder().isPresent()
          && seen.isHeadStart(seen.fleet().candidates(seen.machine()).indexOf(files.host()));
    }

    private Promise<Void> launch() {
      Invariants.check(child == null, "one process for each machine: machine=%s", name);
      changedAt = loop.now();
      hasServed = false;
      return loop.call(() -> host.launch(name))
          .map(started -> {
            child = started;
            return null;
          });
    }

    private Promise<Void> takeIdleStep(MachineFiles.Lock lock, Observation seen, NextStep step) {
      Promise<Void> taken = MachineController.takeIdleStep(context, files, seen, step);
      return (step instanceof NextStep.Fetch ? reportingFailure(seen, taken) : taken)
          .handle(
              done -> loop.run(lock::close),
              failure -> loop.run(lock::close).then(done -> Promise.failed(failure)));
    }
  }
}
