package vmft.demo.bank;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import vmft.cli.TlsOptions;
import vmft.cluster.ClusterException;
import vmft.cluster.VmftProcess;
import vmft.demo.bank.BankClient.State;
import vmft.demo.bank.TransferHistory.Order;
import vmft.demo.harness.Await;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.SwitchCapture;
import vmft.net.netty.AttachedHost;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;

/** Clients that request random transfers from the bank. Confined to one thread. */
public final class BankWorkload implements AutoCloseable {
  private static final Ipv4Address ADDRESS = Ipv4Address.parse("10.0.2.90");
  private static final MacAddress MAC = MacAddress.parse("02:00:00:00:00:90");
  private static final Duration ATTACH_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration BOOT_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

  private static final int REQUESTS_PER_SECOND = 100;
  private static final int MAX_AMOUNT = 100;

  private final AttachedHost host;
  private final List<BankClient> clients = new ArrayList<>();
  private final ClientThreads threads = new ClientThreads();
  private final TransferHistory history = new TransferHistory();

  private BankWorkload(AttachedHost host) {
    this.host = host;
  }

  /** Attaches to a switch and waits until the bank answers. */
  public static BankWorkload attach(InetSocketAddress switchAddress)
      throws IOException, InterruptedException {
    BankWorkload workload =
        new BankWorkload(
            AttachedHost.attach(switchAddress, TlsOptions.usual(), MAC, ADDRESS, ATTACH_TIMEOUT));
    try {
      Await.until(
          () -> workload.queryState(Duration.ofMillis(200)).isPresent(),
          BOOT_TIMEOUT,
          () -> "the guest bank did not answer");
    } catch (ClusterException e) {
      workload.close();
      throw e;
    }
    return workload;
  }

  private BankClient client(Duration timeout) {
    long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    return new BankClient(host.stack(), SwitchCapture.GUEST, id, timeout);
  }

  public void start(int count, long seed) {
    for (int number = 0; number < count; number++) {
      BankClient client = client(REQUEST_TIMEOUT);
      clients.add(client);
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
  public void close() {
    threads.close();
    clients.forEach(BankClient::close);
    host.close();
  }
}
