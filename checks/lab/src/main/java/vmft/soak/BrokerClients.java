package vmft.soak;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import vmft.cluster.Await;
import vmft.cluster.ClusterException;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Proof;

/** The clients of {@code brokers.sh}, each on one connection. Confined to one thread. */
final class BrokerClients implements AutoCloseable {
  private static final int SUBSCRIBERS = 3_000;

  /** Fits the backlog of Mosquitto's socket. */
  private static final int SUBSCRIBERS_AT_ONCE = 100;

  private static final int STEPS_PER_SECOND = 10;
  private static final int LINES_PER_STEP = 1_000;

  /** A number of lines that is more than the client's socket holds. */
  private static final int BUFFERED_LINES = 1_000_000;

  private final String address;
  private final Path log;
  private final List<ConsoleProcess> processes = new ArrayList<>();
  private final ClientThreads threads = new ClientThreads();
  private final AtomicLong published = new AtomicLong();
  private final AtomicLong consumed = new AtomicLong();
  private final AtomicLong downloaded = new AtomicLong();
  private ConsoleProcess subscribers;
  private BufferedReader download;

  BrokerClients(String address, Path folder) {
    this.address = address;
    log = folder.resolve("clients.log");
  }

  void open() throws IOException, InterruptedException {
    consume();
    subscribe();
    URLConnection page =
        URI.create("http://" + address + "/cgi-bin/numbers").toURL().openConnection();
    page.setReadTimeout((int) HostGroup.PATIENCE.toMillis());
    download = new BufferedReader(new InputStreamReader(page.getInputStream(), US_ASCII));
    threads.start(STEPS_PER_SECOND, () -> readDownload(LINES_PER_STEP));
  }

  /** Neither program reconnects. The consumer confirms each message, and starts with a backlog. */
  private void consume() throws IOException, InterruptedException {
    String server = "--server=" + address;
    Await.success(
        () -> Programs.run("amqp-declare-queue", server, "--queue=work"),
        HostGroup.PATIENCE,
        "RabbitMQ did not answer");
    ConsoleProcess publisher =
        start("amqp-publish", server, "--routing-key=work", "--line-buffered");
    while (published.get() < 500) {
      publisher.type(Long.toString(published.incrementAndGet()));
    }
    threads.start(
        STEPS_PER_SECOND, () -> publisher.type(Long.toString(published.incrementAndGet())));
    ConsoleProcess consumer =
        start("amqp-consume", server, "--queue=work", "--prefetch-count=100", "cat");
    threads.start(
        Integer.MAX_VALUE,
        () ->
            requireNext(
                "RabbitMQ",
                consumed,
                consumer
                    .await(consumed.get(), any -> true, HostGroup.PATIENCE)
                    .map(ConsoleProcess.Line::text)
                    .orElse(null)));
  }

  /** Each subscriber prints the retained message whenever it connects. */
  private void subscribe() throws IOException, InterruptedException {
    Programs.run("mosquitto_pub", "-h", address, "-t", "news", "-q", "1", "-r", "-m", "connected");
    subscribers = start("sh");
    for (int count = 1; count <= SUBSCRIBERS; count++) {
      // With the longest keepalive, 65535, Mosquitto's ring of timers wraps and drops clients.
      subscribers.type("mosquitto_sub -h %s -t news --keepalive 36000 &".formatted(address));
      if (count % SUBSCRIBERS_AT_ONCE == 0
          && subscribers.await(count - 1, any -> true, HostGroup.PATIENCE).isEmpty()) {
        throw new ClusterException(
            "only %d MQTT clients connected; see %s".formatted(subscribers.count(), log));
      }
    }
  }

  private synchronized void readDownload(int lines) throws IOException {
    for (int i = 0; i < lines; i++) {
      requireNext("download", downloaded, download.readLine());
    }
  }

  /**
   * @param line null after the end
   */
  private static void requireNext(String stream, AtomicLong count, String line) throws IOException {
    if (!Long.toString(count.get() + 1).equals(line)) {
      throw new IOException(
          "%s: expected %d, found %s"
              .formatted(stream, count.get() + 1, Objects.requireNonNullElse(line, "nothing")));
    }
    count.incrementAndGet();
  }

  private ConsoleProcess start(String... command) throws IOException {
    ConsoleProcess process = new ConsoleProcess(new ProcessBuilder(command), log);
    processes.add(process);
    return process;
  }

  /** Waits until the consumer has a message that is published from now on. */
  void awaitMessage() throws InterruptedException {
    long before = published.get();
    Await.until(
        () -> consumed.get() > before || !threads.broken().isEmpty(),
        HostGroup.PATIENCE,
        () -> "RabbitMQ delivered no message");
    threads.requireUnbroken();
  }

  void audit(Proof proof) throws IOException, InterruptedException {
    readDownload(BUFFERED_LINES);
    awaitMessage();
    proof.checkNo(
        threads.broken(),
        "the consumer and the download got everything once and in order",
        "%s messages, %s lines".formatted(consumed, downloaded));
    Programs.run("mosquitto_pub", "-h", address, "-t", "news", "-q", "1", "-m", "last");
    subscribers.await(2 * SUBSCRIBERS - 1, any -> true, HostGroup.PATIENCE);
    proof.check(
        printed("connected") == SUBSCRIBERS && printed("last") == SUBSCRIBERS,
        "every idle MQTT client kept its connection",
        "%d connections, %d got the last message".formatted(printed("connected"), printed("last")));
  }

  private long printed(String message) {
    return subscribers.since(0).stream().filter(it -> it.text().equals(message)).count();
  }

  @Override
  public void close() {
    threads.close();
    processes.forEach(ConsoleProcess::close);
  }
}
