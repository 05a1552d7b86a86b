package vmft.channel.netty;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Question;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Rejoin;
import vmft.tls.Newcomers;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * The listening end of the logging channel: a backup accepts its primary here, and a live replica
 * its backups. Port scanners, garbage and further partners are turned away without disturbing
 * those. Other hosts may ask questions at any time.
 */
public final class ChannelServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelServer.class);

  /** Two backups, and the closing channel of a third one. */
  private static final int MAX_NAMED_PARTNERS = 3;

  private final EventLoopGroup network = Sockets.thread("channel-server");
  private final Function<LogChannel, LogChannel.Listener> onPartner;
  private final Newcomers newcomers;
  private final Visitors visitors;
  private Channel socket;

  /** Those that are connected. Changed on the network thread. */
  private final List<LogChannel> partners = new CopyOnWriteArrayList<>();

  private ChannelServer(
      Duration helloTimeout,
      Responder answers,
      Function<LogChannel, LogChannel.Listener> onPartner) {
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
   * @param onPartner called on the network thread when a partner has sent Hello, Join or Rejoin.
   *     The listener it returns receives that message first.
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
    Predicate<Channel> entrance = tls.accepting(socketAddress);
    ChannelServer server = new ChannelServer(helloTimeout, answers, onPartner);
    server.socket =
        Sockets.bind(
            Sockets.server(server.network, server.newcomers, entrance, server::accept),
            socketAddress);
    return server;
  }

  public int port() {
    return ((InetSocketAddress) socket.localAddress()).getPort();
  }

  /** Stops listening and closes the connections to partners. Blocks until all are closed. */
  @Override
  public void close() {
    socket.close().awaitUninterruptibly();
    partners.forEach(LogChannel::closeAndWait);
    visitors.close();
    Sockets.stop(network);
  }

  private void accept(Channel connection) {
    LogChannel channel =
        new LogChannel(connection, 0, (InetSocketAddress) connection.remoteAddress());
    channel.setListener(new Newcomer(connection, channel));
    connection.closeFuture().addListener(closed -> partners.remove(channel));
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
      } else if (asked
          || !(message instanceof Hello || message instanceof Join || message instanceof Rejoin)) {
        channel.close(
            "expected Hello, Join or one Question, found " + message.getClass().getSimpleName());
      } else if (partners.size() >= (message.channel().isNamed() ? MAX_NAMED_PARTNERS : 1)) {
        String reason = "it already has a partner, at " + partners.get(0).peer();
        channel.send(new Refusal(reason));
        channel.close(reason);
      } else {
        partners.add(channel);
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
