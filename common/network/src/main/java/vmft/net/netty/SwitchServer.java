package vmft.net.netty;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.net.SwitchCore;
import vmft.net.TermFrame;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;
import vmft.tls.Newcomers;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * The Ethernet switch between replicas, clients and the outside world. Each TCP connection is a
 * port. A port that sends garbage is closed, and one that reads too slowly loses frames; the other
 * ports are not affected.
 *
 * <p>Thread-safe. A frame crosses the switch on the thread that has received it, which saves a
 * wake-up.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public final class SwitchServer implements AutoCloseable {
  /** Bytes queued for one port: as many as a TCP connection of a Linux guest has under way. */
  static final int QUEUE_BYTES = 4 << 20;

  /** Replicas and clients need far fewer; more connections mean a leak or an attack. */
  static final int MAX_PORTS = 64;

  /**
   * While fewer ports are in use, a host gets one before it has sent anything. A QEMU whose guest
   * only answers needs that. Silent connections cannot occupy the other ports.
   */
  static final int PORTS_FOR_SILENT_HOSTS = MAX_PORTS / 2;

  /** Frames that a new primary gets at once: as many as a small service has requests in flight. */
  private static final int URGENT_FRAMES = 32;

  /** The delay of the other frames. TCP would retransmit them after 200 ms. */
  private static final long OTHER_FRAMES_AFTER_MILLIS = 50;

  /** A host that reconnects again and again must not fill the disk with files. */
  static final int MAX_CAPTURED_PORTS = 1_000;

  /**
   * The switch returns this frame, which shows its sender that the connection lives. Its type is
   * that of loopback tests, and bridges never forward its address.
   */
  static final byte[] PROBE =
      new EthernetFrame(
              MacAddress.parse("01:80:c2:00:00:0e"),
              MacAddress.parse("02:00:76:6d:66:74"),
              0x9000,
              new byte[0])
          .encode();

  private static final Logger LOG = LoggerFactory.getLogger("vmft.switch");

  private final EventLoopGroup thread;
  private final Newcomers newcomers = new Newcomers(Newcomers.TIMEOUT);
  private final SwitchCore core = new SwitchCore();
  private final Map<Integer, Port> ports = new ConcurrentSkipListMap<>();
  private final Optional<Path> captureDirectory;

  /** Null if the switch is part of a {@link GatewayServer}, which owns the thread. */
  private final Channel listener;

  private final AtomicBoolean closed = new AtomicBoolean();
  private int lastNumber;
  private int capturedPorts;

  /**
   * The state of a port.
   *
   * @param number counts connections from 1; never reused
   * @param silent whether the attached host has sent nothing yet, so that nothing is captured
   * @param framesDropped frames lost because the attached host read too slowly
   * @param framesFenced frames the host sent after a newer primary had replaced it
   */
  public record PortStatus(int number, boolean silent, long framesDropped, long framesFenced) {}

  private SwitchServer(
      InetSocketAddress address, Predicate<Channel> entrance, Optional<Path> captureDirectory)
      throws IOException {
    this.thread = Sockets.thread("switch");
    this.captureDirectory = captureDirectory;
    this.listener = listen(thread, newcomers, address, entrance, TcpPort::new);
  }

  /** Accepts connections that carry frames, and gives each a new handler. */
  static Channel listen(
      EventLoopGroup thread,
      Newcomers newcomers,
      InetSocketAddress address,
      Predicate<Channel> entrance,
      Supplier<ChannelHandler> handlers)
      throws IOException {
    Consumer<Channel> accept =
        connection ->
            connection.pipeline().addLast(Sockets.fewerFlushes(), frameCodec(), handlers.get());
    return Sockets.bind(Sockets.server(thread, newcomers, entrance, accept), address);
  }

  /** A switch that gets its connections from {@link #adopt}. */
  SwitchServer(EventLoopGroup thread) {
    this.thread = thread;
    this.captureDirectory = Optional.empty();
    this.listener = null;
  }

  /** Gives a port to a connection that has its codec. Call it on the switch's thread. */
  void adopt(Channel connection) {
    connection.pipeline().addLast(new TcpPort());
  }

  /**
   * Starts to accept connections.
   *
   * @param address port 0 takes a free one; see {@link #address}
   * @param tls decides whether clients need a certificate
   * @param captureDirectory receives each port's frames as {@code port-N.pcap}
   * @throws IOException if the address or the directory cannot be used; one line for the user
   */
  public static SwitchServer start(
      InetSocketAddress address, TlsSettings tls, Optional<Path> captureDirectory)
      throws IOException {
    if (captureDirectory.isPresent()) {
      PortCapture.prepare(captureDirectory.get());
    }
    return new SwitchServer(address, tls.accepting(address), captureDirectory);
  }

  /** The framing of QEMU's {@code -netdev stream}. */
  static LengthPrefixCodec frameCodec() {
    return new LengthPrefixCodec(EthernetFrame.HEADER_BYTES, EthernetFrame.MAX_BYTES);
  }

  /**
   * Attaches a network interface of this process, such as TAP.
   *
   * @param remote names the interface in messages
   * @param transmit sends a frame out by the interface; called with the switch's lock, so it must
   *     not block
   * @throws IOException if all ports are in use
   */
  public LocalPort attach(String remote, Consumer<byte[]> transmit) throws IOException {
    return attach(remote, transmit, () -> {}, () -> {});
  }

  /**
   * @param flush called without the lock when no more frames follow for now
   * @param onTerm called with the lock when a replica shows its term, so that the machine may have
   *     missed frames
   */
  public LocalPort attach(String remote, Consumer<byte[]> transmit, Runnable flush, Runnable onTerm)
      throws IOException {
    Port.Cable cable =
        new Port.Cable() {
          @Override
          public boolean send(byte[] frame) {
            transmit.accept(frame);
            return true;
          }

          @Override
          public void flush() {
            flush.run();
          }

          @Override
          public void onTerm() {
            onTerm.run();
          }
        };
    return open(remote, cable)
        .map(LocalPort::new)
        .orElseThrow(() -> new IOException("all " + MAX_PORTS + " ports of the switch are in use"));
  }

  public InetSocketAddress address() {
    return (InetSocketAddress) listener.localAddress();
  }

  /** Whether the caller is the thread that reads the switch's connections. */
  public boolean isOwnThread() {
    return thread.next().inEventLoop();
  }

  /** The ports in use, by number. */
  public List<PortStatus> ports() {
    return ports.values().stream().map(Port::status).toList();
  }

  /** Closes all ports and capture files. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      if (listener != null) {
        listener.close().awaitUninterruptibly();
      }
      thread.submit(() -> ports.values().forEach(this::close)).awaitUninterruptibly();
      if (listener != null) {
        Sockets.stop(thread);
      }
    }
  }

  /** Empty if all ports are in use. */
  private synchronized Optional<Port> open(String remote, Port.Cable cable) {
    if (ports.size() == MAX_PORTS) {
      return Optional.empty();
    }
    int number = ++lastNumber;
    Port port = new Port(number, remote, cable);
    ports.put(number, port);
    core.attach(number);
    LOG.info("{} connected.", port);
    return Optional.of(port);
  }

  private Optional<PortCapture> capture(int port) {
    if (captureDirectory.isEmpty() || capturedPorts == MAX_CAPTURED_PORTS) {
      return Optional.empty();
    }
    if (++capturedPorts == MAX_CAPTURED_PORTS) {
      LOG.warn("No port after {} is captured; restart the switch to capture more.", port);
    }
    try {
      return Optional.of(new PortCapture(captureDirectory.get(), port));
    } catch (IOException e) {
      LOG.warn("Port {} is not captured: {}", port, Sockets.describe(e));
      return Optional.empty();
    }
  }

  /** Handles a frame from an attached host. Probes and terms are for the switch itself. */
  private synchronized void receive(Port from, byte[] frame) {
    if (!ports.containsKey(from.number())) {
      return;
    }
    long nowMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    if (from.isSilent()) {
      from.startCapture(capture(from.number()));
    }
    if (Arrays.equals(frame, PROBE)) {
      from.answerProbe();
    } else if (TermFrame.matches(frame)) {
      receiveTerm(from, frame, nowMillis);
    } else if (core.isFenced(from.number())) {
      from.fenced(frame);
    } else {
      from.sent(frame);
      for (int number : core.forward(from.number(), frame, nowMillis)) {
        ports.get(number).deliver(frame);
      }
    }
  }

  private void flush() {
    ports.values().forEach(Port::flush);
  }

  private void receiveTerm(Port from, byte[] frame, long nowMillis) {
    try {
      TermFrame.decode(frame)
          .ifPresent(term -> {
            handOver(core.show(from.number(), term, nowMillis), from);
            ports.values().forEach(Port::onTerm);
            LOG.info("{} is the primary of {}, term {}.", from, term.machine(), term.number());
          });
    } catch (SecurityException e) {
      LOG.warn("{} sent a term that is ignored: {}", from, e.getMessage());
    }
  }

  /**
   * Delivers recent frames to a new primary. The newest come first, because clients wait for
   * answers to them. The rest would delay these answers.
   */
  private void handOver(List<byte[]> newestFirst, Port to) {
    int urgent = Math.min(newestFirst.size(), URGENT_FRAMES);
    newestFirst.subList(0, urgent).forEach(to::deliver);
    List<byte[]> others = newestFirst.subList(urgent, newestFirst.size());
    if (!others.isEmpty()) {
      thread.schedule(
          () -> deliverIfOpen(others, to), OTHER_FRAMES_AFTER_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void deliverIfOpen(List<byte[]> frames, Port to) {
    synchronized (this) {
      if (ports.containsKey(to.number())) {
        frames.forEach(to::deliver);
      }
    }
    to.flush();
  }

  private synchronized void close(Port port) {
    if (ports.remove(port.number()) != null) {
      core.detach(port.number());
      port.close();
    }
  }

  /** A port for a network interface of this process. Thread-safe. */
  public final class LocalPort implements AutoCloseable {
    private final Port port;

    private LocalPort(Port port) {
      this.port = port;
    }

    /** Passes a frame from the interface to the switch. */
    public void receive(byte[] frame) {
      receiveLater(frame);
      flush();
    }

    /** The same, but the frame may wait for {@link #flush}, to share a system call. */
    public void receiveLater(byte[] frame) {
      if (EthernetFrame.isFrame(frame)) {
        SwitchServer.this.receive(port, frame);
      }
    }

    public void flush() {
      for (Port other : ports.values()) {
        if (other != port) {
          other.flush();
        }
      }
    }

    @Override
    public void close() {
      SwitchServer.this.close(port);
    }
  }

  /** A port for the lifetime of one TCP connection. */
  private final class TcpPort extends SimpleChannelInboundHandler<byte[]> {
    private Port port;

    TcpPort() {
      super(byte[].class);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      if (ports.size() < PORTS_FOR_SILENT_HOSTS) {
        plugIn(context);
      }
    }

    private void plugIn(ChannelHandlerContext context) {
      Channel channel = context.channel();
      newcomers.admit(channel);
      String remote = Sockets.format((InetSocketAddress) channel.remoteAddress());
      port = open(remote, new Port.Connection(channel, FrameWriter.of(channel))).orElse(null);
      if (port == null) {
        refuse(context, "all " + MAX_PORTS + " ports are in use");
      }
    }

    private void refuse(ChannelHandlerContext context, String reason) {
      if (context.channel().isActive() && newcomers.mayReport()) {
        LOG.warn("Refused {}: {}", context.channel().remoteAddress(), reason);
      }
      context.close();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, byte[] frame) {
      if (port == null && context.channel().isActive()) {
        plugIn(context);
      }
      if (port != null) {
        receive(port, frame);
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      flush();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (port == null) {
        refuse(context, Sockets.describe(cause));
        return;
      }
      if (newcomers.mayReport()) {
        if (cause instanceof IOException) { // the host is gone, as after a crash
          LOG.warn("{} disconnected.", port);
        } else {
          LOG.warn("{} does not speak the switch's protocol: {}", port, Sockets.describe(cause));
        }
      }
      context.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      if (port != null) {
        LOG.info("{} closed.", port);
        close(port);
        port = null;
      }
    }
  }
}
