package vmft.host.commands;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.adapters.RemoteCluster;
import vmft.host.decisions.Health;
import vmft.host.decisions.Relief;
import vmft.host.loops.Notes;
import vmft.host.loops.Poll;
import vmft.host.loops.StopOutcome;
import vmft.host.records.Fitness;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Obstacle;
import vmft.protocol.ReplicaState;

/** Waits until the hosts have done what a command has asked for, and says how that went. */
public record Outcome(Registry registry, String name, Consumer<String> progress) {

  /** The interval between two looks at the replicas, each of which opens connections to them. */
  private static final long LOOK_MILLIS = 200;

  /** The arbiter's records show each step, but only the replicas can tell why one is missing. */
  private static final Duration WATCH = Duration.ofSeconds(2);

  /** A busy host needs this long to start a replica, and the next one in turn to try instead. */
  private static final Duration REPLICA = TimeLimit.ofMinutes(2);

  /** The number of joins of a second backup that may take as long as they need. */
  private static final int JOINS = 2;

  /** Other gaps close within a few repetitions of a host's record, or need an operator. */
  private static final Duration SERVICES = TimeLimit.ofSeconds(20);

  /**
   * @return one line that says where the machine runs
   * @throws VmftException if it does not become protected
   */
  public String protection() throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    Health.Kind before = null;
    Set<String> reported = new HashSet<>();
    Instant began = Instant.now();
    long since = System.nanoTime();
    Set<String> done = null;
    while (true) {
      Fleet fleet = RemoteCluster.run(registry, progress, Poll::readAfterCommand);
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
        fleet.complaints(now.machine()).stream()
            .filter(reported::add)
            .forEach(it -> progress.accept("WARNING: for %s, %s".formatted(name, it)));
        if (now.backups().size() > now.machine().wantedBackups()) {
          progress.accept(
              "%s is to have one backup, so one of its replicas leaves soon.".formatted(name));
        }
        return now.machine().wantedBackups() > 1 ? secondBackup() : protectedLine(now, fleet);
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
        throw new VmftException(Failure.FAILED, failure(now, gap));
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
      for (String complaint : fleet.complaints(now.machine())) {
        if (reported.add(complaint)) {
          String limits =
              registry.hosts().localFolder().isEmpty() || !hasFailedReplica(fleet, now.machine())
                  ? ""
                  : Program.named(". To try with other limits or variables, first: ./vmft stop ")
                      + name;
          progress.accept("WARNING: for %s, %s%s".formatted(name, complaint, limits));
        }
      }
      TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
      if (now.machine().backup().isEmpty()) {
        var _ = registry.awaitChange(WATCH);
      }
    }
  }

  private String protectedLine(Checkup now, Fleet fleet) {
    return "%s is PROTECTED: %s".formatted(name, now.places(fleet));
  }

  /** Waits for the second backup of a protected machine, unless no host could run it. */
  private String secondBackup() throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    long since = System.nanoTime();
    int attempts = 0;
    boolean joined = false;
    while (true) {
      Fleet fleet = RemoteCluster.run(registry, progress, Poll::readAfterCommand);
      Checkup now = Checkup.of(registry, fleet, name);
      boolean joins = now.holder().filter(it -> it.status().roster().joining()).isPresent();
      attempts += joins && !joined ? 1 : 0;
      joined = joins;
      since = joins && attempts <= JOINS ? System.nanoTime() : since;
      boolean late = System.nanoTime() - since >= REPLICA.toNanos();
      boolean mayCome =
          now.backups().size() < 2 && (joins || Relief.obstacle(fleet, now.machine()).isEmpty());
      if (now.health().level() == Health.Level.PROTECTED && (late || !mayCome)) {
        progress.accept(
            (now.health().toleratedFailures() < 2 ? "WARNING: " : "") + now.tolerance());
        return protectedLine(now, fleet);
      }
      if (late) {
        throw new VmftException(Failure.FAILED, now.sentence());
      }
      notes.onceItLasts("WAITING for the second backup of " + name);
      TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
      var _ = registry.awaitChange(WATCH);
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

  private static Duration patience(Health.Gap gap, Checkup now, Fleet fleet) {
    return switch (gap.kind()) {
      case POWER -> Duration.ZERO;
      case REPLICA, OUTPUT -> REPLICA;
      case BACKUP -> fleet.candidates(now.machine()).isEmpty() ? SERVICES : REPLICA;
      default -> SERVICES;
    };
  }

  private static String failure(Checkup now, Health.Gap gap) {
    String sentence = now.sentence();
    return gap.kind() == Health.Kind.POWER
        ? sentence
        : sentence.replaceFirst("\\.$", "") + ". The hosts keep trying.";
  }

  /** See {@link StopOutcome#await}. */
  public String stop() throws IOException, InterruptedException {
    boolean secondCopy = registry.hosts().localFolder().isEmpty();
    return RemoteCluster.run(registry, progress, it -> new StopOutcome(it, name).await(secondCopy));
  }

  /** A lack of room or memory has nothing to do with how the hosts were started. */
  private static boolean hasFailedReplica(Fleet fleet, MachineRecord machine) {
    return fleet.hosts().stream()
        .flatMap(it -> new Fitness(it, machine).reported().stream())
        .anyMatch(it -> it.kind() == Obstacle.Kind.PROCESS || it.kind() == Obstacle.Kind.FAILURE);
  }
}
