package vmft.tas;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import vmft.core.Term;

/**
 * An atomic test-and-set that survives the loss of either host (paper §3). A replica that loses its
 * partner claims the next term, and only the one that wins continues. This prevents split brain.
 *
 * <p>Thread-safe. Callbacks run on threads of the implementation and must not block.
 */
public interface TestAndSet extends AutoCloseable {

  /**
   * Claims a term. Claiming again is safe: the winner always wins, every other claimant always
   * loses. So does everyone who claims an earlier term.
   *
   * @param claimant unique to one replica process, e.g. a random id
   * @param timeout at least 1 ms
   * @return always completes normally, at the latest soon after the timeout
   */
  CompletionStage<Verdict> testAndSet(Term term, String claimant, Duration timeout);

  /**
   * Checks whether a majority answers. This also opens connections, so that a later claim is fast.
   *
   * @return always completes normally, at the latest soon after the timeout
   */
  CompletionStage<Boolean> reachable(Duration timeout);

  /**
   * Checks whether full packets leave this host. A claim is small, and passes a link that drops
   * them.
   *
   * @return as {@link #reachable}
   */
  default CompletionStage<Boolean> carriesFullPackets(Duration timeout) {
    return CompletableFuture.completedStage(true);
  }

  /**
   * Reads the newest won claim of each machine whose name lies in a range, sorted by name. The
   * answer contains every claim that was won before this call.
   *
   * @param end exclusive
   * @return always completes normally, at the latest soon after the timeout, with {@code
   *     Optional.empty()} if no majority answered
   */
  CompletionStage<Optional<List<Winner>>> winners(String from, String end, Duration timeout);

  @Override
  void close();

  /**
   * An attempt to get a term.
   *
   * @param claimant see {@link #testAndSet}; 1 to 255 bytes of UTF-8
   */
  record Claim(Term term, String claimant) {}

  /**
   * Who has won the newest term of a machine.
   *
   * @param claim without the machine's key
   * @param silence since the claim was last made or repeated, or less: a replica of the service
   *     counts from its start
   */
  record Winner(Claim claim, Duration silence) {}

  /** The result of a claim. */
  enum Verdict {
    /** The claimant holds the term, permanently. */
    WON,
    /** Another claimant holds the term. */
    LOST,
    /** No majority answered in time. The claim may still take effect; claim again to find out. */
    UNKNOWN
  }
}
