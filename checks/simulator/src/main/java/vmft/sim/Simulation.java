package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import vmft.check.HistoryChecker;
import vmft.log.LogEntry.Command;
import vmft.replica.Input;

/**
 * Runs one seed: a protected machine, its clients and the faults drawn from the seed. Once all
 * faults have ended, the machine must serve every client, complete every disk request and power off
 * cleanly.
 */
public final class Simulation {
  /**
   * How long recovery may take after the last fault. The machine can be as slow as a backup whose
   * own disk fails repeatedly, and leaves a host without its disk only after 40 s.
   */
  private static final long RECOVERY_TIMEOUT = 80 * SECOND;

  /** Such a backup must replay the whole log before it powers off. */
  private static final long POWER_OFF_TIMEOUT = 10 * SECOND;

  /** The most steps of a run. It is far above any legitimate run, and detects livelocks. */
  private static final long MAX_STEPS = 3_000_000;

  private final SimWorld world;
  private final SimRandom random;
  private long steps;

  private Simulation(long seed, Consumer<String> listener, PlantedBug bug) {
    random = new SimRandom(SimRandom.mix(seed));
    SimRandom replacements = new SimRandom(SimRandom.mix(~seed));
    world = new SimWorld(random.fork(), replacements, listener, bug);
    world.faults.draw(random.fork());
    world.drawIllnesses(new SimRandom(SimRandom.mix(SimRandom.mix(seed))));
  }

  /** Runs a seed to its end or to the first violation. */
  public static Report run(long seed) {
    return run(seed, null, PlantedBug.NONE);
  }

  /**
   * @param listener receives every event as a line of text
   */
  public static Report run(long seed, Consumer<String> listener) {
    return run(seed, listener, PlantedBug.NONE);
  }

  static Report run(long seed, Consumer<String> listener, PlantedBug bug) {
    Simulation simulation = new Simulation(seed, listener, bug);
    return Report.of(seed, "", simulation.world.log, simulation::run);
  }

  private void run() {
    world.start();
    world.faults.schedule();
    runUntil(world.faults.end() + RECOVERY_TIMEOUT, this::clientsDone);
    if (clientsDone()) {
      runUntil(world.faults.end(), () -> false);
      awaitDisk();
      awaitTerms();
      powerOff();
    } else {
      Violation.unless(
          world.machineLost(), "clients are served once faults end", () -> "a client still waits");
    }
    checkHistory();
    checkNoNeedlessTakeover();
  }

  private void runUntil(long end, BooleanSupplier condition) {
    while (!condition.getAsBoolean() && world.time.step(end)) {
      steps++;
      Violation.unless(steps < MAX_STEPS, "runs end", () -> "livelock after " + steps + " steps");
    }
  }

  private boolean clientsDone() {
    for (SimClient client : world.clients) { // asked after each event
      if (!client.done()) {
        return false;
      }
    }
    return true;
  }

  /** Waits for all disk requests, then compares the disk with what the guest must find there. */
  private void awaitDisk() {
    if (!world.hasDisk()) {
      return;
    }
    // A takeover may still be in progress.
    runUntil(world.time.now() + RECOVERY_TIMEOUT, () -> !world.liveHost().crashed());
    long requested = world.liveHost().machine().diskRequestsMade();
    BooleanSupplier completed =
        () ->
            world.liveHost().machine().diskRequests().stream()
                .noneMatch(request -> request.number() < requested);
    runUntil(
        world.time.now() + RECOVERY_TIMEOUT,
        () -> completed.getAsBoolean() && liveDisk().restored());
    if (!world.machineLost()) {
      Violation.unless(
          completed.getAsBoolean(),
          "every disk request completes once faults end",
          () -> world.checkers.live() + " still waits");
      Violation.unless(
          liveDisk().restored(),
          "writes lost in a power failure are repeated",
          () -> "blocks of the " + world.checkers.live() + "'s disk are still outdated");
      liveDisk().checkContent();
    }
  }

  private DiskModel liveDisk() {
    return world.checkers.disk().model(world.checkers.live());
  }

  /** A term that stays forgotten could be won by an old primary. */
  private void awaitTerms() {
    runUntil(world.time.now() + RECOVERY_TIMEOUT, world.arbiter::remembers);
    Violation.unless(
        world.arbiter.remembers(), "forgotten terms return once faults end", () -> "one is free");
  }

  /** Powers the machine off, from inside or by an operator's command. No replica may take over. */
  private void powerOff() {
    long end = world.time.now() + POWER_OFF_TIMEOUT;
    retryPowerOff(random.chance(50), end);
    runUntil(end, this::allOff);
    Violation.unless(
        allOff() || world.machineLost(),
        "power-off reaches every replica",
        () -> world.checkers.live() + " is still running");
  }

  /** Requests and commands can be lost in a takeover. */
  private void retryPowerOff(boolean byGuest, long end) {
    if (allOff() || world.time.now() >= end) {
      return;
    }
    if (byGuest) {
      world.clients.get(0).powerOff();
    } else {
      world.liveHost().depositInput(new Input.Operator(Command.POWER_OFF));
    }
    world.time.after(100 * MILLISECOND, () -> retryPowerOff(byGuest, end));
  }

  private boolean allOff() {
    for (Role role : Role.values()) {
      if (!world.checkers.waits(role)
          && !world.host(role).crashed()
          && !world.faults.waitsForGood(role)
          && !world.checkers.stopped(role)) {
        return false;
      }
    }
    return true;
  }

  /** A client that still waits may or may not have changed its counter. */
  private void checkHistory() {
    world.clients.forEach(SimClient::abandonRequest);
    List<HistoryChecker.Finding> findings = HistoryChecker.check(world.history);
    if (!findings.isEmpty()) {
      throw new Violation("clients see one machine that never failed", findings.get(0).text());
    }
  }

  private void checkNoNeedlessTakeover() {
    boolean healthy = world.faults.harmless() && !world.anyCrash();
    Violation.unless(
        !healthy || world.checkers.holder() == null,
        "healthy replicas do not suspect each other, and power-off causes no takeover",
        () -> world.checkers.holder() + " claimed a term");
  }
}
