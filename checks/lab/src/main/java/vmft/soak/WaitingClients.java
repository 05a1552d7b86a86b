package vmft.soak;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.demo.kv.KvClient;
import vmft.demo.linux.RedisClient;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Proof;

/**
 * Clients of Redis and PostgreSQL that each keep one connection through all power cuts. Redis keeps
 * its keys only in memory. A {@link Counter} works with a second machine on the same hosts.
 */
final class WaitingClients implements GuestService, AutoCloseable {
  private static final InetSocketAddress REDIS = new InetSocketAddress(Lab.GUEST_ADDRESS, 6379);
  private static final HostAndPort POSTGRES = new HostAndPort(Lab.GUEST_ADDRESS, Database.PORT);
  private static final int WRITERS = 3;
  private static final int WRITES_PER_SECOND = 40;

  /** The size of a value. With its header, it fits the allocator's size class of 1 MiB. */
  private static final int VALUE_BYTES = 1_048_500;

  private static final int DIFFERENT_VALUES = 32;

  /** A connection that the machine has forgotten or set back may hang instead of breaking. */
  private static final Duration SILENCE = Duration.ofMinutes(6);

  private final HostGroup hosts;
  private final Database database;
  private final Counter counter;
  private final ClientThreads threads = new ClientThreads();

  /** The number of writes that the server has confirmed to each writer. */
  private final AtomicIntegerArray confirmed = new AtomicIntegerArray(WRITERS);

  /** The clients of PostgreSQL, or null until they have started. */
  private Pgbench bankers;

  /**
   * @param fillMiB data that Redis gets first
   */
  WaitingClients(HostGroup hosts, int fillMiB) throws IOException, InterruptedException {
    this.hosts = hosts;
    this.database = Database.on(hosts, () -> POSTGRES);
    database.runInGuest("redis-server --daemonize yes --protected-mode no --save \"\" --dir /tmp");
    awaitAnswer();
    fill(fillMiB);
    this.counter = new Counter(hosts);
  }

  /** Most values are copies, which lie too far apart for a checkpoint's compression. */
  private void fill(int mebibytes) throws IOException {
    byte[] value = new byte[VALUE_BYTES];
    Random random = new Random(1);
    try (RedisClient filler = connect()) {
      for (int key = 0; key < mebibytes; key++) {
        if (key < DIFFERENT_VALUES) {
          random.nextBytes(value);
          filler.ask("SET", "fill:" + key, new String(value, ISO_8859_1));
        } else {
          filler.ask("COPY", "fill:" + key % DIFFERENT_VALUES, "fill:" + key);
        }
      }
    }
  }

  private RedisClient connect() throws IOException {
    return new RedisClient(REDIS, SILENCE);
  }

  @Override
  public void work() throws IOException, InterruptedException {
    if (bankers != null) {
      return;
    }
    for (int writer = 0; writer < WRITERS; writer++) {
      RedisClient connection = threads.keep(connect());
      int number = writer;
      threads.start(WRITES_PER_SECOND, () -> write(connection, number));
    }
    bankers = database.load(POSTGRES, 2);
  }

  /** Redis answers with the new length of the list, so a lost or repeated write shows at once. */
  private void write(RedisClient connection, int writer) throws IOException {
    String next = Integer.toString(confirmed.get(writer) + 1);
    String length = connection.ask("RPUSH", "list:" + writer, next);
    if (!length.equals(next)) {
      throw new IOException("write %s of a client found %s in its list".formatted(next, length));
    }
    confirmed.incrementAndGet(writer);
  }

  @Override
  public void awaitAnswer() throws InterruptedException {
    RedisClient.awaitServer(REDIS, HostGroup.PATIENCE);
  }

  /** A new connection asks first, because TCP lets the old ones wait for longer with each retry. */
  @Override
  public void check(Proof proof) throws IOException, InterruptedException {
    int[] told = IntStream.range(0, WRITERS).map(confirmed::get).toArray();
    int found = 0;
    try (RedisClient auditor = connect()) {
      for (int writer = 0; writer < WRITERS; writer++) {
        found += Math.min(told[writer], Integer.parseInt(auditor.ask("LLEN", "list:" + writer)));
      }
    }
    int sum = IntStream.of(told).sum();
    proof.check(
        found == sum,
        "Redis has every write that it has confirmed",
        "%d confirmed, %d of them in its memory".formatted(sum, found));
    if (found != sum) {
      return;
    }
    Await.until(
        () ->
            !threads.broken().isEmpty()
                || IntStream.range(0, WRITERS).allMatch(it -> confirmed.get(it) > told[it]),
        HostGroup.PATIENCE,
        () -> "a client of Redis did not continue");
    bankers.awaitCommits();
    proof.checkNo(
        bankers.broken() + threads.broken(),
        "every client continued on its first connection",
        (WRITERS + 2) + " connections");
    counter.check(proof);
  }

  @Override
  public void audit(Proof proof) throws IOException, InterruptedException {
    check(proof);
    if (proof.passed()) {
      // After a boot, only the volume can know the transactions.
      database.stop();
      hosts.type("a", "stop", Database.NAME);
      hosts.up("a", List.of(Database.NAME, "--new", "--discard-memory"));
      database.audit(proof);
    }
  }

  @Override
  public void close() {
    threads.close();
    counter.close();
  }

  /**
   * The guest kv behind a published port, with a client that keeps adding one to a number in its
   * memory. Each answer has the sum, so a lost or repeated write shows at once.
   */
  private static final class Counter implements AutoCloseable {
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
      long sum = KvClient.addOne(new HostAndPort(host, PORT), KvClient.PUBLISHED_RETRY_AFTER, next);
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
}
