package vmft.net.netty;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.net.TermFrame;
import vmft.packet.EthernetFrame;
import vmft.tls.Newcomers;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * Where replicas reach the ports that one host publishes. All machines share one TCP port, and each
 * has a switch of its own behind it. A connection names its machine and proves the key in its first
 * frame, which looks like a {@link TermFrame}. So no machine can get another one's clients.
 *
 * <p>While the host does not publish the machine's ports, it answers each probe with the reason.
 * Public methods are thread-safe.
 *
 * <p>Each Ethernet frame follows its length (4 bytes, big-endian). Four frames have a special
 * meaning:
 *
 * <ul>
 *   <li>The replica's first one is a term frame with number 1. Any other ends the connection.
 *   <li>A refusal has the type 0x88b6, and a reason of at most 300 characters in UTF-8.
 *   <li>A gateway takes a frame to 52:55:0a:00:02:03 only if its connection passes through this
 *       host.
 *   <li>A TCP segment that acknowledges the number before a SYN says that another host has a
 *       connection with these ports. The gateway then tries another port.
 * </ul>
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public final class GatewayServer implements AutoCloseable {
  /** The second local experimental EtherType. */
  private static final int REFUSAL = 0x88B6;

  private static final int MAX_REASON = 300;

  private final EventLoopGroup thread = Sockets.thread("gateways");
  private final Newcomers newcomers = new Newcomers(Newcomers.TIMEOUT);
  private final Map<String, Entrance> entrances = new ConcurrentHashMap<>();
  private final Map<String, String> reasons = new ConcurrentHashMap<>();
  private final Channel listener;

  /**
   * The switch of one machine.
   *
   * @param fault why its gateway does not work now
   */
  private record Entrance(SwitchServer server, Supplier<Optional<String>> fault) {}

  /**
   * @throws IOException with one line if the address cannot be used
   */
  public GatewayServer(InetSocketAddress address, TlsSettings tls) throws IOException {
    listener =
        SwitchServer.listen(thread, newcomers, address, tls.accepting(address), Doorway::new);
  }

  public int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** A switch for {@link #open}. The caller attaches a gateway to it, and closes it. */
  public SwitchServer newSwitch() {
    return new SwitchServer(thread);
  }

  /**
   * Connects the replicas of a machine to its switch.
   *
   * @param fault one line while the gateway does not work; must not block
   */
  public void open(MachineId machine, SwitchServer server, Supplier<Optional<String>> fault) {
    entrances.put(machine.name(), new Entrance(server, fault));
    reasons.remove(machine.name());
  }

  /** Tells the replicas of a machine why this host does not publish its ports. */
  public void refuse(MachineId machine, String reason) {
    reasons.put(machine.name(), reason);
    entrances.remove(machine.name());
  }

  public void forget(MachineId machine) {
    entrances.remove(machine.name());
    reasons.remove(machine.name());
  }

  /** The first frame of a connection. */
  static byte[] hello(MachineId machine) {
    return TermFrame.encode(new Term(machine, 1));
  }

  private static byte[] refusal(String reason) {
    String text = reason.substring(0, Math.min(reason.length(), MAX_REASON));
    byte[] probe = SwitchServer.PROBE;
    return new EthernetFrame(
            EthernetFrame.destinationOf(probe),
            EthernetFrame.sourceOf(probe),
            REFUSAL,
            text.getBytes(UTF_8))
        .encode();
  }

  /** The reason in a frame, safe for a terminal; empty if the frame is no refusal. */
  static Optional<String> reasonIn(byte[] frame) {
    if (ByteBuffer.wrap(frame).getShort(EthernetFrame.HEADER_BYTES - Short.BYTES)
        != (short) REFUSAL) {
      return Optional.empty();
    }
    return EthernetFrame.parse(frame)
        .map(it -> new String(it.payload(), UTF_8).replaceAll("\\p{Cc}", " ").strip());
  }

  @Override
  public void close() {
    listener.close().awaitUninterruptibly();
    Sockets.stop(thread);
  }

  /** Stands between one replica and the switch of its machine. */
  private final class Doorway extends ChannelInboundHandlerAdapter {
    /** Null before the first frame. */
    private String machine;

    /** Null if the machine had no switch when the replica came. */
    private Entrance entrance;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      byte[] frame = (byte[]) message;
      if (machine == null) {
        greet(context, frame);
      } else if (!Objects.equals(entrances.get(machine), entrance)) {
        context.close(); // the replica connects again, and shows its term to the new switch
      } else if (Arrays.equals(frame, SwitchServer.PROBE) && fault().isPresent()) {
        FrameWriter writer = FrameWriter.of(context.channel());
        writer.offer(refusal(fault().orElse("")));
        writer.flush();
      } else if (entrance != null) {
        context.fireChannelRead(frame);
      }
    }

    private Optional<String> fault() {
      return entrance == null
          ? Optional.of(reasons.getOrDefault(machine, "it has not opened them yet"))
          : entrance.fault.get();
    }

    private void greet(ChannelHandlerContext context, byte[] frame) {
      Optional<Term> hello = TermFrame.decode(frame); // a wrong key ends the connection
      if (hello.isEmpty()) {
        context.close();
        return;
      }
      newcomers.admit(context.channel());
      machine = hello.get().machine().name();
      entrance = entrances.get(machine);
      if (entrance != null) {
        entrance.server.adopt(context.channel());
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close(); // the replica reports it
    }
  }
}
