package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.function.Consumer;
import vmft.sim.Report;
import vmft.sim.SimFiles;
import vmft.sim.SimRandom;
import vmft.tas.Majority;

/** What befalls the hosts. */
final class HostFaults {
  /** The time limit of a shutdown, after which systemd kills what is left. */
  private static final long SHUTDOWN = 120 * SECOND;

  private static final int FEWEST_HOSTS = 3;

  private final World world;
  private final SimRandom random;
  private final FolderFaults folders;
  private final MajorityLoss majority;
  private boolean healed;

  HostFaults(World world) {
    this.world = world;
    this.random = world.random;
    this.folders = new FolderFaults(world, this);
    this.majority = new MajorityLoss(world, this);
  }

  /** Whether a fault that was planned for this host may still strike. */
  boolean mayStrike(Node node) {
    return !healed && world.nodes.contains(node);
  }

  long aWhile() {
    return random.between(SECOND / 2, random.chance(50) ? 8 * SECOND : 45 * SECOND);
  }

  void begin(Object who, Object... what) {
    world.disturbedAt = world.now();
    world.log.count(Report.Figure.FAULTS);
    world.tell(who, what);
  }

  void strike() {
    Node node = world.nodes.get(random.below(world.nodes.size()));
    switch (random.below(24)) {
      case 0, 1 -> cutPower(node);
      case 2 -> everyHost(3 * SECOND, this::cutPower);
      case 3 -> shutDown(node);
      case 4 -> everyHost(random.chance(50) ? SECOND : 60 * SECOND, this::shutDown);
      case 5 -> partition(node, 100);
      case 6 -> partition(node, 50);
      case 7 -> everyHost(1, it -> partition(it, 100));
      case 8 -> freeze(node);
      case 9, 10, 11 -> strikeProcess(node);
      case 12 -> drain(node);
      case 13 -> folders.wipe(node);
      case 14 -> remove(node);
      case 15 -> folders.backUp(node);
      case 16, 17 -> folders.restore(node);
      case 18 -> folders.unmount(node);
      case 19, 20 -> folders.sicken(node, aWhile());
      case 21, 22 -> majority.strike();
      default -> {
        begin(node, "gets another build of the guest");
        node.guest = "g2";
      }
    }
  }

  /**
   * Leaves a host for a while with too little room for a volume, or without a card in the clients'
   * network.
   */
  void strikeEquipment() {
    Node node = world.nodes.get(random.below(world.nodes.size()));
    if (random.chance(50)) {
      begin(node, "has little room");
      node.equipment.cramp();
    } else if (node.folders.values().stream().allMatch(it -> it.replica() == null)) {
      begin(node, "loses its card in the clients' network");
      node.equipment.removeCard();
    }
    world.queue.after(
        3 * aWhile(),
        () -> {
          if (!healed) {
            node.equipment.restore();
          }
        });
  }

  /** A fault that matters most to stores. */
  void strikeDisk() {
    Node node = world.nodes.get(random.below(world.nodes.size()));
    long duration = random.between(SECOND / 2, 15 * SECOND);
    int kind = random.below(18);
    switch (kind) {
      case 0, 1, 2, 3, 4, 5 -> strikePower(node);
      case 6 -> crashInWrite(node, () -> world.queue.after(aWhile(), () -> start(node)));
      case 7 -> strikeProcess(node);
      case 8 -> cutPower(node);
      case 9, 14 -> folders.sicken(node, 3 * duration);
      case 10 -> {
        begin(node, "has a slow disk");
        node.slowUntil = world.now() + duration;
      }
      case 11 -> {
        begin(node, "has damaged stores");
        node.folders.values().stream().flatMap(Folder::stores).forEach(SimFiles::damage);
      }
      case 12 -> everyHost(1, it -> partition(it, 100));
      case 13 -> folders.restore(node);
      case 15 -> folders.unmount(node);
      case 16 -> majority.strike();
      default -> drain(node);
    }
    if (kind >= 6 && random.chance(40)) { // in the middle of the takeover or the lapse
      world.queue.after(random.between(0, duration), this::blackout);
    }
  }

  /** All hosts lose power, now or at a bad moment for this one. */
  void strikePower(Node node) {
    switch (random.below(6)) {
      case 0 -> blackout();
      case 1 -> world.onNextOutput = this::blackoutThatOutlastsTurns;
      case 2 -> world.nodes.forEach(it -> crashInWrite(it, () -> interruptRecovery(it)));
      default -> crashInWrite(node, this::blackout);
    }
  }

  /** The process dies in the middle of a later write, checkpoint or recovery. */
  private void crashInWrite(Node node, Runnable fault) {
    node.fuse = 1 + random.below(25);
    node.crash =
        new Node.Crash(() -> {
          world.disturbedAt = world.now();
          fault.run();
        });
  }

  /** All replicas die, and the power fails while this host recovers. */
  void interruptRecovery(Node node) {
    for (Node other : world.nodes) {
      other.fuse = 0;
      List.copyOf(other.tasks).stream()
          .filter(ReplicaProcess.class::isInstance)
          .forEach(Task::kill);
    }
    crashInWrite(node, this::blackout);
  }

  /** All hosts lose power at the same moment. */
  void blackout() {
    if (!healed) {
      world.log.count(Report.Figure.POWER_FAILURES);
      world.nodes.forEach(this::cutPower);
    }
  }

  /** One host returns so late that another one continues its machines. */
  private void blackoutThatOutlastsTurns(Node late) {
    if (mayStrike(late) && late.powered) {
      cutPower(late, 60 * SECOND);
      blackout();
    }
  }

  private void everyHost(long within, Consumer<Node> fault) {
    for (Node node : world.nodes) {
      world.queue.after(
          random.between(0, within),
          () -> {
            if (mayStrike(node)) {
              fault.accept(node);
            }
          });
    }
  }

  void cutPower(Node node) {
    cutPower(node, aWhile() * (random.chance(25) ? 3 : 1));
  }

  private void cutPower(Node node, long duration) {
    if (node.powered) {
      begin(node, "loses power");
      node.cutPower();
      world.queue.after(duration, () -> start(node));
    }
  }

  /** Powers a host on, and starts its service. */
  void start(Node node) {
    if (world.nodes.contains(node)
        && !node.shuttingDown
        && (node.service == null || !node.service.isAlive())) {
      world.tell(node, "starts vmft host");
      node.powered = true;
      var _ = new HostProcess(world, node);
    }
  }

  void startAll() {
    world.nodes.forEach(this::start);
  }

  private void shutDown(Node node) {
    if (!node.powered || node.shuttingDown) {
      return;
    }
    begin(node, "shuts down");
    node.shuttingDown = true;
    node.draining = true;
    boolean serviceLasts = random.chance(70);
    for (Task task : List.copyOf(node.tasks)) {
      if (task != node.service || !serviceLasts) {
        task.terminate();
      }
    }
    awaitShutdown(node, node.service, world.now() + SHUTDOWN);
  }

  private void awaitShutdown(Node node, HostProcess service, long deadline) {
    if (!node.shuttingDown || node.service != service) {
      return;
    }
    if (world.now() < deadline && node.tasks.stream().anyMatch(ReplicaProcess.class::isInstance)) {
      world.queue.after(SECOND, () -> awaitShutdown(node, service, deadline));
      return;
    }
    for (Task task : node.tasks) {
      if (task instanceof ReplicaProcess process && process.replica != null) {
        process.truth.onOrderlyEnd(process.replica);
      }
    }
    cutPower(node);
  }

  private void partition(Node node, int percent) {
    List<Node> others =
        world.nodes.stream().filter(it -> it != node && random.chance(percent)).toList();
    begin(node, "is cut off from", others);
    for (Node other : others) {
      node.cutFrom.add(other);
      other.cutFrom.add(node);
    }
    world.queue.after(
        aWhile(),
        () -> {
          if (healed) {
            return; // a link that is broken now belongs to the PromiseTrial
          }
          begin(node, "reaches", others);
          for (Node other : others) {
            node.cutFrom.remove(other);
            other.cutFrom.remove(node);
          }
        });
  }

  private void freeze(Node node) {
    if (node.powered && !node.shuttingDown) {
      node.frozenUntil = Math.max(node.frozenUntil, world.now() + aWhile());
      begin(node, "is frozen until", node.frozenUntil / SECOND);
    }
  }

  private void strikeProcess(Node node) {
    if (node.tasks.isEmpty() || node.shuttingDown) {
      return;
    }
    Task task = node.tasks.get(random.below(node.tasks.size()));
    String who = task.toString();
    switch (random.below(7)) {
      case 0, 1 -> {
        // Its pending steps already wait for the end of an earlier freeze.
        task.frozenUntil = Math.max(task.frozenUntil, world.now() + aWhile());
        begin(node, "freezes", who, "until", task.frozenUntil / SECOND);
      }
      case 2, 3 -> {
        begin(node, "kills", who);
        task.kill();
      }
      case 4, 5 -> {
        begin(node, "sends SIGTERM to", who);
        task.terminate();
      }
      default -> {
        if (task instanceof ReplicaProcess process && process.runs() && process.replica != null) {
          begin(who, "has a guest that powers off");
          process.replica.powerOff();
        }
      }
    }
    world.queue.after(aWhile(), () -> start(node));
  }

  /** Starts to drain a host. The operator cancels the drain after a while. */
  private void drain(Node node) {
    if (node.votes() && !node.shuttingDown) {
      begin(node, "drains");
      Task command = new DrainProcess(world, node);
      world.queue.after(
          aWhile(),
          () -> {
            command.kill();
            node.draining = node.shuttingDown;
          });
    }
  }

  /** {@code vmft host remove}, after which the host is switched off for good. */
  private void remove(Node node) {
    List<String> members = world.nodes.stream().map(it -> it.name).toList();
    List<String> up =
        world.nodes.stream()
            .filter(it -> it.votes() && world.arbiter.answers(it))
            .map(it -> it.name)
            .toList();
    if (world.givenUp.isEmpty()
        && members.size() > FEWEST_HOSTS
        && Majority.of(members, up).removing(node.name).exists()) {
      begin(node, "is removed");
      node.cutPower();
      world.nodes.remove(node);
      world.arbiter.remove(node);
      world.machines.values().forEach(Truth::afterWipe);
    }
  }

  /** No further fault begins, and the present ones end. */
  void heal() {
    healed = true;
    begin("world", "heals");
    world.arbiter.lostAnswers = 0;
    world.givenUp.forEach(it -> it.cutFrom.clear());
    world.givenUp.forEach(it -> it.equipment.restore());
    for (Node node : world.nodes) {
      node.cutFrom.clear();
      node.fuse = 0;
      node.sickUntil = Math.min(node.sickUntil, world.now());
      node.slowUntil = 0;
      node.equipment.restore();
      node.draining = node.shuttingDown;
      start(node);
      List.copyOf(node.tasks).stream()
          .filter(it -> it instanceof CommandProcess || it instanceof DrainProcess)
          .forEach(Task::kill);
    }
  }

  /** Whether every host runs, and nothing is frozen or about to end. */
  boolean areOver() {
    return world.givenUp.isEmpty()
        && world.nodes.stream()
            .allMatch(node ->
                node.votes()
                    && node.unmounted == null
                    && !node.shuttingDown
                    && node.tasks.stream()
                        .allMatch(it ->
                            it.runs() && !(it instanceof ReplicaProcess a && a.shuttingDown)));
  }
}
