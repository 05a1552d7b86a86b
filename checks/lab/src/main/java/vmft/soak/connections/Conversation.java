package vmft.soak.connections;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/** A TCP connection with the server. One thread may send while another receives. */
final class Conversation implements Closeable {
  private final Socket socket;
  private final LongAdder checkedBytes;

  Conversation(Socket socket, Duration patience, LongAdder checkedBytes) throws IOException {
    this.socket = socket;
    this.checkedBytes = checkedBytes;
    socket.setTcpNoDelay(true);
    socket.setSoTimeout((int) patience.toMillis());
  }

  /** Tells the server its next steps; see {@code peer.py}. */
  void order(String steps, Object... values) throws IOException {
    socket.getOutputStream().write((steps.formatted(values) + "\n").getBytes(US_ASCII));
  }

  void send(Payload payload) throws IOException {
    for (Payload chunk : payload.chunks()) {
      socket.getOutputStream().write(chunk.bytes());
    }
    checkedBytes.add(payload.size());
  }

  void expect(Payload payload) throws IOException {
    for (Payload chunk : payload.chunks()) {
      chunk.verify(socket.getInputStream().readNBytes(chunk.size()));
    }
    checkedBytes.add(payload.size());
  }

  /** Sends a payload that the server checks, and waits for its verdict. */
  void upload(Payload payload) throws IOException {
    order("expect %s; say ok", payload);
    send(payload);
    expectLine("ok");
  }

  void download(Payload payload) throws IOException {
    order("send %s", payload);
    expect(payload);
  }

  String line() throws IOException {
    StringBuilder line = new StringBuilder();
    InputStream in = socket.getInputStream();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the connection ended early");
      }
      line.append(next >= ' ' && next <= '~' ? (char) next : '?');
    }
    return line.toString();
  }

  void expectLine(String wanted) throws IOException {
    requireEqual(wanted, line());
  }

  static void requireEqual(String wanted, String found) throws IOException {
    if (!found.equals(wanted)) {
      throw new IOException("expected '%.80s', found '%.80s'".formatted(wanted, found));
    }
  }

  void expectEnd() throws IOException {
    if (socket.getInputStream().read() >= 0) {
      throw new IOException("a byte arrived instead of the end");
    }
  }

  void expectReset() throws IOException {
    try {
      expectEnd();
    } catch (SocketException reset) {
      return;
    }
    throw new IOException("the server's reset arrived as an orderly end");
  }

  int unreadBytes() throws IOException {
    return socket.getInputStream().available();
  }

  void halfClose() throws IOException {
    socket.shutdownOutput();
  }

  void reset() throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
