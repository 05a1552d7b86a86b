package vmft.tas.raft;

import java.time.Duration;
import vmft.core.Term;
import vmft.tas.TestAndSet;
import vmft.tas.TestAndSet.Verdict;

/** Blocking versions of the client's methods. */
final class Claims {
  /**
   * A timeout that is longer than any election on a busy machine, so UNKNOWN means that there is no
   * majority.
   */
  static final Duration PATIENT = Duration.ofSeconds(15);

  private Claims() {}

  static Verdict claim(TestAndSet client, Term term, String claimant) {
    return claim(client, term, claimant, PATIENT);
  }

  static Verdict claim(TestAndSet client, Term term, String claimant, Duration deadline) {
    return client.testAndSet(term, claimant, deadline).toCompletableFuture().join();
  }

  static boolean reachable(TestAndSet client, Duration deadline) {
    return client.reachable(deadline).toCompletableFuture().join();
  }
}
