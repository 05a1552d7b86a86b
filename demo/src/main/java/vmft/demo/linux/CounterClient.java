package vmft.demo.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * A client of a counter: Redis, which takes commands as lines, or the guest's busybox service
 * {@code counter}, which answers every line with the number of lines so far.
 */
final class CounterClient extends GuestConnection {
  static final int REDIS_PORT = 6379;
  static final int BUSYBOX_PORT = 7001;

  /** Much longer than any failover. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final boolean isRedis;

  CounterClient(boolean isRedis, InetSocketAddress address) throws IOException {
    super(address, TIMEOUT);
    this.isRedis = isRedis;
  }

  /** Increments the counter several times in one write; returns its value after each. */
  List<Long> increment(int times) throws IOException {
    send("INCR vmft:counter\n".repeat(times));
    List<Long> values = new ArrayList<>();
    while (values.size() < times) {
      values.add(readNumber());
    }
    return values;
  }

  @Override
  protected void request() throws IOException {
    increment(1);
  }

  /** The value that the server has stored. Busybox reveals it only after adding one. */
  long stored() throws IOException {
    return increment(1).get(0) - 1;
  }

  /** The server's number for this connection, if it has one. */
  OptionalLong id() throws IOException {
    if (!isRedis) {
      return OptionalLong.empty();
    }
    send("CLIENT ID\n");
    return OptionalLong.of(readNumber());
  }

  /** The guest's clock in microseconds since 1970, if the server tells it. */
  OptionalLong clockMicros() throws IOException {
    if (!isRedis) {
      return OptionalLong.empty();
    }
    send("TIME\n");
    readLine(); // an array of two strings, each behind a line with its length
    readLine();
    long seconds = readNumber();
    readLine();
    return OptionalLong.of(seconds * 1_000_000 + readNumber());
  }

  private long readNumber() throws IOException {
    String line = readLine();
    if (!line.matches(":?\\d{1,18}")) {
      throw new ProtocolException("counter: expected a number, found " + line);
    }
    return Long.parseLong(line.replace(":", ""));
  }
}
