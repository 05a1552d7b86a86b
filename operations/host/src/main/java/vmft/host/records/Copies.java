package vmft.host.records;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.core.TimeLimit;

/**
 * The copies from which a machine could start, each with its rank. These are its current stores, or
 * else its current volumes.
 *
 * <p>A copy is <i>current</i> if the holder or the backup of the newest term names it. It then had
 * everything that clients were told. But its files may have been restored or damaged since, so each
 * host reports the {@link Progress} of its own copy, and {@link #rank} compares the reports.
 *
 * @param ranked the holder's copy comes first
 */
public record Copies(boolean areStores, List<Ranked> ranked) {
  /** How long a start waits for the report about the other current copy. */
  public static final Duration PATIENCE = TimeLimit.ofSeconds(20);

  /** How a copy compares, the best first. */
  public enum Rank {
    /** Nothing is known against the copy. */
    NEWEST,
    /** A store that cannot be read. Its host still tries a recovery, which says what is wrong. */
    DAMAGED,
    /** The other copy has come further. */
    BEHIND,
    /** The copy has less than its host has once reported, as after a restore. */
    ROLLED_BACK;

    public boolean mayStart() {
      return this == NEWEST || this == DAMAGED;
    }
  }

  /**
   * @param reported what the copy's host has measured since its replica has ended
   */
  public record Ranked(Copy copy, Rank rank, Optional<Progress> reported) {}

  static Copies rank(
      List<Copy> current, boolean areStores, CopyReports reports, String life, long term) {
    List<Ranked> ranked = new ArrayList<>();
    Progress furthest = Progress.NONE;
    for (Copy copy : current) {
      Optional<ProgressRecord> report =
          reports.about(copy, life).filter(it -> it.ended() && it.term() == term);
      Progress has = report.map(ProgressRecord::has).orElse(Progress.NONE);
      Rank rank = Rank.NEWEST;
      if (report.isPresent() && has.isBehind(report.get().reached())) {
        rank = areStores && has.equals(Progress.NONE) ? Rank.DAMAGED : Rank.ROLLED_BACK;
      } else if (reports.faultOf(copy).isPresent()) {
        rank = Rank.DAMAGED;
      } else if (furthest.isBehind(has)) {
        furthest = has;
      }
      ranked.add(new Ranked(copy, rank, report.map(ProgressRecord::has)));
    }
    for (int i = 0; i < ranked.size(); i++) {
      Ranked own = ranked.get(i);
      if (own.rank.mayStart() && own.reported.orElse(furthest).isBehind(furthest)) {
        ranked.set(i, new Ranked(own.copy, Rank.BEHIND, own.reported));
      }
    }
    return new Copies(areStores, List.copyOf(ranked));
  }

  public List<Copy> current() {
    return select(it -> true);
  }

  /** The copies whose rank allows a start. */
  public List<Copy> furthest() {
    return select(it -> it.rank.mayStart());
  }

  public List<Copy> unreported() {
    return select(it -> it.reported.isEmpty());
  }

  private List<Copy> select(Predicate<Ranked> wanted) {
    return ranked.stream().filter(wanted).map(Ranked::copy).toList();
  }

  public Optional<Ranked> rankedOn(String host) {
    for (Ranked it : ranked) {
      if (it.copy.host().equals(host)) {
        return Optional.of(it);
      }
    }
    return Optional.empty();
  }

  public Optional<Copy> on(String host) {
    return rankedOn(host).map(Ranked::copy);
  }

  public Optional<Progress> reportedBy(String host) {
    return rankedOn(host).flatMap(Ranked::reported);
  }

  /** Whether only an operator can choose a copy, because the readable ones are rolled back. */
  public boolean needOperator() {
    return ranked.stream().anyMatch(it -> it.rank == Rank.ROLLED_BACK)
        && ranked.stream().noneMatch(it -> it.rank == Rank.NEWEST);
  }
}
