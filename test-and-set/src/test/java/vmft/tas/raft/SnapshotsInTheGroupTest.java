package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static vmft.tas.TestAndSet.Verdict.LOST;
import static vmft.tas.TestAndSet.Verdict.WON;
import static vmft.tas.raft.Claims.PATIENT;
import static vmft.tas.raft.Claims.claim;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Winner;
import vmft.testing.Wait;
import vmft.tls.TlsSettings;

/** Snapshots replace the log, and no claim is lost. */
@Tag("slow")
class SnapshotsInTheGroupTest {
  /**
   * Limits so small that a hundred claims with long names cause several snapshots and log files.
   */
  private static final RaftSettings.LogLimits SMALL =
      new RaftSettings.LogLimits(20, 4096, Duration.ZERO);

  private static final Term TERM = new Term("m", 1);
  private static final String LONG_NAME = "n".repeat(200);

  @TempDir Path directory;
  private final ArbiterGroup group = LocalGroups.next();
  private final Map<String, ArbiterServer> running = new LinkedHashMap<>();
  private RaftTestAndSet client;

  @BeforeEach
  void startGroup() throws Exception {
    start("t1", "t2", "t3");
    client = new RaftTestAndSet(group, TlsSettings.LOCAL_ONLY);
    assertThat(claim(client, TERM, "a")).isEqualTo(WON);
  }

  @AfterEach
  void stopGroup() {
    client.close();
    stop(running.keySet().toArray(String[]::new));
  }

  @Test
  void snapshotReplacesOldLogAndKeepsTerms() throws Exception {
    claimOneHundredOtherTerms();
    stop("t1", "t2", "t3");

    for (String id : List.of("t1", "t2", "t3")) {
      assertThat(files(id, "snapshot\\.\\d+_\\d+")).hasSizeBetween(1, 2);
      assertThat(files(id, "log_0-\\d+")).isEmpty();
    }
    start("t1", "t2", "t3");
    assertThat(claim(client, TERM, "b")).isEqualTo(LOST);
    assertThat(claim(client, TERM, "a")).isEqualTo(WON);
    assertThat(winners("m", "n")).containsExactly(new Claim(TERM, "a"));
    assertThat(winners("l", "m")).isEmpty();
    assertThat(winners("", "~")).hasSize(101);
  }

  private List<Claim> winners(String from, String end) {
    CompletionStage<Optional<List<Winner>>> answer = client.winners(from, end, PATIENT);
    return answer.toCompletableFuture().join().orElseThrow().stream().map(Winner::claim).toList();
  }

  @Test
  void laggingReplicaReceivesSnapshot() throws Exception {
    stop("t3");
    claimOneHundredOtherTerms();
    assertThat(files("t1", "log_0-\\d+")).isEmpty();
    assertThat(files("t2", "log_0-\\d+")).isEmpty();

    start("t3");
    stop("t1");
    assertThat(claim(client, TERM, "b")).isEqualTo(LOST);
    stop("t3");

    Path snapshot = latestSnapshot("t3");
    assertThat(TermTable.load(snapshot).wonClaims()).hasSize(101).contains(new Claim(TERM, "a"));
  }

  @Test
  void replicaWithLostDirectoryReceivesSnapshot() throws Exception {
    stop("t3");
    Files.move(directory.resolve("t3"), directory.resolve("lost"));
    claimOneHundredOtherTerms();

    start("t3");
    awaitSnapshotOf("t3");
    stop("t1");

    assertThat(claim(client, TERM, "b")).isEqualTo(LOST);
    assertThat(claim(client, TERM, "a")).isEqualTo(WON);
  }

  @Test
  void refusesToStartWithDamagedSnapshot() throws Exception {
    claimOneHundredOtherTerms();
    stop("t1");
    for (Path snapshot : files("t1", "snapshot\\.\\d+_\\d+")) {
      Files.write(snapshot, new byte[] {1, 2, 3});
    }

    assertThatExceptionOfType(ArbiterServer.StartException.class)
        .isThrownBy(() -> start("t1"))
        .withMessageStartingWith("cannot load the terms in ")
        .withMessageContaining(" is damaged: ")
        .matches(thrown -> thrown.getMessage().lines().count() == 1);
  }

  private void claimOneHundredOtherTerms() {
    for (int i = 0; i < 100; i++) {
      assertThat(claim(client, new Term(LONG_NAME.substring(3) + (100 + i), 1), LONG_NAME))
          .isEqualTo(WON);
    }
  }

  private void start(String... ids) throws Exception {
    for (String id : ids) {
      running.put(
          id, ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, id, directory.resolve(id), SMALL));
    }
    for (String id : ids) {
      assertThat(running.get(id).awaitReady(Duration.ofSeconds(30))).isTrue();
    }
  }

  private void stop(String... ids) {
    Stream.of(ids).map(running::remove).toList().parallelStream().forEach(ArbiterServer::close);
  }

  /** A replica that lost its directory cannot vote before it has a snapshot. */
  private void awaitSnapshotOf(String id) {
    Wait.until(() -> !files(id, "snapshot\\.\\d+_\\d+").isEmpty());
  }

  private Path latestSnapshot(String id) {
    return files(id, "snapshot\\.\\d+_\\d+").stream()
        .max((one, other) -> Long.compare(index(one), index(other)))
        .orElseThrow();
  }

  private static long index(Path snapshot) {
    String name = snapshot.getFileName().toString();
    return Long.parseLong(name.substring(name.indexOf('_') + 1));
  }

  private List<Path> files(String id, String namePattern) {
    Path storage = directory.resolve(id).resolve("raft").resolve(group.uuid().toString());
    return Stream.of("current", "sm")
        .map(folder -> storage.resolve(folder).toFile().listFiles())
        .filter(Objects::nonNull)
        .flatMap(Stream::of)
        .filter(file -> file.getName().matches(namePattern))
        .map(File::toPath)
        .toList();
  }
}
