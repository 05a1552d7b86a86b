package vmft.host.records;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.host.records.StoreRecord.State;

/**
 * What the hosts have said about their own copies of one machine. Each list has at most one record
 * for each host.
 *
 * @param volumes on the present hosts, the newest first
 * @param obstacles to a copy on the present hosts, by host
 */
public record CopyReports(
    List<KnownCopy> volumes,
    List<StoreRecord> stores,
    List<ProgressRecord> progress,
    List<Fork> forks,
    Map<String, Obstacle.Report> obstacles) {
  public static final CopyReports NONE =
      new CopyReports(List.of(), List.of(), List.of(), List.of(), Map.of());

  public Obstacle.Report obstacleOf(String host) {
    return obstacles.getOrDefault(host, Obstacle.Report.NONE);
  }

  /** A host's last report of progress, about whichever copy. */
  public Optional<ProgressRecord> lastFrom(String host) {
    return progress.stream().filter(it -> it.copy().host().equals(host)).findFirst();
  }

  Optional<ProgressRecord> about(Copy copy, String life) {
    return lastFrom(copy.host()).filter(it -> it.copy().equals(copy) && it.life().equals(life));
  }

  /** Returns the record of a store's fault, or empty if the store is kept. */
  Optional<StoreRecord> faultOf(Copy store) {
    return stores.stream()
        .filter(it -> it.store().equals(store) && it.state() != State.KEPT)
        .findFirst();
  }

  /** Whether outputs have left without this store, so that it no longer fits its volume. */
  public boolean hasLapsed(Copy store) {
    return faultOf(store).filter(it -> it.state() == State.LAPSED).isPresent();
  }
}
