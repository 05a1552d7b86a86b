package vmft.demo.kv;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import vmft.channel.HostAndPort;
import vmft.check.History;
import vmft.check.HistoryChecker;
import vmft.check.HistoryFile;
import vmft.check.Operation;
import vmft.check.Operation.Answer;
import vmft.check.Operation.Request;
import vmft.cluster.Await;
import vmft.cluster.ClusterException;
import vmft.core.VmftException;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientHost;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Workload;
import vmft.net.host.HostStack;
import vmft.tls.TlsSettings;

/** Clients that send random requests to the key-value guest, each from its own network address. */
public final class KvWorkload extends Workload {
  /** More clients would not fit into a table of the guest, see {@link RequestMix}. */
  public static final int MAX_CLIENTS = 29;

  private static final int FIRST_HOST_NUMBER = 100;
  private static final Duration BOOT_TIMEOUT = Duration.ofMinutes(2);

  /** The round trip of the ping, and the one of its log entry. */
  private static final Duration PING_TIMEOUT = Duration.ofSeconds(1);

  private static final int KEYS = 24;
  private static final int REQUESTS_PER_SECOND = 100;
  private final List<ClientHost> hosts = new ArrayList<>();
  private final History history = new History();
  private final long seed;
  private Duration timeout = KvClient.TIMEOUT;
  private Path historyFile;

  private KvWorkload(long seed) {
    this.seed = seed;
  }

  /**
   * Attaches clients to a switch, and waits for the guest.
   *
   * @throws IOException if there is no switch; the message is for the user
   */
  public static KvWorkload attach(HostAndPort network, TlsSettings tls, int clients, long seed)
      throws IOException, InterruptedException {
    KvWorkload workload = new KvWorkload(seed);
    try {
      for (int number = 0; number < clients; number++) {
        workload.hosts.add(
            workload.threads.keep(ClientHost.attach(network, tls, FIRST_HOST_NUMBER + number)));
      }
      workload.awaitGuest();
      return workload;
    } catch (IOException | ClusterException e) {
      workload.close();
      throw e;
    }
  }

  public void awaitGuest() throws InterruptedException {
    hosts.get(0).awaitGuest(PING_TIMEOUT);
  }

  /** Starts the clients, and waits until the machine has something to lose. */
  public void start() throws InterruptedException {
    for (int number = 0; number < hosts.size(); number++) {
      RequestMix mix = new RequestMix(seed, number, KEYS);
      run(threads, client(number), mix, REQUESTS_PER_SECOND, answers());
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

  private KvClient client(int number) {
    long id = ThreadLocalRandom.current().nextLong();
    HostStack host = hosts.get(number).stack();
    return threads.keep(new KvClient(host, id, KvClient.RETRY_AFTER, timeout, history));
  }

  /** Lets {@link #check} write the history for {@code vmft check}; null for no file. */
  public KvWorkload savingTo(Path file) {
    historyFile = file;
    return this;
  }

  /** Lets the clients repeat a request for so long; before they start. */
  public KvWorkload patient(Duration time) {
    timeout = time;
    return this;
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
    check(proof);
  }

  /** Stops the clients. Checks all answers, and that the machine still has every keepsake. */
  public void check(Proof proof) throws InterruptedException {
    stop();
    Keepsakes keepsakes = Keepsakes.check(history, client(0));
    if (historyFile != null) {
      save();
    }
    proof.checkNo(
        HistoryChecker.check(history),
        "one machine could have given all the answers (linearizable)",
        "%d requests, %d retries".formatted(history.size(), history.retries()));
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

  private void save() {
    try (Writer out = Files.newBufferedWriter(historyFile)) {
      HistoryFile.write(history, out);
    } catch (IOException e) {
      throw VmftException.badInput(
          "Cannot write the history to %s: %s", historyFile, e.getMessage());
    }
  }

  public History history() {
    return history;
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
}
