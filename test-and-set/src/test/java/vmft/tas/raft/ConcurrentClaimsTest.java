package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.tas.raft.Claims.reachable;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.tas.TestAndSet.Verdict;

/** Several clients race for the same terms while replicas are killed. */
@Tag("slow")
class ConcurrentClaimsTest {
  private static final long SEED = 99;
  private static final int CLAIMANTS = 4;
  private static final int TERMS = 30;

  /**
   * The timeouts of the claims. The short ones make some claims give up before they are answered.
   */
  private static final Duration[] DEADLINES = {
    Duration.ofMillis(3), Duration.ofMillis(30), Duration.ofSeconds(1), Duration.ofSeconds(10)
  };

  @TempDir Path directory;
  private final ClaimHistory history = new ClaimHistory();
  private final Semaphore termsDone = new Semaphore(0);

  @Test
  void eachTermHasOneWinnerWhileReplicasDie() throws Exception {
    try (ReplicaGroup replicas = new ReplicaGroup(directory).startAll()) {
      List<CompletableFuture<Void>> claimants = new ArrayList<>();
      for (int i = 0; i < CLAIMANTS; i++) {
        int number = i;
        claimants.add(
            CompletableFuture.runAsync(
                () -> claimAllTerms(replicas, number), task -> new Thread(task).start()));
      }
      killEachReplicaOnce(replicas);
      claimants.forEach(CompletableFuture::join);
    }
    assertThat(history.violations()).isEmpty();
    assertThat(history.size()).isGreaterThanOrEqualTo(CLAIMANTS * TERMS);
  }

  private void claimAllTerms(ReplicaGroup replicas, int number) {
    Random random = new Random(SEED + number);
    String claimant = "claimant-" + number;
    try (RaftTestAndSet client = replicas.newClient()) {
      reachable(client, Claims.PATIENT);
      for (int i = 0; i < TERMS; i++) {
        Term term = new Term("raced-" + i, 1);
        observe(client, term, claimant, DEADLINES[random.nextInt(DEADLINES.length)]);
        observe(client, term, claimant, Claims.PATIENT);
        termsDone.release();
      }
    }
  }

  private void observe(RaftTestAndSet client, Term term, String claimant, Duration deadline) {
    long start = System.nanoTime();
    Verdict verdict = Claims.claim(client, term, claimant, deadline);
    history.add(new ClaimHistory.Observed(term, claimant, start, System.nanoTime(), verdict));
  }

  private void killEachReplicaOnce(ReplicaGroup replicas) throws Exception {
    for (String id : List.of("t1", "t2", "t3")) {
      replicas.kill(id);
      replicas.startAll();
      assertThat(termsDone.tryAcquire(CLAIMANTS * TERMS / 3, 60, TimeUnit.SECONDS)).isTrue();
    }
  }
}
