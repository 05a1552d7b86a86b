package vmft.tas.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import vmft.core.Term;
import vmft.tas.TestAndSet.Verdict;

/**
 * Records claims as their clients saw them, and checks that they are linearizable: that some atomic
 * test-and-set could have given these answers. Thread-safe.
 */
final class ClaimHistory {

  /** One claim. The group must have handled it between the two times, if at all. */
  record Observed(Term term, String claimant, long startNanos, long endNanos, Verdict verdict) {}

  private final List<Observed> claims = new ArrayList<>();

  synchronized void add(Observed claim) {
    claims.add(claim);
  }

  synchronized int size() {
    return claims.size();
  }

  /** The terms whose claims are not linearizable, with these claims. */
  synchronized Map<String, List<Observed>> violations() {
    Map<String, List<Observed>> byTerm =
        claims.stream()
            .collect(
                Collectors.groupingBy(
                    claim -> claim.term().toString(), TreeMap::new, Collectors.toList()));
    byTerm.values().removeIf(ClaimHistory::isLinearizable);
    return byTerm;
  }

  /** Whether at least one claimant could be the winner, or no claim was answered. */
  private static boolean isLinearizable(List<Observed> claims) {
    boolean noneAnswered = claims.stream().allMatch(claim -> claim.verdict() == Verdict.UNKNOWN);
    return noneAnswered
        || claims.stream()
            .map(Observed::claimant)
            .distinct()
            .anyMatch(claimant -> canHaveWon(claimant, claims));
  }

  /**
   * The term cannot have been won before the winner's first claim began, so no other claim can have
   * lost before then.
   */
  private static boolean canHaveWon(String winner, List<Observed> claims) {
    Optional<Long> set =
        claims.stream()
            .filter(claim -> claim.claimant().equals(winner))
            .map(Observed::startNanos)
            .min(Long::compare);
    return claims.stream().allMatch(claim -> fits(claim, winner, set.orElseThrow()));
  }

  private static boolean fits(Observed claim, String winner, long setNanos) {
    return switch (claim.verdict()) {
      case WON -> claim.claimant().equals(winner);
      case LOST -> !claim.claimant().equals(winner) && claim.endNanos() >= setNanos;
      case UNKNOWN -> true;
    };
  }
}
