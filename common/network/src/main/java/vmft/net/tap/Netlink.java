package vmft.net.tap;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;

/** A netlink socket. Methods throw {@link Errno} if the kernel refuses. */
final class Netlink implements AutoCloseable {
  static final int ROUTE = 0;
  static final int NETFILTER = 12;

  // Flags of messages
  static final int ACK = 4;
  static final int REPLACE = 0x100;
  static final int DUMP = 0x300;
  static final int CREATE = 0x400;
  private static final int REQUEST = 1;

  private static final int ERROR = 2;
  private static final int DONE = 3;
  private static final int HEADER_BYTES = 16;
  private static final int NESTED = 0x8000;

  /** The most that the kernel puts into one datagram. */
  private static final int DATAGRAM_BYTES = 32 << 10;

  private final int socket;

  Netlink(int protocol) {
    socket = Libc.SOCKET.require(Linux.AF_NETLINK, Libc.SOCK_RAW | Libc.O_CLOEXEC, protocol);
  }

  /**
   * Sends messages, of which one has {@link #ACK} or {@link #DUMP}.
   *
   * @return the answers, without their headers
   */
  List<byte[]> ask(byte[]... messages) {
    byte[] request = join(messages);
    Libc.WRITE.require(socket, request, request.length);
    List<byte[]> answers = new ArrayList<>();
    byte[] datagram = new byte[DATAGRAM_BYTES];
    ByteBuffer in = Native.struct(datagram);
    while (true) {
      long end = Libc.READ.require(socket, datagram, datagram.length);
      for (int at = 0; at < end; at += aligned(in.getInt(at))) {
        int type = in.getChar(at + 4);
        if (type == ERROR && in.getInt(at + HEADER_BYTES) != 0) {
          throw new Errno(-in.getInt(at + HEADER_BYTES));
        } else if (type == ERROR || type == DONE) {
          return answers;
        }
        answers.add(Arrays.copyOfRange(datagram, at + HEADER_BYTES, at + in.getInt(at)));
      }
    }
  }

  static byte[] message(int type, int flags, byte[]... parts) {
    byte[] message = join(new byte[HEADER_BYTES], join(parts));
    Native.struct(message)
        .putInt(message.length)
        .putShort((short) type)
        .putShort((short) (flags | REQUEST));
    return message;
  }

  static byte[] attribute(int type, byte[] value) {
    byte[] attribute = new byte[aligned(4 + value.length)];
    Native.struct(attribute).putShort((short) (4 + value.length)).putShort((short) type).put(value);
    return attribute;
  }

  static byte[] nested(int type, byte[]... attributes) {
    return attribute(type | NESTED, join(attributes));
  }

  /** The value of an attribute in an answer whose attributes begin at an offset. */
  static Optional<byte[]> find(byte[] answer, int offset, int type) {
    ByteBuffer in = Native.struct(answer);
    for (int at = offset; at < answer.length; at += aligned(in.getChar(at))) {
      if (in.getChar(at + 2) == type) {
        return Optional.of(Arrays.copyOfRange(answer, at + 4, at + in.getChar(at)));
      }
    }
    return Optional.empty();
  }

  static byte[] join(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(all::writeBytes);
    return all.toByteArray();
  }

  private static int aligned(int bytes) {
    return (bytes + 3) & ~3;
  }

  @Override
  public void close() {
    Libc.CLOSE.require(socket);
  }
}
