package vmft.tls;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import vmft.linux.Errno;
import vmft.linux.Libc;

/**
 * Linux's table of the sockets in this network namespace; see sock_diag(7). A lookup takes
 * microseconds, however many sockets there are. {@code /proc/net/tcp} would take milliseconds, and
 * longer with each socket that a stranger opens. Thread-safe.
 */
final class SocketTable {
  /** The user who runs this process. */
  static final int OWN_USER = (int) Libc.GETEUID.call();

  private static final int AF_NETLINK = 16;
  private static final int NETLINK_SOCK_DIAG = 4;
  private static final short SOCK_DIAG_BY_FAMILY = 20;
  private static final short NLM_F_REQUEST = 1;
  private static final byte TCP = 6;
  private static final byte UDP = 17;
  private static final byte TCP_LISTEN = 10;

  // The request is an nlmsghdr and an inet_diag_req_v2. These are offsets and sizes in bytes.
  private static final int TYPE = 4;
  private static final int BODY = 16;
  private static final int PORTS = 24;
  private static final int ADDRESSES = 28;
  private static final int COOKIE = 64;
  private static final int REQUEST_BYTES = 72;

  // The answer is an nlmsghdr and an inet_diag_msg, or a negated errno.
  private static final int STATE = 17;
  private static final int USER = 80;
  private static final int INODE = 84;
  private static final int ANSWER_BYTES = 88;

  /** A socket that a process has open. */
  record Entry(int user, boolean listens) {}

  private SocketTable() {}

  /** Initialises this class, which takes as long as a thousand lookups. */
  static void load() {}

  /** The TCP socket with these ends, or else the listener that would accept such a connection. */
  static Optional<Entry> tcp(InetSocketAddress local, InetSocketAddress remote) throws IOException {
    return find(TCP, local, remote);
  }

  /** The UDP socket that would receive a datagram from the remote end. */
  static Optional<Entry> udp(InetSocketAddress local, InetSocketAddress remote) throws IOException {
    return find(UDP, remote, local); // Linux swaps the ends for UDP
  }

  private static Optional<Entry> find(
      byte protocol, InetSocketAddress source, InetSocketAddress destination) throws IOException {
    int type = Libc.SOCK_DGRAM | Libc.O_NONBLOCK | Libc.O_CLOEXEC;
    long socket = Libc.SOCKET.call(AF_NETLINK, type, NETLINK_SOCK_DIAG);
    if (socket < 0) {
      throw unavailable();
    }
    try {
      int family = source.getAddress() instanceof Inet4Address ? Libc.AF_INET : Libc.AF_INET6;
      ByteBuffer message = ByteBuffer.allocate(ANSWER_BYTES);
      message
          .putShort(PORTS, (short) source.getPort())
          .putShort(PORTS + 2, (short) destination.getPort())
          .put(ADDRESSES, source.getAddress().getAddress())
          .put(ADDRESSES + 16, destination.getAddress().getAddress())
          .order(ByteOrder.nativeOrder())
          .putInt(0, REQUEST_BYTES)
          .putShort(TYPE, SOCK_DIAG_BY_FAMILY)
          .putShort(TYPE + 2, NLM_F_REQUEST)
          .put(BODY, (byte) family)
          .put(BODY + 1, protocol)
          .putLong(COOKIE, -1);
      // The kernel has answered when the write returns.
      if (Libc.WRITE.call(socket, message.array(), REQUEST_BYTES) != REQUEST_BYTES
          || Libc.READ.call(socket, message.array(), ANSWER_BYTES) != ANSWER_BYTES) {
        throw unavailable();
      }
      return entryIn(message);
    } finally {
      var _ = Libc.CLOSE.call(socket);
    }
  }

  private static Optional<Entry> entryIn(ByteBuffer answer) throws IOException {
    if (answer.getShort(TYPE) != SOCK_DIAG_BY_FAMILY) {
      if (answer.getInt(BODY) != -Errno.ENOENT) {
        throw unavailable();
      }
      return Optional.empty();
    }
    // A socket that is closed, or not accepted yet, has no inode. It may claim to be root's.
    return answer.getInt(INODE) == 0
        ? Optional.empty()
        : Optional.of(new Entry(answer.getInt(USER), answer.get(STATE) == TCP_LISTEN));
  }

  private static IOException unavailable() {
    return new IOException(
        "Linux does not say whose port that is; allow this process sockets of AF_NETLINK");
  }
}
