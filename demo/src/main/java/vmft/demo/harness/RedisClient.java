package vmft.demo.harness;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** One connection to Redis. It never connects again. For one thread, except {@link #close}. */
public final class RedisClient implements AutoCloseable {
  private final Socket socket = new Socket();
  private final InputStream in;

  /**
   * @param connection how long to wait for the connection
   * @param answer and for each answer
   */
  public RedisClient(InetSocketAddress server, Duration connection, Duration answer)
      throws IOException {
    try {
      socket.setTcpNoDelay(true);
      socket.connect(server, (int) connection.toMillis());
      socket.setSoTimeout((int) answer.toMillis());
      in = new BufferedInputStream(socket.getInputStream());
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Waits until a new connection gets an answer. */
  public static void awaitServer(InetSocketAddress server, Duration patience)
      throws InterruptedException {
    Duration attempt = Duration.ofMillis(300);
    Await.until(
        () -> {
          try (RedisClient probe = new RedisClient(server, attempt, attempt)) {
            // passt keeps spinning on a connection that was closed before the guest took it.
            probe.socket.setSoLinger(true, 0);
            return probe.ask("PING").equals("PONG");
          } catch (IOException e) {
            TimeUnit.MILLISECONDS.sleep(50);
            return false;
          }
        },
        patience,
        () -> "Redis did not answer");
  }

  /**
   * @param words each character is a byte
   * @return a status, a number or a text; empty for none
   * @throws IOException also if Redis answers with an error
   */
  public String ask(String... words) throws IOException {
    StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    socket.getOutputStream().write(request.toString().getBytes(ISO_8859_1));
    String first = line();
    if (first.startsWith("-")) {
      throw new IOException("Redis: " + first.substring(1));
    }
    if (!first.startsWith("$")) {
      return first.substring(1);
    }
    int length = Integer.parseInt(first.substring(1));
    return length < 0 ? "" : new String(in.readNBytes(length + 2), 0, length, ISO_8859_1);
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("Redis has closed the connection");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
