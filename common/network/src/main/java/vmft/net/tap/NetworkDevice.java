package vmft.net.tap;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;
import vmft.packet.MacAddress;

/**
 * A network interface in the calling thread's network namespace. Every method asks the kernel and
 * throws {@link Errno} if the interface does not exist or the right is missing.
 */
record NetworkDevice(String name) {
  /** The kernel's {@code struct ifreq}: a name, then a value. */
  private static final int IFREQ_BYTES = 40;

  private static final int VALUE = 16;

  private static final int ARPHRD_ETHER = 1;
  private static final int ETHTOOL_GDRVINFO = 3;
  private static final int DRIVER_INFO_BYTES = 196;

  static boolean isName(String text) {
    return text.matches("[^/\\s%]{1,15}");
  }

  /** A request about this interface, or about the next free name if it contains {@code %d}. */
  static ByteBuffer request(String name, int value) {
    return Native.allocate(IFREQ_BYTES).put(0, name.getBytes(US_ASCII)).putInt(VALUE, value);
  }

  /** Makes a request that points to more memory. */
  void askWith(long what, ByteBuffer more) {
    try {
      ask(what, request(name, 0).putLong(VALUE, Native.addressOf(more)));
    } finally {
      Reference.reachabilityFence(more);
    }
  }

  static NetworkDevice withIndex(int index) {
    return named(ask(Linux.SIOCGIFNAME, request("", index)));
  }

  /** The interface that the kernel's answer names. */
  static NetworkDevice named(ByteBuffer answer) {
    return new NetworkDevice(Native.textIn(answer, 0));
  }

  static ByteBuffer ask(long what, ByteBuffer request) {
    int socket = Libc.SOCKET.require(Libc.AF_INET, Libc.SOCK_DGRAM | Libc.O_CLOEXEC, 0);
    try {
      Libc.IOCTL.require(socket, what, request);
      return request;
    } finally {
      Libc.CLOSE.require(socket);
    }
  }

  private int get(long what) {
    return ask(what, request(name, 0)).getInt(VALUE);
  }

  int index() {
    return get(Linux.SIOCGIFINDEX);
  }

  int mtu() {
    return get(Linux.SIOCGIFMTU);
  }

  boolean isEthernet() {
    return (short) get(Linux.SIOCGIFHWADDR) == ARPHRD_ETHER;
  }

  /** Whether it is up and has carrier. */
  boolean isRunning() {
    return (get(Linux.SIOCGIFFLAGS) & Linux.IFF_RUNNING) != 0;
  }

  /** Does nothing if the interface is up: its user may not have the right to change that. */
  void bringUp() {
    short flags = (short) get(Linux.SIOCGIFFLAGS);
    if ((flags & Linux.IFF_UP) == 0) {
      ask(Linux.SIOCSIFFLAGS, request(name, flags | Linux.IFF_UP));
    }
  }

  MacAddress macAddress() {
    byte[] bytes = new byte[MacAddress.BYTES];
    ask(Linux.SIOCGIFHWADDR, request(name, 0)).get(VALUE + 2, bytes);
    return MacAddress.of(bytes);
  }

  /** The kernel's driver, such as {@code tun} or {@code e1000e}; empty if it has no name. */
  String driver() {
    ByteBuffer info = Native.allocate(DRIVER_INFO_BYTES).putInt(0, ETHTOOL_GDRVINFO);
    try {
      askWith(Linux.SIOCETHTOOL, info);
      return Native.textIn(info, 4);
    } catch (Errno e) {
      return "";
    }
  }

  /**
   * Gives an interface that is still down what a port of this bridge needs. A bridge takes over the
   * lowest address and the smallest MTU of its ports, which would interrupt the host's own
   * connections.
   */
  void prepare(NetworkDevice port) {
    ByteBuffer address = ask(Linux.SIOCGIFHWADDR, request(port.name, 0));
    address.put(VALUE + 2, new byte[] {(byte) 0xFE, (byte) 0xFF, (byte) 0xFF});
    ask(Linux.SIOCSIFHWADDR, address);
    ask(Linux.SIOCSIFMTU, request(port.name, mtu()));
  }
}
