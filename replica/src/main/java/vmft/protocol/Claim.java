package vmft.protocol;

import vmft.channel.ReplicaId;
import vmft.core.Term;

/**
 * A replica's claim for the next term of its machine. It asks once at a time and retries until the
 * arbiter answers: a replica that cannot ask must neither go live nor halt.
 */
final class Claim {
  private final Term term;
  private final ReplicaId heir;
  private final long retryPause;
  private long dueAt = Long.MIN_VALUE;

  Claim(Term term, ReplicaId heir, long retryPause) {
    this.heir = heir;
    this.term = term;
    this.retryPause = retryPause;
  }

  Term term() {
    return term;
  }

  /** The backup that stays a member; {@link ReplicaId#NONE} if none does. */
  ReplicaId heir() {
    return heir;
  }

  /**
   * @return true once each time that the question is due; then it is not due until {@link
   *     #onNoAnswer}
   */
  boolean takeIfDue(long now) {
    if (now < dueAt) {
      return false;
    }
    dueAt = Long.MAX_VALUE;
    return true;
  }

  /** Lets the other replica claim first. */
  void postpone(long until) {
    dueAt = until;
  }

  void onNoAnswer(long now) {
    dueAt = now + retryPause;
  }

  /**
   * When to ask next, in monotonic nanoseconds; {@link Long#MAX_VALUE} while a question is pending.
   */
  long nextDeadline() {
    return dueAt;
  }
}
