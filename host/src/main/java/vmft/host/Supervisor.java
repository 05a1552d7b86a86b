package vmft.host;

import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket.Request.Kind;
import vmft.control.Registry;
import vmft.core.Daemon;
import vmft.fleet.Advice;
import vmft.fleet.Backup;
import vmft.fleet.Description;
import vmft.fleet.Fleet;
import vmft.fleet.Here;
import vmft.fleet.HostFacts;
import vmft.fleet.HostRecord;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.run.Orders;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;
import vmft.up.Agent;
import vmft.up.FolderLock;
import vmft.up.Lookout;
import vmft.up.Lookout.Sight;
import vmft.up.MachineFolder;
import vmft.up.Notes;

/**
 * Takes this host's {@link NextStep} for all machines. A replica is a process of its own, which
 * outlives this one.
 */
final class Supervisor implements AutoCloseable {
  /** Most machines need no thread, and a thread mostly waits for a dead host. */
  private static final int THREADS = 16;

  private static final long FIRST_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A machine that cannot start must not keep the host busy. */
  private static final long LAST_RETRY_NANOS = TimeUnit.SECONDS.toNanos(32);

  private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();

  private final JoinLimit joins = new JoinLimit(PROCESSORS);
  private final Registry registry;
  private final TlsSettings tls;
  private final HostService.Launcher launcher;
  private final Consumer<String> notes;
  private final ExecutorService threads =
      Executors.newFixedThreadPool(THREADS, Daemon.threads("supervisor"));

  /** By name. Only the caller of {@link #onRead} uses the map. */
  private final Map<String, Supervised> machines = new HashMap<>();

  /** What a replica has to know at once. */
  private record News(long version, Map<String, HostAndPort> gateways, List<String> draining) {}

  Supervisor(
      Registry registry, TlsSettings tls, HostService.Launcher launcher, Consumer<String> notes) {
    this.registry = registry;
    this.tls = tls;
    this.launcher = launcher;
    this.notes = notes;
  }

  /**
   * Starts the processes of stored machines before the arbiter has answered, because they need as
   * long to start as it does. Each decides for itself, and ends if it has nothing to do.
   */
  static void prepareRecoveries(Hosts hosts, HostService.Launcher launcher) {
    try {
      List<String> stored = MachineFolder.withStores(hosts);
      for (String name : stored.subList(0, Math.min(stored.size(), PROCESSORS))) {
        MachineFolder folder = MachineFolder.of(hosts, name);
        if (!FolderLock.isTaken(folder.path())) {
          var unused = launcher.start(name, folder.startLog());
        }
      }
    } catch (IOException e) {
      // the first step for that machine fails in the same way, and says so
    }
  }

  /** Acts on a read between two monotonic times, without blocking. */
  void onRead(Fleet fleet, long began, long ended) {
    Map<String, HostAndPort> gateways = fleet.gateways();
    List<String> draining =
        fleet.hosts().stream().filter(HostRecord::isDraining).map(HostRecord::name).toList();
    for (MachineRecord view : fleet.machines().values()) {
      if (view.description().isPresent()) {
        Supervised machine = machines.computeIfAbsent(view.name(), Supervised::new);
        News news = new News(view.version(), gateways, draining);
        if (machine.busy.compareAndSet(false, true)) {
          threads.execute(() -> machine.attend(fleet, news, began, ended));
        }
      }
    }
  }

  /** One machine. One thread at a time attends to it. */
  private final class Supervised {
    private final String name;
    private final MachineFolder folder;
    private final Lookout lookout;
    private final AtomicBoolean busy = new AtomicBoolean();
    private final Notes faults = new Notes(notes);

    /** The last one that this service has started; null once its end has been noted. */
    private Process process;

    private long startedAt = System.nanoTime();
    private long retryNanos;
    private News told;

    Supervised(String name) {
      this.name = name;
      this.folder = MachineFolder.of(registry.hosts(), name);
      this.lookout = new Lookout(registry, tls, name).withoutReplicaHere();
    }

    void attend(Fleet fleet, News news, long began, long ended) {
      try {
        MachineRecord machine = fleet.machine(name);
        if (!news.equals(told) && tellReplica(machine)) {
          told = news;
        }
        boolean hasProcess = hasProcess();
        if (!hasProcess || machine.backup().isPresent()) {
          joins.ended(name);
        }
        if (!hasProcess && isOfConcern(machine)) {
          step(lookout.look(fleet, began, ended, Lookout.PATIENCE));
        }
      } catch (IOException | RuntimeException e) {
        faults.onceItLasts(
            "WARNING: this host cannot take care of %s: %s".formatted(name, e.getMessage()));
      } finally {
        busy.set(false);
      }
    }

    /**
     * @return false if it has to be told again
     */
    private boolean tellReplica(MachineRecord machine) {
      Optional<HostAndPort> replica =
          machine.holder().host().equals(folder.host())
              ? machine.holder().address()
              : machine
                  .backup()
                  .filter(it -> it.host().equals(folder.host()))
                  .flatMap(Backup::address);
      try {
        if (replica.isPresent() && FolderLock.isTaken(folder.path())) {
          var unused =
              Orders.give(
                  replica.get(), tls, registry.hosts().machine(name), Kind.LOOK, Lookout.PATIENCE);
          return true;
        }
      } catch (IOException e) {
        // it is starting or ending
      }
      return false;
    }

    private boolean hasProcess() throws IOException {
      if (process != null && !process.isAlive()) {
        onExit(process.exitValue());
        process = null;
      }
      return process != null || FolderLock.isTaken(folder.path());
    }

    private void onExit(int code) {
      boolean lasted = System.nanoTime() - startedAt > LAST_RETRY_NANOS;
      retryNanos =
          code == 0 || lasted
              ? 0
              : Math.min(Math.max(FIRST_RETRY_NANOS, 2 * retryNanos), LAST_RETRY_NANOS);
      startedAt = System.nanoTime();
      if (code != 0) {
        notes.accept(
            "The replica of %s has ended; see %s. Its last line: %s"
                .formatted(name, folder.log(), folder.lastWords()));
      }
    }

    /** Spares the holders the questions of every host about machines that need nothing. */
    private boolean isOfConcern(MachineRecord machine) {
      Description description = machine.description().orElseThrow();
      boolean hasBackup =
          machine.backup().isPresent() && machine.silence().compareTo(HostFacts.DEAD) < 0;
      boolean hasStore = machine.stores().stream().anyMatch(it -> it.host().equals(folder.host()));
      return description.wanted() == Description.Wanted.REMOVED
          ? Files.exists(folder.path())
          : (hasStore || !hasBackup) && (description.detached() || Files.exists(folder.path()));
    }

    private void step(Sight sight) throws IOException {
      Description description = sight.machine().description().orElseThrow();
      Here here = folder.here(description.blueprint(), Optional.empty());
      NextStep step = sight.nextStep(here, false, false);
      if (step.needsProcess(here)) {
        boolean due = System.nanoTime() - startedAt >= retryNanos;
        if (due && (sight.holder().isEmpty() || joins.admits(name, System.nanoTime()))) {
          startedAt = System.nanoTime();
          process = launcher.start(name, folder.startLog());
        }
      } else if (step instanceof NextStep.Wait wait && wait.lacksFiles(sight.machine(), here)) {
        faults.onceItLasts(
            "WARNING: this host should start %s, but its files are missing in %s: %s"
                .formatted(name, folder.path(), Advice.of(wait.reason(), sight.machine())));
      } else if (Files.exists(folder.path())) {
        Optional<FolderLock> taken = folder.lock();
        if (taken.isPresent()) {
          try (FolderLock lock = taken.get()) {
            var unused = Agent.takeIdleStep(registry, folder, sight.machine(), step);
          }
        }
      }
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
