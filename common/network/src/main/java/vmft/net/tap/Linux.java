package vmft.net.tap;

import java.nio.ByteBuffer;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;
import vmft.net.address.IpAddress;

/** What the kernel's headers define for network cards. Failures throw {@link Errno}. */
final class Linux {
  static final int AF_BRIDGE = 7;
  static final int AF_NETLINK = 16;
  static final int AF_PACKET = 17;

  static final long TUNSETIFF = 0x4004_54CAL;
  static final long SIOCGIFFLAGS = 0x8913;
  static final long SIOCSIFFLAGS = 0x8914;
  static final long SIOCGIFMTU = 0x8921;
  static final long SIOCSIFMTU = 0x8922;
  static final long SIOCSIFHWADDR = 0x8924;
  static final long SIOCGIFHWADDR = 0x8927;
  static final long SIOCGIFINDEX = 0x8933;
  static final long SIOCGIFNAME = 0x8910;
  static final long SIOCETHTOOL = 0x8946;
  static final long SIOCBRADDIF = 0x89A2;
  static final long SIOCDEVPRIVATE = 0x89F0;

  static final short IFF_UP = 1;
  static final short IFF_TAP = 2;
  static final short IFF_RUNNING = 0x40;
  static final short IFF_NO_PI = 0x1000;

  private static final short POLLIN = 1;
  private static final int POLLFD_BYTES = 8;
  private static final int EVENTS_OFFSET = 4;
  private static final int REVENTS_OFFSET = 6;

  private Linux() {}

  /** An argument for {@link Libc#POLL} that waits for something to read. */
  static ByteBuffer pollfds(int... files) {
    ByteBuffer polled = Native.allocate(files.length * POLLFD_BYTES);
    for (int i = 0; i < files.length; i++) {
      polled.putInt(i * POLLFD_BYTES, files[i]);
      polled.putShort(i * POLLFD_BYTES + EVENTS_OFFSET, POLLIN);
    }
    return polled;
  }

  /** Whether the last {@link Libc#POLL} has found the first file readable or broken. */
  static boolean isFirstReady(ByteBuffer polled) {
    return polled.getShort(REVENTS_OFFSET) != 0;
  }

  static int familyOf(IpAddress address) {
    return address.isIpv6() ? Libc.AF_INET6 : Libc.AF_INET;
  }

  /** A packet socket that does not block. It receives nothing before {@link #bindToCard}. */
  static int packetSocket() {
    return Libc.SOCKET.require(
        AF_PACKET, Libc.SOCK_RAW | Libc.O_NONBLOCK | Libc.O_CLOEXEC, /* protocol= */ 0);
  }

  /** Lets a packet socket receive the frames of one EtherType at an interface. */
  static void bindToCard(int socket, int index, short etherType) {
    byte[] address = new byte[20]; // struct sockaddr_ll
    Native.struct(address)
        .putShort((short) AF_PACKET)
        .putShort(Short.reverseBytes(etherType))
        .putInt(index);
    Libc.BIND.require(socket, address, address.length);
  }
}
