package vmft.console.netty;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.console.ConsoleHistory;
import vmft.console.ConsoleMessage;
import vmft.console.ConsoleMessage.Answer;
import vmft.console.ConsoleMessage.Attach;
import vmft.console.ConsoleMessage.Input;
import vmft.console.ConsoleMessage.Output;
import vmft.console.ConsoleState;
import vmft.console.GuestConsole.Keyboard;
import vmft.tls.Newcomers;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * Serves a replica's console over TCP. Everyone who can connect can read and type, except that
 * observers can only read; see {@link TlsSettings}.
 *
 * <p>Public methods are thread-safe. Everything else runs on the server's own thread.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public final class ConsoleServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsoleServer.class);

  /** Output queued in a connection. The rest waits in the history. */
  private static final int QUEUE_BYTES = 64 << 10;

  /** Bounds memory; more than the people who watch one machine. */
  private static final int MAX_CONSOLES = 64;

  private static final long FLUSH_MILLIS = 1_000;

  private final EventLoopGroup thread = Sockets.thread("console-server");
  private final Newcomers newcomers = new Newcomers(Newcomers.TIMEOUT);
  private final ChannelGroup connections = new DefaultChannelGroup(thread.next());
  private final Set<Console> consoles = new LinkedHashSet<>();
  private final ConsoleHistory history;
  private final Channel listener;
  private final AtomicBoolean closed = new AtomicBoolean();

  private ConsoleState state = ConsoleState.START;
  private Keyboard keyboard;
  private boolean closing;

  private ConsoleServer(
      InetSocketAddress address, Predicate<Channel> entrance, ConsoleHistory history)
      throws IOException {
    this.history = history;
    this.listener =
        Sockets.bind(
            Sockets.server(
                thread,
                newcomers,
                entrance,
                connection -> {
                  Sockets.limitQueue(connection, QUEUE_BYTES);
                  connection.pipeline().addLast(ConsoleClient.codec(), new Console());
                }),
            address);
  }

  /**
   * Starts to accept consoles. They wait until there is a replica.
   *
   * @param address port 0 takes a free one; see {@link #port}
   * @param tls decides whether consoles need a certificate
   * @param history what the machine writes from now on is added to it
   * @throws IOException if the address cannot be used; one line for the user
   */
  public static ConsoleServer listen(
      InetSocketAddress address, TlsSettings tls, ConsoleHistory history) throws IOException {
    try {
      return new ConsoleServer(address, tls.admittingObservers().accepting(address), history);
    } catch (IOException e) {
      throw new IOException("console: " + e.getMessage(), e);
    }
  }

  public int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** Sends all later input to this replica. */
  public void connect(Keyboard replica) {
    thread.execute(() -> keyboard = replica);
  }

  /** The machine has written this. */
  public void write(byte[] bytes) {
    history.append(bytes);
    thread.execute(this::updateAll);
  }

  /** The machine has taken input, or the replica's role has changed. */
  public void changed(ConsoleState newState) {
    thread.execute(() -> {
      state = newState;
      updateAll();
    });
  }

  private void updateAll() {
    List.copyOf(consoles).forEach(Console::update);
  }

  /** Gives each console one second to read the remaining output. */
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    listener.close().awaitUninterruptibly();
    thread.execute(() -> {
      closing = true;
      updateAll();
    });
    connections.newCloseFuture().awaitUninterruptibly(FLUSH_MILLIS, TimeUnit.MILLISECONDS);
    Sockets.stop(thread);
  }

  /**
   * The connection to one console. It receives output as fast as it reads; a console that stays
   * behind longer than the history lasts misses some.
   */
  private final class Console extends SimpleChannelInboundHandler<byte[]> {
    private ChannelHandlerContext context;
    private boolean observer;
    private boolean attached;
    private boolean answering;
    private long sentEnd;
    private ConsoleState sentState;

    Console() {
      super(byte[].class);
    }

    @Override
    public void channelActive(ChannelHandlerContext active) {
      context = active;
      observer = TlsSettings.isObserver(active.channel());
    }

    @Override
    protected void channelRead0(ChannelHandlerContext from, byte[] bytes) {
      ConsoleMessage message = ConsoleMessage.decode(bytes);
      if (message instanceof Attach attach && !attached) {
        attach(attach);
      } else if (message instanceof Input input && attached && !answering && !observer) {
        type(input);
      } else {
        throw new IllegalArgumentException("unexpected " + message.getClass().getSimpleName());
      }
    }

    private void attach(Attach attach) {
      if (consoles.size() == MAX_CONSOLES) {
        context.close();
        return;
      }
      attached = true;
      newcomers.admit(context.channel());
      consoles.add(this);
      connections.add(context.channel());
      // A console may be ahead of this replica. It then waits until the replica has caught up.
      sentEnd = attach.from();
      update();
    }

    private void type(Input input) {
      answering = true;
      if (keyboard == null) {
        answer(false, state);
      } else {
        keyboard.type(
            input.position(),
            input.bytes(),
            (accepted, after) -> thread.execute(() -> answer(accepted, after)));
      }
    }

    private void answer(boolean accepted, ConsoleState after) {
      answering = false;
      send(new Answer(accepted, after));
      context.flush();
    }

    /** Sends new output, then the state, so that a machine that is off has shown everything. */
    void update() {
      Channel channel = context.channel();
      while (channel.isWritable()) {
        byte[] bytes = nextOutput();
        if (bytes.length == 0) {
          break;
        }
        send(new Output(sentEnd, bytes));
        sentEnd += bytes.length;
      }
      if (sentEnd >= history.end()) {
        ConsoleState visible = observer ? state.readOnly() : state;
        if (!visible.equals(sentState) && channel.isWritable()) {
          sentState = visible;
          send(new ConsoleMessage.State(visible));
        }
        if (closing) {
          context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
      }
      context.flush();
    }

    private byte[] nextOutput() {
      synchronized (history) {
        sentEnd = Math.max(sentEnd, history.start());
        return sentEnd > history.end()
            ? new byte[0]
            : history.read(sentEnd, ConsoleMessage.MAX_OUTPUT);
      }
    }

    private void send(ConsoleMessage message) {
      var _ = context.write(message.encode(), context.voidPromise());
    }

    /** Stops reading input from a console that does not read output. */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext changed) {
      boolean writable = context.channel().isWritable();
      context.channel().config().setAutoRead(writable);
      if (attached && writable) {
        update();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext failed, Throwable cause) {
      LOG.debug("console at {}: {}", failed.channel().remoteAddress(), Sockets.describe(cause));
      failed.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext gone) {
      consoles.remove(this);
    }
  }
}
