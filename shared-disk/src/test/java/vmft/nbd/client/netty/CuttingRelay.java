package vmft.nbd.client.netty;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Forwards connections to a server, counts the bytes, and cuts connections. */
public final class CuttingRelay implements AutoCloseable {
  private final ServerSocket listener;
  private final InetSocketAddress server;
  private final LongSupplier cutAfter;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong cuts = new AtomicLong();

  private CuttingRelay(InetSocketAddress server, LongSupplier cutAfter) throws IOException {
    this.listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
    this.server = server;
    this.cutAfter = cutAfter;
  }

  /**
   * @param cutAfter supplies the number of bytes after which each connection is cut
   */
  public static CuttingRelay to(InetSocketAddress server, LongSupplier cutAfter)
      throws IOException {
    CuttingRelay relay = new CuttingRelay(server, cutAfter);
    start(relay::accept);
    return relay;
  }

  public int port() {
    return listener.getLocalPort();
  }

  /** Number of bytes forwarded in both directions. */
  public long bytes() {
    return bytes.get();
  }

  public long cuts() {
    return cuts.get();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        Socket other = new Socket(server.getAddress(), server.getPort());
        AtomicLong left = new AtomicLong(cutAfter.getAsLong());
        start(() -> pass(client, other, left));
        start(() -> pass(other, client, left));
      } catch (IOException e) {
        // The server is down, or the test has ended.
      }
    }
  }

  private void pass(Socket from, Socket to, AtomicLong left) {
    byte[] buffer = new byte[4096];
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      int some = in.read(buffer);
      while (some > 0) {
        long rest = left.addAndGet(-some);
        int passing = (int) Math.max(0, Math.min(some, some + rest));
        out.write(buffer, 0, passing);
        bytes.addAndGet(passing);
        if (rest < 0) {
          cuts.incrementAndGet();
          return;
        }
        some = in.read(buffer);
      }
    } catch (IOException e) {
      // One end closed the connection.
    }
  }

  private static void start(Runnable task) {
    Thread thread = new Thread(task, "relay");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
