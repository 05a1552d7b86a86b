package vmft.demo.kv;

import java.io.IOException;
import java.io.Writer;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import vmft.check.History;
import vmft.check.HistoryChecker;
import vmft.check.HistoryFile;
import vmft.check.Operation;
import vmft.check.Operation.Answer;
import vmft.check.Operation.Request;
import vmft.cluster.ClusterException;
import vmft.demo.harness.Await;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.SwitchCapture;
import vmft.demo.scenario.Workload;
import vmft.net.host.HostStack;
import vmft.net.netty.AttachedHost;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.tls.TlsSettings;

/** Clients that send random requests to the key-value guest, each from its own network address. */
public final class KvWorkload implements Workload {
  /** More clients would not fit into a table of the guest, see {@link RequestMix}. */
  public static final int MAX_CLIENTS = 29;

  private static final long FIRST_MAC = 0x02_00_00_00_01_00L;
  private static final int FIRST_HOST_NUMBER = 100;
  private static final Duration ATTACH_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration BOOT_TIMEOUT = Duration.ofMinutes(2);

  /** The round trip of the ping, and the one of its log entry. */
  private static final Duration PING_TIMEOUT = Duration.ofSeconds(1);

  private static final int KEYS = 24;
  private static final int REQUESTS_PER_SECOND = 100;

  private final List<AttachedHost> attached = new ArrayList<>();
  private final List<HostStack> hosts = new ArrayList<>();
  private final List<KvClient> clients = new ArrayList<>();
  private final ClientThreads threads = new ClientThreads();
  private final History history = new History();
  private final AnswerTimes answers = new AnswerTimes();
  private final long seed;
  private Duration timeout = KvClient.TIMEOUT;

  private KvWorkload(long seed) {
    this.seed = seed;
  }

  /**
   * Attaches clients to a switch.
   *
   * @throws IOException if there is no switch; the message is for the user
   */
  public static KvWorkload attach(
      InetSocketAddress switchAddress, TlsSettings tls, int clients, long seed)
      throws IOException, InterruptedException {
    KvWorkload workload = new KvWorkload(seed);
    try {
      for (int number = 0; number < clients; number++) {
        MacAddress mac = new MacAddress(FIRST_MAC + number);
        Ipv4Address address = Ipv4Address.parse("10.0.2." + (FIRST_HOST_NUMBER + number));
        AttachedHost host = AttachedHost.attach(switchAddress, tls, mac, address, ATTACH_TIMEOUT);
        workload.attached.add(host);
        workload.hosts.add(host.stack());
      }
      return workload;
    } catch (IOException e) {
      workload.close();
      throw e;
    }
  }

  /**
   * Waits until the guest answers a ping.
   *
   * @throws ClusterException after two minutes
   */
  public void awaitGuest() throws InterruptedException {
    Await.until(
        () -> hosts.get(0).ping(SwitchCapture.GUEST, PING_TIMEOUT).isPresent(),
        BOOT_TIMEOUT,
        () -> "the guest did not answer a ping to " + SwitchCapture.GUEST);
  }

  /** Starts the clients, and waits until the machine has something to lose. */
  public void start() throws InterruptedException {
    for (int number = 0; number < hosts.size(); number++) {
      KvClient client = client(hosts.get(number));
      clients.add(client);
      run(threads, client, new RequestMix(seed, number, KEYS), REQUESTS_PER_SECOND, answers);
    }
    Await.until(
        () -> !Keepsakes.tokens(history).isEmpty(),
        BOOT_TIMEOUT,
        () -> "the guest did not answer its clients");
  }

  static void run(
      ClientThreads threads, KvClient client, RequestMix mix, int perSecond, AnswerTimes answers) {
    threads.start(
        perSecond,
        () -> {
          Operation operation = client.execute(mix.next());
          mix.observe(operation);
          operation.answer().ifPresent(answer -> answers.add(answer.answeredNanos()));
        });
  }

  private KvClient client(HostStack host) {
    long id = ThreadLocalRandom.current().nextLong();
    return new KvClient(host, SwitchCapture.GUEST, id, KvClient.RETRY_AFTER, timeout, history);
  }

  /** Lets the clients repeat a request for so long; before they start. */
  public KvWorkload patient(Duration time) {
    timeout = time;
    return this;
  }

  /** Requests that have ended. */
  public int answered() {
    return threads.answers();
  }

  @Override
  public void start(LiveView view) throws InterruptedException {
    start();
  }

  /** Lets every client finish its request. */
  public void stop() throws InterruptedException {
    threads.stop(timeout.plusSeconds(5));
  }

  @Override
  public void finish(Incident incident, Proof proof) throws InterruptedException {
    stop();
    check(proof);
  }

  /** Checks all answers, and that the machine still has every keepsake. */
  public void check(Proof proof) throws InterruptedException {
    Keepsakes keepsakes;
    try (KvClient client = client(hosts.get(0))) {
      keepsakes = Keepsakes.check(history, client);
    }
    List<HistoryChecker.Finding> findings = HistoryChecker.check(history);
    proof.check(
        findings.isEmpty(),
        "one machine could have given all the answers (linearizable)",
        findings.isEmpty()
            ? "%d requests, %d retries".formatted(history.size(), history.retries())
            : findings.get(0).toString());
    proof.check(
        history.unanswered() == 0 && history.size() > 0,
        "every request was answered",
        "%d of %d unanswered".formatted(history.unanswered(), history.size()));
    proof.check(
        keepsakes.missing() == 0 && keepsakes.found() > 0,
        "every random token the machine handed out is still stored",
        "%d checked, %d missing"
            .formatted(keepsakes.found() + keepsakes.missing(), keepsakes.missing()));
  }

  /** How many keepsakes the store still has. */
  record Keepsakes(int found, int missing) {
    /** Reads every keepsake that is in a history; the reads become part of it. */
    static Keepsakes check(History history, KvClient client) throws InterruptedException {
      Map<Long, Long> tokens = tokens(history);
      int found = 0;
      for (Map.Entry<Long, Long> token : tokens.entrySet()) {
        boolean isStored =
            client
                .execute(Request.get(token.getKey()))
                .answer()
                .filter(answer -> answer.status() == Answer.Status.OK)
                .filter(answer -> answer.value() == token.getValue())
                .isPresent();
        found += isStored ? 1 : 0;
      }
      return new Keepsakes(found, tokens.size() - found);
    }

    private static Map<Long, Long> tokens(History history) {
      Map<Long, Long> tokens = new TreeMap<>();
      for (Operation operation : history.operations()) {
        operation
            .answer()
            .filter(answer -> answer.status() == Answer.Status.OK)
            .filter(answer -> RequestMix.isKeepsake(operation.request()))
            .ifPresent(answer -> tokens.put(operation.request().key(), answer.value()));
      }
      return tokens;
    }
  }

  /** Writes the history for {@code vmft check}. */
  public void save(Path file) throws IOException {
    try (Writer out = Files.newBufferedWriter(file)) {
      HistoryFile.write(history, out);
    }
  }

  public History history() {
    return history;
  }

  @Override
  public AnswerTimes answers() {
    return answers;
  }

  @Override
  public String unit() {
    return "requests";
  }

  @Override
  public Map<String, Number> figures() {
    return Map.of(
        "clients", hosts.size(),
        "operations", history.size(),
        "retries", history.retries(),
        "unanswered", history.unanswered());
  }

  @Override
  public void close() {
    threads.close();
    clients.forEach(KvClient::close);
    attached.forEach(AttachedHost::close);
  }
}
