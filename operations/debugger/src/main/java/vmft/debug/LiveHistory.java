package vmft.debug;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import vmft.debug.OutputGate.Progress;
import vmft.log.LogEntry.Edit;
import vmft.machine.Edits;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.playback.Recording;
import vmft.replay.DivergenceException;

/** The history of a running machine since gdb has connected: gdb's end of a {@link GdbTether}. */
final class LiveHistory implements History {
  /** How far the machine runs ahead of a copy that follows it at full speed: some 10 ms. */
  private static final long LEAD = 10_000_000;

  /** How soon an interrupt by the user is noticed. */
  private static final Duration POLL = Duration.ofMillis(10);

  private static final Duration DISK_PATIENCE = Duration.ofSeconds(10);

  private final ReplicaThread replica;
  private final GdbTether tether;
  private final Consumer<String> notes;

  /** The highest count that the copy has reached. */
  private long seenEnd;

  private long lead;

  LiveHistory(ReplicaThread replica, GdbTether tether, Consumer<String> notes) {
    this.replica = replica;
    this.tether = tether;
    this.notes = notes;
  }

  @Override
  public Recording log() {
    return tether.log;
  }

  @Override
  public long start() {
    return tether.checkpoints.first().count();
  }

  @Override
  public MachineCheckpoint before(long count) {
    return tether.checkpoints.before(count);
  }

  @Override
  public MachineCheckpoint after(long count) {
    return tether.checkpoints.after(count);
  }

  @Override
  public boolean isLive() {
    return !tether.hasOverflowed();
  }

  @Override
  public boolean hasEnded() {
    return tether.log.hasEnded();
  }

  @Override
  public void onProgress(Machine copy) {
    lead = copy.count() + LEAD;
    tell(copy);
  }

  @Override
  public void awaitMore(Machine copy) throws IOException {
    boolean waits = tether.log.want(true);
    tell(copy);
    if (waits) {
      await();
    }
  }

  @Override
  public void resting(Machine copy) {
    lead = 0;
    tether.log.want(false);
    tell(copy);
  }

  private void tell(Machine copy) {
    seenEnd = Math.max(seenEnd, copy.count());
    tether.follow(Progress.of(copy), lead);
    replica.wake();
  }

  private void await() throws IOException {
    try {
      tether.log.await(POLL);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the machine");
    }
    if (!tether.log.hasEnded()) {
      replica.requireRunning();
    }
  }

  @Override
  public OptionalLong runFreely(BooleanSupplier interrupted) throws IOException {
    if (tether.hasOverflowed()) {
      return OptionalLong.empty();
    }
    tether.runFreely();
    replica.wake();
    while (!tether.log.hasEnded() && !interrupted.getAsBoolean()) {
      LockSupport.parkNanos(POLL.toNanos());
      if (!tether.log.hasEnded()) {
        replica.requireRunning();
      }
    }
    return OptionalLong.of(
        replica.hasEnded() ? tether.log.horizon() : replica.call(live -> tether.catchUp()));
  }

  @Override
  public boolean change(Machine copy, List<Edit> edits) throws IOException, RefusedChange {
    if (copy.poweredOff()) {
      throw new RefusedChange("its guest has ended here; go back first, with reverse-stepi");
    }
    List<Edit> all = new ArrayList<>();
    if (copy.trapsTaken() > 0) { // the log has no place between a trap and its handler
      all.add(Edits.ofHart(copy.running(), copy.hart()));
    }
    all.addAll(edits);
    try {
      all.forEach(copy::check);
    } catch (IllegalStateException e) {
      throw new RefusedChange(e.getMessage());
    }
    Progress at = Progress.of(copy);
    Fork fork =
        whenChangeable(at, live -> tether.standsAt(at.count()) ? null : tether.forkAt(at.count()));
    if (fork != null) {
      rehearse(fork, copy);
    }
    whenChangeable(
        at,
        live -> {
          if (fork != null) {
            tether.setBack(fork, at, seenEnd);
          }
          tether.apply(all);
          return null;
        });
    if (at.count() < seenEnd) {
      notes.accept(
          "gdb has changed the past, so a new future begins at count %d. The %d instructions that followed are forgotten, but their outputs have left."
              .formatted(at.count(), seenEnd - at.count()));
    }
    seenEnd = at.count();
    return fork != null;
  }

  /** The machine itself must not get stuck half-way. */
  private static void rehearse(Fork fork, Machine copy) throws IOException, RefusedChange {
    try {
      var _ = fork.replayOn(copy);
    } catch (DivergenceException e) {
      throw new RefusedChange(
          "the way here cannot be repeated exactly; let the guest run on, and try again");
    }
  }

  /** Lets the replica's thread do something once the machine can be changed there. */
  private <T> T whenChangeable(Progress at, ReplicaThread.Task<T> task)
      throws IOException, RefusedChange {
    long end = System.nanoTime() + DISK_PATIENCE.toNanos();
    while (replica.call(
        live ->
            tether.refusal(at).isEmpty() && !tether.standsAt(at.count()) && tether.awaitsDisk())) {
      if (System.nanoTime() - end > 0) {
        throw new RefusedChange("its disk does not answer");
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
    AtomicReference<T> result = new AtomicReference<>();
    Optional<RefusedChange> refusal =
        replica.call(live -> {
          Optional<RefusedChange> why = tether.refusal(at);
          if (why.isEmpty()) {
            result.set(task.doWith(live));
          }
          return why;
        });
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    return result.get();
  }

  @Override
  public void close() {}
}
