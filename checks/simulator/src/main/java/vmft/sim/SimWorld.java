package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import vmft.check.History;
import vmft.core.Term;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.MachineIdentity;
import vmft.nbd.Holder;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ProtocolSettings.Log;
import vmft.protocol.ProtocolSettings.Questions;
import vmft.protocol.ProtocolSettings.Silence;
import vmft.replay.DigestSchedule;
import vmft.replica.FollowerReplica;
import vmft.replica.LiveStart;
import vmft.replica.Replica;

/**
 * Everything that exists in one run: two hosts with their replicas, the networks, the arbiter, the
 * disks and the clients. The parts find each other here.
 */
final class SimWorld {
  private static final int QUIET_CLIENTS = 2;

  /**
   * A world in which nothing happens by itself: there are no faults, and the guest only serves
   * clients.
   *
   * @param workload of the clients
   */
  record Quiet(StoryWorkload workload, Function<SimWorld, Checkers> checkers) {}

  final EventQueue time = new EventQueue();
  final Faults faults = new Faults(this);

  /** What clients requested and received. */
  final History history = new History();

  final List<SimClient> clients = new ArrayList<>();
  final PlantedBug bug;
  final ProtocolSettings settings;
  final EventLog log;
  final Checkers checkers;
  final Network network;
  final SimArbiter arbiter;

  /** The newest connection between the hosts. */
  private SimLogChannel channel;

  private final SimRandom random;

  /** Draws for the replacement of dead hosts; null if this run has none. */
  private final SimRandom replacements;

  private final Map<Role, SimHost> hosts = new EnumMap<>(Role.class);

  /** What each host uses; one server if they share a disk. Empty if the machine has none. */
  private final Map<Role, SimDiskServer> disks = new EnumMap<>(Role.class);

  private Use diskUse = Use.SHARED;

  /** The epoch of the newest host that has opened a separate disk. */
  private long separateEpoch = 1;

  /** The workload and the checkers of a story, or null if the seed decides about everything. */
  private final Quiet quiet;

  /** New hosts have this version of the machine. It grows while the machine runs. */
  private int release = 1;

  /** See {@link Illness#draw}; empty for a guest that is always well. */
  private Map<Long, Illness.State> illnesses = Map.of();

  private boolean anyCrash;
  private boolean spins;
  private int answerQueue;

  /** The order of all random draws is part of what a seed means. */
  SimWorld(SimRandom random, SimRandom replacements, Consumer<String> listener, PlantedBug bug) {
    this(random, replacements.chance(30) ? replacements : null, listener, bug, null);
  }

  SimWorld(SimRandom random, PlantedBug bug, Quiet quiet) {
    this(random, null, null, bug, quiet);
  }

  private SimWorld(
      SimRandom random,
      SimRandom replacements,
      Consumer<String> listener,
      PlantedBug bug,
      Quiet quiet) {
    this.random = random;
    this.replacements = replacements;
    this.bug = bug;
    this.quiet = quiet;
    settings =
        isQuiet() ? ProtocolSettings.defaults().withDigests(0, 0) : drawSettings(random.fork());
    log = new EventLog(time, listener);
    SimRandom datagrams = random.fork();
    arbiter = new SimArbiter(this, random.fork());
    for (Role role : Role.values()) {
      hosts.put(role, new SimHost(this, role, random));
    }
    channel = new SimLogChannel(this, random);
    hosts.values().forEach(host -> host.connect(channel));
    network = new Network(this, datagrams, random.fork());
    if (isQuiet() ? quiet.workload().usesDisk() : random.chance(75)) {
      int share = isQuiet() ? 100 : random.below(100);
      diskUse = share < 20 ? Use.SHARED_BACKUP_READS : share < 45 ? Use.SEPARATE : Use.SHARED;
      SimDiskServer first = new SimDiskServer(this, random.fork());
      disks.put(Role.PRIMARY, first);
      disks.put(
          Role.BACKUP, diskUse == Use.SEPARATE ? new SimDiskServer(this, random.fork()) : first);
    }
    checkers = isQuiet() ? quiet.checkers().apply(this) : new Checkers(this);
  }

  /** Legal settings, some of them unusual. */
  static ProtocolSettings drawSettings(SimRandom random) {
    long silence = random.between(60, 300) * MILLISECOND;
    long keepAlive = silence / random.between(8, 14);
    boolean realBuffers = random.chance(20);
    Log real = ProtocolSettings.defaults().log();
    Silence limits =
        new Silence(
            Duration.ofNanos(silence / random.between(6, 14)),
            Duration.ofNanos(silence),
            Duration.ofNanos(silence * random.between(1, 3)),
            Duration.ofMillis(random.chance(30) ? random.between(0, 600) : 0),
            Duration.ZERO);
    long flush = keepAlive / random.between(1, 5);
    ProtocolSettings uncapped =
        new ProtocolSettings(
            limits,
            new Log(
                Duration.ofNanos(Math.min(real.busyInterval().toNanos(), flush)),
                Duration.ofNanos(flush),
                Duration.ofNanos(keepAlive),
                Duration.ofNanos(3 * keepAlive),
                realBuffers ? real.maxBatchBytes() : (int) random.between(50, 4_000),
                realBuffers ? real.maxUnacknowledgedBytes() : random.between(400, 20_000),
                realBuffers ? real.maxHeldOutputBytes() : random.between(400, 20_000),
                realBuffers ? real.maxWaitingBytes() : random.between(1_000, 60_000)),
            new Questions(
                Duration.ofMillis(random.between(50, 400)),
                Duration.ofMillis(random.between(10, 100))),
            Duration.ofNanos(silence / 2),
            DigestSchedule.growingFrom(random.between(0, 2) * random.between(50, 2_000))
                .withFullEach(3));
    return random.chance(30)
        ? uncapped.withSilenceCap(Duration.ofNanos(silence * random.between(1, 4)))
        : uncapped;
  }

  /** Has draws of its own, so that the other seeds keep their meaning. */
  void drawIllnesses(SimRandom draws) {
    if (bug.allowsIllness() && draws.chance(25)) {
      illnesses = Illness.draw(draws);
    }
  }

  boolean hasIllGuest() {
    return !illnesses.isEmpty();
  }

  void start() {
    spins = isQuiet() ? quiet.workload().needsBusyGuest() : random.chance(15);
    answerQueue = 3 + random.below(30);
    if (hasDisk()) {
      for (Role role : Role.values()) {
        host(role).attachDisk(new DiskClient(host(role), disk(role), random.fork()));
        openDisk(role);
      }
    }
    for (Role role : Role.values()) {
      SimHost host = host(role);
      SimMachine machine = machine(host, random);
      host.start(machine, replica(host, machine));
    }
    int count = isQuiet() ? QUIET_CLIENTS : 1 + random.below(SimGuest.MAX_CLIENTS);
    for (int i = 0; i < count; i++) {
      clients.add(new SimClient(this, i, random.fork()));
    }
    if (isQuiet()) {
      return;
    }
    for (SimClient client : clients) {
      client.start((5 + random.below(20)) * (replacesHosts() ? 4 : 1));
    }
    if (replacesHosts()) {
      time.after(replacements.between(0, 100 * MILLISECOND), this::replaceDeadHost);
    }
  }

  private MachineIdentity identity() {
    String board = "board=simulated-" + release;
    return new MachineIdentity(new Term("simulated", 1), "simulated", board, "simulated 1", 0);
  }

  private SimMachine machine(SimHost host, SimRandom draws) {
    return bug.machine(
        host.role,
        new SimMachine.Parts(
            new SimGuest(spins, isQuiet()).with(hasIllGuest() ? new Illness(illnesses) : null),
            answerQueue,
            host::localNow,
            draws.fork(),
            hasDisk() ? new DiskDevice(diskUse, checkers.diskObserver(host.role)) : null));
  }

  boolean isQuiet() {
    return quiet != null;
  }

  /** Whether a fresh host takes the place of each dead one. */
  boolean replacesHosts() {
    return replacements != null;
  }

  /** Starts a new backup wherever a replica has ended, as long as the other one is live. */
  private void replaceDeadHost() {
    Role live = checkers.live();
    boolean replayable = !hasDisk() || checkers.disk().isReplayable();
    if (replayable && hasEnded(live.other()) && !hasEnded(live)) {
      join(live.other());
    }
    time.after(replacements.between(MILLISECOND, 100 * MILLISECOND), this::replaceDeadHost);
  }

  private boolean hasEnded(Role role) {
    return host(role).crashed() || checkers.stopped(role);
  }

  private void join(Role role) {
    kill(role, true);
    SimHost host = new SimHost(this, role, replacements);
    hosts.put(role, host);
    checkers.replaced(role);
    log.add(role, "is replaced by a new host", "");
    channel = new SimLogChannel(this, replacements);
    host.connect(channel);
    if (hasDisk()) {
      host.attachDisk(new DiskClient(host, disk(role), replacements.fork()));
      if (diskUse == Use.SHARED_BACKUP_READS) {
        host.disk().openReadOnly();
      }
    }
    SimMachine machine = machine(host, replacements);
    boolean upgrades = time.now() % 3 == 0; // no draw: seeds keep their meaning
    release += upgrades ? 1 : 0;
    FollowerReplica replica = follower(host, machine, replacements);
    host.start(machine, replica);
    replica.useArbiter(listOfNewBackup(), host.localNow());
    if (hasDisk() && diskUse == Use.SEPARATE) {
      Holder holder = new Holder(new Term("separate-" + role, ++separateEpoch), true);
      host.disk().join(holder, disk(role.other()), () -> replica.join(false, host.localNow()));
    } else {
      replica.join(false, host.localNow());
    }
  }

  /** Operators can name other servers than before, on purpose or not. */
  private String listOfNewBackup() {
    int choice = replacements.below(100);
    return choice < 10
        ? SimArbiter.MISSPELLED
        : choice < 40 ? SimArbiter.OTHER_SERVERS : SimArbiter.SERVERS;
  }

  /** Opens the disks that are open when a machine powers on. */
  private void openDisk(Role role) {
    DiskClient client = host(role).disk();
    if (diskUse == Use.SEPARATE) {
      client.startOpen(new Holder(new Term("separate-" + role, 1), true));
    } else if (role == Role.BACKUP && diskUse == Use.SHARED_BACKUP_READS) {
      client.openReadOnly();
    }
  }

  private Replica replica(SimHost host, SimMachine machine) {
    if (host.role == Role.BACKUP) {
      FollowerReplica backup = follower(host, machine, random);
      backup.useArbiter(SimArbiter.SERVERS, host.localNow());
      return backup;
    }
    return LiveStart.powerOn(machine, entry -> {})
        .elected(
            true,
            identity(),
            SimArbiter.SERVERS,
            settings,
            bug.ports(host, random.fork()),
            host.localNow());
  }

  private FollowerReplica follower(SimHost host, SimMachine machine, SimRandom draws) {

    return new FollowerReplica(
        machine,
        identity(),
        settings.withSilenceCap(Duration.ZERO), // a backup must learn the cap from its primary
        bug.ports(host, draws.fork()),
        entry -> {});
  }

  /**
   * Ends a host's process at once.
   *
   * @param connectionsClose true if the operating system survives and closes its connections; false
   *     after a power failure
   */
  void kill(Role role, boolean connectionsClose) {
    anyCrash = true;
    host(role).crash();
    host(role).channel().hostGone(role, connectionsClose);
    if (hasDisk()) {
      host(role).disk().hostGone(connectionsClose);
    }
  }

  boolean anyCrash() {
    return anyCrash;
  }

  void cutChannel() {
    channel.cut();
  }

  SimHost host(Role role) {
    return hosts.get(role);
  }

  SimHost liveHost() {
    return hosts.get(checkers.live());
  }

  boolean hasDisk() {
    return !disks.isEmpty();
  }

  Use diskUse() {
    return diskUse;
  }

  SimDiskServer disk(Role role) {
    return disks.get(role);
  }

  /** Whether the faults of this run have left no replica that may run the machine. */
  boolean machineLost() {
    return checkers.nobodyMayRun(role -> host(role).crashed());
  }
}
