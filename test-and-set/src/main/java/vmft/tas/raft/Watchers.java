package vmft.tas.raft;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The readers that wait at one server for a new claim. The answer only ends their wait, so it needs
 * no majority. Each connection adds a limited number. Thread-safe.
 */
final class Watchers {
  /** A claim may be that of a takeover, whose verdict and first answers need the processors. */
  private static final long TAKEOVER_MILLIS = 100;

  private final Set<Watcher> waiting = ConcurrentHashMap.newKeySet();

  private record Watcher(Mirror.Question range, CompletableFuture<Boolean> changed) {}

  /** Completes with true once the reader's copy lacks a claim, or with false after the time. */
  CompletableFuture<Boolean> await(TermTable table, Mirror.Question question, int millis) {
    CompletableFuture<Boolean> changed = new CompletableFuture<>();
    Watcher watcher = new Watcher(question, changed);
    waiting.add(watcher);
    if (table.hasChanged(question)) {
      changed.complete(true);
    }
    return changed
        .completeOnTimeout(false, millis, TimeUnit.MILLISECONDS)
        .whenComplete((result, never) -> waiting.remove(watcher));
  }

  void onNewClaim(String machine) {
    for (Watcher it : waiting) {
      if (it.range.from().compareTo(machine) <= 0 && machine.compareTo(it.range.end()) < 0) {
        var _ = it.changed.completeOnTimeout(true, TAKEOVER_MILLIS, TimeUnit.MILLISECONDS);
      }
    }
  }
}
