package vmft.demo.linux;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.time.Duration;

/** A client that speaks its protocol directly on a TCP connection. */
abstract class GuestConnection extends GuestClient {
  /** Of a line, and of any other part of an answer. */
  private static final int MAX_BYTES = 1 << 20;

  private final Socket socket = new Socket();
  private final DataInputStream in;

  /**
   * @param timeout for the connection, and for each answer
   */
  GuestConnection(InetSocketAddress server, Duration timeout) throws IOException {
    try {
      socket.setTcpNoDelay(true);
      socket.connect(server, (int) timeout.toMillis());
      socket.setSoTimeout((int) timeout.toMillis());
      in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  final void send(String text) throws IOException {
    send(text.getBytes(UTF_8));
  }

  final void send(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  /** What the server sends. */
  final DataInputStream in() {
    return in;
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
      throw new ProtocolException("expected at most a megabyte, the server sends " + length);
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
