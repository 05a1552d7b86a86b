package vmft.demo.linux;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A client that speaks its protocol directly on a TCP connection. */
public abstract class GuestConnection extends GuestClient {
  /**
   * The size limit of a line, and of any other part of an answer. It is enough for a shop's orders
   * of several hours.
   */
  private static final int MAX_BYTES = 8 << 20;

  private static final Pattern CONTENT_LENGTH = Pattern.compile("Content-Length: (\\d{1,9})");

  private final Socket socket = new Socket();
  private final DataInputStream in;

  /**
   * @param timeout for the connection, and for each answer
   */
  protected GuestConnection(InetSocketAddress server, Duration timeout) throws IOException {
    try {
      socket.setTcpNoDelay(true);
      socket.connect(server, (int) timeout.toMillis());
      setTimeout(timeout);
      in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Changes the timeout for each answer. */
  public final void setTimeout(Duration timeout) throws IOException {
    socket.setSoTimeout((int) timeout.toMillis());
  }

  /** Each character is a byte. */
  final void send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
  }

  /**
   * Makes an HTTP request, and returns the body of the answer. An HTTP library would reconnect
   * silently, and hide a broken connection.
   *
   * @param request method and path
   * @param status that the answer must have
   */
  protected final byte[] http(String request, String body, int status) throws IOException {
    send(
        "%s HTTP/1.1\r\nHost: guest\r\nContent-Length: %s\r\n\r\n%s"
            .formatted(request, body.length(), body));
    String first = readLine();
    int length = -1;
    for (String header = readLine(); !header.isEmpty(); header = readLine()) {
      Matcher announced = CONTENT_LENGTH.matcher(header);
      length = announced.matches() ? Integer.parseInt(announced.group(1)) : length;
    }
    if (!first.startsWith("HTTP/1.1 " + status + " ") || length < 0) {
      throw new ProtocolException(
          "expected status %s with a length, found %s".formatted(status, first));
    }
    return readBytes(length);
  }

  /** Reads a line of ASCII, without its end. */
  final String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the server closed the connection");
      }
      requireShort(line.length());
      line.append((char) next);
    }
    return line.toString().stripTrailing();
  }

  /** Reads as many bytes as the server has announced. */
  final byte[] readBytes(int length) throws IOException {
    requireShort(length);
    byte[] bytes = new byte[length];
    in.readFully(bytes);
    return bytes;
  }

  private static void requireShort(int length) throws ProtocolException {
    if (length < 0 || length > MAX_BYTES) {
      throw new ProtocolException("expected at most 8 MiB, the server sends " + length);
    }
  }

  final int localPort() {
    return socket.getLocalPort();
  }

  @Override
  public final void close() {
    try {
      socket.close();
    } catch (IOException e) {
      // The connection is not needed any more.
    }
  }
}
