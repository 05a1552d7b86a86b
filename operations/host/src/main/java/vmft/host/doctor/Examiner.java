package vmft.host.doctor;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import vmft.control.ThisHost;
import vmft.core.Daemon;
import vmft.core.TimeLimit;
import vmft.core.Version;
import vmft.host.doctor.HostReport.Link;
import vmft.host.doctor.HostReport.Step;
import vmft.host.files.MachineFolder;
import vmft.json.Json;
import vmft.run.Ports;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.LinkProbe;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/** Answers the questions of an {@link Examination}, inside {@code vmft host}. Thread-safe. */
public final class Examiner implements AutoCloseable {
  /** Outlasts an examination in which every step takes its longest time. */
  private static final long OPEN_SECONDS = 120;

  /** Each examination takes two ports from the replicas. */
  private static final int MAX_OPEN = 8;

  /** Includes a TLS handshake between busy hosts. */
  private static final Duration LARGE_PACKET = TimeLimit.ofSeconds(6);

  private final TlsSettings tls;
  private final boolean witness;
  private final Callable<Long> freeMemoryMiB;
  private final ExecutorService threads =
      Executors.newFixedThreadPool(4, Daemon.threads("examiner"));
  private final Deque<TestPorts> open = new ArrayDeque<>();

  /**
   * A question to a host. It travels as JSON, and so does the {@link HostReport}.
   *
   * @param opens whether the host should open {@link TestPorts}
   * @param hosts those to reach. Their addresses come from the host's own list.
   * @param ports of those hosts that have opened some
   */
  record Question(boolean opens, Set<String> hosts, Map<String, TestPorts.Offer> ports) {
    Question {
      hosts = Set.copyOf(hosts);
      ports = Map.copyOf(ports);
    }
  }

  public Examiner(TlsSettings tls, boolean witness, Callable<Long> freeMemoryMiB) {
    this.tls = tls;
    this.witness = witness;
    this.freeMemoryMiB = freeMemoryMiB;
  }

  public CompletionStage<byte[]> answer(byte[] question) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return Json.MAPPER.writeValueAsBytes(
                report(Json.MAPPER.readValue(question, Question.class)));
          } catch (Exception e) {
            throw new CompletionException(e);
          }
        },
        threads);
  }

  private HostReport report(Question question) throws Exception {
    Hosts hosts = ThisHost.hosts(tls);
    ArbiterGroup group = ArbiterGroup.of(hosts);
    List<Member> others =
        group.members().stream()
            .filter(it -> question.hosts.contains(it.id()) && !it.id().equals(hosts.self()))
            .toList();
    return new HostReport(
        Version.ofTheBuild(),
        System.currentTimeMillis(),
        witness,
        freeMemoryMiB.call(),
        MachineFolder.ofHost(hosts).toFile().getUsableSpace() >> 20,
        question.opens && !witness ? openPorts(hosts) : null,
        Examination.atOnce(others, it -> reach(group, it, question.ports.get(it.id()))));
  }

  private synchronized TestPorts.Offer openPorts(Hosts hosts) throws IOException {
    if (open.size() == MAX_OPEN) {
      open.remove().close();
    }
    TestPorts ports = TestPorts.open(ThisHost.address(hosts), Ports.forGateway(hosts).port());
    open.add(ports);
    CompletableFuture.delayedExecutor(OPEN_SECONDS, TimeUnit.SECONDS, Daemon.executor("test-ports"))
        .execute(ports::close);
    return ports.offer();
  }

  private Link reach(ArbiterGroup group, Member host, TestPorts.Offer ports) {
    Step reached = connect(host);
    List<String> closed = new ArrayList<>();
    if (reached == Step.NAME) {
      closed.add(host.port() + "/tcp");
    } else if (reached == Step.CONNECTION) {
      try (LinkProbe probe = new LinkProbe(tls, LARGE_PACKET)) {
        reached = probe.reaches(group, host.id()) ? Step.LARGE_PACKETS : reached;
      }
    }
    if (reached != Step.NOTHING && ports != null) {
      closed.addAll(TestPorts.unreached(host.host(), ports));
    }
    return new Link(reached, closed);
  }

  /** Tries the steps up to a connection with a host's arbiter. */
  static Step connect(Member host) {
    if (new InetSocketAddress(host.host(), host.port()).isUnresolved()) {
      return Step.NOTHING;
    }
    return TestPorts.connects(host.host(), host.port()) ? Step.CONNECTION : Step.NAME;
  }

  @Override
  public synchronized void close() {
    threads.shutdownNow();
    open.forEach(TestPorts::close);
  }
}
