package vmft.run;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.event.Event;
import vmft.event.EventSink;
import vmft.machine.Machine;
import vmft.protocol.HaltCause;
import vmft.protocol.ReplicaState;
import vmft.replica.Facts;
import vmft.replica.Milestone;
import vmft.replica.ReplicaStatus;
import vmft.replica.runtime.RunningReplica;

/**
 * Tells the user whether the machine is protected, in one line for each change. Programs get every
 * milestone and regular samples of the status instead.
 */
public final class ReplicaWatch implements Consumer<Milestone>, AutoCloseable {
  private static final long SAMPLE_MILLIS = 200;
  private static final long CLOSE_MILLIS = 1_000;

  private final EventSink events;
  private final boolean forPrograms;
  private final boolean verbose;

  /**
   * The most lines that may wait, which is more than a machine reports in hours. What a stuck
   * terminal cannot take is dropped.
   */
  private static final int MAX_WAITING = 1000;

  /** Reports everything, so that neither guest nor takeover ever waits for the terminal. */
  private final ScheduledThreadPoolExecutor reporter =
      new ScheduledThreadPoolExecutor(1, Daemon.threads("status"), new DiscardPolicy());

  private boolean wasProtected;

  /** Whether the machine has lost its backup since the user last read how to protect it. */
  private boolean lostBackup;

  private volatile Supplier<String> protectionCommand =
      () -> Program.named("./vmft status says how");

  private boolean reportedNoVerdict;

  /** When the primary was last heard; 0 in a replica that did not suspect its primary. */
  private long lastMessageNanos;

  /** Bounds the list: a backup reports each unanswered claim. */
  private static final int MAX_STEPS = 50;

  /** What has happened since the last message of a silent primary; empty if none was. */
  private final List<Event> steps = new ArrayList<>();

  private volatile List<Event> takeover;

  /**
   * @param verbose whether people see every step of a failover
   */
  public ReplicaWatch(EventSink events, boolean forPrograms, boolean verbose) {
    this.events = events;
    this.forPrograms = forPrograms;
    this.verbose = verbose;
    reporter.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public void accept(Milestone milestone) {
    inBackground(() -> report(milestone));
  }

  /** Takes events from threads that must not wait for the terminal. */
  EventSink sink() {
    return event -> {
      if (reporter.isShutdown()) {
        events.accept(event);
      } else {
        inBackground(() -> events.accept(event));
      }
    };
  }

  private void inBackground(Runnable report) {
    if (reporter.getQueue().size() < MAX_WAITING) {
      reporter.execute(report);
    }
  }

  private void report(Milestone milestone) {
    if (forPrograms || verbose) {
      events.accept(Event.of(milestone));
    }
    follow(milestone);
    switch (milestone.kind()) {
      case HANDING_OVER -> say("Handing over to the backup: " + milestone.detail() + ".");
      case LAST_MESSAGE -> lastMessageNanos = milestone.nanos();
      case CLAIM_UNANSWERED -> reportNoVerdict();
      case LIVE -> {
        lostBackup = milestone.facts().topic() != Facts.Topic.BACKUP_KEPT;
        if (lostBackup) {
          reportOnlyCopy(milestone.nanos());
        } else {
          say(
              "%s with one backup: %s."
                  .formatted(
                      lastMessageNanos == 0 ? "CONTINUED" : "TAKEN OVER", milestone.detail()));
        }
        lastMessageNanos = 0; // the next loss is that of a backup
      }
      case CLIENTS_WAIT ->
          say(
              "PAUSED: clients wait, because "
                  + milestone.detail()
                  + Program.named(". To continue without it: ./vmft unprotect NAME"));
      case CLIENTS_SERVED -> say("CONTINUED: clients get answers again.");
      case DEVICE_STOPPED, FRAME_DROPPED -> say(milestone.detail());
      case JOIN_FAILED ->
          say("Still NOT PROTECTED: the new backup could not join: " + milestone.detail());
      default -> {}
    }
  }

  private void follow(Milestone milestone) {
    boolean begins = milestone.kind() == Milestone.Kind.LAST_MESSAGE;
    boolean ends = milestone.kind() == Milestone.Kind.LIVE;
    if ((begins || !steps.isEmpty()) && takeover == null && (ends || steps.size() < MAX_STEPS)) {
      steps.add(Event.of(milestone));
      takeover = ends ? List.copyOf(steps) : null;
    }
  }

  /** The steps by which this replica took its machine over; null if it did not. */
  List<Event> takeover() {
    return takeover;
  }

  private void reportNoVerdict() {
    if (!reportedNoVerdict) {
      reportedNoVerdict = true;
      say(
          "PAUSED: the other replica is silent, and the arbiter does not answer. The machine"
              + " continues when it does. Retrying.");
    }
  }

  private void reportOnlyCopy(long nanos) {
    say(
        lastMessageNanos == 0
            ? "NOT PROTECTED: the backup is gone. This is now the only copy."
            : String.format(
                Locale.ROOT,
                "TAKEN OVER after %.1f s. This is now the only copy: NOT PROTECTED.",
                (nanos - lastMessageNanos) / 1e9));
  }

  private void say(String line) {
    if (!forPrograms) {
      events.note(line);
    }
  }

  /**
   * @param command what to type for a new backup
   */
  void protectWith(Supplier<String> command) {
    protectionCommand = command;
  }

  /**
   * Reports until the machine is off or the replica has halted.
   *
   * @return the final status
   */
  ReplicaStatus awaitEnd(RunningReplica replica) throws InterruptedException {
    Runnable sample = () -> sample(replica);
    if (forPrograms) {
      var _ =
          reporter.scheduleAtFixedRate(sample, SAMPLE_MILLIS, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
    } else {
      // Not at once, because a takeover needs the processors first.
      replica.onChange(() -> {
        var _ = reporter.schedule(sample, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
      });
      inBackground(sample);
    }
    ReplicaStatus end = replica.awaitEnd();
    reporter.execute(sample);
    close();
    return end;
  }

  private void sample(RunningReplica replica) {
    ReplicaStatus status = replica.status();
    events.accept(Event.status(status, replica.channelBytes(), replica.channelBytesSent()));
    if (status.isProtected() && !wasProtected) {
      say("PROTECTED: primary and backup are in step.");
    }
    if (status.state() == ReplicaState.UNPROTECTED && lostBackup) {
      lostBackup = false;
      say("To protect it again: " + protectionCommand.get());
    }
    wasProtected = status.isProtected();
  }

  /**
   * Explains why a replica has halted, or why its guest has died.
   *
   * @param mayBeBootedAnew whether other hosts boot the machine again when its replicas are silent
   */
  static void reportEnd(
      ReplicaStatus end, Machine machine, boolean mayBeBootedAnew, EventSink events) {
    if (end.state() != ReplicaState.HALTED) {
      reportPowerOff(machine, events);
      return;
    }
    String reason = end.reason();
    if (end.haltCause() == HaltCause.DIVERGED) {
      throw new VmftException(Failure.DIVERGED, reason);
    }
    if (end.count() == 0) { // the guest starts once the replicas have paired
      throw new VmftException(Failure.UNREACHABLE, reason);
    }
    String explanation =
        switch (end.haltCause()) {
          case PRIMARY_STAYS_LIVE ->
              "the primary is still running the machine, so this backup shut itself down."
                  + (end.roster().heir().isEmpty() ? " The machine is NOT PROTECTED." : "");
          case REPLACED ->
              mayBeBootedAnew
                  ? "another replica runs the machine, so this copy shut itself down."
                  : "the backup has taken over, so this copy shut itself down. This is expected; no data is lost.";
          default -> reason;
        };
    events.note("STOPPED: " + explanation);
  }

  /** Explains the death of a guest that crashed; says nothing if it powered off. */
  static void reportPowerOff(Machine machine, EventSink events) {
    if (machine.dead()) {
      events.note("The guest is dead: " + machine.stopDetail());
      machine.registerDump().forEach(line -> events.note("  " + line));
    }
  }

  /** Returns when everything so far has been reported. */
  @Override
  public void close() {
    reporter.shutdown();
    try {
      reporter.awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
