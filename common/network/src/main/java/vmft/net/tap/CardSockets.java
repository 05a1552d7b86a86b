package vmft.net.tap;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;
import vmft.net.address.CardFilter;
import vmft.net.address.IpAddress;
import vmft.net.address.Offloads;
import vmft.packet.MacAddress;

/**
 * All that the kernel holds for a machine at a card of its host. These are only sockets, so nothing
 * outlives the process. Thread-safe.
 */
final class CardSockets implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("vmft.network");

  private static final int SOL_SOCKET = 1;
  private static final int SO_SNDBUF = 7;
  private static final int SO_RCVBUF = 8;
  private static final int SO_ATTACH_FILTER = 26;
  private static final int SO_SNDBUFFORCE = 32;
  private static final int SO_RCVBUFFORCE = 33;
  private static final int SOL_IPV6 = 41;
  private static final int IPV6_JOIN_GROUP = 20;
  private static final int SOL_PACKET = 263;
  private static final int PACKET_VNET_HDR = 15;
  private static final int IPPROTO_RAW = 255;
  private static final short ETH_P_ALL = 3;

  /** The size of {@code struct sock_fprog}. */
  private static final int PROGRAM_BYTES = 16;

  /** What a TCP connection has under way; the output rule releases that in one burst. */
  private static final int BUFFER_BYTES = 6 << 20;

  private final NetworkDevice card;
  private final int index;
  private final MacAddress mac;
  private final List<Runnable> closers = new ArrayList<>();
  private final int packets;
  private int ipv4 = -1;
  private int ipv6 = -1;
  private volatile TapDevice.Receiver receiver;
  private boolean closed;

  /**
   * @throws Errno if the card is gone, or a right is missing
   */
  CardSockets(NetworkDevice card, List<IpAddress> addresses) {
    this.card = card;
    index = card.index();
    mac = card.macAddress();
    try {
      packets = open(Linux.AF_PACKET, 0);
      addresses.forEach(this::openTowardsHost);
      set(packets, SOL_PACKET, PACKET_VNET_HDR, number(1));
      listen(packets, index, CardFilter.of(mac, addresses));
    } catch (Errno e) {
      close();
      throw e;
    }
    try {
      closers.add(IngressDrop.install(card, addresses)::close);
    } catch (Errno e) {
      LOG.warn(
          "This kernel lacks the nftables of Linux 5.12 (error {}). Turn off forwarding on {}, or the machine gets packets twice.",
          e.number(),
          card.name());
    }
  }

  private int open(int family, int protocol) {
    int socket =
        Libc.SOCKET.require(family, Libc.SOCK_RAW | Libc.O_NONBLOCK | Libc.O_CLOEXEC, protocol);
    closers.add(() -> Libc.CLOSE.require(socket));
    enlarge(socket, SO_SNDBUFFORCE, SO_SNDBUF);
    return socket;
  }

  private void openTowardsHost(IpAddress address) {
    if (address.isIpv6()) {
      ipv6 = open(Libc.AF_INET6, IPPROTO_RAW);
      // Cards and switches pass a group's frames only to its members.
      set(
          ipv6,
          SOL_IPV6,
          IPV6_JOIN_GROUP,
          Netlink.join(address.solicitedNode().toBytes(), number(index)));
    } else {
      ipv4 = open(Libc.AF_INET, IPPROTO_RAW);
    }
  }

  /** Lets a packet socket receive the frames that pass a {@link CardFilter}, in both directions. */
  static void listen(int packets, int index, byte[] filter) {
    ByteBuffer program = Native.allocate(PROGRAM_BYTES + filter.length);
    program
        .putShort(0, (short) (filter.length / CardFilter.INSTRUCTION_BYTES))
        .putLong(8, Native.addressOf(program) + PROGRAM_BYTES)
        .put(PROGRAM_BYTES, filter);
    Libc.SETSOCKOPT.require(packets, SOL_SOCKET, SO_ATTACH_FILTER, program, PROGRAM_BYTES);
    enlarge(packets, SO_RCVBUFFORCE, SO_RCVBUF);
    Linux.bindToCard(packets, index, ETH_P_ALL);
  }

  private static void enlarge(int socket, int forced, int limited) {
    try {
      set(socket, SOL_SOCKET, forced, number(BUFFER_BYTES));
    } catch (Errno e) { // in a user namespace
      set(socket, SOL_SOCKET, limited, number(BUFFER_BYTES));
    }
  }

  private static void set(int socket, int level, int option, byte[] value) {
    Libc.SETSOCKOPT.require(socket, level, option, value, value.length);
  }

  private static byte[] number(int value) {
    byte[] bytes = new byte[Integer.BYTES];
    Native.struct(bytes).putInt(value);
    return bytes;
  }

  /**
   * Passes on the machine's frames, on another thread.
   *
   * @param mtu of the guest
   */
  void start(int mtu, Consumer<byte[]> frames) {
    receiver =
        new TapDevice.Receiver(
            "card-" + card.name(),
            packets,
            received -> Offloads.undo(received, mtu, frames),
            reason -> LOG.warn("The machine receives nothing from {}: {}.", card.name(), reason));
    closers.add(0, receiver::close);
  }

  /** See {@link TapDevice.Receiver#undescribed}. */
  long lostFrames() {
    return receiver == null ? 0 : receiver.undescribed();
  }

  NetworkDevice card() {
    return card;
  }

  /** Whether the card was removed, made anew, or given another MAC address. */
  boolean isStale() {
    try {
      return card.index() != index || !card.macAddress().equals(mac);
    } catch (Errno e) {
      return true;
    }
  }

  /** Returns false if the card is down, or its queue is full. */
  synchronized boolean toNetwork(byte[] frame) {
    byte[] sent = new byte[Offloads.HEADER_BYTES + frame.length];
    System.arraycopy(frame, 0, sent, Offloads.HEADER_BYTES, frame.length);
    try {
      return !closed && Libc.WRITE.require(packets, sent, sent.length) > 0;
    } catch (Errno e) {
      return false;
    }
  }

  synchronized boolean toHost(IpAddress destination, byte[] packet) {
    byte[] to = new byte[28]; // struct sockaddr_in6, or sockaddr_in with padding
    Native.struct(to)
        .putShort((short) Linux.familyOf(destination))
        .put(destination.isIpv6() ? 8 : 4, destination.toBytes())
        .putInt(24, index);
    try {
      return !closed
          && Libc.SENDTO.require(
                  destination.isIpv6() ? ipv6 : ipv4, packet, packet.length, 0, to, to.length)
              > 0;
    } catch (Errno e) {
      return false;
    }
  }

  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    closers.forEach(Runnable::run);
  }
}
