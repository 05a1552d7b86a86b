package vmft.host.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.records.ArchivePlan;
import vmft.host.records.ArchiveRun;
import vmft.host.records.Archiving;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.tls.TlsException;

/** Keeps this host's {@link ArchiveSettings} current, and begins the archives that are its duty. */
public final class ArchiveLoop implements Runnable {
  /** The longest pause between two looks at the clock. */
  private static final Duration TURN = Duration.ofSeconds(5);

  private final Registry registry;
  private final Neighbours neighbours;
  private final Executor threads;
  private final Consumer<String> notes;
  private final Semaphore news = new Semaphore(0);

  /** The machines that this host is archiving. */
  private final Set<String> busy = ConcurrentHashMap.newKeySet();

  public ArchiveLoop(
      Registry registry, Neighbours neighbours, Executor threads, Consumer<String> notes) {
    this.registry = registry;
    this.neighbours = neighbours;
    this.threads = threads;
    this.notes = notes;
  }

  /** The neighbours have a new read of the arbiter. */
  public void onRead() {
    news.release();
  }

  @Override
  public void run() {
    try {
      while (true) {
        var _ = news.tryAcquire(TURN.toMillis(), TimeUnit.MILLISECONDS);
        news.drainPermits();
        Fleet fleet = neighbours.fleet().get();
        for (MachineRecord machine : fleet.machines().values()) {
          try {
            keepSettings(fleet, machine);
            beginIfDue(fleet, machine);
          } catch (IOException | TlsException _) {
            // The next turn tries again, and an archive that stays out raises its alarm.
          }
        }
      }
    } catch (InterruptedException _) {
      // closed
    }
  }

  private void keepSettings(Fleet known, MachineRecord seen) throws IOException {
    String name = seen.name();
    Path file = MachineFolder.archiveSettings(registry.hosts(), name);
    Optional<ArchivePlan> own = ArchiveSettings.read(file).map(ArchiveSettings::plan);
    Optional<String> wanted = known.archiving(seen).map(it -> it.plan().id());
    if (seen.description().isEmpty() || own.map(ArchivePlan::id).equals(wanted)) {
      return;
    }
    Fleet fleet = registry.read(name); // a command may have written the file since the last read
    MachineRecord machine = fleet.machine(name);
    ArchivePlan plan = fleet.archives(name).plan();
    if (own.filter(it -> it.isFor(machine) && it.version() > plan.version()).isPresent()) {
      // Its command has died, or the arbiter has lost its data.
      var _ = registry.write(registry.records().archivePlan(name, own.get()));
      return;
    }
    Optional<ArchiveSettings> found =
        plan.isFor(machine) ? ArchiveSettings.find(neighbours, name, plan) : Optional.empty();
    if (machine.description().isEmpty()
        || !own.equals(ArchiveSettings.read(file).map(ArchiveSettings::plan))) {
      return;
    } else if (!plan.isFor(machine)) {
      Files.deleteIfExists(file);
    } else if (found.isPresent() && !own.equals(found.map(ArchiveSettings::plan))) {
      found.get().write(file);
    }
  }

  private void beginIfDue(Fleet known, MachineRecord seen) throws IOException {
    String name = seen.name();
    if (busy.contains(name) || !isTaker(known, name)) {
      return;
    }
    Fleet fleet = registry.read(name);
    Archiving archiving = fleet.archives(name);
    ArchiveRun run = archiving.run().begun(registry.hosts().self(), Instant.now().getEpochSecond());
    if (isTaker(fleet, name) && registry.write(registry.records().archiveRun(name, run))) {
      busy.add(name);
      threads.execute(() -> {
        try {
          new ArchiveJob(
                  registry,
                  neighbours,
                  name,
                  archiving.plan(),
                  run,
                  archiving.run().state() == ArchiveRun.State.ENDED)
              .run(threads, notes);
        } finally {
          busy.remove(name);
        }
      });
    }
  }

  private boolean isTaker(Fleet fleet, String name) {
    return fleet
        .archives(name)
        .taker(fleet, fleet.machine(name), Instant.now().getEpochSecond())
        .equals(Optional.of(registry.hosts().self()));
  }
}
