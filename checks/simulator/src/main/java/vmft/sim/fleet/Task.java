package vmft.sim.fleet;

import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import vmft.channel.HostAndPort;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.core.VmftException;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.EventLoop;
import vmft.host.loops.LoopContext;
import vmft.host.loops.Original;
import vmft.host.loops.Promise;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.host.records.Records.Write;
import vmft.tas.Reached;
import vmft.tas.TestAndSet.Verdict;

/**
 * A process on a host, with the loop and the connections that its controllers use. It does nothing
 * while it is frozen, and nothing more once it has ended.
 */
abstract class Task implements EventLoop, ClusterClient {
  private static final int KILLED = 137;

  final World world;
  final Node node;
  final LoopContext context;

  /** The process's exit code, which is empty while it is alive. */
  OptionalInt exitCode = OptionalInt.empty();

  long frozenUntil;

  /** Whether the arbiter has received a claim from it. */
  boolean hasClaimed;

  /** How many new records the arbiter had won at its last read. */
  long readRevision;

  Task(World world, Node node) {
    this.world = world;
    this.node = node;
    this.context = new LoopContext(this, this, world.bugs, this::say);
    node.tasks.add(this);
  }

  /** Prints a line for the operator. */
  void say(String line) {
    world.tell(this, line);
  }

  final boolean isAlive() {
    return exitCode.isEmpty();
  }

  final boolean runs() {
    return isAlive() && world.now() >= frozenUntil && world.now() >= node.frozenUntil;
  }

  final void exit(int code) {
    exitCode = OptionalInt.of(code);
    node.tasks.remove(this);
  }

  /** Exits with 1, as after an error that the operator reads. */
  final void fail(Exception cause) {
    say("fails: " + cause.getMessage());
    exit(1);
  }

  /** SIGKILL, or a power cut. */
  void kill() {
    exit(KILLED);
  }

  /** SIGTERM. */
  void terminate() {
    kill();
  }

  // ---- the loop --------------------------------------------------------------------------------

  @Override
  public final long now() {
    return world.now();
  }

  /** A short timer fires up to a second late, as on a busy host. That also keeps runs cheap. */
  @Override
  public final void after(Duration delay, Runnable step) {
    after(Math.max(delay.toNanos(), world.random.between(0, SECOND)), step);
  }

  final void after(long delay, Runnable step) {
    world.queue.after(
        delay,
        () -> {
          if (runs() && world.now() >= node.stalledUntil) {
            take(step);
          } else if (isAlive()) {
            long thawed = Math.max(frozenUntil, node.frozenUntil);
            after(Math.max(thawed, node.stalledUntil) - world.now(), step);
          }
        });
  }

  final Promise<Void> afterMillis(int least, int most) {
    Promise<Void> over = new Promise<>();
    after(world.random.between(least, most) * MILLISECOND, () -> over.complete(null));
    return over;
  }

  /** Takes a step now. A fault may end it at any access to the disk. */
  final void take(Runnable step) {
    Task outer = world.running;
    world.running = this;
    try {
      step.run();
    } catch (Node.Crash crash) {
      world.tell(this, "dies in the middle of a write");
      crash.fault.run();
      kill();
    }
    world.running = outer;
  }

  /** Most jobs take no time. Other steps and faults come before and after the rest. */
  @Override
  public final <T> Promise<T> call(Job<T> job) {
    return world.random.chance(90)
        ? execute(job)
        : afterMillis(0, 100)
            .then(begun -> execute(job))
            .then(value -> afterMillis(0, 100).map(over -> value));
  }

  private <T> Promise<T> execute(Job<T> job) {
    world.inJob = true;
    try {
      return Promise.of(job.call());
    } catch (IOException | InterruptedException | VmftException e) {
      return Promise.failed(e);
    } catch (Node.Hang hang) {
      return delay(Duration.ofSeconds(1)).then(over -> execute(job));
    } finally {
      world.inJob = false;
    }
  }

  // ---- the cluster -----------------------------------------------------------------------------

  @Override
  public final String self() {
    return node.name;
  }

  @Override
  public final Records records() {
    return world.arbiter.records;
  }

  @Override
  public final String newId() {
    return "i" + world.nextNumber();
  }

  @Override
  public final Promise<List<Reached>> callBack() {
    List<Reached> answers = new ArrayList<>();
    for (String other : world.arbiter.members()) {
      if (!other.equals(node.name)) {
        answers.add(world.node(other).map(this::reachedBy).orElse(Reached.SILENT));
      }
    }
    if (node.isClone && answers.isEmpty()) {
      answers.add(Reached.SILENT); // its list still has the hosts that were given up
    }
    return Promise.of(answers);
  }

  private Reached reachedBy(Node other) {
    if (!other.votes() || !node.reaches(other)) {
      return Reached.SILENT;
    }
    if (node.hasMoved) {
      return node.votes() ? Reached.NEW_ADDRESS : Reached.NOBODY;
    }
    return world
        .node(node.name)
        .filter(host -> !host.hasMoved && host.votes() && other.reaches(host))
        .map(host -> host == node ? Reached.HERE : Reached.ELSEWHERE)
        .orElse(node.sendsFromAddress ? Reached.SAME_SOURCE : Reached.NOBODY);
  }

  @Override
  public final Promise<Boolean> probe(String host) {
    if (world.node(host).filter(it -> it.votes() && node.reaches(it)).isPresent()) {
      return Promise.of(true);
    }
    Promise<Boolean> timeout = new Promise<>();
    after(PATIENCE.toNanos(), () -> timeout.complete(false));
    return timeout;
  }

  @Override
  public final Promise<Fleet> read() {
    world.arbiter.fullReads++;
    return world.arbiter.read(this);
  }

  @Override
  public final Promise<Fleet> read(String machine) {
    world.arbiter.machineReads++;
    return world.arbiter.read(this);
  }

  /** Takes no time: the fetch that follows it has a random delay of its own. */
  @Override
  public final Promise<MachineRecord> readAgain(String machine) {
    MachineRecord now = world.arbiter.fleet().machine(machine);
    world.tell(this, "finds", machine, "in term", now.term(), "before a fetch");
    return Promise.of(now);
  }

  @Override
  public final Promise<Verdict> attempt(Write write, Duration timeout) {
    Promise<Verdict> verdict = new Promise<>();
    world.arbiter.claim(this, write, now() + timeout.toNanos(), verdict::complete);
    return verdict;
  }

  @Override
  public final Promise<Void> store(Blueprint blueprint) {
    node.requireReal("stores a blueprint");
    world.arbiter.store(blueprint);
    return Promise.done();
  }

  @Override
  public final Promise<ReplicaReport> status(HostAndPort address, Duration patience) {
    return ask(address, patience, replica -> true);
  }

  @Override
  public final Promise<ReplicaReport> order(
      HostAndPort address, String machine, ReplicaRequest request, Duration patience) {
    return ask(address, patience, replica -> replica.obeys(machine, request));
  }

  @Override
  public final Promise<Original> original(HostAndPort host, String machine, KeptCopy files) {
    return afterMillis(1, 500)
        .then(over -> call(() -> new SimOriginal(this, host.host(), machine, files)));
  }

  private Promise<ReplicaReport> ask(
      HostAndPort address, Duration patience, Predicate<SimReplica> accepts) {
    Optional<ReplicaReport> answer =
        world.replicaAt(node, address).filter(accepts).map(SimReplica::report);
    Promise<Void> over = world.isSilent(node, address) ? delay(patience) : afterMillis(0, 20);
    return over.then(
        it -> answer.isPresent() ? Promise.of(answer.get()) : Promise.failed(world.silence));
  }
}
