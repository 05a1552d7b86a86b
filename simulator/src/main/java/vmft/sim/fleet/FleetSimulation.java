package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.fleet.Description;
import vmft.sim.SimRandom;
import vmft.sim.Violation;

/** One run of a fleet: machines are created, faults and commands rain on them, then all heals. */
public final class FleetSimulation {
  /** Enough for a shutdown that has just begun, and for its host to return. */
  private static final long END_OF_FAULTS = 240 * SECOND;

  /** A restart, the turns of all hosts, and the longest pause between two attempts. */
  private static final long RECOVERY = 120 * SECOND;

  private final World world;
  private final Faults faults;
  private final Operators operators;
  private final Inspector inspector;

  /**
   * How a run has ended.
   *
   * @param violation the promise that was broken, and how; empty if the run has passed
   */
  public record Result(long seed, long seconds, Optional<String> violation) {
    public boolean passed() {
      return violation.isEmpty();
    }

    @Override
    public String toString() {
      return passed()
          ? "Seed %d passed after %d simulated seconds.".formatted(seed, seconds)
          : "Seed %d FAILED after %d s: %s%nIts story: ./vmft simulate --fleet --seed %1$d --verbose"
              .formatted(seed, seconds, violation.get());
    }
  }

  private FleetSimulation(long seed, Decisions decisions, Consumer<String> story) {
    SimRandom random = new SimRandom(SimRandom.mix(seed));
    int count = 3 + random.below(3);
    boolean hasWitness = random.chance(35);
    List<Node> nodes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      boolean witness = hasWitness && i == count - 1;
      nodes.add(new Node(witness ? "witness" : "abcde".substring(i, i + 1), witness));
    }
    if (random.chance(25)) {
      nodes.get(random.below(count)).guest = "g2";
    }
    world = new World(random, nodes, decisions, story);
    faults = new Faults(world);
    operators = new Operators(world, List.of("bank", "kv", "shop").subList(0, 1 + random.below(3)));
    inspector = new Inspector(world);
  }

  public static Result run(long seed) {
    return run(seed, Decisions.REAL, null);
  }

  /**
   * @param story receives every event
   */
  public static Result run(long seed, Consumer<String> story) {
    return run(seed, Decisions.REAL, story);
  }

  static Result run(long seed, Decisions decisions, Consumer<String> story) {
    FleetSimulation run = new FleetSimulation(seed, decisions, story);
    Optional<String> violation = Optional.empty();
    try {
      run.disturb();
      run.recover();
    } catch (Violation e) {
      violation = Optional.of(e.getMessage());
    } catch (RuntimeException e) {
      violation =
          Optional.of(
              "nothing crashes: "
                  + e
                  + " in "
                  + List.of(e.getStackTrace()).stream().limit(3).toList());
    }
    return new Result(seed, run.world.now() / SECOND, violation);
  }

  private void disturb() {
    SimRandom random = world.random;
    faults.startAll();
    inspector.watch();
    world.runFor(3 * SECOND);
    operators.createAll();
    world.arbiter.lostAnswers = random.chance(50) ? 0 : random.below(12);
    world.runFor(random.between(0, 12 * SECOND));
    int commands = 20 + random.below(60);
    for (int left = 3 + random.below(12); left > 0; left--) {
      if (random.chance(commands)) {
        operators.type();
      } else {
        faults.strike();
      }
      world.runFor(random.between(0, random.chance(50) ? 2 * SECOND : 25 * SECOND));
    }
  }

  private void recover() {
    operators.done = true;
    faults.heal();
    await(
        END_OF_FAULTS, () -> Optional.of("a process does not end").filter(it -> !faults.areOver()));
    for (Truth truth : world.machines.values()) {
      if (truth.exists()
          && truth.description.wanted() == Description.Wanted.RUNNING
          && !truth.description.detached()) {
        world.nodes.forEach(node -> operators.plainUp(node, truth.name));
      }
    }
    await(RECOVERY, inspector::unrecovered);
  }

  private void await(long patience, Supplier<Optional<String>> obstacle) {
    long deadline = world.now() + patience;
    Optional<String> left;
    do {
      world.runFor(4 * SECOND);
      left = obstacle.get();
    } while (left.isPresent() && world.now() < deadline);
    if (left.isPresent()) {
      throw new Violation(Inspector.RECOVERY, left.get());
    }
  }
}
