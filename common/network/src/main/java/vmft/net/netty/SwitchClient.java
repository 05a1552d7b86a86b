package vmft.net.netty;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.net.TermFrame;
import vmft.packet.CableFault;
import vmft.packet.EthernetFrame;
import vmft.packet.FrameSink;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * A replica's or a client's cable to the switch. It connects in the background and reconnects until
 * closed. Frames sent while disconnected are dropped, as on a real cable. Thread-safe.
 */
public final class SwitchClient implements FrameSink, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("vmft.network");

  /** The age of a connection from which its loss gets a new log line. */
  private static final long STABLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long PROBE_MILLIS = 500;

  /**
   * The interval between two probes of a gateway that carries no frames. Every replica has one on
   * each host.
   */
  private static final long IDLE_MILLIS = 5000;

  /** A cut cable closes no connection. After so many probes without any frame it counts as cut. */
  private static final int PROBES_UNTIL_CUT = 4;

  /**
   * A new connection replaces one that has been silent for so long: TCP would retry at ever longer
   * intervals. A busy switch answers sooner, and then no frame is lost.
   */
  private static final int PROBES_UNTIL_CLOSED = 20;

  private final EventLoopGroup thread = Sockets.thread("switch-client");

  /** Precedes the greeting at a {@link GatewayServer}; null at a switch. */
  private final byte[] hello;

  private final ReconnectingClient connection;
  private final Link link;

  /** Null while there is no connection. */
  private volatile FrameWriter writer;

  /** The first frame of each connection, because the switch gives ports to hosts that send one. */
  private byte[] greeting = SwitchServer.PROBE;

  private SwitchClient(
      InetSocketAddress server, byte[] hello, TlsSettings tls, Consumer<byte[]> frames) {
    this.hello = hello;
    link = new Link(frames);
    connection = new ReconnectingClient(thread, server, tls, SwitchServer::frameCodec, link);
  }

  /**
   * Starts to connect and returns at once; see {@link #awaitConnected}.
   *
   * @param tls decides whether the connection is encrypted
   * @param frames receives each frame on the client's thread; must neither block nor close
   */
  public static SwitchClient connect(
      InetSocketAddress server, TlsSettings tls, Consumer<byte[]> frames) {
    return start(new SwitchClient(server, null, tls, frames));
  }

  /** The same for the switch of a machine at a {@link GatewayServer}. */
  static SwitchClient connect(
      InetSocketAddress server, MachineId machine, TlsSettings tls, Consumer<byte[]> frames) {
    return start(new SwitchClient(server, GatewayServer.hello(machine), tls, frames));
  }

  private static SwitchClient start(SwitchClient client) {
    client.connection.connect();
    client.thread.execute(() -> client.link.probeAfter(PROBE_MILLIS));
    return client;
  }

  /** False if there is no connection by the timeout. The client keeps trying. */
  public synchronized boolean awaitConnected(Duration timeout) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    for (long left = timeout.toNanos(); !isConnected(); left = end - System.nanoTime()) {
      if (left <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return true;
  }

  @Override
  public boolean isConnected() {
    return writer != null && !link.cut && link.refusal == null;
  }

  /** What keeps frames from the other end now; empty if nothing is known to. */
  public Optional<CableFault> fault() {
    if (writer == null) {
      String description = "No " + server() + ": " + link.unreachableBecause;
      return Optional.of(new CableFault(CableFault.Kind.NO_SWITCH, description));
    }
    String refusal = link.refusal;
    if (refusal != null && !link.cut) {
      return Optional.of(new CableFault(CableFault.Kind.REFUSED, refusal));
    }
    String description = "The " + server() + " does not answer";
    return link.cut
        ? Optional.of(new CableFault(CableFault.Kind.SWITCH_SILENT, description))
        : Optional.empty();
  }

  /** Names the other end in messages. */
  private String server() {
    return (hello == null ? "switch at " : "gateway at ") + Sockets.format(connection.server());
  }

  /** Shows the term before any later frame, and again after each reconnection. */
  @Override
  public synchronized void showTerm(Term term) {
    greeting = TermFrame.encode(term);
    sendControl(greeting);
  }

  @Override
  public boolean send(byte[] frame) {
    boolean queued = sendLater(frame);
    flush();
    return queued;
  }

  /**
   * Queues a frame. Frames that show a term are dropped: a guest must not fence.
   *
   * @throws IllegalArgumentException if the length is not that of a frame
   */
  @Override
  public boolean sendLater(byte[] frame) {
    if (!EthernetFrame.isFrame(frame)) {
      throw new IllegalArgumentException("frame: length=" + frame.length);
    }
    link.onFrameSent();
    FrameWriter current = writer;
    return current != null && !TermFrame.matches(frame) && current.offer(frame);
  }

  @Override
  public void flush() {
    FrameWriter current = writer;
    if (current != null) {
      current.flush();
    }
  }

  private void sendControl(byte[] frame) {
    FrameWriter current = writer;
    if (current != null) {
      current.sendControl(frame);
    }
  }

  /** Holds the lock, so that no frame precedes the greeting and no term is missed. */
  private synchronized void greet(Channel channel) {
    FrameWriter next = FrameWriter.of(channel);
    if (hello != null) {
      next.sendControl(hello);
      next.sendControl(SwitchServer.PROBE);
    }
    next.sendControl(greeting);
    writer = next;
    notifyAll();
  }

  /** Never call it on the client's thread. */
  @Override
  public void close() {
    connection.close();
    Sockets.stop(thread);
  }

  /** Reports an outage once, however many attempts it takes to reconnect. */
  private final class Link implements ReconnectingClient.Listener {
    private final Consumer<byte[]> frames;
    private boolean connected;
    private boolean outageReported;
    private long connectedNanos;

    /** Whether this is a switch that returns probes; others do not. */
    private boolean returnsProbes;

    private int unanswered;
    private Future<?> nextProbe;

    /** Whether a frame has been sent since the last check. */
    private volatile boolean used;

    /** Whether the next check comes only after {@link #IDLE_MILLIS}. */
    private final AtomicBoolean idle = new AtomicBoolean();

    private volatile boolean cut;

    /** Why a gateway does not serve the machine; null if it does, and at a switch. */
    private volatile String refusal;

    private volatile String unreachableBecause = "not connected yet";

    Link(Consumer<byte[]> frames) {
      this.frames = frames;
    }

    @Override
    public void onConnected() {
      connected = true;
      connectedNanos = System.nanoTime();
      unanswered = 0;
      cut = false;
      if (outageReported) {
        LOG.info("Connected to the {}.", server());
      }
      if (hello != null) {
        refusal = "it has not answered yet";
        returnsProbes = true;
      }
      greet(connection.channel());
      wake();
    }

    @Override
    public void onMessage(byte[] frame) {
      unanswered = 0;
      cut = false;
      if (Arrays.equals(frame, SwitchServer.PROBE)) {
        returnsProbes = true;
        refusal = null;
      } else if (hello != null && GatewayServer.reasonIn(frame).isPresent()) {
        refusal = GatewayServer.reasonIn(frame).orElseThrow();
      } else {
        frames.accept(frame);
      }
    }

    /** Notes a frame, on any thread. A frame that may get lost needs the usual probes. */
    void onFrameSent() {
      used = true;
      wake();
    }

    private void wake() {
      if (idle.get() && idle.compareAndSet(true, false)) {
        try {
          thread.execute(() -> probeAfter(PROBE_MILLIS));
        } catch (RejectedExecutionException e) {
          // closed
        }
      }
    }

    void probeAfter(long millis) {
      if (nextProbe != null) {
        nextProbe.cancel(false);
      }
      nextProbe = thread.schedule(this::check, millis, TimeUnit.MILLISECONDS);
    }

    private void check() {
      idle.set(hello != null && unanswered == 0 && isConnected()); // before a sender looks at it
      if (used) {
        used = false;
        idle.set(false);
      }
      probeAfter(idle.get() ? IDLE_MILLIS : PROBE_MILLIS);
      probe();
    }

    private void probe() {
      Channel channel = connection.channel();
      cut = returnsProbes && unanswered >= PROBES_UNTIL_CUT;
      if (channel != null && returnsProbes && unanswered >= PROBES_UNTIL_CLOSED) {
        channel.pipeline().fireExceptionCaught(new IOException("it does not answer"));
      } else if (unanswered++ > 0 || !returnsProbes || refusal != null) {
        sendControl(SwitchServer.PROBE); // a frame since the last check has proved as much
      }
    }

    @Override
    public void onUnreachable(String reason) {
      writer = null;
      unreachableBecause = reason;
      if (connected && System.nanoTime() - connectedNanos >= STABLE_NANOS) {
        outageReported = false;
      }
      connected = false;
      if (!outageReported) {
        outageReported = true;
        LOG.warn("No {}: {}. Retrying.", server(), reason);
      }
    }
  }
}
