package vmft.protocol;

import java.util.function.ToLongFunction;
import vmft.channel.ReplicaId;

/** What a live replica reports about itself and its backups. */
public final class LiveFigures {
  private final LiveProtocol live;

  /** See {@link Roster.Second#OTHER_RELEASE}. */
  private boolean metOtherRelease;

  /** See {@link Roster}. */
  private String slowHost = "";

  LiveFigures(LiveProtocol live) {
    this.live = live;
  }

  void onSecondJoins(boolean isOtherRelease) {
    metOtherRelease = isOtherRelease;
  }

  void onPartnersChanged() {
    metOtherRelease = false;
  }

  /** A backup leaves by a planned change. */
  void onDismissed(Roster.Entry backup) {
    slowHost = backup.pace() == Roster.Pace.SLOW ? backup.host() : slowHost;
  }

  public int heldOutputs() {
    return live.shared.outputs().heldCount();
  }

  /** Why clients get no answers, in one line; null if nothing keeps them waiting. */
  public String clientsWait(long now) {
    String reason = null;
    if (live.current() instanceof Primary && live.shared.outputs().heldCount() > 0) {
      for (BackupLink backup : live.backups) {
        reason =
            reason != null
                ? reason
                : backup.reasonForDelay(live.shared.outputs().waitsForReplay(), now);
      }
    }
    return reason;
  }

  public Roster roster() {
    Roster.Second second = metOtherRelease ? Roster.Second.OTHER_RELEASE : Roster.Second.POSSIBLE;
    boolean named = live.self.id().isNamed() && live.allChannels(ReplicaId::isNamed);
    return new Roster(
        live.self.id().text(),
        "",
        live.backups.entries(),
        live.isJoining(),
        named ? second : Roster.Second.UNSUPPORTED,
        slowHost,
        live.shared.patience().lastSuspect());
  }

  /**
   * Why the machine would not survive the loss of its host, although it has a backup; one line, or
   * null if it would.
   */
  public String weakness() {
    if (!(live.current() instanceof Primary primary)) {
      return null;
    }
    if (!live.backups.any(it -> it.obstacle() == Obstacle.NONE)) {
      return primary.best().obstacle().text();
    }
    return live.shared.arbiter().answers() ? null : "the arbiter has no majority";
  }

  /** The longest silence limit of all replicas; 0 unless the machine is protected. */
  public long silenceLimitNanos(long now) {
    return live.current() instanceof Primary ? live.backups.max(it -> it.silenceLimit(now)) : 0;
  }

  /** Packed bytes of all log entries sent, without framing. */
  public long sentLogBytes() {
    return live.log.sentBytes();
  }

  public long sentBatches() {
    return live.log.sentBatches();
  }

  /** Packed bytes of log entries that the backup has not acknowledged. */
  public long unacknowledgedBytes() {
    return Math.max(
        live.backups.max(BackupLink::unacknowledgedBytes),
        live.copying().map(BackupLink::unacknowledgedBytes).orElse(0L));
  }

  /** Upper bound of the backup's lag, in nanoseconds. */
  public long lagNanos(long now) {
    return worst(it -> it.lag(now));
  }

  /** How long outputs were held lately, in nanoseconds: until their log was acknowledged. */
  public long holdNanos() {
    return worst(BackupLink::acknowledgedAfter);
  }

  /**
   * Returns the worst figure of the backups that protect the machine, or else of the one that joins
   * it.
   */
  private long worst(ToLongFunction<BackupLink> figure) {
    return live.current() instanceof Primary
        ? live.backups.max(figure)
        : live.copying().map(figure::applyAsLong).orElse(0L);
  }
}
