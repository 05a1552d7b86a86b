package vmft.protocol;

import vmft.channel.Message;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.Welcome;
import vmft.channel.Peer;
import vmft.core.TimeLimit;
import vmft.core.Version;
import vmft.log.LogPosition;

/**
 * A backup that receives the machine's state. It can claim nothing yet, so no output waits for it,
 * and a failure only ends the attempt. It may join beside a backup, and outlasts the loss of that
 * one.
 */
final class Newcomer {
  /**
   * How long a new backup may lack something that it needs for a takeover. On a very busy host its
   * first question to the arbiter takes many seconds.
   */
  private static final long JOIN_TIMEOUT = TimeLimit.ofSeconds(30).toNanos();

  final BackupLink backup;
  private final LiveProtocol live;
  private final Shared shared;

  /**
   * Whether the machine has adopted the arbiter that this backup names. Only one without a backup
   * does.
   */
  private final boolean choseArbiter;

  /** Where its log begins. */
  private LogPosition start = LogPosition.START;

  /** Whether the guest is paused, so that a newer release can continue it. */
  private boolean guestRests;

  private long handOverDeadline;

  /** Applies once the backup protects the machine, so that a failed join changes nothing. */
  private long backupsCap;

  /** Greets the backup. */
  Newcomer(LiveProtocol live, Peer peer, boolean takesOver) {
    this.live = live;
    this.shared = live.shared;
    this.backup = live.linkTo(peer, takesOver);
    this.choseArbiter = live.backups.size() == 0;
    long silence = shared.patience().with(peer).longestSilence(live.now());
    send(
        new Hello(
            live.identity(),
            silence,
            shared.arbiter().servers(),
            takesOver,
            shared.patience().cap(),
            live.self));
  }

  void send(Message message) {
    live.act(new Action.Send(backup.id(), message));
  }

  void onSnapshotTaken(Snapshot snapshot, long now) {
    start = snapshot.logEnd();
    backup.onSnapshotTaken(start, snapshot.count(), now);
    send(snapshot);
  }

  void onMessage(Message message, long now) {
    if (backup.isPaired()) {
      LogSender.receive(backup, message, now).ifPresent(this::fail);
    } else if (message instanceof Welcome welcome && !welcome.knowsWallClock()) {
      fail(Version.refusal("the backup runs release 1.2 or earlier"));
    } else if (message instanceof Welcome welcome) {
      backupsCap = welcome.silenceCap();
      backup.onWelcome(welcome);
      live.act(new Action.TakeSnapshot(false));
    } else if (message instanceof Refusal refusal) {
      fail("the backup refused to pair: " + refusal.reason());
    } else {
      String found = message.getClass().getSimpleName();
      fail("expected Welcome or Refusal from the backup, found " + found);
    }
  }

  void fail(String why) {
    send(new Refusal(why));
    live.act(new Action.CloseChannel(backup.id(), why));
    live.onJoinFailed(why, choseArbiter);
  }

  void onTick(long now) {
    if (backup.isPaired()) {
      backup.onTurn(now);
      backup.suspicion(now).ifPresent(it -> fail(it.toString()));
    } else if (backup.pairingTimedOut(now)) {
      fail("the backup has not answered for 30 s; is a backup running there, and its host alive?");
    }
    if (live.isJoining()) {
      giveUpIfJoinFails(now);
    }
  }

  private void giveUpIfJoinFails(long now) {
    if (backup.isFull()) {
      fail("the new backup cannot keep up with the log; is its host or the network too slow?");
    } else if (shared.arbiter().silence(now) >= JOIN_TIMEOUT) {
      fail(shared.arbiter().describeSilence());
    } else if (backup.isLate(JOIN_TIMEOUT, now) && !guestRests) {
      fail(
          reachesClients()
              ? "the guest's memory or disk changes faster than the newer release can copy it"
              : "the newer release does not reach the clients' network");
    } else if (backup.isStuck() || backup.isUselessFor(JOIN_TIMEOUT, now)) {
      fail("the new backup could not take over: " + backup.obstacle().text());
    } else if (guestRests && now >= handOverDeadline) {
      fail(HandingOver.NOT_TAKEN_OVER);
    }
  }

  void afterRun(long now, long count, GuestMotion guest) {
    if (!backup.isPaired()) {
      return;
    }
    boolean ready =
        (guestRests ? live.completedWritesStay() : mayBeginProtection())
            && live.offReason() == null
            && backup.isCloseBehind(now);
    live.log.send(backup, now, count, guest, ready);
    if (!ready) {
      return;
    }
    if (guestRests) {
      live.onJoined(backupsCap);
      HandingOver.begin(live, backup, "a newer release continues the machine", now);
    } else if (backup.takesOver()) {
      copyChanges(now);
    } else {
      live.onJoined(backupsCap);
      if (live.current() instanceof Unprotected) {
        live.enter(new Primary(live), "the new backup has the machine's state and log");
      }
    }
  }

  /**
   * Whether protection may begin. From then on each replica needs the arbiter to continue without
   * the other.
   */
  private boolean mayBeginProtection() {
    return shared.arbiter().answers()
        && backup.obstacle() == Obstacle.NONE
        && live.current().admitsBackup()
        && (backup.takesOver() ? reachesClients() : needsNoEarlierLog());
  }

  /** It could neither repeat an output from before its snapshot, nor pass that log on. */
  private boolean needsNoEarlierLog() {
    return shared.outputs().haveLeftBefore(start)
        && !live.backups.any(it -> !it.acknowledgedEnd().isAtLeast(start));
  }

  /** Whether the machine would not lose its clients if it moved to the backup. */
  private boolean reachesClients() {
    return !backup.reach().contact().isWorseThan(live.contact());
  }

  /**
   * The guest has run on since its last snapshot. It is paused once the next one can be the last,
   * so that a newer release continues exactly there.
   */
  private void copyChanges(long now) {
    guestRests = backup.nextMayBeLast();
    handOverDeadline = now + HandingOver.TIMEOUT;
    live.act(new Action.TakeSnapshot(true));
  }

  boolean mayRun() {
    return !guestRests && !backup.restsGuest();
  }

  boolean guestRests() {
    return guestRests;
  }

  long nextDeadline() {
    return backup.isPaired() ? backup.nextDeadline() : backup.pairingDeadline();
  }
}
