package vmft.replica.runtime;

import static java.util.concurrent.CompletableFuture.completedStage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.tas.TestAndSet;

final class TermClaimerTest {
  private static final Term TERM = new Term("machine", 1);

  /** Receives claims, but its answers to probes do not arrive. */
  private static class DeafHost implements TestAndSet {
    @Override
    public CompletionStage<Verdict> testAndSet(Term term, String claimant, Duration timeout) {
      return completedStage(Verdict.WON);
    }

    @Override
    public CompletionStage<Optional<List<Winner>>> winners(
        String from, String end, Duration timeout) {
      throw new AssertionError("only a replica with a name reads");
    }

    @Override
    public CompletionStage<Boolean> reachable(Duration timeout) {
      return completedStage(false);
    }

    @Override
    public void close() {}
  }

  @Test
  void hostThatDoesNotHearTestAndSetClaimsNothing() throws Exception {
    assertThat(claim(true)).isEqualTo(TestAndSet.Verdict.UNKNOWN);
    assertThat(claim(false)).isEqualTo(TestAndSet.Verdict.WON);
  }

  @Test
  void hostThatLosesFullPacketsLetsTheOtherReplicaClaimFirst() throws Exception {
    TestAndSet narrow =
        new DeafHost() {
          @Override
          public CompletionStage<Boolean> reachable(Duration timeout) {
            return completedStage(true);
          }

          @Override
          public CompletionStage<Boolean> carriesFullPackets(Duration timeout) {
            return completedStage(false);
          }
        };
    try (TermClaimer claimer =
        new TermClaimer(() -> narrow, Duration.ofSeconds(1), reachable -> {})) {
      for (int left = TermClaimer.MAX_DEFERRALS; left >= 0; left--) {
        CompletableFuture<TestAndSet.Verdict> verdict = new CompletableFuture<>();
        claimer.claim(TERM, "me", true, verdict::complete);
        assertThat(verdict.get(20, TimeUnit.SECONDS))
            .isEqualTo(left > 0 ? TestAndSet.Verdict.UNKNOWN : TestAndSet.Verdict.WON);
      }
    }
  }

  /** The operator may name other servers while the guest runs. */
  @Test
  void replicaDoesNotWaitForConnectionsToClose() throws Exception {
    CountDownLatch closed = new CountDownLatch(1);
    TestAndSet slow =
        new DeafHost() {
          @Override
          public void close() {
            await(closed);
          }
        };
    TermClaimer claimer = new TermClaimer(() -> slow, Duration.ofSeconds(1), reachable -> {});
    CompletableFuture<TestAndSet.Verdict> opened = new CompletableFuture<>();
    claimer.claim(TERM, "me", false, opened::complete);
    opened.get(20, TimeUnit.SECONDS);
    assertTimeoutPreemptively(Duration.ofSeconds(20), claimer::close);
    closed.countDown();
  }

  @Test
  void answerDoesNotWaitForTheSearchForItsCause() throws Exception {
    CountDownLatch found = new CountDownLatch(1);
    try (TermClaimer claimer =
        new TermClaimer(DeafHost::new, Duration.ofSeconds(1), reachable -> await(found))) {
      CompletableFuture<TestAndSet.Verdict> answer = new CompletableFuture<>();
      claimer.ask(null, "me", answer::complete);
      assertThat(answer.get(20, TimeUnit.SECONDS)).isEqualTo(TestAndSet.Verdict.UNKNOWN);
    } finally {
      found.countDown();
    }
  }

  @Test
  void clientThatCannotBeOpenedKnowsNoAnswer() throws Exception {
    try (TermClaimer claimer =
        new TermClaimer(
            () -> {
              throw new IllegalStateException("no native library");
            },
            Duration.ofSeconds(1),
            reachable -> {})) {
      CompletableFuture<TestAndSet.Verdict> answer = new CompletableFuture<>();
      claimer.claim(TERM, "me", false, answer::complete);
      assertThat(answer.get(20, TimeUnit.SECONDS)).isEqualTo(TestAndSet.Verdict.UNKNOWN);
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static TestAndSet.Verdict claim(boolean probeFirst) throws Exception {
    CompletableFuture<TestAndSet.Verdict> verdict = new CompletableFuture<>();
    try (TermClaimer claimer =
        new TermClaimer(DeafHost::new, Duration.ofSeconds(1), reachable -> {})) {
      claimer.claim(TERM, "me", probeFirst, verdict::complete);
      return verdict.get(20, TimeUnit.SECONDS);
    }
  }
}
