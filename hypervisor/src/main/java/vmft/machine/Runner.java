package vmft.machine;

import java.nio.ByteBuffer;
import vmft.device.Finisher;
import vmft.device.StateWriter;
import vmft.device.virtio.RemoteDisks;
import vmft.engine.CpuEngine;
import vmft.engine.StopReason;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;

/**
 * Advances a {@link Machine}: runs its harts, applies events, and services its devices at each
 * stop. It knows whether the machine is on, and the counts at which devices are due.
 */
final class Runner {
  /**
   * How long the UART collects bytes, in instructions: some microseconds. A kernel writes a line
   * character by character, and each output needs a log entry and an acknowledgement.
   */
  private static final long UART_DELAY = 20_000;

  /**
   * How long the guest runs, in instructions, before its devices continue work that is too much for
   * one stop.
   */
  private static final long WORK_DISTANCE = 20_000;

  private final Board<?> board;
  private final Devices devices;
  private final Harts<?> harts;
  private final CpuEngine<?> engine;
  private final Edits edits;
  private final ChangedRam changedRam;

  /** Whether a reset starts the guest again, rather than switching the machine off. */
  private final boolean restarts;

  /** See {@link Machine#onBoot}. */
  Runnable onBoot = () -> {};

  /** Whether a debugger has stopped the hart within a run, where devices are not serviced. */
  private boolean observed;

  /**
   * The count at which the UART sends what it has collected; {@link Long#MAX_VALUE} for nothing.
   */
  private long uartSendsAt = Long.MAX_VALUE;

  /**
   * The count at which devices do work that they have postponed; {@link Long#MAX_VALUE} for none.
   * They do it after all events of that count and before the guest runs on, so the machine may
   * stand there until the host has the data.
   */
  private long worksAt = Long.MAX_VALUE;

  /** The count at which {@link Command#STEP} ends the next run; {@link Long#MAX_VALUE} for none. */
  private long stepEnd = Long.MAX_VALUE;

  /**
   * Whether power-on or a checkpoint is the last thing that has happened, here or before this was
   * restored.
   */
  private boolean atCheckpoint;

  private boolean poweredOff;
  private boolean dead;
  private int exitCode;

  Runner(Board<?> board, Edits edits, ChangedRam changedRam, boolean restarts) {
    this.board = board;
    this.edits = edits;
    this.changedRam = changedRam;
    this.restarts = restarts;
    devices = board.devices();
    harts = board.harts();
    engine = harts.engine;
  }

  void powerOn(long epochNanos) {
    board.clock().powerOn(epochNanos);
    atCheckpoint = true;
  }

  private long count() {
    return engine.count();
  }

  boolean waiting() {
    return worksAt == Long.MAX_VALUE && harts.areWaiting();
  }

  boolean poweredOff() {
    return poweredOff;
  }

  boolean dead() {
    return dead;
  }

  int exitCode() {
    return exitCode;
  }

  boolean observed() {
    return observed;
  }

  boolean atCheckpoint() {
    return atCheckpoint;
  }

  /** See {@link Machine#run}. */
  StopReason run(long limit) {
    Invariants.check(!poweredOff, "machine: expected to be on when it is run, found powered off");
    if (waiting()) {
      return StopReason.WAIT_FOR_INTERRUPT;
    }
    if (count() >= limit && !observed) {
      return StopReason.LIMIT;
    }
    boolean works = count() >= worksAt && !observed;
    if (works && !devices.preparePostponed()) {
      return StopReason.ATTENTION;
    }
    atCheckpoint = false;
    StopReason reason = works ? workAndRun(limit) : runHarts(limit);
    observed = reason == StopReason.DEBUGGER;
    if (observed) {
      return reason;
    }
    stepEnd = reason == StopReason.REQUESTED ? stepEnd : Long.MAX_VALUE;
    if (reason == StopReason.DEAD) {
      dead = true;
      poweredOff = true;
      exitCode = 1;
    }
    settle();
    boolean calls = reason == StopReason.FIRMWARE_CALL || reason == StopReason.HOST_CALL;
    if (calls) {
      board.answerCall(reason);
      settle();
    }
    if (!poweredOff) { // a crash is that of the present hart
      harts.chooseNext();
    }
    if (calls) {
      return waiting() ? StopReason.WAIT_FOR_INTERRUPT : StopReason.ATTENTION;
    }
    return reason == StopReason.LIMIT && count() < limit ? StopReason.ATTENTION : reason;
  }

  /** Runs the harts until the limit, or until a device, a step or an edit is due. */
  private StopReason runHarts(long limit) {
    if (stepEnd != Long.MAX_VALUE) {
      return harts.runExactly(stepEnd, stepEnd);
    }
    long devicesAt = Math.min(Math.min(uartSendsAt, worksAt), devices.net.pollsAt());
    long usual = Math.min(limit, devicesAt);
    long end = edits.stopsAt();
    long near = end - engine.longestBlock();
    return count() < near
        ? harts.run(Math.min(usual, near))
        : harts.runExactly(Math.min(usual, Math.min(harts.turnEnd(), end)), end);
  }

  /**
   * Lets devices do postponed work and a hart retire at least one instruction, because no event may
   * take effect between the two: a replay applies all events of a count first.
   */
  private StopReason workAndRun(long limit) {
    devices.servicePostponed();
    board.updateInterrupts();
    harts.chooseNext();
    long start = count();
    worksAt = devices.hasPostponed() ? start + WORK_DISTANCE : Long.MAX_VALUE;
    StopReason reason = runHarts(limit);
    while (reason == StopReason.REQUESTED && count() == start) {
      reason = runHarts(start + 1); // the stop is still due, at the next possible place
    }
    return reason;
  }

  /** Does everything that had to wait for the harts to stop. */
  private void settle() {
    devices.service();
    Finisher.Request request = devices.finisher.takeRequest();
    switch (request.kind()) {
      case POWER_OFF -> {
        poweredOff = true;
        exitCode = request.exitCode();
      }
      case RESET -> reset();
      case NEXT_KERNEL -> bootAgain();
      case NONE -> {}
    }
    settleUart();
    devices.net.poll(count(), harts.areSuspended() || poweredOff);
    schedulePostponed();
    board.updateInterrupts();
  }

  /**
   * Sets {@link #worksAt}. Work starts where it is requested, and continues later or when the guest
   * has nothing to do.
   */
  private void schedulePostponed() {
    if (!devices.hasPostponed()) {
      worksAt = Long.MAX_VALUE;
    } else if (worksAt == Long.MAX_VALUE || harts.areSuspended() || atCheckpoint) {
      worksAt = count();
    }
  }

  /**
   * Lets the UART send its bytes if they are due. That depends only on the guest, so that both
   * replicas produce the same outputs at the same counts.
   */
  private void settleUart() {
    if (harts.areSuspended() || poweredOff || count() >= uartSendsAt) {
      devices.uart.send();
    }
    if (!devices.uart.isSending()) {
      uartSendsAt = Long.MAX_VALUE;
    } else if (uartSendsAt == Long.MAX_VALUE) {
      uartSendsAt = count() + UART_DELAY;
    }
  }

  private void reset() {
    if (!restarts) {
      poweredOff = true;
    } else {
      bootAgain();
    }
  }

  private void bootAgain() {
    board.reset();
    clearMemory();
    board.boot();
    onBoot.run();
  }

  void clearMemory() {
    engine.clearMemory();
    changedRam.clear();
  }

  /** See {@link Machine#apply}. */
  void apply(LogEntry.Event event) {
    if (event.count() != count()) {
      throw new IllegalStateException(
          "event: expected count " + count() + ", found " + event.count());
    }
    if (LogEntry.isRevival(event)) {
      if (!dead) {
        throw new IllegalStateException("event: expected a guest that has crashed");
      }
      switchOn();
    } else if (poweredOff) {
      throw new IllegalStateException("event: expected a machine that is on, found powered off");
    }
    atCheckpoint = false;
    switch (event) {
      case LogEntry.TimerExpired _ -> board.expireTimers();
      case LogEntry.WallClockSet set -> board.clock().setEpoch(set.epochNanos());
      case LogEntry.ConsoleInput input -> devices.consoleInput.receive(input.value());
      case LogEntry.FrameReceived received ->
          devices.net.receive(received.frame(), received.segmentBytes());
      case LogEntry.RandomBytes random -> devices.rng.supply(random.bytes());
      case LogEntry.DiskData data ->
          remoteDisk().receiveData(data.request(), data.offset(), data.bytes());
      case LogEntry.DiskDone done -> remoteDisk().complete(done.request(), done.ok());
      case LogEntry.Edit edit -> edits.apply(edit);
      case LogEntry.Control control -> {
        stepEnd = Long.MAX_VALUE;
        switch (control.command()) {
          case POWER_OFF -> poweredOff = true;
          case RESET, REVIVE -> reset();
          case POWER_BUTTON -> board.pressPowerButton();
          case CHECKPOINT -> engine.dropCaches();
          case NEXT_HART -> harts.endTurn();
          case STEP -> stepEnd = count() + 1;
        }
        atCheckpoint = control.command() == Command.CHECKPOINT;
      }
    }
    settle();
    harts.chooseNext();
  }

  private RemoteDisks remoteDisk() {
    return devices.remoteDisk.orElseThrow(
        () -> new IllegalStateException("disk: expected a remote disk, found none"));
  }

  private void switchOn() {
    poweredOff = false;
    dead = false;
    exitCode = 0;
  }

  // The runner's part of snapshots and checkpoints

  void saveForSnapshot(StateWriter out) {
    out.putLong(uartSendsAt);
  }

  void restoreFromSnapshot(ByteBuffer in) {
    uartSendsAt = in.getLong();
  }

  /** Completes {@link #restoreFromSnapshot}, once harts and devices have their state. */
  void onSnapshotRestored() {
    if (uartSendsAt <= count()) {
      throw new IllegalArgumentException("expected a UART that sends later");
    }
    atCheckpoint = true;
    schedulePostponed();
  }

  void saveForCheckpoint(StateWriter out) {
    out.putBoolean(atCheckpoint).putLong(uartSendsAt).putLong(worksAt).putLong(stepEnd);
  }

  /** Returns to a checkpoint, at which the machine was on and between two runs. */
  void restoreFromCheckpoint(ByteBuffer in) {
    atCheckpoint = in.get() != 0;
    uartSendsAt = in.getLong();
    worksAt = in.getLong();
    stepEnd = in.getLong();
    observed = false;
    switchOn();
  }
}
