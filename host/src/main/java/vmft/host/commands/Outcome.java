package vmft.host.commands;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.decisions.Health;
import vmft.host.decisions.Keepers;
import vmft.host.files.MachineFolder;
import vmft.host.loops.Notes;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.protocol.ReplicaState;

/** Waits until the hosts have done what a command has asked for, and says how that went. */
public record Outcome(Registry registry, String name, Consumer<String> progress) {
  private static final long POLL_MILLIS = 500;

  /** Between two looks at the replicas, each of which opens connections to them. */
  private static final long LOOK_MILLIS = 200;

  /** The arbiter's records show each step, but only the replicas can tell why one is missing. */
  private static final Duration WATCH = Duration.ofSeconds(2);

  /** A busy host needs this long to start a replica, and the next one in turn to try instead. */
  private static final Duration REPLICA = Duration.ofMinutes(2);

  /** Other gaps close within a few repetitions of a host's record, or need an operator. */
  private static final Duration SERVICES = Duration.ofSeconds(20);

  /**
   * @return one line that says where the machine runs
   * @throws VmftException if it does not become protected
   */
  public String protection() throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    Health.Kind before = null;
    Optional<String> reported = Optional.empty();
    Instant began = Instant.now();
    long since = System.nanoTime();
    Set<String> done = null;
    while (true) {
      Fleet fleet = read(notes);
      List<String> steps = steps(fleet.machine(name));
      done = done == null ? new HashSet<>(steps) : done;
      for (String step : steps) {
        if (done.add(step)) {
          double seconds = Duration.between(began, Instant.now()).toMillis() / 1e3;
          progress.accept(String.format(Locale.ROOT, "%s %s after %.1f s.", name, step, seconds));
        }
      }
      Checkup now = Checkup.of(registry, fleet, name);
      Health health = now.health();
      if (health.level() == Health.Level.PROTECTED) {
        return "%s is PROTECTED: %s".formatted(name, now.places(fleet));
      }
      if (health.gaps().isEmpty() || now.machine().described().isEmpty()) {
        throw new VmftException(Failure.FAILED, "another command has stopped " + name);
      }
      Health.Gap gap = health.gaps().get(0);
      boolean copies =
          now.holder().filter(it -> it.status().state() == ReplicaState.ADDING_BACKUP).isPresent();
      since = gap.kind() == before && !copies ? since : System.nanoTime();
      before = gap.kind();
      if (System.nanoTime() - since >= patience(gap, now, fleet).toNanos()) {
        throw new VmftException(Failure.FAILED, failure(now, gap, began));
      }
      Health.Gap cause =
          health.gaps().stream()
              .filter(it -> it.kind() == Health.Kind.HOST_DISK)
              .findFirst()
              .orElse(gap);
      // The advice for a boot that cannot happen would alarm during one that is only slow.
      boolean boots =
          cause.kind() == Health.Kind.REPLICA
              && now.machine().state() == MachineState.BOOTING
              && System.nanoTime() - since < SERVICES.toNanos();
      notes.onceItLasts(
          "WAITING for %s: %s"
              .formatted(name, boots ? "a host is about to boot it" : cause.text()));
      Optional<String> error = lastError(gap, began);
      if (error.isPresent() && !error.equals(reported)) {
        reported = error;
        String limits =
            registry.hosts().localFolder().isEmpty()
                ? ""
                : ". To try with other limits or variables, first: ./vmft stop " + name;
        progress.accept(
            "WARNING: the replica of %s says: %s%s".formatted(name, error.get(), limits));
      }
      TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
      if (now.machine().backup().isEmpty()) {
        var unused = registry.awaitChange(WATCH);
      }
    }
  }

  /** What the hosts have done for a machine so far. */
  private static List<String> steps(MachineRecord machine) {
    List<String> steps = new ArrayList<>();
    if (machine.hasReplica()) {
      steps.add("has started on " + machine.holder().host());
      machine.backup().ifPresent(it -> steps.add("has a backup on " + it.host()));
    }
    return steps;
  }

  /** Busy hosts elect a new leader now and then, which does not undo the command. */
  private Fleet read(Notes notes) throws IOException, InterruptedException {
    long since = System.nanoTime();
    while (true) {
      try {
        return registry.read();
      } catch (IOException e) {
        if (System.nanoTime() - since >= REPLICA.toNanos()) {
          throw new IOException(
              "%s. The hosts have the command, and carry it out then".formatted(e.getMessage()), e);
        }
        notes.onceItLasts("WAITING: " + e.getMessage());
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  private static Duration patience(Health.Gap gap, Checkup now, Fleet fleet) {
    return switch (gap.kind()) {
      case POWER -> Duration.ZERO;
      case REPLICA, OUTPUT -> REPLICA;
      case BACKUP -> fleet.candidates(now.machine()).isEmpty() ? SERVICES : REPLICA;
      default -> SERVICES;
    };
  }

  private String failure(Checkup now, Health.Gap gap, Instant began) {
    String sentence = now.sentence();
    return (gap.kind() == Health.Kind.POWER
            ? sentence
            : sentence.replaceFirst("\\.$", "") + ". The hosts keep trying.")
        + lastError(gap, began).map(it -> " Its last replica here said: " + it).orElse("");
  }

  private Optional<String> lastError(Health.Gap gap, Instant since) {
    return gap.kind() == Health.Kind.REPLICA
        ? MachineFolder.lastError(registry.hosts(), name, since)
        : Optional.empty();
  }

  /** Waits for a while until no host has a copy to fetch. */
  private Keepers copies() throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    long began = System.nanoTime();
    while (true) {
      Fleet fleet = read(notes);
      Keepers keepers = new Keepers(fleet, fleet.machine(name));
      if (keepers.candidates().isEmpty()
          || System.nanoTime() - began >= Keepers.PATIENCE.toNanos()) {
        return keepers;
      }
      notes.onceItLasts(
          "WAITING: %s fetches a copy of %s".formatted(keepers.candidates().get(0), name));
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /** Returns the hosts that have the machine. */
  private List<String> awaitSecondCopy(MachineRecord stopped)
      throws IOException, InterruptedException {
    if (registry.hosts().localFolder().isPresent()) {
      return stopped.keepers();
    }
    Keepers keepers = copies();
    if (keepers.hosts().size() < 2) {
      keepers
          .sentence()
          .ifPresent(it -> progress.accept("WARNING: " + name + " does not run. " + it));
    }
    return keepers.hosts().isEmpty() ? stopped.keepers() : keepers.hosts();
  }

  /**
   * @return one line that says where the machine is saved
   * @throws VmftException if its replicas are silent, or another command has started it
   */
  public String stop() throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    while (true) {
      Fleet fleet = read(notes);
      MachineRecord machine = fleet.machine(name);
      if (machine.state() == MachineState.SAVED) {
        return "%s is stopped, and saved on %s. To continue it: ./vmft start %1$s"
            .formatted(name, String.join(" and ", awaitSecondCopy(machine)));
      }
      if (!machine.hasReplica()) {
        var unused = awaitSecondCopy(machine);
        return "%s is stopped. To boot it: ./vmft start %1$s".formatted(name);
      }
      if (machine.described().filter(it -> it.wanted() == Description.Wanted.STOPPED).isEmpty()) {
        throw new VmftException(Failure.FAILED, "another command has started " + name + " again");
      }
      if (machine.isLost() && !machine.currentStores().isEmpty()) {
        return "%s is stopped. It ran on %s, which is silent. To continue it from its store: ./vmft start %1$s"
            .formatted(name, machine.holder().host());
      }
      if (machine.isLost()) {
        return "%s is stopped, but not saved: it ran on %s, which is silent."
            .formatted(name, machine.holder().host());
      }
      String obstacle =
          fleet
              .obstacleToSaving(machine)
              .map(it -> ", but %s. To let it run on: ./vmft start %s".formatted(it, name))
              .orElse("");
      notes.onceItLasts(
          "WAITING: %s saves %s%s".formatted(machine.holder().host(), name, obstacle));
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
