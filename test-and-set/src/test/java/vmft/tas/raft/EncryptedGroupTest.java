package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;
import vmft.core.Term;
import vmft.tas.TestAndSet.Verdict;
import vmft.tls.CertificateAuthority;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;

/** Strangers can neither claim a term nor administrate the Raft group. */
@Timeout(300)
@Tag("slow")
final class EncryptedGroupTest {
  private static final Duration SHORT = Duration.ofSeconds(2);
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir private static Path folder;

  /** Every certificate names 127.0.0.1, but only that of the group names this address. */
  private final ArbiterGroup group =
      ArbiterGroup.parse(LocalGroups.next().toString().replace("127.0.0.1", "127.0.0.2"));

  private final List<ArbiterServer> replicas = new ArrayList<>();
  private static TlsSettings own;
  private static TlsSettings stranger;
  private static TlsSettings observer;
  private static TlsSettings replicaHost;

  @BeforeAll
  static void createCertificates() throws Exception {
    own = certificate("own");
    stranger = certificate("other");
    CertificateAuthority authority = CertificateAuthority.in(folder.resolve("own"));
    observer = TlsSettings.everywhere(authority.certifyObserver("alice"));
    replicaHost = TlsSettings.everywhere(authority.certify(List.of("host-b")));
  }

  private void startGroup() throws Exception {
    for (ArbiterGroup.Member member : group.members()) {
      Path directory = folder.resolve(member.id());
      replicas.add(ArbiterServer.start(group, own, member.id(), directory));
    }
    assertThat(replicas.get(0).awaitReady(LONG)).isTrue();
  }

  private static TlsSettings certificate(String authority) throws IOException {
    return TlsSettings.everywhere(
        CertificateAuthority.in(folder.resolve(authority)).certify(List.of("host-a", "127.0.0.2")));
  }

  @AfterEach
  void stop() {
    replicas.forEach(ArbiterServer::close);
  }

  private Verdict claim(TlsSettings tls, String claimant, Duration timeout) {
    try (RaftTestAndSet client = new RaftTestAndSet(group, tls)) {
      return client
          .testAndSet(new Term("machine", 1), claimant, timeout)
          .toCompletableFuture()
          .join();
    }
  }

  @Test
  void strangersCannotClaimTermsOrRemoveTheGroup() throws Exception {
    startGroup();
    for (TlsSettings tls : List.of(TlsSettings.LOCAL_ONLY, stranger, observer)) {
      assertThat(claim(tls, "stranger", SHORT)).isEqualTo(Verdict.UNKNOWN);
      assertThatThrownBy(() -> removeGroup(tls)).isInstanceOf(IOException.class);
    }
    assertThat(claim(replicaHost, "backup", LONG)).isEqualTo(Verdict.WON);
    assertThat(claim(replicaHost, "other", LONG)).as("on new connections").isEqualTo(Verdict.LOST);
    assertThatThrownBy(() -> removeGroup(replicaHost)).isInstanceOf(IOException.class);
    assertThat(removeGroup(own)).as("the request itself is valid").isTrue();
  }

  /** The hosts of a cluster are equal, so each with a certificate may add itself. */
  @Test
  void strangersAndObserversCannotAskOrChangeACluster() throws Exception {
    Host host = new Host("a", "127.0.0.2:" + FreePorts.next());
    ArbiterGroup cluster = ArbiterGroup.of(Hosts.create("a", List.of(host)));
    Path data = folder.resolve("cluster");
    try (ArbiterServer alone =
        ArbiterServer.join(
            cluster, own, "a", data, Duration.ZERO, () -> true, it -> {}, it -> {})) {
      assertThat(alone.awaitReady(LONG)).isTrue();
      for (TlsSettings tls : List.of(TlsSettings.INSECURE, stranger, observer)) {
        assertThat(ask(cluster, tls)).isEmpty();
      }
      assertThat(ask(cluster, replicaHost)).map(GroupClient.View::leads).contains(true);
    }
  }

  @Test
  void runningArbiterFollowsARenewal() throws Exception {
    TlsSettings renewing = certificate("renewing");
    Host host = new Host("a", "127.0.0.2:" + FreePorts.next());
    ArbiterGroup cluster = ArbiterGroup.of(Hosts.create("a", List.of(host)));
    Path data = folder.resolve("renewed");
    try (ArbiterServer alone =
        ArbiterServer.join(
            cluster, renewing, "a", data, Duration.ZERO, () -> true, it -> {}, it -> {})) {
      assertThat(alone.awaitReady(LONG)).isTrue();
      assertThat(ask(cluster, own)).isEmpty();
      assertThatThrownBy(() -> askAsClient(cluster, own)).isInstanceOf(IOException.class);
      for (String file : TlsSettings.FILES) {
        Files.copy(
            own.folder().orElseThrow().resolve(file),
            renewing.folder().orElseThrow().resolve(file),
            StandardCopyOption.REPLACE_EXISTING);
      }
      assertThat(ask(cluster, own)).isPresent();
      assertThat(ask(cluster, renewing)).isPresent();
      assertThat(askAsClient(cluster, renewing)).isEqualTo(askAsClient(cluster, own));
    }
  }

  @Test
  void clientRefusesAServerWhoseCertificateNamesAnotherHost() throws Exception {
    Host host = new Host("a", "127.0.0.2:" + FreePorts.next());
    ArbiterGroup cluster = ArbiterGroup.of(Hosts.create("a", List.of(host)));
    Path data = folder.resolve("misnamed");
    try (ArbiterServer alone =
        ArbiterServer.join(
            cluster, replicaHost, "a", data, Duration.ZERO, () -> true, it -> {}, it -> {})) {
      assertThatThrownBy(() -> askAsClient(cluster, own)).hasMessageContaining("127.0.0.2");
    }
  }

  private static UUID askAsClient(ArbiterGroup cluster, TlsSettings tls) throws IOException {
    try (Servers servers = new Servers(cluster, tls, LONG)) {
      return servers.raftGroupOf(cluster.members().get(0));
    }
  }

  private static Optional<GroupClient.View> ask(ArbiterGroup cluster, TlsSettings tls) {
    try (GroupClient client = new GroupClient(cluster, tls, Membership.ANSWER_TIMEOUT)) {
      return client.ask(cluster.members().get(0));
    }
  }

  private boolean removeGroup(TlsSettings tls) throws IOException {
    RaftProperties patient = RaftSettings.forClient(Duration.ofMinutes(1));
    try (RaftClient client =
        RaftClient.newBuilder()
            .setRaftGroup(RaftSettings.group(group))
            .setProperties(patient)
            .setParameters(RaftSettings.encryption(group, tls))
            .setRetryPolicy(
                RetryPolicies.retryUpToMaximumCountWithFixedSleep(1, TimeDuration.ONE_SECOND))
            .build()) {
      return client
          .getGroupManagementApi(RaftPeerId.valueOf("t1"))
          .remove(RaftSettings.groupId(group), false, false)
          .isSuccess();
    }
  }
}
