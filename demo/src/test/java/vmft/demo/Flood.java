package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import vmft.channel.Heartbeat;
import vmft.channel.HostAndPort;
import vmft.core.Term;

/**
 * A stranger who connects to ports again and again. Most connections stay silent, and some send
 * garbage. Each port also gets datagrams with garbage and with forged heartbeats.
 */
final class Flood implements AutoCloseable {
  /** Connections to each port until the flood is high: more than a server keeps. */
  private static final int HIGH = Integer.getInteger("vmft.flood", 600);

  /** Enough to exceed the limit of every port at the same time. */
  private static final int MAX_OPEN = 6_000;

  private final List<HostAndPort> ports;
  private final Random random = new Random(4);
  private final Deque<Socket> open = new ArrayDeque<>();
  private final Thread thread = new Thread(this::run, "flood");
  private final CountDownLatch high = new CountDownLatch(HIGH);
  private int rounds;
  private volatile boolean ended;

  Flood(List<HostAndPort> ports) {
    this.ports = ports;
    thread.start();
  }

  /** Afterwards the flood goes on, but slower: a test has one core for both ends of it. */
  void awaitHigh() throws InterruptedException {
    assertThat(high.await(10, TimeUnit.MINUTES)).isTrue();
  }

  private void run() {
    try (DatagramSocket udp = new DatagramSocket()) {
      while (!ended) {
        for (HostAndPort port : ports) {
          sendDatagrams(udp, port);
          connect(port);
        }
        rounds++;
        high.countDown();
        TimeUnit.MILLISECONDS.sleep(high.getCount() == 0 ? 50 : 1);
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    } finally {
      open.forEach(Flood::close);
    }
  }

  private void sendDatagrams(DatagramSocket udp, HostAndPort port) throws IOException {
    send(udp, port, garbage());
    for (Heartbeat.Sender sender : Heartbeat.Sender.values()) {
      send(udp, port, new Heartbeat(new Term("other", 1_000), sender, rounds).encode());
    }
  }

  private static void send(DatagramSocket udp, HostAndPort port, byte[] content)
      throws IOException {
    udp.send(new DatagramPacket(content, content.length, port.toSocketAddress()));
  }

  private byte[] garbage() {
    byte[] garbage = new byte[1 + random.nextInt(1_000)];
    random.nextBytes(garbage);
    return garbage;
  }

  private void connect(HostAndPort port) {
    if (open.size() == MAX_OPEN) {
      close(open.remove());
    }
    try {
      Socket socket = new Socket(port.host(), port.port());
      open.add(socket);
      if (rounds % 10 == 0) {
        socket.getOutputStream().write(garbage());
      }
    } catch (IOException e) {
      // A dead replica, or one that has closed the connection.
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() throws InterruptedException {
    ended = true;
    thread.join();
  }
}
