package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.host.decisions.Keepers;
import vmft.host.records.Blueprint;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fitness;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.host.records.Obstacle;
import vmft.host.records.Room;

/**
 * Finds out for each machine what would keep this host from running a replica, and reports that to
 * the arbiter, where {@link Fitness} reads it. It also reports why the last attempt has failed. It
 * runs beside the {@link Supervisor}, so that no start waits for it.
 */
public final class Surveyor {
  /** The interval between two surveys for one machine, unless its term or its settings change. */
  private static final Duration PERIOD = Duration.ofSeconds(4);

  /**
   * The time after which a copy is tried again in the room in which it has failed. The data may
   * shrink.
   */
  private static final Duration COPY_RETRY = Duration.ofHours(1);

  /** The probes of this host. Every method may block. */
  public interface Host {
    MachineFiles files(String machine);

    /** Why this host cannot start the process of a replica, or run its guest. */
    Optional<Obstacle> launchObstacle(Blueprint blueprint);

    /**
     * Why it cannot connect a machine to its clients' network.
     *
     * @param runsElsewhere whether another host runs it, and should be heard there
     */
    Optional<Obstacle> networkObstacle(Blueprint blueprint, boolean runsElsewhere);

    /**
     * Why its release cannot continue the machine of a live replica.
     *
     * @throws IOException if that replica does not answer
     */
    Optional<Obstacle> releaseObstacle(HostAndPort live) throws IOException;
  }

  private final LoopContext context;
  private final EventLoop loop;
  private final Host host;
  private final Map<String, Surveyed> machines = new HashMap<>();

  public Surveyor(LoopContext context, Host host) {
    this.context = context;
    this.loop = context.loop();
    this.host = host;
  }

  Surveyed of(String machine) {
    return machines.computeIfAbsent(machine, Surveyed::new);
  }

  /** One machine. At most one turn is under way, and only that changes what has been found. */
  final class Surveyed {
    private final String name;
    private final MachineFiles files;
    private Promise<Void> turn = Promise.done();

    /** The machine at the last survey; null before the first one, and after an attempt. */
    private MachineRecord surveyed;

    private long surveyedAt;
    private long version;
    private Optional<Obstacle> found = Optional.empty();

    /** The live replica whose release is known, and what that means for this host. */
    private String askedReplica = "";

    private Optional<Obstacle> ofRelease = Optional.empty();

    /** What a replica would write, as of the live replica's last answer; 0 if that is unknown. */
    private long neededBytes;

    /** The room in which a copy has failed, and when. The need may be unknown, or too low. */
    private long tooFewBytes;

    private long tooFewAt;

    private boolean hasHalfCopy;
    private Optional<Obstacle> failure = Optional.empty();

    /** The machine when that failure was noted. */
    private MachineRecord failedIn;

    /** The version of the last report that has been read. */
    private long knownVersion;

    private long writtenVersion;

    private Surveyed(String name) {
      this.name = name;
      this.files = host.files(name);
    }

    /** Whether the supervisor has to look at a machine that needs nothing else from this host. */
    boolean hasHalfCopy() {
      return hasHalfCopy;
    }

    /** An attempt to start, join or fetch the machine may have left half a copy. */
    void onAttemptEnded() {
      surveyed = null;
    }

    /** Reports why an attempt has failed, until the machine has what it needs. */
    void onFailure(MachineRecord machine, Obstacle cause) {
      failure = Optional.of(cause);
      failedIn = machine;
    }

    /** The files that were missing are back, or needed no more. */
    void onFilesPresent() {
      failure = failure.filter(it -> it.kind() == Obstacle.Kind.FAILURE);
    }

    void onRead(Fleet fleet) {
      MachineRecord machine = fleet.machine(name);
      adoptReport(machine);
      failure = failure.filter(it -> stillMatters(fleet, machine));
      if (!turn.isPending()) {
        turn =
            (isDue(machine) ? survey(fleet, machine) : Promise.done())
                .then(done -> report(machine))
                .recover(e -> Promise.done()); // the host's facts name a sick disk or arbiter
      }
    }

    /** An {@code up} in the foreground reports its own failures, and leaves their end to this. */
    private void adoptReport(MachineRecord machine) {
      Obstacle.Report last = machine.reports().obstacleOf(files.host());
      if (last.version() > knownVersion && last.version() != writtenVersion) {
        last.obstacle()
            .filter(it -> it.kind() == Obstacle.Kind.FAILURE)
            .ifPresent(it -> onFailure(machine, it));
      }
      knownVersion = last.version();
    }

    private boolean stillMatters(Fleet fleet, MachineRecord machine) {
      boolean hasStartedHere =
          machine.hasReplicaOn(files.host())
              && (machine.term() > failedIn.term() || !failedIn.hasReplicaOn(files.host()));
      boolean isComplete =
          machine.hasReplica()
              ? machine.isWanted(Wanted.STOPPED)
                  || (fleet.hasAllBackups(machine) && !machine.isSilentFor(HostFacts.DEAD))
              : (machine.isWanted(Wanted.STOPPED) || machine.isOff())
                  && new Keepers(fleet, machine).hosts().size() > 1;
      return machine.version() == failedIn.version() && !hasStartedHere && !isComplete;
    }

    private boolean isDue(MachineRecord machine) {
      return surveyed == null
          || surveyed.term() != machine.term()
          || surveyed.version() != machine.version()
          || loop.since(surveyedAt).compareTo(PERIOD) >= 0;
    }

    private Promise<Void> survey(Fleet fleet, MachineRecord machine) {
      boolean hasEnded = surveyed == null || failure.isPresent();
      if (machine.version() != version) {
        version = machine.version();
        neededBytes = 0;
        tooFewBytes = 0;
      }
      tooFewBytes = loop.since(tooFewAt).compareTo(COPY_RETRY) < 0 ? tooFewBytes : 0;
      surveyed = machine;
      surveyedAt = loop.now();
      boolean isWitness =
          fleet.host(files.host()).flatMap(HostRecord::facts).stream().anyMatch(HostFacts::witness);
      Blueprint blueprint = machine.description().orElseThrow().blueprint();
      return (hasEnded || hasHalfCopy ? findHalfCopy(blueprint, hasEnded) : Promise.done())
          .then(done ->
              isWitness || machine.described().isEmpty()
                  ? Promise.of(Optional.<Obstacle>empty())
                  : find(machine, blueprint))
          .map(obstacle -> {
            found = obstacle;
            return null;
          });
    }

    private Promise<Optional<Obstacle>> find(MachineRecord machine, Blueprint blueprint) {
      boolean hasData =
          machine.hasReplicaOn(files.host()) || machine.keepers().contains(files.host());
      Optional<HostAndPort> live =
          machine.holder().address().filter(it -> !hasData && !machine.isSilentFor(HostFacts.DEAD));
      Promise<Optional<Obstacle>> ofRoom =
          hasData ? Promise.of(Optional.empty()) : ofRoom(blueprint, live);
      if (!machine.isDetached()) {
        return ofRoom; // an up in the foreground has its own process, release and names of bridges
      }
      return ofRoom.then(first ->
          askRelease(machine, live)
              .then(done -> loop.call(() -> ofService(machine, blueprint)))
              .map(last -> first.or(() -> ofRelease).or(() -> last)));
    }

    /**
     * @param isNew whether a copy may have ended since the last look
     */
    private Promise<Void> findHalfCopy(Blueprint blueprint, boolean isNew) {
      return loop.<Optional<Room>>call(() ->
              files.halfCopies(blueprint).isEmpty()
                  ? Optional.empty()
                  : Optional.of(files.room(blueprint)))
          .map(room -> {
            hasHalfCopy = room.isPresent();
            if (isNew && room.filter(Room::isExhausted).isPresent()) {
              tooFewBytes = room.get().totalBytes();
              tooFewAt = loop.now();
            }
            return null;
          });
    }

    /**
     * Finds out whether this host lacks room for a machine. Only a host that could not hold the
     * whole volume asks how much of it is used.
     */
    private Promise<Optional<Obstacle>> ofRoom(Blueprint blueprint, Optional<HostAndPort> live) {
      long most = Math.max(tooFewBytes, Room.neededBy(blueprint, Long.MAX_VALUE));
      return loop.call(() -> most == 0 || new Room(files.freeBytes(), 0).obstacleTo(most).isEmpty())
          .then(ample ->
              ample
                  ? Promise.of(Optional.empty())
                  : askNeed(blueprint, live)
                      .then(done -> loop.call(() -> files.room(blueprint)))
                      .map(it -> it.obstacleTo(Math.max(neededBytes, tooFewBytes))));
    }

    private Promise<Void> askNeed(Blueprint blueprint, Optional<HostAndPort> live) {
      if (live.isEmpty()) {
        return Promise.done();
      }
      String id = context.cluster().records().key(name).name();
      return context
          .cluster()
          .status(live.get(), ClusterClient.PATIENCE)
          .handle(
              report -> {
                if (report.machine().equals(id)) {
                  neededBytes = Room.neededBy(blueprint, Observation.usedBytes(report));
                }
                return Promise.done();
              },
              silence -> Promise.done());
    }

    /** A replica keeps its release, so each is asked once. */
    private Promise<Void> askRelease(MachineRecord machine, Optional<HostAndPort> live) {
      String replica = machine.holder().replica();
      if (replica.equals(askedReplica)) {
        return Promise.done();
      }
      ofRelease = Optional.empty();
      if (live.isEmpty()) {
        return Promise.done();
      }
      return loop.call(() -> host.releaseObstacle(live.get()))
          .handle(
              obstacle -> {
                askedReplica = replica;
                ofRelease = obstacle;
                return Promise.done();
              },
              silence -> Promise.done());
    }

    private Optional<Obstacle> ofService(MachineRecord machine, Blueprint blueprint) {
      boolean runsElsewhere =
          machine.hasReplica()
              && !machine.holder().host().equals(files.host())
              && !machine.isSilentFor(HostFacts.DEAD);
      return host.launchObstacle(blueprint)
          .or(() -> host.networkObstacle(blueprint, runsElsewhere));
    }

    private Promise<Void> report(MachineRecord machine) {
      Obstacle.Report last = machine.reports().obstacleOf(files.host());
      Optional<Obstacle> now = found.or(() -> failure);
      if (machine.term() == 0 || now.equals(last.obstacle())) {
        return Promise.done();
      }
      ClusterClient cluster = context.cluster();
      boolean isNews =
          found.isPresent()
              && !found.map(Obstacle::kind).equals(last.obstacle().map(Obstacle::kind));
      Obstacle.Report next = new Obstacle.Report(last.version() + 1, now);
      writtenVersion = next.version();
      return cluster
          .write(cluster.records().obstacle(name, files.host(), next))
          .map(won -> {
            if (won && isNews) {
              context.note(
                  "WARNING: this host is no spare for %s: it %s.", name, now.orElseThrow().text());
            }
            return null;
          });
    }
  }
}
