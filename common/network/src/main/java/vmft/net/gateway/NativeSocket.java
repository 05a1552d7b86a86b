package vmft.net.gateway;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.function.IntConsumer;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.packet.Ipv4Packet;

/**
 * A socket of a {@link Poller}. A method that returns a count returns a negated errno on failure.
 */
final class NativeSocket {
  /**
   * Clients must not take the descriptors that this process needs for its arbiter and its disks.
   */
  private static final int MAX_DESCRIPTOR =
      Libc.GETDTABLESIZE.require() - Math.min(512, Libc.GETDTABLESIZE.require() / 4);

  private static final int MSG_PEEK = 0x2;
  private static final int MSG_TRUNC = 0x20;
  private static final int MSG_NOSIGNAL = 0x4000;
  private static final int SHUT_WR = 1;
  private static final long SIOCOUTQ = 0x5411;

  /** Socket options, by their names in Linux. */
  enum Option {
    SO_REUSEADDR(1, 2),
    SO_ERROR(1, 4),
    SO_SNDBUF(1, 7),
    SO_RCVBUF(1, 8),
    SO_KEEPALIVE(1, 9),
    SO_LINGER(1, 13),
    SO_RCVTIMEO(1, 20),
    IP_PKTINFO(0, 8),
    TCP_NODELAY(6, 1),
    TCP_KEEPIDLE(6, 4),
    TCP_KEEPINTVL(6, 5),
    TCP_USER_TIMEOUT(6, 18),
    IPV6_V6ONLY(41, 26),
    IPV6_RECVPKTINFO(41, 49),
    PACKET_RX_RING(263, 5),
    PACKET_VERSION(263, 10),
    PACKET_QDISC_BYPASS(263, 20);

    private final int level;
    private final int number;

    Option(int level, int number) {
      this.level = level;
      this.number = number;
    }
  }

  record Accepted(NativeSocket socket, InetSocketAddress peer) {}

  private final Poller poller;
  private final long key;

  /** -1 once closed, so that no late call reaches the next socket with this number. */
  private int descriptor;

  private IntConsumer handler = ready -> {};

  /** Takes the descriptor over, and closes it on failure. */
  NativeSocket(Poller poller, int descriptor) throws IOException {
    this.poller = poller;
    this.descriptor = descriptor;
    try {
      if (descriptor > MAX_DESCRIPTOR) {
        throw new IOException(
            "this process may open only %d files, and needs two for each connection; raise 'ulimit -Hn', or LimitNOFILE of its service"
                .formatted(Libc.GETDTABLESIZE.call()));
      }
      key = poller.add(this, descriptor);
    } catch (IOException e) {
      Libc.CLOSE.call(descriptor);
      throw e;
    }
  }

  /**
   * A socket in the host's network that does not block.
   *
   * @param like an address of the wanted family
   * @param protocol as in the IPv4 header
   */
  static NativeSocket open(Poller poller, InetSocketAddress like, int protocol) throws IOException {
    int family = like.getAddress() instanceof Inet6Address ? Libc.AF_INET6 : Libc.AF_INET;
    int type = protocol == Ipv4Packet.TCP ? Libc.SOCK_STREAM : Libc.SOCK_DGRAM;
    return new NativeSocket(
        poller,
        CallFailed.check(
            Libc.SOCKET.call(family, type | Libc.O_NONBLOCK | Libc.O_CLOEXEC, protocol)));
  }

  int descriptor() {
    return descriptor;
  }

  boolean isOpen() {
    return descriptor >= 0;
  }

  /** Replaces the handler, which also learns the socket's present state. */
  void watch(int events, IntConsumer next) {
    handler = next;
    poller.watch(descriptor, key, events);
  }

  void onReady(int events) {
    handler.accept(events);
  }

  NativeSocket set(Option option, int... value) {
    Libc.SETSOCKOPT.call(
        descriptor, option.level, option.number, value, value.length * Integer.BYTES);
    return this;
  }

  /** Closes the socket on failure. */
  NativeSocket bind(InetSocketAddress address) throws CallFailed {
    return orClose(
        Libc.BIND.call(descriptor, MessageBuffer.encode(address), MessageBuffer.ADDRESS_BYTES));
  }

  /** Closes the socket on failure. A TCP socket becomes writable when the attempt has ended. */
  NativeSocket connect(InetSocketAddress address) throws CallFailed {
    return orClose(
        Libc.CONNECT.call(descriptor, MessageBuffer.encode(address), MessageBuffer.ADDRESS_BYTES));
  }

  /** Listens with the longest backlog that the system allows. Closes the socket on failure. */
  NativeSocket listen() throws CallFailed {
    return orClose(Libc.LISTEN.call(descriptor, Integer.MAX_VALUE));
  }

  private NativeSocket orClose(long result) throws CallFailed {
    if (result < 0 && result != -Errno.EINPROGRESS) {
      close();
      throw new CallFailed((int) -result);
    }
    return this;
  }

  /** Empty if no connection waits. The new socket has the options of this one. */
  Optional<Accepted> accept() throws IOException {
    byte[] peer = new byte[MessageBuffer.ADDRESS_BYTES];
    long accepted =
        Libc.ACCEPT4.call(
            descriptor, peer, new int[] {peer.length}, Libc.O_NONBLOCK | Libc.O_CLOEXEC);
    return accepted == -Errno.EAGAIN
        ? Optional.empty()
        : Optional.of(
            new Accepted(
                new NativeSocket(poller, CallFailed.check(accepted)), MessageBuffer.decode(peer)));
  }

  /** Returns and clears the pending errno; 0 if there is none. */
  int takeError() {
    int[] errno = {0};
    Libc.GETSOCKOPT.call(
        descriptor,
        Option.SO_ERROR.level,
        Option.SO_ERROR.number,
        errno,
        new int[] {Integer.BYTES});
    return errno[0];
  }

  /** Copies received bytes to the poller's buffer, and leaves them in the socket. */
  int peek() {
    return (int)
        Libc.RECV.call(descriptor, poller.buffer.dataAddress, MessageBuffer.DATA_BYTES, MSG_PEEK);
  }

  /** Sends the first bytes of the poller's buffer. */
  int sendPeeked(int count) {
    return (int) Libc.SEND.call(descriptor, poller.buffer.dataAddress, count, MSG_NOSIGNAL);
  }

  void discard(int count) {
    Libc.RECV.call(descriptor, poller.buffer.dataAddress, count, MSG_TRUNC);
  }

  int unacknowledgedBytes() {
    int[] bytes = {0};
    Libc.IOCTL.call(descriptor, SIOCOUTQ, bytes);
    return bytes[0];
  }

  void shutdownOutput() {
    Libc.SHUTDOWN.call(descriptor, SHUT_WR);
  }

  /** Empty if no message waits. */
  Optional<MessageBuffer.Message> receive() throws CallFailed {
    return poller.buffer.receive(descriptor);
  }

  int send(byte[] message) {
    return (int) Libc.WRITE.call(descriptor, message, message.length);
  }

  /** Drops the message if the socket has no room, as a router would. */
  void send(MessageBuffer.Message message) {
    poller.buffer.send(descriptor, message);
  }

  void close() {
    if (isOpen()) {
      poller.remove(descriptor, key);
      Libc.CLOSE.call(descriptor);
      descriptor = -1;
    }
  }
}
