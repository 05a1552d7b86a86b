package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.check.HistoryChecker;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.demo.kv.KvWorkload;
import vmft.replica.Milestone;
import vmft.testing.Wait;

/** Replicas of the arbiter are killed and restarted around a failover. */
@Tag("end-to-end")
class TestAndSetOutageTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir private static Path folder;
  private static TestCluster test;

  @BeforeAll
  static void startCluster() throws Exception {
    test = TestCluster.withArbiterProcesses(folder);
  }

  @AfterAll
  static void closeCluster() {
    test.close();
  }

  @BeforeEach
  void restartDeadArbiters() throws Exception {
    Cluster cluster = test.cluster();
    for (int replica = 0; replica < cluster.arbiter().size(); replica++) {
      if (!cluster.arbiter().get(replica).isAlive()) {
        cluster.restartArbiter(replica);
      }
    }
    cluster.awaitServices();
  }

  @Test
  void backupWaitsForAMajorityAndTakesOverWithTwoOfThree() throws Exception {
    try (Pair pair = test.startPair("kv");
        KvWorkload clients = test.attachClients(1, 1)) {
      Cluster cluster = test.cluster();
      startAndAwaitAnswers(clients);
      cluster.arbiter().get(0).kill();
      cluster.arbiter().get(1).kill();
      pair.primary().kill();

      VmftProcess backup = pair.backup();
      assertThat(backup.await(Milestone.Kind.CLAIM_UNANSWERED, TIMEOUT)).isPresent();
      assertThat(backup.first(Milestone.Kind.LIVE)).isEmpty();

      cluster.restartArbiter(0);
      assertThat(backup.await(Milestone.Kind.LIVE, TIMEOUT)).isPresent();
      int answered = clients.answers().count();
      Wait.until("answers arrive", () -> clients.answers().count() > answered + 50);
      clients.stop();
      assertThat(HistoryChecker.check(clients.history())).isEmpty();
    }
  }

  @Test
  void frozenPrimaryStillLosesAfterTheWholeArbiterRestarted() throws Exception {
    try (Pair pair = test.startPair("kv");
        KvWorkload clients = test.attachClients(2, 2)) {
      startAndAwaitAnswers(clients);
      pair.primary().freeze();
      assertThat(pair.backup().await(Milestone.Kind.LIVE, TIMEOUT)).isPresent();

      Cluster cluster = test.cluster();
      for (VmftProcess replica : cluster.arbiter()) {
        replica.kill();
      }
      for (int replica = 0; replica < cluster.arbiter().size(); replica++) {
        cluster.restartArbiter(replica);
      }
      cluster.awaitServices();
      pair.primary().thaw();

      assertThat(pair.primary().awaitExit(TIMEOUT)).hasValue(4);
      assertThat(pair.primary().first(Milestone.Kind.HALTED).orElseThrow().detail())
          .contains("lost the claim");
      clients.stop();
      assertThat(HistoryChecker.check(clients.history())).isEmpty();
    }
  }

  private static void startAndAwaitAnswers(KvWorkload clients) throws InterruptedException {
    clients.start();
    Wait.until("answers arrive", () -> clients.answers().count() > 50);
  }
}
