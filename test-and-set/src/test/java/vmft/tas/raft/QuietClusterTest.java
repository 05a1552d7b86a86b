package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.tas.TestAndSet.Verdict.LOST;
import static vmft.tas.TestAndSet.Verdict.UNKNOWN;
import static vmft.tas.TestAndSet.Verdict.WON;
import static vmft.tas.raft.Claims.claim;
import static vmft.tas.raft.Claims.reachable;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;
import vmft.core.Term;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.GroupClient.View;
import vmft.testing.Wait;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;

/** Reads, probes and repeated claims need no log entry, and are never out of date. */
@Timeout(300)
@Tag("slow")
class QuietClusterTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Duration SHORT = Duration.ofMillis(300);
  private static final Term TERM = new Term("m", 1);

  /** A leader notices only after this time that it has no followers. */
  private static final Duration SILENCE = Duration.ofSeconds(3);

  @TempDir private Path folder;
  private final Map<String, ArbiterServer> running = new HashMap<>();
  private final List<String> notes = new CopyOnWriteArrayList<>();
  private ArbiterGroup cluster;
  private TlsSettings tls;
  private RaftTestAndSet client;

  @BeforeEach
  void startCluster() throws Exception {
    List<Host> members =
        Stream.of("a", "b", "c").map(it -> new Host(it, "127.0.0.1:" + FreePorts.next())).toList();
    Hosts hosts = Hosts.create("a", members);
    hosts.write(Files.createDirectory(folder.resolve("certs")));
    tls = TlsSettings.betweenHosts(folder.resolve("certs"));
    cluster = ArbiterGroup.of(hosts);
    for (Host host : members) {
      start(host.name(), new RatisInternals());
    }
    for (ArbiterServer server : running.values()) {
      assertThat(server.awaitReady(LONG)).isTrue();
    }
    client = new RaftTestAndSet(cluster, tls);
    assertThat(claim(client, TERM, "a", LONG)).isEqualTo(WON);
  }

  private void start(String id, RatisInternals internals) throws Exception {
    running.put(
        id,
        new ArbiterServer(
            cluster,
            tls,
            id,
            folder.resolve(id),
            RaftSettings.LogLimits.DEFAULT,
            SILENCE,
            () -> true,
            notes::add,
            it -> {},
            internals));
  }

  @AfterEach
  void stopCluster() {
    client.close();
    running.values().parallelStream().forEach(ArbiterServer::close);
  }

  private Optional<List<Winner>> read(Duration timeout) {
    return client.winners("", "~", timeout).toCompletableFuture().join();
  }

  private View leader() {
    try (GroupClient hosts = new GroupClient(cluster, tls, LONG)) {
      while (true) {
        Optional<View> leader = hosts.askAll().values().stream().filter(View::leads).findFirst();
        if (leader.isPresent()) {
          return leader.get();
        }
      }
    }
  }

  private long applied() {
    return running.values().stream().mapToLong(ArbiterServer::appliedIndex).max().orElseThrow();
  }

  /** A follower that is slow for a moment causes an entry, so this tries until none is. */
  private void awaitWithoutEntries(Runnable requests) {
    long before;
    do {
      before = applied();
      requests.run();
    } while (applied() != before);
  }

  private void repeatClaim() {
    assertThat(claim(client, TERM, "a", LONG)).isEqualTo(WON);
  }

  @Test
  void nextLeaderKnowsOfRepetitionsThatAreNotInTheLog() throws Exception {
    awaitWithoutEntries(() -> assertThat(reachable(client, LONG)).isTrue());
    long began;
    long before;
    do {
      awaitWithoutEntries(this::repeatClaim);
      Wait.until(() -> read(LONG).orElseThrow().get(0).silence().toSeconds() >= 3);
      began = System.nanoTime();
      before = applied();
      repeatClaim();
      assertThat(reachable(client, LONG)).isTrue();
      assertThat(read(LONG)).isPresent();
    } while (applied() != before);

    running.remove(leader().replica().toString()).close();

    Winner winner = read(LONG).orElseThrow().get(0);
    assertThat(winner.silence()).isLessThanOrEqualTo(Duration.ofNanos(System.nanoTime() - began));

    awaitWithoutEntries(() -> assertThat(read(LONG)).isPresent());
    before = applied();
    repeatClaim();
    assertThat(applied()).as("a host is down, so the log must tell it").isGreaterThan(before);
    assertThat(claim(client, TERM.next(), "b", LONG)).isEqualTo(WON);
    assertThat(claim(client, TERM, "a", LONG)).isEqualTo(LOST);
    assertThat(read(LONG).orElseThrow())
        .extracting(Winner::claim)
        .containsExactly(new Claim(TERM.next(), "b"));
  }

  @Test
  void readerWaitsForANewClaimInItsRange() throws Exception {
    View view = leader();
    Member leader = cluster.member(view.replica().toString()).orElseThrow();
    UUID group = view.group().getUuid();
    try (Servers servers = new Servers(cluster, tls, LONG)) {
      Mirror mirror = servers.update(leader, group, Mirror.empty("m", "n"));
      repeatClaim();
      assertThat(claim(client, new Term("other", 1), "a", LONG)).isEqualTo(WON);
      assertThat(servers.awaitChange(leader, group, mirror, SHORT)).isFalse();

      FutureTask<Boolean> waiting =
          new FutureTask<>(() -> servers.awaitChange(leader, group, mirror, LONG));
      new Thread(waiting).start();
      assertThat(claim(client, TERM.next(), "b", LONG)).isEqualTo(WON);
      assertThat(waiting.get()).isTrue();
    }
    assertThat(read(LONG)).isPresent();
    assertThat(claim(client, TERM.next().next(), "c", LONG)).isEqualTo(WON);
    assertThat(client.awaitChange("", "~", Duration.ofSeconds(10))).isTrue();
  }

  @Test
  void readerStopsWaitingAtAFormerLeader() throws Exception {
    View view = leader();
    Member leader = cluster.member(view.replica().toString()).orElseThrow();
    UUID group = view.group().getUuid();
    try (Servers servers = new Servers(cluster, tls, LONG)) {
      Mirror mirror = servers.update(leader, group, Mirror.empty("m", "n"));
      FutureTask<Boolean> waiting =
          new FutureTask<>(() -> servers.awaitChange(leader, group, mirror, LONG));
      new Thread(waiting).start();

      while (!waiting.isDone()) {
        servers.endWatchesExceptAt(cluster.without(leader.id()).members().get(0));
        TimeUnit.MILLISECONDS.sleep(20);
      }

      assertThat(waiting.get()).isTrue();
    }
  }

  @Test
  void leaderWithoutFollowersAnswersNothing() throws Exception {
    View leader = leader();
    List<Member> followers = cluster.without(leader.replica().toString()).members();
    assertThat(confirms(followers.get(0), leader.group().getUuid(), 0)).isFalse();
    awaitWithoutEntries(this::repeatClaim);
    awaitWithoutEntries(() -> assertThat(reachable(client, LONG)).isTrue());

    List<ArbiterServer> cutOff = new ArrayList<>();
    followers.forEach(follower -> cutOff.add(running.remove(follower.id())));
    cutOff.parallelStream().forEach(ArbiterServer::close);

    assertThat(read(SHORT)).isEmpty();
    assertThat(claim(client, TERM, "a", SHORT)).isEqualTo(UNKNOWN);
    assertThat(reachable(client, SHORT)).isFalse();
  }

  private void awaitQuiet() throws InterruptedException {
    while (!running.values().stream().allMatch(ArbiterServer::isQuiet)) {
      assertThat(read(LONG)).isPresent();
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }

  @Test
  void quietGroupKeepsItsLeaderWhenRequestsEndAndReplacesADeadOne() throws Exception {
    awaitQuiet();
    View first = leader();
    long term = running.get("a").appliedTerm();
    long before = applied();

    Wait.until(() -> running.values().stream().noneMatch(ArbiterServer::isQuiet));
    assertThat(applied()).as("an entry brings the heartbeats back").isGreaterThan(before);
    awaitQuiet();
    assertThat(running.get("a").appliedTerm()).as("no election").isEqualTo(term);

    running.remove(first.replica().toString()).close();
    assertThat(claim(client, TERM.next(), "b", LONG)).isEqualTo(WON);
    assertThat(claim(client, TERM.next(), "c", LONG)).isEqualTo(LOST);
  }

  @Test
  void serverWithAnotherRatisWarnsAndRunsOrdinaryRaftBesideQuietOnes() throws Exception {
    running.remove("a").close();
    start("a", new RatisInternals(name -> name + "Renamed"));
    assertThat(notes).filteredOn(it -> it.contains("runs ordinary Raft")).hasSize(2);
    assertThat(running.get("a").awaitReady(LONG)).isTrue();

    while (!leader().replica().toString().equals("a")) {
      running.values().forEach(it -> it.leaveLeadTo("a"));
      TimeUnit.MILLISECONDS.sleep(200);
    }
    while (!running.get("b").isQuiet() || !running.get("c").isQuiet()) {
      assertThat(read(LONG)).isPresent();
      TimeUnit.MILLISECONDS.sleep(200);
    }
    awaitWithoutEntries(this::repeatClaim);
    assertThat(running.get("a").isQuiet()).isFalse();

    running.remove("b").close();
    assertThat(claim(client, TERM.next(), "b", LONG)).isEqualTo(WON);
    assertThat(claim(client, TERM.next(), "c", LONG)).isEqualTo(LOST);
  }

  @Test
  void leaderWakesAndWritesEntriesWhileAHostIsBeingAdded() throws Exception {
    awaitQuiet();
    View leader = leader();
    List<RaftPeer> members = new ArrayList<>(leader.peers());
    members.add(RaftSettings.peer(new Member("d", "127.0.0.1", FreePorts.next())));
    long before = applied();

    try (GroupClient hosts = new GroupClient(cluster, tls, LONG)) {
      ArbiterServer server = running.get(leader.replica().toString());
      Future<?> change = CompletableFuture.completedFuture(null);
      while (server.isQuiet() || applied() == before) {
        if (change.isDone()) { // Ratis gives the absent host up
          FutureTask<Void> attempt =
              new FutureTask<>(() -> {
                hosts.change(leader, members);
                return null;
              });
          new Thread(attempt).start();
          change = attempt;
        }
        assertThat(read(LONG)).isPresent();
        TimeUnit.MILLISECONDS.sleep(200);
      }
    }

    assertThat(applied()).isGreaterThan(before);
  }

  @Test
  void quietLeaderWithoutFollowersStepsDown() throws Exception {
    awaitQuiet();
    String id = leader().replica().toString();

    cluster.without(id).members().stream()
        .map(it -> running.remove(it.id()))
        .toList()
        .parallelStream()
        .forEach(ArbiterServer::close);

    long began = System.nanoTime();
    try (GroupClient hosts = new GroupClient(cluster, tls, LONG)) {
      do {
        assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(LONG);
        assertThat(read(SHORT)).isEmpty();
      } while (hosts.ask(cluster.member(id).orElseThrow()).orElseThrow().leads());
    }
  }

  /** Calls a follower as the leader of a Raft term would. */
  private boolean confirms(Member follower, UUID group, long term) throws Exception {
    try (ServerConnection connection = new ServerConnection(follower, false, tls, LONG)) {
      byte[] call = new RollCall.Call(term, 0, List.of()).encode();
      return connection.send(Frame.Kind.ROLL_CALL, group, call).get().code() == Frame.Status.DONE;
    }
  }
}
