package vmft.protocol;

import java.util.EnumSet;
import java.util.Set;

/** Where a replica stands in the protocol. */
public enum ReplicaState {
  /**
   * A backup that waits for a machine, or a new machine whose guest starts once its first backup
   * protects it.
   */
  PAIRING,
  /** Receives the state and log of a running machine; cannot take over yet. */
  JOINING,
  /** Live and protected: outputs wait for the acknowledgement of each backup. */
  PRIMARY,
  /** Has asked the backup to continue the machine. The guest is paused, its outputs are held. */
  HANDING_OVER,
  /** Replays the primary's log; its own outputs go nowhere. */
  BACKUP,
  /** Wants to continue without its backup and claims the next term. Outputs are held. */
  CLAIMING_TO_STAY_LIVE,
  /**
   * Wants to replace its primary and claims the next term while it replays what it has received.
   */
  CLAIMING_TO_TAKE_OVER,
  /** Won the next term for both backups, and makes their logs equal. */
  AWAITING_HEIR,
  /** The other backup has won the next term for both; this one is about to follow it. */
  REJOINING,
  /** Won the next term; replays the rest of the log. */
  CATCHING_UP,
  /** Live without a backup: outputs leave at once. */
  UNPROTECTED,
  /** Live and unprotected, while a new backup receives the machine's state and log. */
  ADDING_BACKUP,
  /** The guest switched its machine off. */
  POWERED_OFF,
  /** Stopped because the other replica is or may be live, or because this one is unusable. */
  HALTED;

  Set<ReplicaState> successors() {
    return switch (this) {
      case PAIRING -> EnumSet.of(PRIMARY, JOINING, HALTED);
      case JOINING -> EnumSet.of(BACKUP, HALTED);
      case PRIMARY -> EnumSet.of(HANDING_OVER, CLAIMING_TO_STAY_LIVE, POWERED_OFF, HALTED);
      case HANDING_OVER -> EnumSet.of(CLAIMING_TO_STAY_LIVE, HALTED);
      case BACKUP -> EnumSet.of(CLAIMING_TO_TAKE_OVER, POWERED_OFF, HALTED);
      case CLAIMING_TO_STAY_LIVE -> EnumSet.of(UNPROTECTED, PRIMARY, CLAIMING_TO_STAY_LIVE, HALTED);
      case CLAIMING_TO_TAKE_OVER -> EnumSet.of(CATCHING_UP, AWAITING_HEIR, REJOINING, HALTED);
      case AWAITING_HEIR -> EnumSet.of(CATCHING_UP, CLAIMING_TO_TAKE_OVER, HALTED);
      case REJOINING -> EnumSet.of(BACKUP, CLAIMING_TO_TAKE_OVER, HALTED);
      case CATCHING_UP -> EnumSet.of(UNPROTECTED, PRIMARY, CLAIMING_TO_TAKE_OVER, HALTED);
      case UNPROTECTED -> EnumSet.of(ADDING_BACKUP, POWERED_OFF, HALTED);
      case ADDING_BACKUP -> EnumSet.of(PRIMARY, HANDING_OVER, UNPROTECTED, POWERED_OFF, HALTED);
      case POWERED_OFF, HALTED -> EnumSet.noneOf(ReplicaState.class);
    };
  }

  /** Whether this replica may release outputs, at once or after an acknowledgement. */
  public boolean isLive() {
    return this == PRIMARY || isUnprotected();
  }

  /** Whether outputs leave at once, because no backup could repeat them. */
  public boolean isUnprotected() {
    return this == UNPROTECTED || this == ADDING_BACKUP;
  }

  public boolean isClaiming() {
    return this == CLAIMING_TO_STAY_LIVE || this == CLAIMING_TO_TAKE_OVER;
  }

  public boolean isFinal() {
    return this == POWERED_OFF || this == HALTED;
  }
}
