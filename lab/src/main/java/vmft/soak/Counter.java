package vmft.soak;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import vmft.bench.PublishedKv;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.cluster.HostGroup;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Proof;

/**
 * The guest kv behind a published port, with a client that keeps adding one to a number in its
 * memory. Each answer has the sum, so a lost or repeated write shows at once.
 */
final class Counter implements AutoCloseable {
  private static final int PORT = 7000;
  private static final int WRITES_PER_SECOND = 10;

  private final ClientThreads client = new ClientThreads();
  private final AtomicLong confirmed = new AtomicLong();

  /** Starts the durable machine and its client. */
  Counter(HostGroup hosts) throws IOException, InterruptedException {
    hosts.up("c", List.of("kv-quiet", "--durable", "--publish=%d:%<d/udp".formatted(PORT)));
    client.start(WRITES_PER_SECOND, this::add);
  }

  private void add() throws IOException, InterruptedException {
    long next = confirmed.get() + 1;
    String host = HostGroup.NAMES.get((int) (next % HostGroup.NAMES.size()));
    long sum = new PublishedKv(new HostAndPort(host, PORT)).addOne(next);
    if (sum != next) {
      throw new IOException("write %d gave the sum %d".formatted(next, sum));
    }
    confirmed.set(next);
  }

  /** Waits for a further answer through each host. */
  void check(Proof proof) throws InterruptedException {
    long wanted = confirmed.get() + HostGroup.NAMES.size();
    Await.until(
        () -> !client.broken().isEmpty() || confirmed.get() >= wanted,
        HostGroup.PATIENCE,
        () -> "the second machine did not answer");
    proof.checkNo(
        client.broken(),
        "the second machine has every write that it has confirmed",
        confirmed + " confirmed");
  }

  @Override
  public void close() {
    client.close();
  }
}
