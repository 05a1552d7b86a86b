package vmft.mail;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Optional;
import vmft.packet.EthernetFrame;

/**
 * One frame to or from the mailbox; see {@link vmft.mail}.
 *
 * @param id pairs an answer with its request; {@link #REPORT} for a report
 * @param more whether the message continues in the next frame
 */
record MailFrame(long id, boolean more, ByteBuffer part) {
  static final long REPORT = 0;

  /** The id of each part of a large write, except the last one. */
  static final long UNANSWERED = 2;

  private static final byte[] ADDRESS = {0x02, 'v', 'm', 'f', 't', 0};
  private static final short ETHER_TYPE = (short) 0x88b5;
  private static final int HEADER_BYTES = EthernetFrame.HEADER_BYTES + Long.BYTES + Short.BYTES + 1;

  static boolean isToMailbox(byte[] frame) {
    return hasAddress(frame, 0);
  }

  static boolean isFromMailbox(byte[] frame) {
    return hasAddress(frame, ADDRESS.length);
  }

  private static boolean hasAddress(byte[] frame, int at) {
    return frame.length >= at + ADDRESS.length
        && Arrays.equals(frame, at, at + ADDRESS.length, ADDRESS, 0, ADDRESS.length);
  }

  /** A request is one broadcast frame, because the guest may change its address. */
  static byte[] toGuest(long id, byte[] request) {
    ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + request.length);
    frame
        .putInt(-1)
        .putShort((short) -1)
        .put(ADDRESS)
        .putShort(ETHER_TYPE)
        .order(ByteOrder.LITTLE_ENDIAN);
    return frame.putLong(id).putShort((short) request.length).put((byte) 0).put(request).array();
  }

  /** Parses a frame. Returns empty if it is too short. */
  static Optional<MailFrame> parse(byte[] frame) {
    if (frame.length < HEADER_BYTES) {
      return Optional.empty();
    }
    ByteBuffer bytes =
        ByteBuffer.wrap(frame).order(ByteOrder.LITTLE_ENDIAN).position(EthernetFrame.HEADER_BYTES);
    long id = bytes.getLong();
    int length = Short.toUnsignedInt(bytes.getShort());
    boolean more = bytes.get() != 0;
    return length > bytes.remaining()
        ? Optional.empty()
        : Optional.of(new MailFrame(id, more, bytes.slice(HEADER_BYTES, length)));
  }
}
