package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.decisions.Drain;
import vmft.host.decisions.Keepers;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;

/** {@code vmft host drain}: empties this host for maintenance, as {@link Drain} decides. */
public final class DrainCommand {
  /** The host that drains. Every method may block. */
  public interface Host {
    /** Asks {@code vmft host} to record the drain at the arbiter. */
    void requestDrain() throws IOException;

    boolean isDraining();

    /** Whether a process has the lock of the machine's folder. */
    boolean hasProcess(String machine) throws IOException;
  }

  /** A working {@code vmft host} records a drain within seconds. */
  private static final Duration RECORD = TimeLimit.ofMinutes(2);

  private final LoopContext context;
  private final Host host;
  private final Poll poll;

  /** The machines whose replicas have not left yet. */
  private final Set<String> remaining = new TreeSet<>();

  /** The machines that do not run, and of which this host has kept a copy. */
  private final Set<String> kept = new TreeSet<>();

  public DrainCommand(LoopContext context, Host host) {
    this.context = context;
    this.host = host;
    this.poll = new Poll(context);
  }

  /**
   * Completes when this host has no replica left, and other hosts have fetched the copies that it
   * keeps. Fails if no majority of the hosts answers.
   */
  public Promise<Void> run() {
    return read()
        .then(first -> context.loop().run(() -> begin(first)))
        .then(done -> Promise.repeat(() -> read().then(this::awaitReplicas)))
        .then(done -> Promise.repeat(() -> read().then(this::awaitCopies)))
        .map(last -> {
          kept.forEach(name -> context.log().accept(last.whereCopiesAre(name)));
          return null;
        });
  }

  private void begin(Drain first) throws IOException {
    host.requestDrain();
    findReplicas(first);
    first.gaps().forEach(context.log());
  }

  private Promise<Drain> read() {
    return context.cluster().read().map(fleet -> new Drain(fleet, context.cluster().self()));
  }

  private Promise<Optional<Drain>> awaitReplicas(Drain drain) {
    boolean recorded = drain.fleet().host(drain.host()).stream().allMatch(HostRecord::isDraining);
    return context
        .loop()
        .run(() -> findReplicas(drain))
        .then(done -> {
          if (!recorded) {
            return awaitRecord();
          }
          if (remaining.isEmpty()) {
            poll.restart();
            return Poll.done(drain);
          }
          return poll.again(
              Program.named("Waiting for %s to leave this host; ./vmft status says more."),
              String.join(", ", remaining));
        });
  }

  private Promise<Optional<Drain>> awaitRecord() {
    if (poll.hasLasted(RECORD)) {
      throw new VmftException(
          Failure.FAILED,
          Program.named(
              "./vmft host has not told the other hosts about the drain; see its log. It keeps trying until you type: ./vmft host drain --cancel"));
    }
    return poll.again(
        Program.named("Waiting for ./vmft host to tell the other hosts about the drain."));
  }

  private void findReplicas(Drain drain) throws IOException {
    if (!host.isDraining()) {
      throw new VmftException(
          Failure.FAILED,
          Program.named("the drain was cancelled, or ./vmft host has started again"));
    }
    for (MachineRecord machine : drain.fleet().machines().values()) {
      noteIfKept(machine, drain.host());
      if (machine.hasReplicaOn(drain.host()) && host.hasProcess(machine.name())) {
        remaining.add(machine.name());
      } else if (!drain.stillHolds(machine) && remaining.remove(machine.name())) {
        context.log().accept(drain.whereabouts(machine));
      }
    }
  }

  private Promise<Optional<Drain>> awaitCopies(Drain drain) {
    Set<String> waiting = new TreeSet<>();
    for (MachineRecord machine : drain.fleet().machines().values()) {
      noteIfKept(machine, drain.host());
      if (drain.awaitsCopy(machine, kept.contains(machine.name()))) {
        waiting.add(machine.name());
      }
    }
    return waiting.isEmpty() || poll.hasLasted(Keepers.PATIENCE)
        ? Poll.done(drain)
        : poll.again("Waiting for a second copy of %s", String.join(", ", waiting));
  }

  /**
   * Notes a machine that this host keeps. This happens at each read, because the host may stop
   * counting as soon as its drain is recorded.
   */
  private void noteIfKept(MachineRecord machine, String self) {
    if (machine.described().isPresent() && machine.keepers().contains(self)) {
      kept.add(machine.name());
    }
  }
}
