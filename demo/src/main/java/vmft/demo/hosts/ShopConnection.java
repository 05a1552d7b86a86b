package vmft.demo.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.json.Json;

/**
 * One HTTP connection to {@code examples/shop}. An HTTP library would reconnect silently, and hide
 * a broken connection. Only {@link #close} is thread-safe.
 */
final class ShopConnection implements AutoCloseable {
  /** The shop sends five short headers. */
  private static final int MAX_HEADER_BYTES = 4_096;

  /** Seven digits are enough for the orders of several hours. */
  private static final Pattern LENGTH = Pattern.compile("\r\nContent-Length: (\\d{1,7})\r\n");

  /** A row of the shop's database. */
  record Order(long id, String item) {}

  private final Socket socket = new Socket();
  private final DataInputStream in;

  /**
   * @param timeout for the connection, and for each answer
   */
  ShopConnection(InetSocketAddress shop, Duration timeout) throws IOException {
    try {
      socket.setTcpNoDelay(true);
      socket.connect(shop, (int) timeout.toMillis());
      setTimeout(timeout);
      in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  void setTimeout(Duration timeout) throws IOException {
    socket.setSoTimeout((int) timeout.toMillis());
  }

  /** Places an order, and returns the shop's confirmation. */
  Order order(String item) throws IOException {
    Order order = Json.MAPPER.readValue(request("POST", item, 201), Order.class);
    if (!item.equals(order.item())) {
      throw new ProtocolException("ordered " + item + ", but the shop confirmed " + order.item());
    }
    return order;
  }

  List<Order> list() throws IOException {
    return List.of(Json.MAPPER.readValue(request("GET", "", 200), Order[].class));
  }

  private byte[] request(String method, String body, int status) throws IOException {
    String request =
        "%s /orders HTTP/1.1\r\nHost: shop\r\nContent-Length: %s\r\n\r\n%s"
            .formatted(method, body.getBytes(UTF_8).length, body);
    socket.getOutputStream().write(request.getBytes(UTF_8));
    String header = readHeader();
    Matcher length = LENGTH.matcher(header);
    if (!header.startsWith("HTTP/1.1 " + status + " ") || !length.find()) {
      throw new ProtocolException(
          "expected status %s with a length, but the shop sent %s"
              .formatted(status, header.lines().findFirst().orElseThrow()));
    }
    byte[] answer = new byte[Integer.parseInt(length.group(1))];
    in.readFully(answer);
    return answer;
  }

  private String readHeader() throws IOException {
    StringBuilder header = new StringBuilder();
    while (header.indexOf("\r\n\r\n", header.length() - 4) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("the shop closed the connection");
      }
      if (header.length() == MAX_HEADER_BYTES) {
        throw new ProtocolException("the shop's headers exceed " + MAX_HEADER_BYTES + " bytes");
      }
      header.append((char) next);
    }
    return header.toString();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
