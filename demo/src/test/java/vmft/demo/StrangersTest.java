package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.check.HistoryChecker;
import vmft.cli.TlsOptions;
import vmft.cluster.Cluster;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.demo.kv.KvWorkload;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.netty.NbdClient;
import vmft.net.netty.SwitchClient;
import vmft.replica.Milestone;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.RaftTestAndSet;
import vmft.testing.Wait;

/** Strangers on the network neither cause a failover nor prevent one. */
@Tag("end-to-end")
class StrangersTest {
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

  /** A host that may connect, and knows the machine's name, but is no replica. */
  @Test
  void strangersCannotActForAMachineOrKeepABackupFromJoining() throws Exception {
    Cluster cluster = test.cluster();
    DiskServer disk =
        cluster.startDiskServer("disk", DiskServer.createImage(folder.resolve("disk.img"), 1));
    try (Pair pair = test.startPair("kv", "--disk", disk.uri());
        KvWorkload clients = test.attachClients(4, 4);
        SwitchClient cable =
            SwitchClient.connect(
                cluster.switchAddress().toSocketAddress(), TlsOptions.usual(), frame -> {})) {
      clients.start();
      Wait.until("the primary reports its status", () -> pair.isProtected());
      String machine = pair.primary().status().orElseThrow().machine();

      assertThat(claimTerm(cluster, machine)).isEqualTo(Verdict.UNKNOWN);
      assertThat(cable.awaitConnected(TIMEOUT)).isTrue();
      cable.showTerm(new Term(machine, 999_999));
      assertThatThrownBy(() -> openDisk(disk, new Holder(new Term(machine, 999_999), false)))
          .hasMessageContaining("only replicas of machine " + machine);
      assertThatThrownBy(
              () -> openDisk(disk, new Holder(new Term(MachineId.create("kv"), 999_999), true)))
          .hasMessageContaining("belongs to machine " + machine);

      takeOverAndJoinDuringFlood(pair, clients);
      clients.stop();

      assertThat(HistoryChecker.check(clients.history())).isEmpty();
      assertThat(cluster.arbiter()).allMatch(VmftProcess::isAlive);
      assertThat(cluster.networkSwitch().isAlive()).isTrue();
    }
  }

  private static Verdict claimTerm(Cluster cluster, String machine) {
    ArbiterGroup arbiter = ArbiterGroup.parse(cluster.arbiterGroup());
    try (RaftTestAndSet client = new RaftTestAndSet(arbiter, TlsOptions.usual())) {
      return client
          .testAndSet(new Term(machine, 2), "stranger", Duration.ofSeconds(2))
          .toCompletableFuture()
          .join();
    }
  }

  private static void openDisk(DiskServer disk, Holder holder) throws NbdException {
    ClientSettings settings = ClientSettings.defaults().withTls(TlsOptions.usual());
    NbdClient.open(NbdUri.parse(disk.uri()), Optional.of(holder), settings, state -> {}).close();
  }

  private static void takeOverAndJoinDuringFlood(Pair pair, KvWorkload clients) throws Exception {
    List<HostAndPort> ports = new ArrayList<>(test.cluster().arbiterAddresses());
    ports.add(test.cluster().switchAddress());
    ports.addAll(List.of(pair.primaryAddress(), pair.backupAddress()));
    ports.addAll(pair.consoles());

    try (Flood flood = new Flood(ports)) {
      flood.awaitHigh();
      int answered = clients.answers().count();
      Wait.until("answers arrive", () -> clients.answers().count() > answered + 100);
      assertThat(pair.isProtected()).isTrue();

      pair.primary().kill();
      assertThat(pair.backup().await(Milestone.Kind.LIVE, TIMEOUT)).isPresent();
      int before = clients.answers().count();
      Wait.until("the backup answers", () -> clients.answers().count() > before + 100);
      pair.replace(pair.primary());
      Wait.until("a new backup protects the machine", pair::isProtected);
    }
  }
}
