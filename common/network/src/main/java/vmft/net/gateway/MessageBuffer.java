package vmft.net.gateway;

import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Optional;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;

/** Native memory for one message, and the kernel's encoding of its address. */
final class MessageBuffer {
  /** The size of the buffer, which exceeds any datagram. */
  static final int DATA_BYTES = 1 << 16;

  /** The size of {@code struct sockaddr_in6}. */
  static final int ADDRESS_BYTES = 28;

  /** The size of {@code struct cmsghdr}. */
  static final int CONTROL_HEADER_BYTES = 16;

  private static final int CONTROL_BYTES = 128;
  private static final int MSG_CMSG_CLOEXEC = 0x4000_0000;

  // Offsets in 'header': struct msghdr, and then what it points to.
  private static final int NAME_LENGTH = 8;
  private static final int CONTROL_LENGTH = 40;
  private static final int VECTOR = 56;
  private static final int NAME = 72;
  private static final int CONTROL = 104;

  final ByteBuffer data = Native.allocate(DATA_BYTES);
  final long dataAddress = Native.addressOf(data);
  private final ByteBuffer header = Native.allocate(CONTROL + CONTROL_BYTES);

  /**
   * @param peer null on a Unix socket
   * @param control ancillary data, in the kernel's encoding
   */
  record Message(InetSocketAddress peer, byte[] control, byte[] data) {}

  MessageBuffer() {
    long start = Native.addressOf(header);
    header.putLong(0, start + NAME).putLong(16, start + VECTOR).putLong(24, 1);
    header.putLong(32, start + CONTROL).putLong(VECTOR, dataAddress);
  }

  /** Empty if no message waits. */
  Optional<Message> receive(int socket) throws CallFailed {
    setLengths(CONTROL_BYTES, DATA_BYTES);
    int length;
    do {
      length = (int) Libc.RECVMSG.call(socket, header, MSG_CMSG_CLOEXEC);
    } while (length == -Errno.EINTR);
    if (length == -Errno.EAGAIN) {
      return Optional.empty();
    }
    if (length < 0) {
      throw new CallFailed(-length);
    }
    return Optional.of(
        new Message(
            header.getInt(NAME_LENGTH) == 0 ? null : decode(bytesOf(header, NAME, ADDRESS_BYTES)),
            bytesOf(header, CONTROL, (int) header.getLong(CONTROL_LENGTH)),
            bytesOf(data, 0, length)));
  }

  private static byte[] bytesOf(ByteBuffer buffer, int offset, int length) {
    byte[] bytes = new byte[length];
    buffer.get(offset, bytes);
    return bytes;
  }

  void send(int socket, Message message) {
    header.put(NAME, encode(message.peer)).put(CONTROL, message.control);
    data.put(0, message.data);
    setLengths(message.control.length, message.data.length);
    Libc.SENDMSG.call(socket, header, 0);
  }

  private void setLengths(int controlBytes, int dataBytes) {
    header.putInt(NAME_LENGTH, ADDRESS_BYTES);
    header.putLong(CONTROL_LENGTH, controlBytes);
    header.putLong(VECTOR + Long.BYTES, dataBytes);
  }

  static byte[] encode(InetSocketAddress address) {
    ByteBuffer out = ByteBuffer.allocate(ADDRESS_BYTES).putShort(2, (short) address.getPort());
    out.order(ByteOrder.nativeOrder());
    if (address.getAddress() instanceof Inet6Address ipv6) {
      out.putShort((short) Libc.AF_INET6).put(8, ipv6.getAddress()).putInt(24, ipv6.getScopeId());
    } else {
      out.putShort((short) Libc.AF_INET).put(4, address.getAddress().getAddress());
    }
    return out.array();
  }

  static InetSocketAddress decode(byte[] address) {
    ByteBuffer in = ByteBuffer.wrap(address);
    int port = Short.toUnsignedInt(in.getShort(2));
    return new InetSocketAddress(
        in.order(ByteOrder.nativeOrder()).getShort(0) == Libc.AF_INET6
            ? Addresses.of(Arrays.copyOfRange(address, 8, 24), in.getInt(24))
            : Addresses.of(Arrays.copyOfRange(address, 4, 8), 0),
        port);
  }
}
