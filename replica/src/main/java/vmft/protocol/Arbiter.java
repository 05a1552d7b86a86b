package vmft.protocol;

import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.protocol.Action.AskArbiter;
import vmft.tas.TestAndSet.Verdict;

/**
 * The arbiter as one replica knows it: which servers decide about the machine, whether they answer,
 * and the last term that this replica has won.
 *
 * <p>The replica asks them regularly, so that nothing begins that needs a claim while they are
 * silent. The question repeats the last won claim. So claims that the servers have forgotten return
 * within seconds, and a replica that has been replaced learns of it.
 *
 * <p>Times are monotonic nanoseconds.
 */
final class Arbiter {
  private final long pause;
  private final long pauseAfterFailure;

  /** The servers in the form of {@code --tas}; empty if the machine has never had a backup. */
  private String servers = "";

  /** The servers before the last {@link #use}. */
  private String previousServers = "";

  /** Null if this replica has won none. */
  private Term won;

  private ReplicaId heir = ReplicaId.NONE;

  /** Null if no question is pending. */
  private AskArbiter question;

  private long askAt = Long.MAX_VALUE;
  private boolean answers;
  private long answeredAt;
  private long silentSince;

  Arbiter(ProtocolSettings settings) {
    pauseAfterFailure = settings.questions().timeout().toNanos() / 2;
    pause = 5 * pauseAfterFailure;
  }

  /** Asks these servers from now on. They count as silent until they have answered. */
  void use(String others, long now) {
    previousServers = servers;
    servers = names(others) ? servers : others;
    answers = false;
    silentSince = now;
    question = null;
    askAt = servers.isEmpty() ? Long.MAX_VALUE : now;
  }

  /** Undoes the last {@link #use}. */
  void useAgain(long now) {
    use(previousServers, now);
  }

  /**
   * Whether a list names the servers that this replica uses. They form a group that is identified
   * by its members' text, so another spelling of an address is another group.
   */
  boolean names(String list) {
    return members(list).equals(members(servers));
  }

  private static Set<String> members(String list) {
    return Arrays.stream(list.split(",", -1)).map(String::strip).collect(Collectors.toSet());
  }

  String servers() {
    return servers;
  }

  // ---- questions -------------------------------------------------------------------------------

  Optional<Action> questionIfDue(long now) {
    if (now < askAt) {
      return Optional.empty();
    }
    askAt = Long.MAX_VALUE;
    question = new AskArbiter(servers, won, heir);
    return Optional.of(question);
  }

  /** Asks at once, because a planned change waits for {@link #hasAnsweredSince}. */
  void askAtOnce(long now) {
    if (question == null && !servers.isEmpty()) {
      askAt = now;
    }
  }

  /**
   * @return false if another replica holds the term that this one had won
   */
  boolean onAnswer(AskArbiter answered, Verdict verdict, long now) {
    if (!answered.equals(question)) {
      return true; // from servers or about a term that do not count any more
    }
    question = null;
    if (verdict == Verdict.UNKNOWN) {
      silentSince = answers ? now : silentSince;
      answers = false;
      askAt = now + pauseAfterFailure;
    } else {
      onAnswered(now);
    }
    return verdict != Verdict.LOST;
  }

  private void onAnswered(long now) {
    answers = true;
    answeredAt = now;
    askAt = servers.isEmpty() ? Long.MAX_VALUE : now + pause;
  }

  /** This replica has won a term, which its questions repeat from now on. */
  void onWon(Term term, ReplicaId named, long now) {
    won = term;
    heir = named;
    onClaimEnded(now);
  }

  /** The answers to regular questions were ignored during a claim, so they begin again. */
  void onClaimEnded(long now) {
    question = null;
    onAnswered(now);
  }

  /** When to ask next; {@link Long#MAX_VALUE} while a question is pending. */
  long nextDeadline() {
    return askAt;
  }

  // ---- answers ---------------------------------------------------------------------------------

  /** Whether a majority has answered the last question. A machine without servers needs none. */
  boolean answers() {
    return answers || servers.isEmpty();
  }

  boolean hasAnsweredSince(long time) {
    return servers.isEmpty() || answers && answeredAt >= time;
  }

  /** Returns for how long no majority has answered. */
  long silence(long now) {
    return answers() ? 0 : now - silentSince;
  }

  /**
   * Whether the arbiter has been silent for so long that a backup with the same problem would have
   * reported it.
   */
  boolean isSilentForLong(long now) {
    return silence(now) >= 2 * pause;
  }

  /** Says in one line that the servers are silent; names both lists if there are two. */
  String describeSilence() {
    boolean other = !previousServers.isEmpty() && !names(previousServers);
    return "the arbiter does not answer at "
        + servers
        + (other
            ? "; this machine uses " + previousServers
            : "; start its servers with exactly this list");
  }
}
