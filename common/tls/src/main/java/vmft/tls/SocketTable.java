package vmft.tls;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;

/**
 * Linux's table of the sockets in this network namespace; see sock_diag(7). A lookup takes
 * microseconds, however many sockets there are. {@code /proc/net/tcp} would take milliseconds, and
 * longer with each socket that a stranger opens. Thread-safe.
 */
@SuppressWarnings("restricted") // it calls libc
final class SocketTable {
  /**
   * Calls a function with up to three integers or addresses. All calls share this handle, because
   * each further one would slow down the start of a process.
   */
  private static final MethodHandle CALL =
      Linker.nativeLinker()
          .downcallHandle(FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG));

  private static final MemorySegment SOCKET = function("socket");
  private static final MemorySegment WRITE = function("write");
  private static final MemorySegment READ = function("read");
  private static final MemorySegment CLOSE = function("close");

  /** The user who runs this process. */
  static final int OWN_USER = call(function("geteuid"), 0, 0, 0);

  private static final byte AF_INET = 2;
  private static final byte AF_INET6 = 10;
  private static final int AF_NETLINK = 16;
  private static final int SOCK_DGRAM_NONBLOCK_CLOEXEC = 0x80802;
  private static final int NETLINK_SOCK_DIAG = 4;
  private static final short SOCK_DIAG_BY_FAMILY = 20;
  private static final short NLM_F_REQUEST = 1;
  private static final byte TCP = 6;
  private static final byte UDP = 17;
  private static final byte TCP_LISTEN = 10;
  private static final int ENOENT = 2;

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
    int socket = call(SOCKET, AF_NETLINK, SOCK_DGRAM_NONBLOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (socket < 0) {
      throw unavailable();
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment memory = arena.allocate(ANSWER_BYTES);
      ByteBuffer message = memory.asByteBuffer();
      message
          .putShort(PORTS, (short) source.getPort())
          .putShort(PORTS + 2, (short) destination.getPort())
          .put(ADDRESSES, source.getAddress().getAddress())
          .put(ADDRESSES + 16, destination.getAddress().getAddress())
          .order(ByteOrder.nativeOrder())
          .putInt(0, REQUEST_BYTES)
          .putShort(TYPE, SOCK_DIAG_BY_FAMILY)
          .putShort(TYPE + 2, NLM_F_REQUEST)
          .put(BODY, source.getAddress() instanceof Inet4Address ? AF_INET : AF_INET6)
          .put(BODY + 1, protocol)
          .putLong(COOKIE, -1);
      // The kernel has answered when the write returns.
      if (call(WRITE, socket, memory.address(), REQUEST_BYTES) != REQUEST_BYTES
          || call(READ, socket, memory.address(), ANSWER_BYTES) != ANSWER_BYTES) {
        throw unavailable();
      }
      return entryIn(message);
    } finally {
      var _ = call(CLOSE, socket, 0, 0);
    }
  }

  private static Optional<Entry> entryIn(ByteBuffer answer) throws IOException {
    if (answer.getShort(TYPE) != SOCK_DIAG_BY_FAMILY) {
      if (answer.getInt(BODY) != -ENOENT) {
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

  private static MemorySegment function(String name) {
    return Linker.nativeLinker().defaultLookup().findOrThrow(name);
  }

  private static int call(MemorySegment function, long first, long second, long third) {
    try {
      return (int) CALL.invokeExact(function, first, second, third);
    } catch (Throwable e) {
      throw new IllegalStateException(e); // a C function throws nothing
    }
  }
}
