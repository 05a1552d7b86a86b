package vmft.host.archive;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.loops.Notes;
import vmft.host.records.ArchivePlan;
import vmft.host.records.ArchiveRun;
import vmft.host.records.Archiving;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;

/**
 * Carries out an operator's wishes for a machine's archives.
 *
 * @param progress receives lines for the operator
 */
public record ArchiveOperator(Registry registry, String name, Consumer<String> progress) {
  private static final Duration USUAL_INTERVAL = Duration.ofHours(6);
  private static final int USUAL_KEEP = 28;
  private static final Duration POLL = Duration.ofMillis(200);

  /** The time in which the other hosts fetch new settings, or one of them begins an archive. */
  private static final Duration PATIENCE = TimeLimit.ofMinutes(1);

  /** Changes the plan. What is empty stays as it is. */
  public void plan(Optional<Repository> named, Optional<Long> seconds, Optional<Integer> keep)
      throws IOException, InterruptedException {
    Fleet fleet = registry.read(name);
    MachineRecord machine = fleet.machine(name);
    Blueprint blueprint =
        machine
            .blueprint()
            .filter(it -> it.volume().isPresent())
            .orElseThrow(() ->
                VmftException.badInput("%s gets no archives, because it has no --volume", name));
    requireNoWitness(fleet, registry.hosts().self());
    Optional<ArchivePlan> old = fleet.archiving(machine).map(Archiving::plan);
    Optional<ArchiveSettings> present = settings(fleet);
    Repository repository =
        named
            .or(() -> present.map(ArchiveSettings::repository))
            .orElseThrow(() ->
                VmftException.badInput("no host has a repository for %s; add --archive", name));
    Optional<ArchivePlan> continued =
        present.filter(it -> it.repository().isAtPlaceOf(repository)).map(ArchiveSettings::plan);
    ArchivePlan next =
        new ArchivePlan(
            fleet.archives(name).plan().version() + 1,
            MachineFolder.newId(),
            ArchivePlan.eraOf(blueprint),
            continued.map(ArchivePlan::series).orElseGet(MachineFolder::newId),
            continued.map(ArchivePlan::since).orElse(Instant.now().getEpochSecond()),
            seconds.or(() -> old.map(ArchivePlan::seconds)).orElse(USUAL_INTERVAL.toSeconds()),
            keep.or(() -> old.map(ArchivePlan::keep)).orElse(USUAL_KEEP),
            repository.toString());
    new ArchiveSettings(next, repository)
        .write(MachineFolder.archiveSettings(registry.hosts(), name));
    record(next);
    awaitOtherHosts(fleet, next);
    ArchiveRun last = registry.read(name).archives(name).run();
    if (!last.failure().isEmpty() && !last.isUnderWay()) { // the new settings may mend it
      var _ =
          registry.write(
              registry.records().archiveRun(name, last.wanted(Instant.now().getEpochSecond())));
    }
    progress.accept(
        "%s gets an archive every %s in %s, and keeps the last %d."
            .formatted(name, next.every(), repository, next.keep()));
  }

  /** A witness must not store a password or a volume. */
  public static void requireNoWitness(Fleet fleet, String host) {
    if (fleet.host(host).flatMap(HostRecord::facts).filter(HostFacts::witness).isPresent()) {
      throw VmftException.badInput("%s is a witness; type this command on another host", host);
    }
  }

  /** Returns the settings of the machine's plan, if it has one and a host that is up has them. */
  public Optional<ArchiveSettings> settings(Fleet fleet) throws IOException {
    Optional<Archiving> archiving = fleet.archiving(fleet.machine(name));
    return archiving.isEmpty()
        ? Optional.empty()
        : ArchiveSettings.find(neighbours(fleet), name, archiving.get().plan());
  }

  private Neighbours neighbours(Fleet fleet) {
    return new Neighbours(registry.hosts(), registry.tls(), () -> fleet);
  }

  private void record(ArchivePlan next) throws IOException {
    if (!registry.write(registry.records().archivePlan(name, next))) {
      throw new VmftException(
          Failure.FAILED,
          "another command has just changed the archives of %s; repeat this one".formatted(name));
    }
  }

  /** Until then, the archives would end with this host. */
  private void awaitOtherHosts(Fleet fleet, ArchivePlan plan) throws InterruptedException {
    List<String> lacking =
        new ArrayList<>(
            fleet.hosts().stream()
                .filter(it -> it.filesAt().isPresent())
                .filter(it -> it.present().filter(facts -> !facts.release().isEmpty()).isPresent())
                .map(HostRecord::name)
                .toList());
    for (long end = System.nanoTime() + PATIENCE.toNanos(); ; Thread.sleep(POLL)) {
      lacking.removeIf(it -> ArchiveSettings.ask(neighbours(fleet), it, name, plan).isPresent());
      if (lacking.isEmpty()) {
        return;
      } else if (System.nanoTime() - end > 0) {
        progress.accept(
            "WARNING: %s has not fetched the password yet.".formatted(String.join(", ", lacking)));
        return;
      }
    }
  }

  /** Lets the hosts make no further archive, and forget the password. */
  public void end() throws IOException {
    record(ArchivePlan.off(registry.read(name).archives(name).plan().version() + 1));
    progress.accept(name + " gets no further archive. Its repository stays as it is.");
  }

  /** Lets the hosts make an archive that has all writes so far, and waits for it. */
  public void archiveNow() throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    long asked = Long.MAX_VALUE;
    for (long workedAt = System.nanoTime(); ; Thread.sleep(POLL)) {
      ArchiveRun run = presentRun();
      if (run.version() > asked && run.state() == ArchiveRun.State.ENDED) {
        if (!run.failure().isEmpty()) {
          throw failure(run.failure());
        }
        return;
      } else if (run.isUnderWay()) {
        workedAt = System.nanoTime();
        notes.onceItLasts("WAITING for %s: a host is making an archive".formatted(name));
      } else if (asked == Long.MAX_VALUE) {
        ArchiveRun wish = run.wanted(Instant.now().getEpochSecond());
        asked = registry.write(registry.records().archiveRun(name, wish)) ? wish.version() : asked;
      } else if (System.nanoTime() - workedAt > PATIENCE.toNanos()) {
        throw failure(Program.named("no host takes it; see ./vmft status ") + name);
      }
    }
  }

  private ArchiveRun presentRun() throws IOException {
    Fleet fleet = registry.read(name);
    MachineRecord machine = fleet.machine(name);
    if (!machine.isWanted(Description.Wanted.RUNNING) || machine.isOff()) {
      throw isStopped(name);
    }
    return fleet.archiving(machine).orElseThrow(() -> hasNoPlan(name)).run();
  }

  public static VmftException isStopped(String name) {
    return VmftException.badInput(
        Program.named("%s does not run, so it gets no archive; first: ./vmft start %1$s"), name);
  }

  public static VmftException hasNoPlan(String name) {
    return VmftException.badInput(
        Program.named("%s gets no archives; first: ./vmft up %1$s --archive REPOSITORY --detach"),
        name);
  }

  private VmftException failure(String why) {
    return new VmftException(
        Failure.FAILED, "the archive of %s has failed: %s".formatted(name, why));
  }
}
