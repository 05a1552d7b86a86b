package vmft.tas.raft;

import java.lang.reflect.AccessibleObject;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.JvmPauseMonitor;

/** What vmft needs of Ratis beyond its API. The tests of a quiet cluster use all of it. */
final class RatisInternals {
  private RatisInternals() {}

  /**
   * A follower stands for no election while this is positive. Each time it becomes a follower, it
   * gets a new one.
   */
  static Optional<AtomicInteger> electionBlockers(Division own) {
    return role(own, "getFollowerState").map(it -> (AtomicInteger) field(it, "outstandingOp"));
  }

  /**
   * Ends a follower's election timeout now, unless its term is over. The pre-vote still applies.
   */
  static void standForElection(Division own, long term) {
    synchronized (own) {
      if (own.getInfo().isAlive()
          && own.getInfo().isFollower()
          && own.getInfo().getCurrentTerm() == term) {
        try {
          accessible(own.getClass().getDeclaredMethod("changeToCandidate", boolean.class))
              .invoke(own, false);
        } catch (ReflectiveOperationException e) {
          throw failure("changeToCandidate", e);
        }
      }
    }
  }

  static void sendHeartbeats(Division own) {
    role(own, "getLeaderState").stream()
        .flatMap(it -> (Stream<?>) call(it, "getLogAppenders"))
        .forEach(it -> ((LogAppender) it).triggerHeartbeat());
  }

  /** Lets a leader step down now if it has not heard from a majority. */
  static void checkLeadership(Division own) {
    var unused = role(own, "getLeaderState").map(it -> call(it, "checkLeadership"));
  }

  /** Ratis asks for the timeouts at each use. */
  static void replaceTimeouts(Division own, DivisionProperties timeouts) {
    try {
      accessible(own.getClass().getDeclaredField("divisionProperties")).set(own, timeouts);
    } catch (ReflectiveOperationException e) {
      throw failure("divisionProperties", e);
    }
  }

  /**
   * It reads the collectors' statistics twice a second. A leader that was paused learns of its
   * successor anyway.
   */
  static void stopPauseMonitor(RaftServer server) {
    ((JvmPauseMonitor) field(server, "pauseMonitor")).stop();
  }

  static Object field(Object owner, String name) {
    try {
      return accessible(owner.getClass().getDeclaredField(name)).get(owner);
    } catch (ReflectiveOperationException e) {
      throw failure(name, e);
    }
  }

  private static Optional<?> role(Division own, String state) {
    return (Optional<?>) call(field(own, "role"), state);
  }

  static Object call(Object owner, String name) {
    try {
      return accessible(owner.getClass().getDeclaredMethod(name)).invoke(owner);
    } catch (ReflectiveOperationException e) {
      throw failure(name, e);
    }
  }

  private static <T extends AccessibleObject> T accessible(T member) {
    member.setAccessible(true);
    return member;
  }

  private static IllegalStateException failure(String name, Exception cause) {
    return new IllegalStateException("cannot use a member of Ratis: name=" + name, cause);
  }
}
