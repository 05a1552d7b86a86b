package vmft.sim;

import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Begin;
import vmft.channel.Message.HandOver;
import vmft.channel.Message.Snapshot;
import vmft.device.disk.DiskRequest;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.StateDigest;
import vmft.protocol.HaltCause;
import vmft.replay.Output;
import vmft.replica.Milestone;
import vmft.sim.Report.Figure;

/**
 * Observes everything that passes between the replicas and the world, logs it and checks it. The
 * checkers never ask a replica about its state.
 */
class Checkers {
  /** A point of the guest's execution. */
  private record Point(long count, long eventsApplied) {
    /** Both numbers are small and grow together, so that the usual hash would collide. */
    @Override
    public int hashCode() {
      return (int) (count * 65_537 + eventsApplied);
    }
  }

  private final EventLog log;
  private final Duration silenceCap;
  private final OutputChecker outputs;
  private final BufferChecker buffers;

  /** The checker of the machine's disk, or null if it has none. */
  private final DiskChecker disk;

  /** Digests that the other replica has not reached yet. */
  private final Map<Role, Map<Point, StateDigest>> digests = new EnumMap<>(Role.class);

  private final Set<Role> stopped = EnumSet.noneOf(Role.class);

  /** Hosts whose replica runs the machine or may take it over. */
  private final Set<Role> heirs = EnumSet.of(Role.PRIMARY);

  private final Set<Role> waiting = EnumSet.allOf(Role.class);

  /** Winner of the newest term; null until a replica has won. */
  private Role holder;

  private Role live = Role.PRIMARY;

  /** The live replica before the last takeover, while its host lasts; it may not know yet. */
  private Role oldPrimary;

  /** Whether outputs of the live replica must wait for the other one. */
  private boolean isProtected = true;

  private boolean inLockstep = true;

  private boolean backupReceives = true;
  private boolean paired;
  private boolean lostWithItsDisk;

  /** Whether the live replica leaves the machine to its backup; its guest then stands still. */
  private boolean handedOver;

  Checkers(SimWorld world) {
    log = world.log;
    silenceCap = world.settings.silence().cap();
    outputs = new OutputChecker(log);
    buffers = new BufferChecker(world);
    disk = world.hasDisk() ? new DiskChecker(world) : null;
    for (Role role : Role.values()) {
      digests.put(role, new HashMap<>());
    }
  }

  // ---- state of the pair -----------------------------------------------------------------------

  /** Winner of the newest term; null until a replica has won. */
  Role holder() {
    return holder;
  }

  /** Whether no replica is left that may run the machine. */
  boolean nobodyMayRun(Predicate<Role> crashed) {
    return lostWithItsDisk || heirs.stream().allMatch(crashed);
  }

  /** Whether another replica can run the machine if this host dies now. */
  boolean survivesWithout(Role role) {
    return heirs.contains(role.other()) && !stopped.contains(role.other());
  }

  /** Whether the replica on this host has won the newest term, or protects it. */
  boolean isInNewestTerm(Role role) {
    return heirs.contains(role);
  }

  /** Whether the replica on this host still waits to become part of the pair. */
  boolean waits(Role role) {
    return waiting.contains(role);
  }

  Role live() {
    return live;
  }

  /** Whether the machine has started. */
  boolean paired() {
    return paired;
  }

  /** Whether the output rule applies to this replica. */
  boolean isProtectedPrimary(Role role) {
    return role == live && isProtected;
  }

  /** Whether the other replica follows the live one from the same state. */
  boolean inLockstep() {
    return inLockstep;
  }

  /** Whether the replica has halted or powered off. */
  boolean stopped(Role role) {
    return stopped.contains(role);
  }

  DiskChecker disk() {
    return disk;
  }

  /** Watches the guest of this replica use its disk. */
  DiskDevice.Observer diskObserver(Role role) {
    return disk.model(role);
  }

  // ---- the logging channel ---------------------------------------------------------------------

  void messageSent(Role from, Message message) {
    long cap = silenceCap.toMillis();
    if (cap > 0 && message instanceof Message.Acknowledgement ack) {
      Violation.unless(
          ack.silenceLimitMillis() <= cap,
          "every backup obeys the machine's silence cap",
          () -> "%s tolerates %d ms, cap %d ms".formatted(from, ack.silenceLimitMillis(), cap));
    }
    logMessage(from + " sends", message);
    switch (message) {
      case Batch batch -> buffers.sent(batch);
      case Snapshot _ -> snapshotTaken();
      case HandOver _ -> handedOver = true;
      case Begin _ -> {
        handedOver = false;
        holder = null;
        isProtected = true;
        paired = true;
        waiting.remove(from);
        buffers.protectionBegins();
        if (disk != null) {
          disk.protectionBegins();
        }
      }
      default -> {}
    }
  }

  /** Everything that the live replica has released so far is part of the new backup's state. */
  private void snapshotTaken() {
    outputs.snapshotTaken();
    buffers.snapshotTaken(live);
    if (disk != null) {
      disk.snapshotTaken();
    }
    digests.values().forEach(Map::clear);
    inLockstep = true;
    backupReceives = true;
  }

  /** A new process on this host will ask for the machine's state. */
  void replaced(Role role) {
    stopped.remove(role);
    oldPrimary = null;
    heirs.remove(role);
    waiting.add(role);
    outputs.replaced(role);
    if (disk != null) {
      disk.replaced(role);
    }
  }

  void messageReceived(Role to, Message message) {
    logMessage(to + " receives", message);
    switch (message) {
      case Batch batch -> {
        if (backupReceives) {
          OutputChecker.unpack(batch).forEach(this::entryReceived);
        }
        buffers.received(batch);
      }
      case Acknowledgement acknowledgement -> buffers.acknowledged(acknowledgement);
      case Begin _ -> {
        if (holder == null) { // it can arrive after the term is won
          heirs.add(to);
        }
        waiting.remove(to);
        log.count(Figure.BACKUPS);
      }
      default -> {}
    }
  }

  private void entryReceived(LogEntry entry) {
    if (entry instanceof OutputProduced output) {
      if (output.kind() == OutputKind.DISK) {
        disk.entryReceived(output);
      } else {
        outputs.entryReceived();
      }
    }
  }

  private void logMessage(String what, Message message) {
    long mark = message instanceof Batch batch ? batch.horizon() : 0;
    log.add(what, mark, () -> text(message));
  }

  private static String text(Message message) {
    if (message instanceof Batch batch) {
      return String.format(
          "batch of %d from %s, horizon %d, released %s, ticks %d",
          batch.entryCount(),
          batch.first(),
          batch.horizon(),
          batch.releasedEnd(),
          batch.guestTicks());
    }
    if (message instanceof Acknowledgement ack) {
      return String.format(
          "acknowledgement to %s, executed %d", ack.receivedEnd(), ack.executedCount());
    }
    return message.toString();
  }

  void channelClosed(Role by, String reason) {
    log.add(by, "closes the channel:", reason);
    if (by != live) {
      backupReceives = false;
    }
  }

  // ---- takeover --------------------------------------------------------------------------------

  /** A claim can win after its replica has died, and even after a new one has taken its place. */
  void termWon(SimHost host) {
    Role role = host.role;
    log.add(role, "wins the next term", "");
    holder = role;
    heirs.clear();
    if (host.isPresent()) {
      heirs.add(role);
    }
    isProtected &= role != live;
    handedOver &= role != live;
  }

  void milestone(Role role, Milestone milestone, HaltCause haltCause) {
    log.add(
        role + " reports", milestone.kind().ordinal(), milestone.kind() + " " + milestone.detail());
    switch (milestone.kind()) {
      case LIVE -> wentLive(role);
      case DISK_REQUESTS_REISSUED -> log.count(Figure.REISSUED);
      case POWERED_OFF -> stopped.add(role);
      case HALTED -> {
        stopped.add(role);
        if (!paired) {
          heirs.clear(); // the operator has to start the machine again
        }
        if (haltCause == HaltCause.DIVERGED) {
          diverged(role, milestone.detail());
        }
      }
      default -> {}
    }
  }

  private void wentLive(Role role) {
    Violation.unless(
        holder == role,
        "a replica goes live only after it has won the next term",
        () -> role + " went live, but the term belongs to " + holder);
    if (role == live) {
      return;
    }
    oldPrimary = live;
    live = role;
    log.count(Figure.TAKEOVERS);
    outputs.takenOver();
    isProtected = false;
    inLockstep = false;
    buffers.takenOver();
    if (disk != null) {
      disk.takenOver(role, handedOver);
    }
  }

  /** A shared disk that the backup reads itself excuses two kinds of divergence. */
  private void diverged(Role role, String reason) {
    boolean readsItself = disk != null && disk.backupReads();
    lostWithItsDisk = readsItself && holder == role && disk.backupLacksData();
    // An unprotected primary does not wait for the backup, so the backup reads newer data than the
    // log describes. It has lost the claim and must halt anyway.
    boolean readTooLate = readsItself && role != live && holder == live;
    Violation.unless(
        lostWithItsDisk || readTooLate, "replicas never diverge", () -> role + ": " + reason);
  }

  // ---- outputs and state -----------------------------------------------------------------------

  void outputReleased(Role role, Output output) {
    SimGuest.Stamp stamp = OutputChecker.stampOf(output);
    log.add(role + " releases", stamp.index(), () -> output.kind() + " " + stamp);
    Violation.unless(
        role == live || role == oldPrimary,
        "at most one replica is live",
        () -> role + " released an output while " + live + " is live");
    if (role == live) {
      outputs.released(role, output, isProtectedPrimary(role));
    } else {
      outputs.releasedLate(role, output);
    }
    buffers.released(role, output.data().length);
    if (disk != null) {
      disk.outputReleased(role, output);
    }
  }

  void diskRequestSent(Role role, DiskRequest request) {
    disk.requestSent(role, request);
    if (request.operation().changesDisk()) {
      buffers.released(role, request.toBytes().length);
    }
  }

  void turnEnded(Role role, SimMachine machine) {
    buffers.turnEnded(role, machine);
    if (inLockstep) {
      compareDigests(role, machine);
    }
  }

  private void compareDigests(Role role, SimMachine machine) {
    Point point = new Point(machine.count(), machine.eventsApplied());
    StateDigest digest = machine.digest(true);
    StateDigest other = digests.get(role.other()).remove(point);
    if (other == null) {
      digests.get(role).put(point, digest);
      return;
    }
    log.count(Figure.DIGESTS_COMPARED);
    Violation.unless(
        digest.equals(other),
        "replicas have the same state at the same instruction count",
        () -> "at " + machine.count() + ": " + role + " has " + digest + ", the other " + other);
  }
}
