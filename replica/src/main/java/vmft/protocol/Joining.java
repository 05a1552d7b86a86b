package vmft.protocol;

import static vmft.protocol.ReplicaState.JOINING;

import vmft.channel.Message;
import vmft.channel.Message.Begin;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.SnapshotPart;

/** Receives the machine's state and log, and cannot take over yet. */
final class Joining extends Following {
  private boolean hasState;

  Joining(FollowerProtocol follower, Partner primary, long now) {
    super(follower, JOINING, primary, now);
  }

  @Override
  void onMessage(Message message, long now) {
    boolean snapshotDue =
        hasState ? follower.takesOver && follower.diskComplete : follower.log.horizon() == 0;
    switch (message) {
      case Snapshot snapshot when snapshotDue -> {
        hasState = false;
        follower.log.startAt(snapshot.logEnd(), snapshot.count(), snapshot.guestTicks());
        follower.act(new Action.StartFrom(snapshot));
      }
      case SnapshotPart part when !hasState -> follower.act(new Action.RestorePart(part.data()));
      case Refusal refusal -> follower.cannotJoin(refusal.reason());
      case Begin begin
          when hasState
              && (follower.diskComplete || !follower.takesOver)
              && begin.position().equals(follower.log.receivedEnd()) -> {
        primary.setJoining(false);
        follower.enter(new Backup(follower, this), "has the machine's state and log");
      }
      default -> super.onMessage(message, now);
    }
  }

  void onRestored() {
    hasState = true;
    acknowledgeAtOnce = true;
  }

  /** Before {@link Begin}, this replica must not succeed the primary. */
  @Override
  void suspect(String why) {
    follower.halt(HaltCause.FAULT, "stopped before it could protect the machine: " + why);
  }

  @Override
  boolean hasState() {
    return hasState;
  }
}
