package vmft.channel.netty;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Question;
import vmft.channel.Message.Refusal;
import vmft.tls.Newcomers;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * The listening end of the logging channel: accepts one partner at a time. To a backup that is a
 * primary, to an unprotected live replica a new backup. Port scanners, garbage and a second partner
 * are turned away without disturbing the first. Other hosts may ask questions at any time.
 */
public final class ChannelServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelServer.class);

  private final EventLoopGroup network = Sockets.thread("channel-server");
  private final Consumer<Channel> encryption;
  private final Function<LogChannel, LogChannel.Listener> onPartner;
  private final Newcomers newcomers;
  private final Visitors visitors;
  private Channel socket;

  /** The connected partner; null if there is none. Written on the network thread. */
  private volatile LogChannel partner;

  private ChannelServer(
      Consumer<Channel> encryption,
      Duration helloTimeout,
      Responder answers,
      Function<LogChannel, LogChannel.Listener> onPartner) {
    this.encryption = encryption;
    this.newcomers = new Newcomers(helloTimeout);
    this.visitors = new Visitors(answers);
    this.onPartner = onPartner;
  }

  /**
   * Starts listening.
   *
   * @param address with port 0, the operating system chooses one; see {@link #port()}
   * @param tls decides whether other hosts need a certificate
   * @param answers to questions of hosts that are no partners
   * @param onPartner called on the network thread when a partner has sent Hello or Join. The
   *     listener it returns receives that message first.
   */
  public static ChannelServer listen(
      HostAndPort address,
      TlsSettings tls,
      Responder answers,
      Function<LogChannel, LogChannel.Listener> onPartner)
      throws IOException {
    return listen(address, tls, Newcomers.TIMEOUT, answers, onPartner);
  }

  static ChannelServer listen(
      HostAndPort address,
      TlsSettings tls,
      Duration helloTimeout,
      Responder answers,
      Function<LogChannel, LogChannel.Listener> onPartner)
      throws IOException {
    InetSocketAddress socketAddress = address.toListenAddress();
    ChannelServer server =
        new ChannelServer(tls.accepting(socketAddress), helloTimeout, answers, onPartner);
    server.socket =
        Sockets.bind(
            Sockets.server(server.network, server.newcomers, server::accept), socketAddress);
    return server;
  }

  public int port() {
    return ((InetSocketAddress) socket.localAddress()).getPort();
  }

  /** Stops listening and closes the connection to the partner. Blocks until both are closed. */
  @Override
  public void close() {
    socket.close().awaitUninterruptibly();
    LogChannel connected = partner;
    if (connected != null) {
      connected.closeAndWait();
    }
    visitors.close();
    Sockets.stop(network);
  }

  private void accept(Channel connection) {
    encryption.accept(connection);
    LogChannel channel =
        new LogChannel(connection, 0, (InetSocketAddress) connection.remoteAddress());
    channel.setListener(new Newcomer(connection, channel));
    connection.closeFuture().addListener(closed -> forget(channel));
  }

  private void forget(LogChannel channel) {
    if (channel == partner) {
      partner = null;
    }
  }

  /** Listens to a connection until it has sent its first message. */
  private final class Newcomer implements LogChannel.Listener {
    private final Channel connection;
    private final LogChannel channel;
    private boolean asked;

    /** The first is being answered. The other end may have that answer before this end knows. */
    private final Queue<Question> questions = new ArrayBlockingQueue<>(2);

    Newcomer(Channel connection, LogChannel channel) {
      this.connection = connection;
      this.channel = channel;
    }

    @Override
    public void onMessage(Message message) {
      if (message instanceof Question question && questions.offer(question)) {
        asked = true;
        if (questions.size() == 1) {
          answerNext();
        }
      } else if (asked || !(message instanceof Hello || message instanceof Join)) {
        channel.close(
            "expected Hello, Join or one Question, found " + message.getClass().getSimpleName());
      } else if (partner != null) {
        String reason = "it already has a partner, at " + partner.peer();
        channel.send(new Refusal(reason));
        channel.close(reason);
      } else {
        partner = channel;
        newcomers.admit(connection);
        LogChannel.Listener listener = onPartner.apply(channel);
        channel.setListener(listener);
        listener.onMessage(message);
      }
    }

    private void answerNext() {
      newcomers.admit(connection);
      visitors.answer(questions.element(), channel, () -> network.execute(this::onAnswered));
    }

    /** The other end has a limited time to ask again, or to close the connection. */
    private void onAnswered() {
      questions.remove();
      if (questions.isEmpty()) {
        newcomers.add(connection);
      } else {
        answerNext();
      }
    }

    @Override
    public void onClosed(String reason) {
      if (channel.isClosing() && newcomers.mayReport()) {
        LOG.warn("turned away a connection from {}: {}", channel.peer(), reason);
      }
    }
  }
}
