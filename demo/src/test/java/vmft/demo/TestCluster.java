package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.demo.kv.KvWorkload;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.Scenario;
import vmft.demo.scenario.Screen;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterServer;
import vmft.testing.Wait;
import vmft.tls.TlsSettings;

/** A cluster whose services serve many pairs, one after the other. */
public final class TestCluster implements AutoCloseable {
  private static final List<String> PATIENT = List.of(Wait.SILENCE_OPTION);

  private final Cluster cluster;
  private final List<ArbiterServer> arbiter = new ArrayList<>();

  private int pairs;

  /** The arbiter runs in this process, where earlier tests have compiled it. */
  TestCluster(Path folder, String... publications) throws IOException, InterruptedException {
    this(new Cluster(folder.resolve("services")));
    List.of(publications).forEach(cluster::publish);
    cluster.startSwitch(true);
    ArbiterGroup group = ArbiterGroup.parse(cluster.arbiterGroup());
    for (ArbiterGroup.Member member : group.members()) {
      Path claims = cluster.folder().resolve("tas-" + member.id());
      arbiter.add(ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, member.id(), claims));
    }
    for (ArbiterServer server : arbiter) {
      assertThat(server.awaitReady(Duration.ofMinutes(1))).isTrue();
    }
    cluster.networkSwitch().awaitReady(Duration.ofMinutes(1));
  }

  private TestCluster(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Starts a cluster whose arbiter has processes of its own, for tests that attack it. */
  static TestCluster withArbiterProcesses(Path folder) throws IOException, InterruptedException {
    Cluster cluster = new Cluster(folder.resolve("services"));
    cluster.startServices(true);
    cluster.awaitServices();
    return new TestCluster(cluster);
  }

  Cluster cluster() {
    return cluster;
  }

  /** Starts a pair and waits until it is protected. */
  Pair startPair(String guest, String... options) throws IOException, InterruptedException {
    Pair pair = startFirst(new Pair.Settings(guest, false, false, List.of(options)));
    return pair.protect();
  }

  /** Starts a pair on different engines and waits until it is protected. */
  Pair startMixedPair(String guest, String primaryEngine, String backupEngine)
      throws IOException, InterruptedException {
    Pair pair = startFirst(new Pair.Settings(guest, "--cpu=rv64gc", "--engine=" + backupEngine));
    List<String> options = new ArrayList<>(PATIENT);
    options.addAll(List.of("--cpu=rv64gc", "--engine=" + primaryEngine));
    pair.protect(options);
    return pair;
  }

  Pair startFirst(Pair.Settings settings) throws IOException, InterruptedException {
    List<String> options = new ArrayList<>(PATIENT);
    options.addAll(settings.options());
    Path own = cluster.folder().resolveSibling("pair-" + ++pairs);
    return new Pair(
        cluster,
        own,
        new Pair.Settings(settings.guest(), settings.cuttable(), settings.traced(), options));
  }

  KvWorkload attachClients(int count, long seed) throws IOException, InterruptedException {
    return KvWorkload.attach(cluster.switchAddress(), TlsSettings.LOCAL_ONLY, count, seed);
  }

  /** Runs a scenario with the key-value guest on a fresh pair. */
  Scenario.Result run(Fault fault, Scenario.Timing timing, long seed)
      throws IOException, InterruptedException {
    boolean partitionable = fault == Fault.PARTITION;
    try (Pair pair = startFirst(new Pair.Settings("kv", partitionable, true, List.of()))) {
      pair.protect();
      try (KvWorkload clients = attachClients(4, seed)) {
        return Scenario.run(fault, pair, clients, timing, Screen.none());
      }
    }
  }

  @Override
  public void close() {
    cluster.close();
    arbiter.parallelStream().forEach(ArbiterServer::close);
  }
}
