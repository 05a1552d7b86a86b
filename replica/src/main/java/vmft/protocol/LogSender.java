package vmft.protocol;

import java.util.Optional;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.log.LogPosition;

/** Sends a live replica's log to its backups and to the {@link Newcomer}. */
final class LogSender {
  private final LiveProtocol live;
  private long sentBytes;
  private long sentBatches;

  LogSender(LiveProtocol live) {
    this.live = live;
  }

  /**
   * Sends a batch if one is due.
   *
   * @param all whether the backup needs the whole log now
   */
  void send(BackupLink backup, long now, long count, GuestMotion guest, boolean all) {
    LogPosition released = live.shared.outputs().releasedEnd();
    if (guest != GuestMotion.STANDS) {
      backup.onGuestRan();
    }
    backup.schedule().onProgress(count, released);
    boolean sends = all || backup.schedule().isDue(now, count, guest);
    backup.schedule().onDecided(guest, sends);
    if (sends) {
      Batch batch = backup.takeBatch(now, count, released, endOfOtherThan(backup));
      sentBytes += batch.entries().length;
      sentBatches++;
      live.act(new Action.Send(backup.id(), batch));
    }
  }

  /** A backup keeps the log from there on, in case the other one needs it after a takeover. */
  private LogPosition endOfOtherThan(BackupLink backup) {
    return live.backups
        .first(it -> it != backup)
        .or(() -> live.copying().filter(it -> it != backup))
        .map(BackupLink::acknowledgedEnd)
        .orElse(live.logEnd());
  }

  /** Takes a backup's answer to the log, and returns what is wrong with it. */
  static Optional<String> receive(BackupLink backup, Message message, long now) {
    if (!(message instanceof Acknowledgement ack)) {
      return Optional.of("the backup sent an unexpected " + message.getClass().getSimpleName());
    }
    return backup.acknowledge(ack, now)
        ? Optional.empty()
        : Optional.of(
            "the backup acknowledged %s entries of %s sent"
                .formatted(ack.receivedEnd(), backup.sentEnd()));
  }

  long sentBatches() {
    return sentBatches;
  }

  long sentBytes() {
    return sentBytes;
  }
}
