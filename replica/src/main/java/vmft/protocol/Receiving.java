package vmft.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.log.EntryDecoder;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.MalformedDataException;
import vmft.replay.DivergenceException;

/** Takes batches of the log, from the primary or from the other backup. */
abstract sealed class Receiving extends WithPrimary permits Following, Levelling {
  boolean acknowledgeAtOnce;

  Receiving(FollowerProtocol follower, ReplicaState name, Partner primary) {
    super(follower, name, primary);
  }

  final void onBatch(Batch batch, long now) {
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
    follower.tail.add(batch);
    // The other backup passes on old batches, which must not set the guest's clock back.
    if (this instanceof Following || batch.guestTicks() > follower.ticksAt(now)) {
      follower.newestTicks = batch.guestTicks();
      follower.newestTicksAt = now;
    }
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

  final Acknowledgement acknowledgement(long now, long count) {
    return new Acknowledgement(
        follower.log.receivedEnd(),
        count,
        follower.contact(),
        obstacle().wireText(),
        (int) TimeUnit.NANOSECONDS.toMillis(primary.silenceLimit(now)),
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
}
