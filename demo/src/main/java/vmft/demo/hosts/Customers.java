package vmft.demo.hosts;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import vmft.cluster.Await;
import vmft.cluster.HostGroup;
import vmft.demo.linux.GuestClient;
import vmft.demo.linux.GuestConnection;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Proof;
import vmft.json.Json;

/**
 * The clients of {@code examples/shop}: a thread for each host keeps ordering through it. Each item
 * is ordered only once. The methods are confined to one thread.
 */
final class Customers implements AutoCloseable {

  /** The rate of each client. It leaves a small computer the time for a state transfer. */
  private static final int ORDERS_PER_SECOND = 10;

  /** A host may accept a connection while the shop still starts, and never answer on it. */
  private static final Duration FIRST_ANSWER = Duration.ofSeconds(3);

  /** A row of the shop's database. */
  record Order(long id, String item) {}

  private record Client(ShopConnection connection, ClientThreads thread) {}

  private final Map<String, Client> clients = new TreeMap<>();
  private final Set<Order> confirmed = ConcurrentHashMap.newKeySet();
  private final AtomicLong items = new AtomicLong();
  private final List<String> broken = new ArrayList<>();

  private final boolean keepsConnections;

  /**
   * @param keepsConnections otherwise each order has a connection of its own
   */
  Customers(boolean keepsConnections) {
    this.keepsConnections = keepsConnections;
  }

  /** Starts the client of a host, and returns when its first order is confirmed. */
  void connect(String host) throws IOException, InterruptedException {
    ShopConnection connection = open(host);
    order(connection);
    ClientThreads thread = new ClientThreads();
    if (keepsConnections) {
      thread.start(ORDERS_PER_SECOND, () -> order(connection));
    } else {
      connection.close();
      thread.start(ORDERS_PER_SECOND, () -> orderOnce(host));
    }
    clients.put(host, new Client(connection, thread));
  }

  private static ShopConnection open(String host) throws IOException, InterruptedException {
    ShopConnection connection =
        GuestClient.connect(HostGroup.PATIENCE, () -> new ShopConnection(host, FIRST_ANSWER));
    connection.setTimeout(HostGroup.PATIENCE);
    return connection;
  }

  private void order(ShopConnection connection) throws IOException {
    confirmed.add(connection.order("item-" + items.incrementAndGet()));
  }

  private void orderOnce(String host) throws IOException {
    try (ShopConnection connection = new ShopConnection(host, HostGroup.PATIENCE)) {
      order(connection);
    }
  }

  /** Ends the client of a host. Its last order may be stored without a confirmation. */
  void disconnect(String host) throws InterruptedException {
    Client client = clients.remove(host);
    if (client != null) {
      client.connection.close();
      client.thread.stop(FIRST_ANSWER);
    }
  }

  /** Waits until each client has placed so many more orders. Replaces and reports broken ones. */
  void awaitOrders(int count) throws IOException, InterruptedException {
    Map<String, Integer> wanted = new TreeMap<>();
    clients.forEach((host, client) -> wanted.put(host, client.thread.answers().count() + count));
    for (Map.Entry<String, Integer> goal : wanted.entrySet()) {
      String host = goal.getKey();
      ClientThreads thread = clients.get(host).thread;
      Await.until(
          () -> thread.answers().count() >= goal.getValue() || !thread.broken().isEmpty(),
          HostGroup.PATIENCE,
          () -> "the shop did not confirm orders through " + host);
      if (!thread.broken().isEmpty()) {
        broken.add("through " + host + ": " + thread.broken());
        disconnect(host);
        connect(host);
      }
    }
  }

  /** The longest wait for a confirmation since a moment, among the connected clients. */
  double pauseMillis(long sinceNanos) {
    return clients.values().stream()
        .mapToDouble(it -> it.thread.answers().delays(sinceNanos, Long.MAX_VALUE).waitMillis())
        .max()
        .orElse(0);
  }

  int confirmedOrders() {
    return confirmed.size();
  }

  /** Ends the clients, and compares their confirmations with the shop's list. */
  void audit(String host, Proof proof) throws IOException, InterruptedException {
    close();
    List<Order> stored;
    try (ShopConnection connection = open(host)) {
      stored = connection.list();
    }
    Set<Order> lost = new HashSet<>(confirmed);
    stored.forEach(lost::remove);
    long storedItems = stored.stream().map(Order::item).distinct().count();
    proof.check(
        !confirmed.isEmpty() && lost.isEmpty(),
        "no confirmed order was lost",
        "%d confirmed, %d of them in the database"
            .formatted(confirmed.size(), confirmed.size() - lost.size()));
    proof.check(
        storedItems == stored.size(),
        "no order was stored twice",
        "%d orders for %d different items".formatted(stored.size(), storedItems));
    proof.checkNo(
        broken, "no connection through a surviving host broke", "every order got its answer");
  }

  @Override
  public void close() throws InterruptedException {
    for (String host : HostGroup.NAMES) {
      disconnect(host);
    }
  }

  /** One HTTP connection to {@code examples/shop}. */
  private static final class ShopConnection extends GuestConnection {
    private static final int PORT = 8080;

    ShopConnection(String host, Duration timeout) throws IOException {
      super(new InetSocketAddress(host, PORT), timeout);
    }

    /** Places an order, and returns the shop's confirmation. */
    Order order(String item) throws IOException {
      Order order = Json.parse(http("POST /orders", item, 201), Order.class);
      if (!item.equals(order.item())) {
        throw new ProtocolException("ordered " + item + ", but the shop confirmed " + order.item());
      }
      return order;
    }

    List<Order> list() throws IOException {
      return List.of(Json.parse(http("GET /orders", "", 200), Order[].class));
    }

    @Override
    protected void request() throws IOException {
      list();
    }
  }
}
