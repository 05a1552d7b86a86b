package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import vmft.device.disk.RemoteDisk.Use;
import vmft.replica.LiveReplica;
import vmft.sim.Report.Figure;

/**
 * The faults of a run. {@link #draw} chooses them from the seed; while the run lasts, connections
 * ask here whether they deliver.
 */
final class Faults {
  /** Faults begin within this time. */
  private static final long SPAN = 1_200 * MILLISECOND;

  private static final int SLOWDOWN = 6;
  private static final int FIRST_DISK_FAULT = 14;

  /** A fault with a start and an end. The order is part of what a seed means. */
  enum Fault {
    /** The logging channel delivers nothing; messages in flight wait. */
    CHANNEL_STALLED,
    /** Messages to the backup are slow. */
    LOG_SLOW,
    /** Messages to the primary are slow. */
    ACKNOWLEDGEMENTS_SLOW,
    HEARTBEATS_LOST,
    /** The arbiter executes claims, but its replies are lost. */
    VERDICTS_LOST,
    PRIMARY_WITHOUT_ARBITER,
    BACKUP_WITHOUT_ARBITER,
    /** The host has no network at all. */
    PRIMARY_ISOLATED,
    BACKUP_ISOLATED,
    PRIMARY_WITHOUT_CLIENTS,
    BACKUP_WITHOUT_CLIENTS,
    PRIMARY_WITHOUT_DISK,
    BACKUP_WITHOUT_DISK,
    /** The disk server is slow to serve this host. */
    DISK_SLOW_TO_PRIMARY,
    DISK_SLOW_TO_BACKUP,
    /** Many datagrams are lost, duplicated and reordered. */
    STORM;

    static final Fault[] OF_DISK = {
      PRIMARY_WITHOUT_DISK, BACKUP_WITHOUT_DISK, DISK_SLOW_TO_PRIMARY, DISK_SLOW_TO_BACKUP
    };
  }

  private record Injection(long at, String name, Runnable begin, long until, Runnable end) {}

  private final SimWorld world;

  /** Faults of the same kind may overlap, so they are counted. */
  private final Map<Fault, Integer> active = new EnumMap<>(Fault.class);

  private final List<Runnable> listeners = new ArrayList<>();
  private final List<Injection> injections = new ArrayList<>();
  private boolean harmless = true;
  private boolean lasting;
  private SimRandom random;

  Faults(SimWorld world) {
    this.world = world;
  }

  // ---- the run's faults ------------------------------------------------------------------------

  void draw(SimRandom itsRandom) {
    random = itsRandom;
    if (random.chance(12)) {
      drawLasting();
      return;
    }
    int faults = random.chance(15) ? 0 : 1 + random.below(4);
    for (int i = 0; i < faults; i++) {
      drawOne();
    }
    if (world.replacesHosts()) {
      for (int i = random.below(8); i > 0; i--) {
        crashOneOfTwo(random.oneOf(Role.values()));
      }
    }
    if (faults > 0 && random.chance(25)) {
      for (int i = 1 + random.below(3); i > 0; i--) {
        plannedChange(startTime());
      }
    }
    if (random.chance(20)) {
      inject("the arbiter forgets all terms", world.arbiter::forget);
    }
  }

  /**
   * One path that breaks and stays broken. The rest is healthy, so the machine must serve its
   * clients, whatever the operator wants.
   */
  private void drawLasting() {
    harmless = false;
    List<Fault> faults =
        switch (random.below(6)) {
          case 0 -> List.of(Fault.PRIMARY_WITHOUT_ARBITER, Fault.BACKUP_WITHOUT_ARBITER);
          case 1 -> List.of(Fault.BACKUP_WITHOUT_ARBITER);
          case 2 ->
              List.of(world.hasDisk() ? Fault.BACKUP_WITHOUT_DISK : Fault.BACKUP_WITHOUT_CLIENTS);
          case 3 -> List.of(Fault.PRIMARY_WITHOUT_CLIENTS);
          case 4 -> List.of(Fault.PRIMARY_WITHOUT_CLIENTS, Fault.PRIMARY_WITHOUT_ARBITER);
          default ->
              List.of(world.hasDisk() ? Fault.PRIMARY_WITHOUT_DISK : Fault.PRIMARY_WITHOUT_CLIENTS);
        };
    long at = random.between(0, SPAN / 2);
    Runnable begin = () -> beginOncePaired(faults);
    injections.add(new Injection(at, faults + " from now on", begin, at, () -> {}));
    for (int i = random.below(4); i > 0; i--) {
      plannedChange(random.between(at + SPAN / 4, 2 * SPAN));
    }
  }

  private void beginOncePaired(List<Fault> faults) {
    if (world.checkers.paired()) {
      lasting = true;
      faults.forEach(this::begin);
    } else {
      world.time.after(MILLISECOND, () -> beginOncePaired(faults));
    }
  }

  /** Whether the replica on this host, which is not live, may wait for something for ever. */
  boolean waitsForGood(Role role) {
    return lasting && role != world.checkers.live() && !(reachesDisk(role) && reachesArbiter(role));
  }

  void schedule() {
    for (Injection injection : injections) {
      world.log.count(Figure.FAULTS);
      world.time.at(
          injection.at(),
          () -> {
            world.log.add("fault:", injection.until(), injection.name());
            injection.begin().run();
          });
      world.time.at(injection.until(), injection.end());
    }
  }

  /**
   * Whether no fault justifies a takeover. Slow hosts do not, nor do disk faults, unless the backup
   * needs a disk for its replay: it then falls behind until it counts as lost.
   */
  boolean harmless() {
    boolean backupNeedsDisk = world.hasDisk() && world.diskUse() != Use.SHARED;
    return harmless && !(backupNeedsDisk && world.disk(Role.BACKUP).failsRequests());
  }

  /** When the last fault ends. */
  long end() {
    return injections.stream().mapToLong(Injection::until).max().orElse(0);
  }

  // ---- active faults ---------------------------------------------------------------------------

  /** Connections use this to deliver what was held back. */
  void onChange(Runnable listener) {
    listeners.add(listener);
  }

  private void begin(Fault fault) {
    active.merge(fault, 1, Integer::sum);
    listeners.forEach(Runnable::run);
  }

  private void end(Fault fault) {
    active.merge(fault, -1, Integer::sum);
    listeners.forEach(Runnable::run);
  }

  boolean has(Fault fault) {
    return active.getOrDefault(fault, 0) > 0;
  }

  private boolean has(Role role, Fault ofPrimary, Fault ofBackup) {
    return has(role == Role.PRIMARY ? ofPrimary : ofBackup);
  }

  boolean isolated(Role role) {
    return has(role, Fault.PRIMARY_ISOLATED, Fault.BACKUP_ISOLATED);
  }

  private boolean hostsConnected() {
    return !isolated(Role.PRIMARY) && !isolated(Role.BACKUP);
  }

  boolean channelDelivers() {
    return !has(Fault.CHANNEL_STALLED) && hostsConnected();
  }

  boolean channelSlow(Role to) {
    return has(to, Fault.ACKNOWLEDGEMENTS_SLOW, Fault.LOG_SLOW);
  }

  boolean heartbeatsArrive() {
    return !has(Fault.HEARTBEATS_LOST) && hostsConnected();
  }

  boolean reachesArbiter(Role role) {
    return !has(role, Fault.PRIMARY_WITHOUT_ARBITER, Fault.BACKUP_WITHOUT_ARBITER)
        && !isolated(role);
  }

  boolean reachesClients(Role role) {
    return !has(role, Fault.PRIMARY_WITHOUT_CLIENTS, Fault.BACKUP_WITHOUT_CLIENTS)
        && !isolated(role);
  }

  boolean reachesDisk(Role role) {
    return !has(role, Fault.PRIMARY_WITHOUT_DISK, Fault.BACKUP_WITHOUT_DISK) && !isolated(role);
  }

  boolean diskSlow(Role role) {
    return has(role, Fault.DISK_SLOW_TO_PRIMARY, Fault.DISK_SLOW_TO_BACKUP);
  }

  // ---- drawing ---------------------------------------------------------------------------------

  private void drawOne() {
    Role role = random.oneOf(Role.values());
    int kind = random.below(world.hasDisk() ? 19 : 14);
    harmless &= kind == SLOWDOWN || (kind >= FIRST_DISK_FAULT && world.diskUse() == Use.SHARED);
    switch (kind) {
      case 0, 1, 2 -> crash(role);
      case 3, 4 -> freeze(role);
      case 5 -> inject("cut the logging channel", world::cutChannel);
      case SLOWDOWN -> slowDown(role);
      case 7, 8, 9 -> simultaneousFaults();
      case FIRST_DISK_FAULT, 15 -> stopDiskServer(role);
      case 16 ->
          inject(
              "break the disk connections of the " + role,
              () -> world.disk(role).breakConnections());
      case 17, 18 -> inject(random.oneOf(Fault.OF_DISK));
      default -> inject(random.oneOf(Fault.values()));
    }
  }

  private void crash(Role role) {
    boolean powerFailure = random.chance(30);
    inject(
        (powerFailure ? "power failure of the " : "kill the ") + role,
        () -> world.kill(role, !powerFailure));
  }

  /** Usually spares the only replica that may run the machine, so that the run gets further. */
  private void crashOneOfTwo(Role role) {
    boolean spares = random.chance(90);
    boolean powerFailure = random.chance(30);
    harmless = false;
    long at = random.between(0, 3 * SPAN);
    Runnable crash =
        () -> {
          if (!spares || world.checkers.survivesWithout(role)) {
            world.kill(role, !powerFailure);
          }
        };
    injections.add(new Injection(at, "kill the " + role + " if spare", crash, at, () -> {}));
  }

  /**
   * Schedules a planned change: the operator hands the machine over, or turns protection off. That
   * is no fault, but it comes as suddenly.
   */
  private void plannedChange(long at) {
    harmless = false;
    boolean handOver = random.chance(70);
    String name =
        handOver ? "the operator hands the machine over" : "the operator turns protection off";
    Runnable command =
        () ->
            world
                .liveHost()
                .depositPlannedChange(handOver ? LiveReplica::handOver : LiveReplica::unprotect);
    injections.add(new Injection(at, name, command, at, () -> {}));
  }

  private void freeze(Role role) {
    long duration = random.between(5, 1500) * MILLISECOND;
    long at = startTime();
    String name = "freeze the " + role + " for " + duration / MILLISECOND + " ms";
    Runnable freeze = () -> world.host(role).freeze(duration);
    injections.add(new Injection(at, name, freeze, at + duration, () -> {}));
  }

  private void slowDown(Role role) {
    int factor = 2 + random.below(6);
    inject(
        startTime(),
        "slow the " + role + " down by a factor of " + factor,
        () -> world.host(role).slowDown(factor),
        () -> world.host(role).slowDown(1));
  }

  /** Restarts the server later; after a power failure it has lost writes that were not flushed. */
  private void stopDiskServer(Role role) {
    SimDiskServer disk = world.disk(role);
    boolean powerFailure = random.chance(60) && disk.mayLosePower();
    inject(
        startTime(),
        (powerFailure ? "power failure of" : "kill") + " the disk server of the " + role,
        powerFailure ? disk::losePower : disk::kill,
        disk::start);
  }

  /** Two faults that begin together, as when a switch fails. */
  private void simultaneousFaults() {
    Fault first = random.oneOf(Fault.values());
    Fault second = random.oneOf(Fault.values());
    long at = startTime();
    inject(at, first);
    inject(at, second);
  }

  private long startTime() {
    return random.between(0, SPAN);
  }

  private void inject(String name, Runnable fault) {
    long at = startTime();
    injections.add(new Injection(at, name, fault, at, () -> {}));
  }

  private void inject(Fault fault) {
    inject(startTime(), fault);
  }

  private void inject(long at, Fault fault) {
    inject(at, fault.name(), () -> begin(fault), () -> end(fault));
  }

  private void inject(long at, String name, Runnable begin, Runnable end) {
    long until = at + random.between(10, 1500) * MILLISECOND;
    injections.add(new Injection(at, name, begin, until, end));
  }
}
