package vmft.protocol;

import static vmft.protocol.ReplicaState.CATCHING_UP;

import vmft.core.Term;

/** Has won the next term, and replays the rest of the log before it goes live. */
final class CatchingUp extends WithPrimary {
  final Term term;
  final String why;

  /** Whether this replica may use the shared disk, if there is one. */
  boolean diskReady;

  CatchingUp(FollowerProtocol follower, Partner primary, Term term, String why) {
    super(follower, CATCHING_UP, primary);
    this.term = term;
    this.why = why;
    this.diskReady = !follower.takesDiskOver;
  }

  @Override
  void onReplayed(boolean off) {
    if (diskReady) {
      follower.act(new Action.ShowTerm(term));
      follower.act(new Action.TakeOver());
    }
  }
}
