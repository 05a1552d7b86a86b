package vmft.soak.connections;

import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;

/** One run of one rule against one target. Closing it closes all its sockets. */
final class Client implements AutoCloseable {
  /** A full queue may drop a datagram in any network. */
  private static final int DATAGRAM_ATTEMPTS = 3;

  static final int DATAGRAM_TIMEOUT_MILLIS = 15_000;

  final Target target;
  final Phase phase;
  final Random random;
  private final LongAdder checkedBytes;
  private final Queue<Closeable> open = new ConcurrentLinkedQueue<>();
  private final Tasks tasks = new Tasks();

  Client(Target target, Phase phase, Random random, LongAdder checkedBytes) {
    this.target = target;
    this.phase = phase;
    this.random = random;
    this.checkedBytes = checkedBytes;
  }

  Payload payload(int size) {
    return Payload.random(random, size);
  }

  <T extends Closeable> T own(T resource) {
    open.add(resource);
    return resource;
  }

  Conversation connect() throws IOException, InterruptedException {
    return connect(null, target.ipv4(), target.port());
  }

  Conversation connectToEcho() throws IOException, InterruptedException {
    return connect(null, target.ipv4(), target.echoPort());
  }

  /**
   * @param from an address of this host, or null for the usual one
   */
  Conversation connect(String from, String host, int port)
      throws IOException, InterruptedException {
    while (true) {
      int outages = phase.endedOutages();
      Socket socket = own(new Socket());
      if (from != null) {
        socket.bind(new InetSocketAddress(from, 0));
      }
      try {
        socket.connect(new InetSocketAddress(host, port), (int) phase.patience().toMillis());
        return new Conversation(socket, phase.patience(), checkedBytes);
      } catch (NoRouteToHostException | ConnectException e) {
        // Linux gives up when ARP or SYN get no answer for long. An outage excuses no refusal.
        if (e.getMessage().contains("refused") || !phase.awaitRecovery(outages)) {
          throw e;
        }
      }
    }
  }

  /** A connection that the server opens. */
  Conversation accept() throws IOException, InterruptedException {
    try (ServerSocket listener = new ServerSocket(0);
        Conversation control = connect()) {
      listener.setSoTimeout((int) phase.patience().toMillis());
      control.order("dial %s %d", Site.CLIENT, listener.getLocalPort());
      control.expectLine("connected");
      return new Conversation(own(listener.accept()), phase.patience(), checkedBytes);
    }
  }

  /** Repeats an exchange of datagrams after a timeout. Wrong data fails at once. */
  void despiteLoss(Tasks.Action exchange) throws IOException, InterruptedException {
    int lost = 0;
    while (true) {
      int outages = phase.endedOutages();
      try {
        exchange.run();
        return;
      } catch (SocketTimeoutException e) {
        if (!phase.awaitRecovery(outages) && ++lost == DATAGRAM_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /**
   * Returns when the server has answered over TCP. A datagram from before that is lost, and not
   * merely late on a busy computer.
   */
  void overtakeDatagrams() throws IOException, InterruptedException {
    try (Conversation server = connect()) {
      server.order("say ok");
      server.expectLine("ok");
    }
  }

  /** Runs actions at the same time, and throws the first failure. */
  void together(List<Tasks.Action> actions) throws IOException, InterruptedException {
    actions.forEach(tasks::start);
    tasks.await();
  }

  @Override
  public void close() throws IOException {
    tasks.close();
    for (Closeable resource : open) {
      resource.close();
    }
  }
}
