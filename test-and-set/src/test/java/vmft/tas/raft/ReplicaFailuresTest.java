package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.tas.TestAndSet.Verdict.LOST;
import static vmft.tas.TestAndSet.Verdict.UNKNOWN;
import static vmft.tas.TestAndSet.Verdict.WON;
import static vmft.tas.raft.Claims.PATIENT;
import static vmft.tas.raft.Claims.claim;
import static vmft.tas.raft.Claims.reachable;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.tas.TestAndSet.Verdict;

/** Three replica processes that are killed, frozen, restarted and sent garbage. */
@Tag("slow")
class ReplicaFailuresTest {
  private static final Duration HALF_A_SECOND = Duration.ofMillis(500);
  private static final AtomicLong TERMS = new AtomicLong();

  @TempDir static Path directory;
  private static ReplicaGroup replicas;

  private RaftTestAndSet client;
  private final Term term = new Term("m", TERMS.incrementAndGet());

  @BeforeAll
  static void startReplicas() {
    replicas = new ReplicaGroup(directory);
  }

  @AfterAll
  static void stopReplicas() throws Exception {
    replicas.close();
  }

  @BeforeEach
  void startAllReplicas() throws Exception {
    replicas.startAll();
    client = replicas.newClient();
  }

  @AfterEach
  void closeClient() {
    client.close();
  }

  @Test
  void oneClaimantWinsTerm() {
    assertThat(claim(client, term, "a")).isEqualTo(WON);
    assertThat(claim(client, term, "b")).isEqualTo(LOST);
    assertThat(claim(client, term, "a")).isEqualTo(WON);
  }

  @Test
  void allClientsSeeTheSameWinner() {
    claim(client, term, "a");

    try (RaftTestAndSet other = replicas.newClient()) {
      assertThat(claim(other, term, "b")).isEqualTo(LOST);
      assertThat(claim(other, term, "a")).isEqualTo(WON);
    }
  }

  @Test
  void answersWithAnyOneReplicaKilled() throws Exception {
    for (String id : List.of("t1", "t2", "t3")) {
      Term fresh = new Term("one-down", TERMS.incrementAndGet());
      replicas.kill(id);

      assertThat(claim(client, fresh, "a")).isEqualTo(WON);
      assertThat(claim(client, fresh, "b")).isEqualTo(LOST);
      assertThat(reachable(client, PATIENT)).isTrue();
      assertThat(client.answering(Set.of("t1", "t2", "t3"), PATIENT)).hasSize(2).doesNotContain(id);
      replicas.startAll();
    }
  }

  @Test
  void answersWithAnyOneReplicaFrozen() throws Exception {
    for (String id : List.of("t1", "t2", "t3")) {
      Term fresh = new Term("one-frozen", TERMS.incrementAndGet());
      replicas.replica(id).freeze();

      assertThat(claim(client, fresh, "a")).isEqualTo(WON);
      assertThat(client.answering(Set.of(id), HALF_A_SECOND)).isEmpty();
      replicas.replica(id).thaw();
      assertThat(claim(client, fresh, "b")).isEqualTo(LOST);
    }
  }

  @Test
  void noClaimWinsWithTwoReplicasKilled() throws Exception {
    claim(client, term, "a");
    replicas.kill("t1", "t3");

    long start = System.nanoTime();
    assertThat(claim(client, term, "a", HALF_A_SECOND)).isEqualTo(UNKNOWN);
    assertThat(Duration.ofNanos(System.nanoTime() - start))
        .isBetween(HALF_A_SECOND, HALF_A_SECOND.multipliedBy(4));
    assertThat(reachable(client, HALF_A_SECOND)).isFalse();
  }

  @Test
  void answersWaitingClaimWhenMajorityReturns() throws Exception {
    replicas.kill("t1", "t2");
    var verdict = client.testAndSet(term, "a", Duration.ofSeconds(40)).toCompletableFuture();

    assertThat(reachable(client, HALF_A_SECOND)).isFalse();
    assertThat(verdict).isNotDone();
    replicas.startAll();

    assertThat(verdict.join()).isEqualTo(WON);
  }

  @Test
  void restartedReplicaHelpsElectLeaderImmediately() throws Exception {
    replicas.kill("t1");
    claim(client, term, "a");
    replicas.kill("t2");
    assertThat(reachable(client, Duration.ofSeconds(3))).isFalse();

    replicas.start("t1");

    assertThat(claim(client, term, "b", Duration.ofSeconds(8))).isEqualTo(LOST);
  }

  @Test
  void termsSurviveRestartOfAllReplicas() throws Exception {
    claim(client, term, "a");

    for (int i = 0; i < 2; i++) {
      replicas.killAll();
      replicas.startAll();
      assertThat(claim(client, term, "b")).isEqualTo(LOST);
      assertThat(claim(client, term, "a")).isEqualTo(WON);
    }
  }

  @Test
  void retryAfterLostReplyStillWins() {
    Verdict first = claim(client, term, "a", Duration.ofMillis(1));

    assertThat(first).isIn(UNKNOWN, WON);
    assertThat(claim(client, term, "a")).isEqualTo(WON);
    assertThat(claim(client, term, "b")).isEqualTo(LOST);
  }

  @Test
  void claimOnFrozenGroupMayWinAfterTimeout() throws Exception {
    for (String id : List.of("t1", "t2", "t3")) {
      replicas.replica(id).freeze();
    }
    assertThat(claim(client, term, "a", HALF_A_SECOND)).isEqualTo(UNKNOWN);
    for (String id : List.of("t1", "t2", "t3")) {
      replicas.replica(id).thaw();
    }

    Verdict other = claim(client, term, "b");
    assertThat(claim(client, term, "a")).isEqualTo(other == WON ? LOST : WON);
  }

  @Test
  void survivesGarbageOnItsPorts() throws Exception {
    claim(client, term, "a");
    for (ArbiterGroup.Member member : replicas.group().members()) {
      Garbage.send(member, new Random(member.port()));
    }

    assertThat(claim(client, term, "b")).isEqualTo(LOST);
    assertThat(replicas.areAllAlive()).isTrue();
  }

  @Test
  void closedClientAnswersPendingRequests() throws Exception {
    replicas.kill("t1", "t2");
    var verdict = client.testAndSet(term, "a", Duration.ofMinutes(5)).toCompletableFuture();
    var reached = client.reachable(Duration.ofMinutes(5)).toCompletableFuture();

    client.close();

    assertThat(verdict.join()).isEqualTo(UNKNOWN);
    assertThat(reached.join()).isFalse();
    assertThat(claim(client, term, "a", HALF_A_SECOND)).isEqualTo(UNKNOWN);
  }

  @Test
  void answersExcessRequestsWithUnknown() throws Exception {
    replicas.kill("t1", "t2");
    for (int i = 0; i < RaftTestAndSet.MAX_REQUESTS; i++) {
      client.reachable(Duration.ofSeconds(2));
    }

    assertThat(claim(client, term, "a", HALF_A_SECOND)).isEqualTo(UNKNOWN);
  }
}
