package vmft.demo.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import vmft.demo.scenario.AnswerTimes;

/**
 * Sends records over one TCP connection and waits for acknowledgements. With n clients, client c
 * sends the records c+1, c+1+n, c+1+2n and so on, in this order.
 */
final class RecordClient extends GuestConnection {
  /** Records in one write: some share an fsync, and a fault hits several. */
  private static final int MAX_TOGETHER = 6;

  private final int number;
  private final long seed;
  private final AnswerTimes answers;
  private final Random random;
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();

  /** How many records a client has sent, and how many of them were acknowledged. */
  record Progress(long sent, long acknowledged) {}

  /**
   * @param number counts clients from 0
   * @param seed of all clients' records
   * @param answers receives the time of each acknowledgement
   */
  RecordClient(
      InetSocketAddress address, Duration timeout, int number, long seed, AnswerTimes answers)
      throws IOException {
    super(address, timeout);
    this.number = number;
    this.seed = seed;
    this.answers = answers;
    this.random = new Random(seed + number);
  }

  /** Sends some records and waits until all of them are acknowledged. */
  @Override
  protected void request() throws IOException {
    int count = 1 + random.nextInt(MAX_TOGETHER);
    long first = sent.getAndAdd(count);
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < count; i++) {
      lines.append(DiskContent.record(seed, record(first + i))).append('\n');
    }
    send(lines.toString());
    for (int i = 0; i < count; i++) {
      String line = readLine();
      if (!line.equals(Long.toString(record(acknowledged.get())))) {
        throw new ProtocolException("expected the number of the next record, found " + line);
      }
      acknowledged.incrementAndGet();
      answers.add(System.nanoTime());
    }
  }

  /** The number of a record, given how many this client has sent before it. */
  private long record(long before) {
    return number + 1 + before * RecordWorkload.CLIENTS;
  }

  /** Returns how many records are sent and acknowledged. Any thread may call this. */
  Progress progress() {
    long known = acknowledged.get(); // first, so that it is not more than what was sent
    return new Progress(sent.get(), known);
  }
}
