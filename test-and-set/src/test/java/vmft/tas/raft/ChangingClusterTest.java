package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.tas.TestAndSet.Verdict.LOST;
import static vmft.tas.TestAndSet.Verdict.UNKNOWN;
import static vmft.tas.TestAndSet.Verdict.WON;
import static vmft.tas.raft.Claims.claim;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;
import vmft.core.Term;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Winner;
import vmft.testing.Wait;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;

/** Hosts join, leave and lose their data, and no winner is forgotten. */
@Timeout(300)
@Tag("slow")
class ChangingClusterTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir private Path folder;
  private final Map<String, Host> hosts = new HashMap<>();
  private final Map<String, HostArbiter> running = new LinkedHashMap<>();
  private final List<Claim> won = new ArrayList<>();
  private final List<String> notes = new CopyOnWriteArrayList<>();
  private RaftTestAndSet client;

  @AfterEach
  void stop() {
    running.values().forEach(HostArbiter::close);
    if (client != null) {
      client.close();
    }
  }

  private Host host(String name) {
    return hosts.computeIfAbsent(name, it -> new Host(it, "127.0.0.1:" + FreePorts.next()));
  }

  /** Writes the lists that {@code vmft certs} would write. */
  private Hosts certify(Hosts cluster, String... names) throws IOException {
    List<Host> members = Stream.of(names).map(this::host).toList();
    Hosts list = cluster == null ? Hosts.create(names[0], members) : cluster;
    for (String name : names) {
      Path certs = Files.createDirectories(certs(name));
      if (Hosts.read(certs).isEmpty()) {
        list.with(name, members).write(certs);
      }
    }
    return list;
  }

  private Path certs(String name) {
    return folder.resolve("certs-" + name);
  }

  private void start(String... names) throws Exception {
    for (String name : names) {
      Path certs = certs(name);
      TlsSettings tls = TlsSettings.betweenHosts(certs);
      running.put(
          name,
          new HostArbiter(
              cluster(name),
              tls,
              name,
              folder.resolve("data-" + name),
              Duration.ZERO,
              notes::add,
              members -> save(members, tls)));
      running.get(name).admit(true);
    }
  }

  private static void save(ArbiterGroup members, TlsSettings tls) {
    try {
      members.save(tls);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void awaitReady(String... names) throws InterruptedException {
    for (String name : names) {
      assertThat(running.get(name).awaitReady(LONG)).as("%s; notes: %s", name, notes).isTrue();
    }
  }

  private void kill(String name) {
    running.remove(name).close();
  }

  private void awaitMembers(String... names) {
    for (String host : running.keySet()) {
      Wait.until(
          notes::toString,
          () ->
              Hosts.read(certs(host)).orElseThrow().members().stream()
                  .map(Host::name)
                  .sorted()
                  .toList()
                  .equals(Arrays.asList(names)));
    }
  }

  /** Every earlier claim is still won, and one more. */
  private void checkClaims() {
    for (Claim claim : won) {
      assertThat(claim(client, claim.term(), claim.claimant())).isEqualTo(WON);
      assertThat(claim(client, claim.term(), "another")).isEqualTo(LOST);
    }
    Claim next = new Claim(new Term("m" + won.size(), 1), "claimant " + won.size());
    assertThat(claim(client, next.term(), next.claimant())).isEqualTo(WON);
    won.add(next);
    assertThat(client.winners("", "~", LONG).toCompletableFuture().join().orElseThrow())
        .extracting(Winner::claim)
        .isEqualTo(won);
  }

  private void remove(String name, String on) throws IOException {
    ArbiterServer.remove(cluster(on), TlsSettings.betweenHosts(certs(on)), name);
  }

  @Test
  void hostsAreAddedRemovedAndReplaced() throws Exception {
    Hosts cluster = certify(null, "a", "b", "c");
    start("c", "b", "a");
    awaitReady("a", "b", "c");
    client =
        new RaftTestAndSet(
            ArbiterGroup.parse("cluster:" + cluster.cluster()),
            TlsSettings.betweenHosts(certs("b")));
    checkClaims();

    certify(cluster, "a", "b", "c", "d");
    start("d");
    awaitReady("d");
    awaitMembers("a", "b", "c", "d");
    checkClaims();

    remove("a", "b");
    Wait.until(notes::toString, () -> running.get("a").removed().toCompletableFuture().isDone());
    kill("a");
    awaitMembers("b", "c", "d");
    checkClaims();

    kill("c");
    checkClaims();
    certify(cluster, "b", "c", "d", "e");
    start("e");
    awaitReady("e");
    remove("c", "e");
    awaitMembers("b", "d", "e");
    checkClaims();

    kill("b");
    checkClaims();
  }

  @Test
  void secondHostWithAMembersNameLeavesThatMemberAlone() throws Exception {
    Hosts cluster = certify(null, "a", "b");
    start("a", "b");
    awaitReady("a", "b");
    Host twin = new Host("b", host("twin").address());
    cluster.with("b", List.of(host("a"), twin)).write(Files.createDirectories(certs("twin")));

    try (HostArbiter second =
        new HostArbiter(
            cluster("twin"),
            TlsSettings.betweenHosts(certs("twin")),
            "b",
            data("twin"),
            Duration.ZERO,
            notes::add,
            members -> {})) {
      second.admit(true);
      Wait.until(
          notes::toString,
          () -> notes.stream().anyMatch(it -> it.contains("another computer has that name")));
    }

    assertThat(notes).noneMatch(it -> it.contains("asks to be added again"));
    assertThat(Hosts.read(certs("a")).orElseThrow().members()).contains(host("b"));
  }

  @Test
  void hostsReturnWithoutDataAndAfterTheirRemoval() throws Exception {
    certify(null, "a", "b", "c");
    start("a", "b", "c");
    awaitReady("a", "b", "c");
    client = new RaftTestAndSet(cluster("a"), TlsSettings.betweenHosts(certs("a")));
    checkClaims();

    kill("c");
    checkClaims();
    Files.move(folder.resolve("data-c"), folder.resolve("lost"));
    start("c");
    awaitReady("c");
    kill("b");
    checkClaims();

    remove("b", "a");
    awaitMembers("a", "c");
    checkClaims();
    start("b");
    awaitReady("b");
    awaitMembers("a", "b", "c");
    kill("a");
    checkClaims();

    kill("b");
    kill("c");
    tearSnapshot("c");
    start("c", "a", "b");
    awaitReady("a", "b", "c");
    checkClaims();
    assertThat(folder.resolve("data-c")).isDirectoryContaining("glob:**/damaged-*");
  }

  @Test
  void hostsWhoseDisksWereFullDuringAnElectionVoteAgain() throws Exception {
    startWithAClaim();
    for (String host : List.of("a", "b", "c")) {
      kill(host);
      emptyFileOfVotes(host);
    }
    Files.delete(data("c").resolve("last-vote")); // as if its process had been killed

    start("c", "a", "b");

    awaitReady("a", "b", "c");
    checkClaims();
    assertThat(data("a")).isDirectoryNotContaining("glob:**/damaged-*");
    assertThat(data("c")).isDirectoryContaining("glob:**/damaged-*");
  }

  private void emptyFileOfVotes(String host) throws IOException {
    try (Stream<Path> files = Files.walk(data(host))) {
      Files.write(
          files.filter(it -> it.endsWith("raft-meta")).findFirst().orElseThrow(), new byte[0]);
    }
  }

  /** What a power cut leaves of a snapshot that has just arrived. */
  private void tearSnapshot(String host) throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve("data-" + host))) {
      Path snapshots = files.filter(it -> it.endsWith("sm")).findFirst().orElseThrow();
      Files.write(snapshots.resolve("snapshot.99_99999"), new byte[0]);
    }
  }

  @Test
  void waitingClaimAsksHostsThatJoinMeanwhile() throws Exception {
    Hosts cluster = certify(null, "a", "b");
    start("a", "b");
    awaitReady("a", "b");
    Path certs = Files.createDirectories(certs("client"));
    cluster.with("gone", List.of(host("gone"))).write(certs);
    client = new RaftTestAndSet(cluster("client"), TlsSettings.betweenHosts(certs));

    var verdict = client.testAndSet(new Term("m", 1), "first", LONG);
    cluster.write(certs);

    assertThat(verdict.toCompletableFuture().join()).isEqualTo(WON);
  }

  /** Two of three hosts have lost their data, and the operator lets all begin anew. */
  @Test
  void newStartNeedsAllHostsAndIgnoresOldData() throws Exception {
    certify(null, "a", "b", "c");
    start("a", "b", "c");
    awaitReady("a", "b", "c");
    client = new RaftTestAndSet(cluster("a"), TlsSettings.betweenHosts(certs("a")));
    Term term = new Term("m", 1);
    assertThat(claim(client, term, "old")).isEqualTo(WON);
    for (String name : List.of("a", "b", "c")) {
      kill(name);
      Files.move(folder.resolve("data-" + name), folder.resolve("old-" + name));
    }

    start("a", "b");
    assertThat(running.get("a").awaitReady(Duration.ofSeconds(5))).isFalse();
    start("c");
    awaitReady("a", "b", "c");
    assertThat(claim(client, term, "new")).isEqualTo(WON);

    kill("a");
    Files.move(folder.resolve("data-a"), folder.resolve("lost"));
    Files.move(folder.resolve("old-a"), folder.resolve("data-a"));
    start("a");
    awaitReady("a");
    kill("b");
    assertThat(claim(client, term, "old")).as("notes: %s", notes).isEqualTo(LOST);
    assertThat(claim(client, term, "new")).isEqualTo(WON);
  }

  @Test
  void hostThatNeverCameCanBeRemovedBeforeTheFirstStart() throws Exception {
    certify(null, "a", "b", "c");
    start("a", "b");
    assertThat(running.get("a").awaitReady(Duration.ofSeconds(2))).isFalse();
    TlsSettings tls = TlsSettings.betweenHosts(certs("a"));
    assertThat(ArbiterServer.remove(cluster("a"), tls, "c")).isFalse();
    cluster("a").without("c").save(tls);
    awaitReady("a", "b");
  }

  private void startWithAClaim() throws Exception {
    certify(null, "a", "b", "c");
    start("a", "b", "c");
    awaitReady("a", "b", "c");
    client = clientOn("a");
    checkClaims();
  }

  private RaftTestAndSet clientOn(String host) {
    return new RaftTestAndSet(cluster(host), TlsSettings.betweenHosts(certs(host)));
  }

  private Path data(String host) {
    return folder.resolve("data-" + host);
  }

  private boolean hasSetAside(String host) {
    return notes.stream().anyMatch(line -> line.contains("to " + data(host) + "/set-aside-"));
  }

  @Test
  void machinesReturnAfterAllHostsHaveStartedWithoutTheirDisks() throws Exception {
    startWithAClaim();
    List<String> all = List.of("a", "b", "c");
    for (String name : all) {
      kill(name);
      Files.move(data(name), folder.resolve("disk-" + name));
    }
    start("a", "b", "c");
    awaitReady("a", "b", "c");

    for (String name : all) {
      kill(name);
      Files.move(data(name), folder.resolve("under-mount-" + name));
      Files.move(folder.resolve("disk-" + name), data(name));
      start(name);
      if (name.equals("a")) {
        Wait.until(
            notes::toString,
            () -> notes.stream().anyMatch(line -> line.contains("It waits for them to restart")));
      } else if (name.equals("b")) {
        Wait.until(notes::toString, () -> hasSetAside("c") && running.get("c").votes());
      }
    }

    awaitReady("a", "b", "c");
    kill("a");
    client.close();
    client = clientOn("b");
    checkClaims();
    assertThat(all).filteredOn(this::hasSetAside).containsExactly("c");
  }

  @Test
  void givenUpHostsJoinTheNewerArbiterAndTheirReplicasLose() throws Exception {
    startWithAClaim();
    Term old = new Term("m", 5);
    Term current = new Term("m", 1);
    try (RaftTestAndSet replicaOnB = clientOn("b")) {
      assertThat(claim(replicaOnB, old, "given up")).isEqualTo(WON);
      List.of("a", "b", "c").forEach(this::kill);
      Files.move(data("a"), folder.resolve("deleted"));
      cluster("a").without("b").without("c").save(TlsSettings.betweenHosts(certs("a")));
      start("a");
      assertThat(claim(client, current, "survivor")).isEqualTo(WON);
      assertThat(claim(replicaOnB, old, "given up", Duration.ofSeconds(1))).isEqualTo(UNKNOWN);

      kill("a"); // the others do not reach it at first
      start("b", "c");
      awaitReady("b", "c");
      assertThat(claim(replicaOnB, old, "given up")).isEqualTo(WON);
      start("a");

      Wait.until(notes::toString, () -> hasSetAside("b") && hasSetAside("c"));
      assertThat(claim(replicaOnB, old, "given up", LONG)).isEqualTo(LOST);
      Wait.until(notes::toString, () -> running.values().stream().allMatch(HostArbiter::votes));
      awaitMembers("a", "b", "c");
      kill("a");
      assertThat(replicaOnB.winners("", "~", LONG).toCompletableFuture().join().orElseThrow())
          .extracting(Winner::claim)
          .containsExactly(new Claim(current, "survivor"));
      replicaOnB.keepTerms(false);
      assertThat(claim(replicaOnB, new Term("m", 2), "new replica")).isEqualTo(WON);
    }
    try (Stream<Path> files = Files.walk(data("b"))) {
      assertThat(files).anyMatch(file -> file.toString().matches(".*/set-aside-.*/log_.*"));
    }
  }

  /** The new group does not list the hosts of the old one, so they have to call it. */
  @Test
  void newArbiterWithoutMachinesYieldsToHostsThatReturn() throws Exception {
    startWithAClaim();
    List.of("a", "b", "c").forEach(this::kill);
    Files.move(data("a"), folder.resolve("deleted"));
    cluster("a").without("b").without("c").save(TlsSettings.betweenHosts(certs("a")));
    start("a");
    awaitReady("a");

    start("b", "c");

    Wait.until(notes::toString, () -> hasSetAside("a") && running.get("a").votes());
    awaitMembers("a", "b", "c");
    kill("b");
    checkClaims();
  }

  @Test
  void hostThatIsRestoredFromABackupCatchesUp() throws Exception {
    startWithAClaim();
    kill("c");
    try (Stream<Path> files = Files.walk(data("c"))) {
      for (Path file : files.toList()) {
        Files.copy(file, folder.resolve("backup").resolve(data("c").relativize(file)));
      }
    }
    start("c");
    awaitReady("c");
    kill("b"); // so the leader knows that c has the next claims
    for (int claims = 0; claims < 5; claims++) {
      checkClaims();
    }
    start("b");
    awaitReady("b");
    checkClaims();

    kill("c");
    Files.move(data("c"), folder.resolve("lost"));
    Files.move(folder.resolve("backup"), data("c"));
    start("c");
    awaitReady("c");

    kill("b");
    checkClaims();
  }

  @Test
  void hostVotesAgainWhenItsDiskHasRecovered() throws Exception {
    startWithAClaim();
    HostArbiter sick = running.get("a");
    Path probe = data("a").resolve("probe");

    Wait.until(notes::toString, () -> probe.toFile().mkdir());
    Wait.until(notes::toString, () -> sick.fault().isPresent());
    assertThat(sick.fault().orElseThrow()).contains("the disk of " + data("a") + " fails");
    assertThat(sick.votes()).isFalse();
    checkClaims();
    Files.delete(probe);
    Wait.until(notes::toString, sick::votes);

    // Opening a pipe for writing hangs until it has a reader.
    Path pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    Wait.until(notes::toString, () -> links(probe, pipe));
    Wait.until(
        notes::toString,
        () -> sick.fault().filter(it -> it.contains("no answer within")).isPresent());
    checkClaims();
    assertThat(Files.readAllBytes(probe)).isNotEmpty();
    Wait.until(notes::toString, sick::votes);

    kill("b");
    checkClaims();
  }

  /** Fails while the host is using the name. */
  private static boolean links(Path name, Path file) {
    try {
      Files.createLink(name, file);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private ArbiterGroup cluster(String host) {
    return ArbiterGroup.of(Hosts.read(certs(host)).orElseThrow());
  }
}
