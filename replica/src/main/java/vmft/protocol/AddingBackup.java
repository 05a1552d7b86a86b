package vmft.protocol;

import static vmft.protocol.ReplicaState.PAIRING;

import java.util.concurrent.TimeUnit;
import vmft.channel.Message;
import vmft.channel.Message.Begin;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Welcome;

/**
 * A backup receives the machine's state and cannot take over yet. The state is called {@code
 * PAIRING} if the guest has not started.
 */
final class AddingBackup extends WithBackup {
  /**
   * How long a new backup may lack something that it needs for a takeover. On a very busy host its
   * first question to the arbiter takes many seconds.
   */
  private static final long JOIN_TIMEOUT = TimeUnit.SECONDS.toNanos(30);

  /** Whether the guest is paused, so that a newer release can continue it. */
  private boolean guestRests;

  private long handOverDeadline;

  /** Applies once the backup protects the machine, so that a failed join changes nothing. */
  private long backupsCap;

  AddingBackup(LiveProtocol live, ReplicaState name, BackupLink backup) {
    super(live, name, backup);
  }

  @Override
  boolean isFollowed() {
    return backup.isPaired();
  }

  @Override
  public void onMessage(Message message, long now) {
    if (backup.isPaired()) {
      super.onMessage(message, now);
    } else if (message instanceof Welcome welcome) {
      backupsCap = welcome.silenceCap();
      backup.onWelcome(welcome);
      live.act(new Action.TakeSnapshot(false));
    } else if (message instanceof Refusal refusal) {
      suspect("the backup refused to pair: " + refusal.reason());
    } else {
      String found = message.getClass().getSimpleName();
      suspect("expected Welcome or Refusal from the backup, found " + found);
    }
  }

  @Override
  public void suspect(String why) {
    live.act(new Action.Send(new Refusal(why)));
    live.act(new Action.CloseChannel(why));
    if (name == PAIRING) {
      live.enterHalted(HaltCause.FAULT, why); // no client has seen this machine
    } else {
      shared.arbiter().useAgain(live.now());
      live.enter(new Unprotected(live), why);
    }
  }

  @Override
  void onTick(long now) {
    if (backup.isPaired()) {
      backup.onTurn(now);
      live.onSuspicion(backup.suspicion(now));
    } else if (backup.pairingTimedOut(now)) {
      suspect(
          "the backup has not answered for 30 s; is a backup running there, and its host alive?");
    }
    if (live.current == this) {
      giveUpIfJoinFails(now);
    }
  }

  private void giveUpIfJoinFails(long now) {
    if (backup.isFull()) {
      suspect("the new backup cannot keep up with the log; is its host or the network too slow?");
    } else if (shared.arbiter().silence(now) >= JOIN_TIMEOUT) {
      suspect(shared.arbiter().describeSilence());
    } else if (backup.isLate(JOIN_TIMEOUT, now) && !guestRests) {
      suspect(
          reachesClients()
              ? "the guest's memory or disk changes faster than the newer release can copy it"
              : "the newer release does not reach the clients' network");
    } else if (backup.isStuck() || backup.isUselessFor(JOIN_TIMEOUT, now)) {
      suspect("the new backup could not take over: " + backup.obstacle().text());
    } else if (guestRests && now >= handOverDeadline) {
      suspect(NOT_TAKEN_OVER);
    }
  }

  @Override
  void afterRun(long now, long count, boolean running) {
    if (!backup.isPaired()
        || !sendLog(
            now, count, running, guestRests ? live.completedWritesStay : mayBeginProtection())) {
      return;
    }
    if (guestRests) {
      beginProtection();
      leaveToBackup("a newer release continues the machine", now);
    } else if (backup.takesOver()) {
      copyChanges(now);
    } else {
      beginProtection();
      live.enter(new Primary(live, backup), "the new backup has the machine's state and log");
    }
  }

  /** From then on each replica needs the arbiter to continue without the other. */
  private boolean mayBeginProtection() {
    return shared.arbiter().answers()
        && backup.obstacle() == Obstacle.NONE
        && (!backup.takesOver() || reachesClients());
  }

  /** Whether the machine would not lose its clients if it moved to the backup. */
  private boolean reachesClients() {
    return backup.networkConnected() || !live.networkConnected();
  }

  /**
   * The guest has run on since its last snapshot. It is paused once the next one can be the last,
   * so that a newer release continues exactly there.
   */
  private void copyChanges(long now) {
    guestRests = backup.nextMayBeLast();
    handOverDeadline = now + HAND_OVER_TIMEOUT;
    live.act(new Action.TakeSnapshot(true));
  }

  /**
   * Begins protection. Everything logged so far has been sent before {@link Begin}, and no output
   * logged later leaves without an acknowledgement. So whenever the backup claims the next term, it
   * can repeat all that clients have seen.
   */
  private void beginProtection() {
    live.act(new Action.Send(new Begin(live.logEnd)));
    shared.outputs().startWaiting();
    shared.patience().capAt(backupsCap);
    backup.beginProtection();
    live.act(new Action.ShowTerm(backup.identity().term()));
  }

  @Override
  void powerOff(long now, long count) {
    if (name.isLive()) {
      closeAndPowerOff();
    }
  }

  @Override
  boolean mayRun() {
    return name.isLive() && !guestRests && !backup.restsGuest();
  }

  @Override
  boolean guestRests() {
    return guestRests;
  }

  @Override
  long nextDeadline() {
    return backup.isPaired() ? backup.nextDeadline() : backup.pairingDeadline();
  }
}
