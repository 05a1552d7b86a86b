package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;
import vmft.tas.Reached;
import vmft.tls.CertificateAuthority;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;

/** The hosts a and b, and a clone of a that lists itself at another port. */
@Timeout(300)
@Tag("slow")
final class CallbacksTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  /** A short wait that is enough for several elections. */
  private static final Duration SHORT = Duration.ofSeconds(3);

  private static Path issued;

  @TempDir private Path folder;
  private final List<HostArbiter> started = new ArrayList<>();

  /** One certificate serves all, because creating each takes seconds. */
  @BeforeAll
  static void certify(@TempDir Path authority) throws IOException {
    issued = CertificateAuthority.in(authority).certify(List.of("host"));
  }

  @BeforeEach
  void writeLists() throws IOException {
    Host b = host("b");
    Hosts list = Hosts.create("a", List.of(host("a"), b));
    install("a", list);
    install("b", list.with("b", list.members()));
    install("clone", list.with("a", List.of(host("a"), b)));
  }

  private static Host host(String name) {
    return new Host(name, "127.0.0.1:" + FreePorts.next());
  }

  private void install(String computer, Hosts list) throws IOException {
    Path certs = Files.createDirectory(folder.resolve(computer));
    for (String file : TlsSettings.FILES) {
      Files.copy(issued.resolve(file), certs.resolve(file));
    }
    list.write(certs);
  }

  @AfterEach
  void stop() {
    started.forEach(HostArbiter::close);
  }

  private HostArbiter start(String computer) throws IOException {
    Path certs = folder.resolve(computer);
    Hosts list = Hosts.read(certs).orElseThrow();
    HostArbiter arbiter =
        new HostArbiter(
            ArbiterGroup.of(list),
            TlsSettings.everywhere(certs),
            list.self(),
            certs.resolve("data"),
            Duration.ZERO,
            line -> {},
            members -> {});
    started.add(arbiter);
    return arbiter;
  }

  private List<Reached> askFrom(String computer) {
    Path certs = folder.resolve(computer);
    ArbiterGroup cluster = ArbiterGroup.of(Hosts.read(certs).orElseThrow());
    try (RaftTestAndSet client = new RaftTestAndSet(cluster, TlsSettings.everywhere(certs))) {
      return client.callBack("a");
    }
  }

  @Test
  void otherHostSaysWhomItReachesWithoutALeader() throws Exception {
    assertThat(askFrom("a")).containsExactly(Reached.SILENT);

    start("b");
    assertThat(askFrom("a")).containsExactly(Reached.SAME_SOURCE);
    assertThat(askFrom("clone")).containsExactly(Reached.NOBODY);

    start("clone");
    assertThat(askFrom("clone")).containsExactly(Reached.NEW_ADDRESS);

    HostArbiter real = start("a");
    assertThat(askFrom("a")).containsExactly(Reached.HERE);
    assertThat(real.hasClone()).isFalse();
    assertThat(askFrom("clone")).containsExactly(Reached.ELSEWHERE);
    assertThat(real.hasClone()).isTrue();
  }

  @Test
  void hostThatIsNotAdmittedVotesButStandsForNoElection() throws Exception {
    start("a").admit(true);
    start("b").admit(true);
    for (HostArbiter arbiter : started) {
      assertThat(arbiter.awaitReady(LONG)).isTrue();
    }
    stop();

    HostArbiter a = start("a");
    HostArbiter b = start("b");
    assertThat(a.awaitReady(SHORT)).isFalse();

    a.admit(true); // it has started the group, so its log is not the shorter one
    assertThat(b.awaitReady(LONG)).isTrue();
  }
}
