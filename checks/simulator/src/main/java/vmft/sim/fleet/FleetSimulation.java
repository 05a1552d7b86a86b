package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.sim.Report;
import vmft.sim.SimRandom;
import vmft.sim.Violation;

/** One run of a fleet: machines are created, faults and commands rain on them, then all heals. */
public final class FleetSimulation {
  /**
   * The time in which the faults end. It is enough for a shutdown that has just begun, and for its
   * host to return.
   */
  private static final long END_OF_FAULTS = 240 * SECOND;

  /** A restart, the turns of all hosts, and the longest pause between two attempts. */
  private static final long RECOVERY = 120 * SECOND;

  private static final int TRIALS_PERCENT = 25;

  private final World world;
  private final HostFaults faults;
  private final Operators operators;
  private final Inspector inspector;
  private final Clones clones;
  private final LyingCache lyingCache;

  private final Focus focus;

  /** What a run has most of. */
  public enum Focus {
    /** Several machines of all kinds, and many commands. */
    FLEET,
    /** A fleet whose replicas take no second backup. */
    PAIRS,
    /** A fleet whose arbiter reports no changes. */
    POLLING,
    /** A fleet whose hosts never finish a survey, and so report no obstacles. */
    UNSURVEYED,
    /** One durable machine, and faults of disks. Every tenth seed polls, and one is unsurveyed. */
    STORES
  }

  private FleetSimulation(long seed, Focus focus, Bugs bugs, Consumer<String> story) {
    this.focus = focus;
    SimRandom random = new SimRandom(SimRandom.mix(seed));
    int count = focus == Focus.STORES ? 3 : 3 + random.below(3);
    boolean hasWitness = random.chance(35);
    List<Node> nodes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      boolean witness = hasWitness && i == count - 1;
      nodes.add(new Node(witness ? "witness" : "abcde".substring(i, i + 1), witness));
    }
    if (random.chance(25)) {
      nodes.get(random.below(count)).guest = "g2";
    }
    world = new World(random, nodes, bugs, story);
    world.onlyPairs = focus == Focus.PAIRS;
    world.sharesRuns = seed % 16 == 13;
    boolean stores = focus == Focus.STORES;
    world.reportsChanges =
        focus == Focus.FLEET || focus == Focus.UNSURVEYED || (stores && seed % 10 != 0);
    world.reportsObstacles =
        focus == Focus.FLEET || (stores && world.reportsChanges && seed % 10 != 7);
    world.givesHeadStart = focus == Focus.FLEET && seed % 10 == 6;
    if (seed % 2 == 0) {
      world.durables = world.durables.withoutBusyInterval();
    }
    faults = new HostFaults(world);
    int machines = focus == Focus.STORES ? 1 : 1 + random.below(3);
    operators = new Operators(world, List.of("bank", "kv", "shop").subList(0, machines));
    inspector = new Inspector(world);
    clones = new Clones(world, faults, operators, new SimRandom(SimRandom.mix(~seed)));
    lyingCache = new LyingCache(world, faults, new SimRandom(SimRandom.mix(~seed)).fork());
  }

  /**
   * Runs a seed to its end or to the first violation.
   *
   * @param story receives every event as a line of text; may be null
   */
  public static Report run(long seed, Focus focus, Consumer<String> story) {
    return run(seed, focus, Bugs.NONE, story);
  }

  static Report run(long seed, Focus focus, Bugs bugs, Consumer<String> story) {
    FleetSimulation run = new FleetSimulation(seed, focus, bugs, story);
    return Report.of(
        seed,
        focus == Focus.STORES ? " --stores" : " --fleet",
        run.world.log,
        () -> {
          run.disturb();
          run.recover();
          run.trySpares();
          run.tryPromiseOrUpdate();
        });
  }

  private void disturb() {
    SimRandom random = world.random;
    faults.startAll();
    inspector.watch();
    world.runFor(3 * SECOND);
    operators.createAll(focus == Focus.STORES ? 100 : 15);
    clones.plan();
    lyingCache.plan();
    world.arbiter.lostAnswers = random.chance(50) ? 0 : random.below(12);
    world.runFor(random.between(0, 12 * SECOND));
    int commands = focus == Focus.STORES ? 10 : 20 + random.below(60);
    for (int left = 3 + random.below(12); left > 0; left--) {
      if (world.reportsObstacles && random.chance(15)) {
        faults.strikeEquipment();
      }
      if (random.chance(commands)) {
        operators.type();
      } else if (random.chance(focus == Focus.STORES ? 90 : 15)) {
        faults.strikeDisk();
      } else {
        faults.strike();
      }
      world.runFor(random.between(0, random.chance(50) ? 2 * SECOND : 25 * SECOND));
    }
  }

  private void recover() {
    operators.done = true;
    faults.heal();
    world.runFor(4 * SECOND);
    await(
        END_OF_FAULTS, () -> Optional.of("a process does not end").filter(it -> !faults.areOver()));
    await(RECOVERY, inspector::undescribed);
    world.machines.values().forEach(operators::upEverywhere);
    world.runFor(4 * SECOND);
    await(RECOVERY, this::unrecovered);
    boolean advised = false;
    for (Truth truth : List.copyOf(world.machines.values())) {
      advised |= new Adviser(world, operators, inspector, truth).bringBack();
    }
    if (advised) {
      await(RECOVERY, this::unrecovered);
    }
    await(RECOVERY, clones::absent);
  }

  private void trySpares() {
    if (world.reportsObstacles
        && world.random.chance(TRIALS_PERCENT)
        && new SpareTrial(world, faults).run()) {
      await(RECOVERY, this::unrecovered);
    }
  }

  private void tryPromiseOrUpdate() {
    if (world.random.chance(TRIALS_PERCENT)) {
      new PromiseTrial(world, faults).run();
    } else if (focus == Focus.FLEET) {
      new UpdateTrial(world, faults, operators).run();
    }
  }

  private Optional<String> unrecovered() {
    world.machines.values().forEach(operators::upOnceItRuns);
    return inspector.unrecovered();
  }

  private void await(long patience, Supplier<Optional<String>> obstacle) {
    long deadline = world.now() + patience;
    Optional<String> left = obstacle.get();
    while (left.isPresent() && world.now() < deadline) {
      world.runFor(2 * SECOND);
      left = obstacle.get();
    }
    if (left.isPresent()) {
      throw new Violation(Inspector.RECOVERY, left.get());
    }
  }
}
