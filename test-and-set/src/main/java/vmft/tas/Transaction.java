package vmft.tas;

import java.util.List;
import vmft.tas.TestAndSet.Claim;

/**
 * Claims that win together or not at all, and only while some conditions hold. The first claim
 * identifies the transaction: once its term has a winner, a retry gets the verdict of that claim,
 * and changes nothing else.
 *
 * @param claims each for another machine
 */
public record Transaction(List<Claim> claims, List<Condition> conditions) {
  /** Bounds the size of a request and of a log entry. */
  public static final int MAX_CLAIMS = 4;

  /** The key of a host's record is this prefix, the host's name and a hash. */
  public static final String HOST_PREFIX = "~host/";

  /**
   * The field of a host's record with its release. A host of release 1.3 has none, and its server
   * would skip the log entry of a transaction.
   */
  public static final String RELEASE_FIELD = "v";

  public Transaction {
    if (claims.isEmpty()
        || claims.size() > MAX_CLAIMS
        || claims.stream().map(it -> it.term().machine()).distinct().count() < claims.size()
        || conditions.size() > Condition.MAX_PER_CLAIM) {
      throw new IllegalArgumentException(
          "expected 1 to %d claims of different machines and at most %d conditions, found %d and %d"
              .formatted(MAX_CLAIMS, Condition.MAX_PER_CLAIM, claims.size(), conditions.size()));
    }
  }

  /** Returns a plain claim. */
  public static Transaction of(Claim claim) {
    return new Transaction(List.of(claim), List.of());
  }

  public Claim first() {
    return claims.getFirst();
  }

  public boolean isPlain() {
    return claims.size() == 1 && conditions.isEmpty();
  }
}
