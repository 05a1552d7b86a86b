package vmft.cluster;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import vmft.channel.HostAndPort;
import vmft.core.Daemon;
import vmft.tls.Owner;

/**
 * A network link that can fail: forwards TCP connections and datagrams to a server.
 *
 * <p>{@link #cut} drops everything in both directions and closes nothing, as a broken cable does.
 * {@link #hold} delays what clients send over TCP until {@link #release}. Thread-safe.
 */
@SuppressWarnings("ReferenceEquality") // identity is meant
public final class Relay implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 << 10;

  private final HostAndPort address;
  private final InetSocketAddress server;
  private final ServerSocket listener = new ServerSocket();
  private final DatagramSocket clientSide;
  private final DatagramSocket serverSide;
  private final List<Connection> connections = new CopyOnWriteArrayList<>();

  /** The client that sent the last datagram; replies go there. */
  private volatile SocketAddress lastClient;

  private volatile boolean holding;
  private volatile boolean cut;

  public Relay(HostAndPort address, HostAndPort server) throws IOException {
    this.address = address;
    this.server = server.toSocketAddress();
    listener.setReuseAddress(true);
    listener.bind(address.toSocketAddress());
    clientSide = new DatagramSocket(address.toSocketAddress());
    serverSide = new DatagramSocket(new InetSocketAddress(clientSide.getLocalAddress(), 0));
    Daemon.start("relay-accept", this::accept);
    Daemon.start("relay-datagrams", () -> forwardDatagrams(clientSide, serverSide));
    Daemon.start("relay-replies", () -> forwardDatagrams(serverSide, clientSide));
  }

  /** Where clients connect. */
  public HostAndPort address() {
    return address;
  }

  /** Drops everything from now on, and takes no new connections. */
  public void cut() {
    cut = true;
    closeQuietly(listener);
  }

  /** Delays what clients send over TCP. */
  public void hold() {
    holding = true;
  }

  /** The delayed bytes of all open connections. */
  public byte[] held() {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    connections.forEach(connection -> all.writeBytes(connection.held()));
    return all.toByteArray();
  }

  /** Delivers the delayed bytes and stops delaying. */
  public void release() {
    holding = false;
    connections.forEach(Connection::release);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        if (!Owner.hasOpened(client)) { // the server would take a stranger for this process
          closeQuietly(client);
          continue;
        }
        try {
          Socket upstream = new Socket(server.getAddress(), server.getPort());
          Connection connection = new Connection(client, upstream);
          connections.add(connection);
          connection.start();
        } catch (IOException e) {
          closeQuietly(client); // The client sees a server that does not answer.
        }
      }
    } catch (IOException e) {
      // The relay was closed.
    }
  }

  private void forwardDatagrams(DatagramSocket from, DatagramSocket to) {
    byte[] buffer = new byte[BUFFER_BYTES];
    while (!from.isClosed()) {
      try {
        DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
        from.receive(packet);
        if (!Owner.hasSent(
            (InetSocketAddress) packet.getSocketAddress(),
            (InetSocketAddress) from.getLocalSocketAddress())) {
          continue;
        }
        if (from == clientSide) {
          lastClient = packet.getSocketAddress();
        }
        SocketAddress receiver = from == clientSide ? server : lastClient;
        if (!cut && receiver != null) {
          packet.setSocketAddress(receiver);
          to.send(packet);
        }
      } catch (IOException e) {
        // Closed, or no one listens at the server's port: the next datagram may pass.
      }
    }
  }

  @Override
  public void close() {
    closeQuietly(listener);
    clientSide.close();
    serverSide.close();
    connections.forEach(Connection::close);
  }

  private static void closeQuietly(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // Nothing depends on it any more.
    }
  }

  /** One TCP connection, forwarded by two threads. */
  private final class Connection {
    private final Socket client;
    private final Socket upstream;
    private final ByteArrayOutputStream held = new ByteArrayOutputStream();

    Connection(Socket client, Socket upstream) throws IOException {
      this.client = client;
      this.upstream = upstream;
      client.setTcpNoDelay(true);
      upstream.setTcpNoDelay(true);
    }

    void start() {
      Daemon.start("relay-requests", () -> forward(client, this::toServer));
      Daemon.start("relay-responses", () -> forward(upstream, this::toClient));
    }

    /** Passes the end of a connection on, unless the link is cut. */
    private void forward(Socket from, Destination to) {
      byte[] buffer = new byte[BUFFER_BYTES];
      try {
        InputStream in = from.getInputStream();
        for (int bytes = in.read(buffer); bytes >= 0; bytes = in.read(buffer)) {
          if (!cut) {
            to.write(buffer, bytes);
          }
        }
      } catch (IOException e) {
        // One side is gone; the other one learns it below.
      }
      if (!cut) {
        close();
      }
    }

    private synchronized void toServer(byte[] bytes, int length) throws IOException {
      if (holding || held.size() > 0) {
        held.write(bytes, 0, length);
      } else {
        upstream.getOutputStream().write(bytes, 0, length);
      }
    }

    private void toClient(byte[] bytes, int length) throws IOException {
      client.getOutputStream().write(bytes, 0, length);
    }

    synchronized byte[] held() {
      return held.toByteArray();
    }

    synchronized void release() {
      try {
        upstream.getOutputStream().write(held.toByteArray());
      } catch (IOException e) {
        // The server has closed the connection.
      }
      held.reset();
    }

    void close() {
      closeQuietly(client);
      closeQuietly(upstream);
      connections.remove(this);
    }
  }

  @FunctionalInterface
  private interface Destination {
    void write(byte[] bytes, int length) throws IOException;
  }
}
