package vmft.net.netty;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.core.TimeLimit;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * A connection to one server that is restored whenever it fails, until {@link #close}. Each attempt
 * resolves the server's name anew, because a replaced host may have another address.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public class ReconnectingClient {
  private static final long RETRY_MILLIS = 100;

  /** Every replica tries a host that is down. Shorter than a primary may lack its network. */
  private static final long MAX_RETRY_MILLIS = 1000;

  /**
   * The growth of the pause with each failure. The first seconds of an outage, in which a server
   * restarts, have the shortest pauses.
   */
  private static final long MILLIS_PER_FAILURE = 4;

  private static final Duration CONNECT_TIMEOUT = TimeLimit.ofSeconds(1);

  /** A name server that does not answer blocks a thread for many seconds. */
  private static final Executor RESOLVERS =
      Executors.newCachedThreadPool(new DefaultThreadFactory("resolver", true));

  private final EventLoopGroup thread;
  private final InetSocketAddress server;
  private final Consumer<Channel> encryption;
  private final Supplier<LengthPrefixCodec> codec;
  private final Listener listener;
  private volatile Channel channel;
  private volatile boolean closed;

  /** The failures since the last message from the server. */
  private long failures;

  /** Called on the client's thread; must not block. */
  public interface Listener {
    void onConnected();

    void onMessage(byte[] message);

    /** A connection was lost, or an attempt to connect failed. The client retries. */
    void onUnreachable(String reason);
  }

  /**
   * @param tls decides whether the connection is encrypted
   */
  public ReconnectingClient(
      EventLoopGroup thread,
      InetSocketAddress server,
      TlsSettings tls,
      Supplier<LengthPrefixCodec> codec,
      Listener listener) {
    this.thread = thread;
    this.server = server;
    this.encryption = tls.connecting(server);
    this.codec = codec;
    this.listener = listener;
  }

  public InetSocketAddress server() {
    return server;
  }

  /** Null while there is no connection. */
  Channel channel() {
    return channel;
  }

  /** Starts to connect and returns at once. */
  public void connect() {
    if (!closed) {
      RESOLVERS.execute(() -> connectTo(resolve()));
    }
  }

  /** Finds the present address of the server; may block. Tests override it. */
  InetSocketAddress resolve() {
    return new InetSocketAddress(server.getHostString(), server.getPort());
  }

  private void connectTo(InetSocketAddress address) {
    Sockets.client(
            thread,
            CONNECT_TIMEOUT,
            connection -> {
              encryption.accept(connection);
              connection.pipeline().addLast(Sockets.fewerFlushes(), codec.get(), new Connection());
            })
        .connect(address)
        .addListener(done -> {
          if (!done.isSuccess()) {
            retry(Sockets.describe(done.cause()));
          }
        });
  }

  private void retry(String reason) {
    if (!closed) {
      listener.onUnreachable(reason);
      long pause =
          Math.min(Math.max(RETRY_MILLIS, ++failures * MILLIS_PER_FAILURE), MAX_RETRY_MILLIS);
      thread.schedule(this::connect, pause, TimeUnit.MILLISECONDS);
    }
  }

  /** Sends a message, or drops it while there is no connection. */
  public void send(byte[] message) {
    Channel current = channel;
    if (current != null) {
      current.writeAndFlush(message);
    }
  }

  /** Stops reconnecting. The owner of the thread ends the connection with it. */
  public void close() {
    closed = true;
  }

  private final class Connection extends SimpleChannelInboundHandler<byte[]> {
    private String end =
        "the server closed the connection without an answer (is it another user's, or does it require certificates?)";

    Connection() {
      super(byte[].class);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      channel = context.channel();
      listener.onConnected();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, byte[] message) {
      end = "the server closed the connection";
      failures = 0;
      listener.onMessage(message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      end = Sockets.describe(cause);
      context.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      channel = null;
      retry(end);
    }
  }
}
