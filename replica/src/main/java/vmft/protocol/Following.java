package vmft.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.log.EntryDecoder;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.MalformedDataException;
import vmft.protocol.FailureDetector.Signal;
import vmft.replay.DivergenceException;

/** Receives and acknowledges the log. */
abstract sealed class Following extends WithPrimary permits Joining, Backup {
  boolean acknowledgeAtOnce;
  long lastAcknowledgementAt;

  /** The last acknowledgement, while the next one would repeat it; otherwise null. */
  private Acknowledgement unchanged;

  Following(
      FollowerProtocol follower, ReplicaState name, Partner primary, long lastAcknowledgementAt) {
    super(follower, name, primary);
    this.lastAcknowledgementAt = lastAcknowledgementAt;
  }

  /** Whether the primary is no longer needed. */
  boolean primaryIsDone() {
    return false;
  }

  @Override
  public void onMessage(Message message, long now) {
    if (message instanceof Batch batch) {
      onBatch(batch, now);
    } else {
      suspect("the primary sent an unexpected " + message.getClass().getSimpleName());
    }
  }

  private void onBatch(Batch batch, long now) {
    primary.onMessage(Signal.LOG_TRAFFIC, now, now);
    if (!batch.first().equals(follower.log.receivedEnd())
        || batch.horizon() < follower.log.horizon()) {
      suspect(
          String.format(
              "batch out of order: expected entry %s and a horizon of at least %d, found %s and %d",
              follower.log.receivedEnd(), follower.log.horizon(), batch.first(), batch.horizon()));
      return;
    }
    try {
      receive(decode(batch), batch.horizon());
    } catch (MalformedDataException e) {
      suspect("malformed batch: " + e.getMessage());
      return;
    } catch (DivergenceException e) {
      follower.onDivergence(e.getMessage());
      return;
    }
    follower.receivedLogBytes += batch.entries().length;
    follower.newestTicks = batch.guestTicks();
    follower.newestTicksAt = now;
    follower.lag.onHorizon(batch.horizon(), now);
    follower.discardReleased(batch.releasedEnd());
    if (!hasState() && follower.log.waitingBytes() > shared.settings().log().maxWaitingBytes()) {
      follower.halt(
          HaltCause.FAULT,
          "the log grew too long before the machine's state had arrived; use a faster network");
    }
  }

  private static List<LogEntry> decode(Batch batch) throws MalformedDataException {
    List<LogEntry> entries = new ArrayList<>(Math.min(batch.entryCount(), 4096));
    EntryDecoder decoder = new EntryDecoder(batch.entries());
    while (decoder.hasNext()) {
      entries.add(decoder.next());
    }
    if (entries.size() != batch.entryCount()) {
      throw new MalformedDataException(
          "expected " + batch.entryCount() + " entries, found " + entries.size());
    }
    return entries;
  }

  /** Receives the whole batch or nothing of it. */
  private void receive(List<LogEntry> entries, long horizon) throws MalformedDataException {
    for (LogEntry entry : entries) {
      if (entry.count() < follower.log.horizon() || entry.count() > horizon) {
        throw new MalformedDataException(
            String.format(
                "expected counts of %d to %d, found %s", follower.log.horizon(), horizon, entry));
      }
    }
    for (LogEntry entry : entries) {
      acknowledgeAtOnce |=
          follower.storedEnd == null
              && (entry instanceof OutputProduced || entry instanceof PoweredOff);
      follower.log.receive(entry);
      follower.trace.accept(entry);
    }
    follower.log.extendHorizon(horizon);
  }

  @Override
  public void onChannelClosed(String reason) {
    if (!primaryIsDone()) {
      suspect("logging channel closed: " + reason);
    }
  }

  @Override
  void onTick(long now, long count) {
    if (follower.receiveBufferFull()) {
      primary.onSignal(Signal.LOG_TRAFFIC, now); // silent because this replica does not read
    }
    if (!primaryIsDone()) {
      follower.onSuspicion(primary.suspicion(now));
    }
    if (follower.current == this) {
      if (unchanged != null
          && !(hasReplayed(count) && unchanged.equals(acknowledgement(now, count)))) {
        unchanged = null;
      }
      if (acknowledgeAtOnce || now >= keepAliveAt()) {
        acknowledge(now, hasState() ? count : 0);
      }
      primary.heartbeatIfDue(now).ifPresent(beat -> follower.act(new Action.SendHeartbeat(beat)));
    }
  }

  private void acknowledge(long now, long count) {
    Acknowledgement next = acknowledgement(now, count);
    follower.act(new Action.Send(next));
    unchanged = hasReplayed(count) ? next : null;
    acknowledgeAtOnce = false;
    lastAcknowledgementAt = now;
  }

  private boolean hasReplayed(long count) {
    return name == ReplicaState.BACKUP && count >= follower.log.horizon();
  }

  private Acknowledgement acknowledgement(long now, long count) {
    return new Acknowledgement(
        follower.log.receivedEnd(),
        count,
        follower.networkConnected(),
        obstacle().wireText(),
        (int) TimeUnit.NANOSECONDS.toMillis(shared.patience().limit(now)),
        Objects.requireNonNullElse(follower.storedEnd, follower.log.receivedEnd()));
  }

  final Obstacle obstacle() {
    if (!hasState()) {
      return Obstacle.STATE_INCOMPLETE;
    }
    if (!follower.diskReachable()) {
      return Obstacle.DISK_UNREACHABLE;
    }
    if (!follower.diskComplete) {
      return Obstacle.DISK_INCOMPLETE;
    }
    if (!follower.storeIsSound && name == ReplicaState.JOINING) {
      return Obstacle.STORE_INCOMPLETE;
    }
    return shared.arbiter().answers() ? Obstacle.NONE : Obstacle.ARBITER_UNREACHABLE;
  }

  private long keepAliveAt() {
    ProtocolSettings.Log log = shared.settings().log();
    return lastAcknowledgementAt
        + (unchanged == null ? log.keepAliveInterval() : log.idleInterval()).toNanos();
  }

  @Override
  long nextDeadline() {
    long next = primaryIsDone() ? primary.nextHeartbeatAt() : primary.nextDeadline();
    return unchanged != null && shared.settings().hasRareKeepAlives()
        ? next
        : Math.min(next, keepAliveAt());
  }
}
