package vmft.demo.bank;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import vmft.cli.TlsOptions;
import vmft.cluster.Await;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.VmftProcess;
import vmft.demo.bank.BankClient.State;
import vmft.demo.bank.TransferHistory.Order;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientHost;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Workload;

/** Clients that request random transfers from the bank. Confined to one thread. */
public class BankWorkload extends Workload {
  private static final Duration BOOT_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

  private static final int REQUESTS_PER_SECOND = 100;
  private static final int MAX_AMOUNT = 100;

  private static final int HOST_NUMBER = 90;

  private final ClientHost host;
  private final int clients;
  private final long seed;
  private final TransferHistory history = new TransferHistory();

  /** Attaches to a cluster's switch and waits until the bank answers. */
  public BankWorkload(Cluster cluster, int clients, long seed)
      throws IOException, InterruptedException {
    this.clients = clients;
    this.seed = seed;
    host =
        threads.keep(ClientHost.attach(cluster.switchAddress(), TlsOptions.usual(), HOST_NUMBER));
    Await.until(
        () -> queryState(Duration.ofMillis(200)).isPresent(),
        BOOT_TIMEOUT,
        () -> "the guest bank did not answer");
  }

  private BankClient client(Duration timeout) {
    long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    return new BankClient(host.stack(), id, timeout);
  }

  @Override
  public void start(LiveView view) {
    start();
  }

  public void start() {
    for (int number = 0; number < clients; number++) {
      BankClient client = threads.keep(client(REQUEST_TIMEOUT));
      Random random = new Random(seed * 31 + number);
      threads.start(REQUESTS_PER_SECOND, () -> client.transfer(randomOrder(random), history));
    }
  }

  private static Order randomOrder(Random random) {
    int from = random.nextInt(BankImage.ACCOUNTS);
    int to = (from + 1 + random.nextInt(BankImage.ACCOUNTS - 1)) % BankImage.ACCOUNTS;
    return new Order(from, to, 1 + random.nextInt(MAX_AMOUNT));
  }

  /** Interrupts the clients; the outcome of their last requests stays unknown. */
  public void abort() throws InterruptedException {
    threads.stop(Duration.ZERO);
  }

  /**
   * Lets the clients finish, then makes the bank power its machine off.
   *
   * @param replica runs the bank
   * @return the bank's state before it stopped
   * @throws ClusterException if the bank or its machine does not stop
   */
  public State shutDown(VmftProcess replica) throws InterruptedException {
    threads.stop(STOP_TIMEOUT);
    State state = state();
    try (BankClient client = client(Duration.ofSeconds(5))) {
      client.stop();
    }
    if (replica.awaitExit(STOP_TIMEOUT).isEmpty()) {
      throw new ClusterException(
          "the %s still runs %d s after the bank was told to stop"
              .formatted(replica.name(), STOP_TIMEOUT.toSeconds()));
    }
    return state;
  }

  /**
   * Returns the bank's state.
   *
   * @throws ClusterException if it does not answer within 5 s
   */
  public State state() throws InterruptedException {
    return queryState(Duration.ofSeconds(5))
        .orElseThrow(() -> new ClusterException("the guest bank does not answer"));
  }

  private Optional<State> queryState(Duration timeout) throws InterruptedException {
    try (BankClient client = client(timeout)) {
      return client.state();
    }
  }

  public TransferHistory history() {
    return history;
  }

  @Override
  public AnswerTimes answers() {
    return history.acknowledgements();
  }

  @Override
  public String unit() {
    return "transfers";
  }
}
