package vmft.demo.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.time.Duration;

/** One connection to Redis. */
public final class RedisClient extends GuestConnection {
  /** Short, so that the moment at which a server returns can be measured. */
  private static final Duration PROBE = Duration.ofMillis(300);

  public RedisClient(InetSocketAddress server, Duration timeout) throws IOException {
    super(server, timeout);
  }

  /** Waits until a new connection gets an answer. */
  public static void awaitServer(InetSocketAddress server, Duration patience)
      throws InterruptedException {
    connect(patience, () -> new RedisClient(server, PROBE)).close();
  }

  @Override
  protected void request() throws IOException {
    ask("PING");
  }

  /**
   * @param words each character is a byte
   * @return a status or a number
   * @throws IOException also if Redis answers with anything else
   */
  public String ask(String... words) throws IOException {
    StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    send(request.toString());
    String answer = readLine();
    if (!answer.startsWith("+") && !answer.startsWith(":")) {
      throw new ProtocolException("Redis: " + answer);
    }
    return answer.substring(1);
  }
}
