package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.host.decisions.Identity;
import vmft.host.loops.EventLoop;
import vmft.host.loops.HostController;
import vmft.host.loops.IdentityCheck;
import vmft.host.loops.LoopContext;
import vmft.host.loops.Promise;
import vmft.host.loops.Supervisor;
import vmft.host.loops.Surveyor;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.HostFacts;
import vmft.host.records.Obstacle;
import vmft.host.records.OpenPorts;

/** {@code vmft host}: runs a {@link HostController} and a {@link Supervisor}. */
final class HostProcess extends Task implements HostController.Host, Supervisor.Host {
  /** A host needs this long to notice a sick disk. */
  private static final long DISK_CHECK = 2 * SECOND;

  private static final HostDisk HEALTHY = new HostDisk("/", HostDisk.State.WORKS, 8192);

  final long startedAt;

  /** Whether its gateway has learned which ports to publish. */
  boolean publishes;

  private final long freeMiB;
  private final int processors;

  HostProcess(World world, Node node) {
    super(world, node);
    startedAt = world.now();
    freeMiB = 1024L << world.random.below(2);
    processors = 2 << world.random.below(2);
    node.service = this;
    node.draining = false;
    after(0, () -> Supervisor.prepareRecoveries(this));
    IdentityCheck identity =
        new IdentityCheck(new LoopContext(new Punctual(), this, world.bugs, this::say));
    after(0, () -> identity.watch(this::onIdentity));
    after(Duration.ZERO, () -> control(identity));
  }

  private void control(IdentityCheck identity) {
    LoopContext surveys =
        world.reportsObstacles ? context : new LoopContext(new Idle(), this, world.bugs, this::say);
    Supervisor supervisor = new Supervisor(context, this, new Surveyor(surveys, this));
    HostController controller = new HostController(context, this, supervisor, identity::isHost);
    controller.poll();
    if (world.reportsChanges) {
      followChanges(controller);
    }
  }

  private void followChanges(HostController controller) {
    world.arbiter.awaitChange(
        this,
        changed -> {
          if (changed) {
            controller.onChange();
          } else {
            controller.onCalm();
          }
          after(SECOND / 10, () -> followChanges(controller));
        });
  }

  /** Raft is a model, in which a host gets its new address as soon as it asks. */
  private void onIdentity(Identity identity) {
    if (identity.joinsArbiter()) {
      node.requireReal("stands for election");
      node.hasMoved = false;
    }
  }

  /**
   * This process's loop without late timers, so that it draws none of the world's random numbers.
   */
  private class Punctual implements EventLoop {
    @Override
    public long now() {
      return world.now();
    }

    @Override
    public void after(Duration delay, Runnable step) {
      HostProcess.this.after(delay.toNanos(), step);
    }

    @Override
    public <T> Promise<T> call(Job<T> job) {
      return HostProcess.this.call(job);
    }
  }

  /** Ends no job, so that a survey never comes to its report. */
  private final class Idle extends Punctual {
    @Override
    public <T> Promise<T> call(Job<T> job) {
      return new Promise<>();
    }
  }

  @Override
  void say(String line) {
    super.say(line);
    if (line.startsWith("WARNING")) {
      world.machines.keySet().stream()
          .filter(it -> line.contains(" " + it))
          .forEach(it -> node.lastWords.put(it, line));
    }
  }

  @Override
  public HostFacts facts() {
    Optional<HostAndPort> gateway =
        Optional.of(new HostAndPort(node.name, 7100)).filter(it -> !node.witness);
    HostDisk.State state =
        world.now() < node.sickSince + DISK_CHECK ? HostDisk.State.WORKS : node.disk(world.now());
    HostDisk disk =
        state == HostDisk.State.WORKS
            ? HEALTHY
            : new HostDisk("/", state, state == HostDisk.State.FULL ? 0 : HEALTHY.roomMiB());
    return new HostFacts(
        true,
        node.witness,
        node.draining,
        freeMiB,
        gateway,
        0,
        Optional.of(disk),
        false,
        node.witness ? 0 : 7500,
        true,
        false,
        true,
        world.bugs.hasTransactions() ? "2.0.0" : "",
        OpenPorts.UNKNOWN);
  }

  @Override
  public void publish(Fleet fleet) {
    publishes = true;
  }

  @Override
  public int processors() {
    return processors;
  }

  @Override
  public boolean givesHeadStart() {
    return world.givesHeadStart;
  }

  @Override
  public Folder files(String machine) {
    return world.folder(node, machine);
  }

  @Override
  public List<String> storedMachines() {
    return node.folders.keySet().stream().filter(it -> files(it).startsWithHost()).toList();
  }

  @Override
  public Optional<Obstacle> launchObstacle(Blueprint blueprint) {
    return Optional.empty();
  }

  @Override
  public Optional<Obstacle> networkObstacle(Blueprint blueprint, boolean runsElsewhere) {
    return node.equipment.networkObstacle(blueprint).filter(it -> world.bugs.surveysNetwork());
  }

  @Override
  public Optional<Obstacle> releaseObstacle(HostAndPort live) {
    return Optional.empty();
  }

  @Override
  public Supervisor.Child launch(String machine) throws IOException {
    if (node.shuttingDown) {
      throw new IOException("the host shuts down");
    }
    files(machine).startLog();
    return new ReplicaProcess(world, node, machine, false).start();
  }

  @Override
  public String toString() {
    return "host@" + node;
  }
}
