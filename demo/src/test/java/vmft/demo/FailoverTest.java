package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.check.HistoryChecker;
import vmft.cli.Main;
import vmft.cluster.Pair;
import vmft.core.Daemon;
import vmft.demo.kv.KvWorkload;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.RepeatedFailover;
import vmft.demo.scenario.Scenario;
import vmft.demo.scenario.Screen;
import vmft.picture.PictureData.Check;
import vmft.picture.PictureData.Machine;
import vmft.replica.Milestone;
import vmft.testing.Wait;

/**
 * Faults at random moments in the traffic of real processes. A failing run prints its seed; {@code
 * ./vmft test FailoverTest -Dvmft.kills=100} kills a hundred times.
 */
class FailoverTest {
  private static final int KILLS = Integer.getInteger("vmft.kills", 2);
  private static final long SEED = Long.getLong("vmft.seed", 20_100);

  @TempDir private static Path folder;

  private static TestCluster cluster;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = new TestCluster(folder);
  }

  @AfterAll
  static void closeCluster() {
    cluster.close();
  }

  /** Has no tag, so that the quick tests include a takeover between real processes. */
  @Test
  void nothingIsLostWheneverAReplicaIsKilled() throws Exception {
    Random random = new Random(SEED);
    for (int kill = 0; kill < KILLS; kill++) {
      Fault fault = kill % 2 == 0 ? Fault.KILL_PRIMARY : Fault.KILL_BACKUP;
      Scenario.Result result = cluster.run(fault, timing(random), random.nextLong());
      assertProved(result, "kill " + kill);
      assertThat(result.survivor()).isEqualTo(fault == Fault.KILL_PRIMARY ? "backup" : "primary");
    }
  }

  @Test
  @Tag("end-to-end")
  void newBackupJoinsAfterEachFailure() throws Exception {
    try (Pair pair = cluster.startPair("kv");
        KvWorkload clients = cluster.attachClients(4, SEED)) {
      RepeatedFailover.Result result =
          new RepeatedFailover(pair, clients, Duration.ZERO).run(2, Screen.none());
      assertThat(result.checks()).allMatch(Check::passed);
    }
  }

  @Test
  @Tag("end-to-end")
  void oneReplicaWinsAPartitionAndTheOtherHalts() throws Exception {
    assertProved(cluster.run(Fault.PARTITION, timing(new Random(SEED)), SEED), "partition");
  }

  @Test
  @Tag("end-to-end")
  void frozenPrimaryHaltsUnheardAfterThawing() throws Exception {
    Scenario.Result result = cluster.run(Fault.FREEZE, timing(new Random(SEED)), SEED);
    assertProved(result, "freeze");
    assertThat(result.survivor()).isEqualTo("backup");
  }

  @Test
  @Tag("end-to-end")
  void machineMovesWhenItsPrimaryLosesTheClients() throws Exception {
    try (Pair pair = cluster.startFirst(new Pair.Settings("kv", true, false, List.of()))) {
      pair.protect();
      try (KvWorkload clients = cluster.attachClients(4, SEED)) {
        awaitAnswers(pair, clients);
        pair.cutPrimaryFromClients();
        assertThatBackupContinues(pair, clients);
        assertThat(pair.primary().first(Milestone.Kind.HANDING_OVER).orElseThrow().detail())
            .isEqualTo("its host has lost the clients' network");
      }
    }
  }

  @Test
  @Tag("end-to-end")
  void resetHappensAlthoughThePrimaryDiesBeforeTheBackupHasIt() throws Exception {
    Pair.Settings patient = new Pair.Settings("kv", true, false, List.of("--silence-limit=60000"));
    try (Pair pair = new Pair(cluster.cluster(), folder.resolve("reset"), patient).protect()) {
      Wait.until("the machine is protected", pair::isProtected);
      String name = pair.primary().status().orElseThrow().machine();
      awaitBoots(name, 1);
      // The command must be quick, because the primary drops a backup that replays nothing for 10
      // s.
      assertThat(Main.commandLine().execute("status", name)).isZero();
      pair.holdLog();
      CompletableFuture<Integer> restart =
          CompletableFuture.supplyAsync(
              () -> Main.commandLine().execute("restart", name, "--hard"),
              Daemon.executor("restart"));
      Wait.until(
          "the output of the second boot waits",
          () -> pair.primary().is(it -> it.pending().heldOutputs() > 0));
      assertThat(restart).isNotDone();
      pair.primary().kill();
      assertThat(restart.get(2, TimeUnit.MINUTES)).isZero();
      awaitBoots(name, 2);
    }
  }

  private static void awaitBoots(String machine, int count) throws Exception {
    long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    long boots;
    do {
      try (UserCommand logs = UserCommand.start(folder, "logs", machine)) {
        assertThat(logs.await()).as(logs.err()).isZero();
        boots = logs.out().lines().filter(it -> it.endsWith("ready")).count();
      }
    } while (boots < count && System.nanoTime() < end);
    assertThat(boots).isEqualTo(count);
  }

  /** The pause is reported by ./vmft demo --hand-over; here the computer may be busy. */
  @Test
  @Tag("end-to-end")
  void plannedFailoverLosesNothing() throws Exception {
    Scenario.Result result = cluster.run(Fault.HAND_OVER, timing(new Random(SEED)), SEED);
    assertProved(result, "hand-over");
    assertThat(result.survivor()).isEqualTo("backup");
  }

  @Test
  @Tag("end-to-end")
  void backupOnAnotherEngineTakesOver() throws Exception {
    for (List<String> engines : List.of(List.of("jit", "unicorn"), List.of("unicorn", "jit"))) {
      try (Pair pair = cluster.startMixedPair("kv", engines.get(0), engines.get(1));
          KvWorkload clients = cluster.attachClients(4, SEED)) {
        awaitAnswers(pair, clients);
        pair.primary().kill();
        assertThatBackupContinues(pair, clients);
      }
    }
  }

  /** The guest reports a failure if one of its harts has lost its place. */
  @Test
  @Tag("end-to-end")
  void severalHartsContinueOnTheBackup() throws Exception {
    try (Pair pair = cluster.startPair("harts", "--smp", "4", "--digest-every", "100000")) {
      Wait.until("the machine is protected", pair::isProtected);
      pair.primary().kill();
      assertThat(pair.backup().await(Milestone.Kind.LIVE, Duration.ofMinutes(1))).isPresent();
      assertThat(pair.backup().awaitExit(Duration.ofMinutes(1))).hasValue(0);
    }
  }

  private static void awaitAnswers(Pair pair, KvWorkload clients) throws Exception {
    clients.start();
    Wait.until("answers arrive", () -> clients.answers().count() > 1_000);
    assertThat(pair.isProtected()).isTrue();
  }

  private static void assertThatBackupContinues(Pair pair, KvWorkload clients) throws Exception {
    assertThat(pair.backup().await(Milestone.Kind.LIVE, Duration.ofMinutes(1))).isPresent();
    int answered = clients.answers().count();
    Wait.until("the backup answers", () -> clients.answers().count() > answered + 100);
    clients.stop();
    assertThat(HistoryChecker.check(clients.history())).isEmpty();
  }

  private static Scenario.Timing timing(Random random) {
    long fault = Duration.ofMillis(500 + random.nextInt(2_000)).toNanos();
    return new Scenario.Timing(fault, fault);
  }

  private static void assertProved(Scenario.Result result, String what) {
    assertThat(result.checks()).as("%s, seed %d", what, SEED).allMatch(Check::passed);
    Machine picture = result.picture().get(0);
    double fault = picture.takeover().died();
    assertThat(picture.samples())
        .as("drawn before and after the fault")
        .anyMatch(sample -> sample.time() < fault && sample.holdMicros() != null)
        .anyMatch(sample -> sample.time() > fault && sample.entries() != null);
  }
}
