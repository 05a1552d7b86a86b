package vmft.net;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import vmft.packet.EthernetFrame;

/**
 * A TCP connection or an exchange of UDP datagrams between a guest and one peer.
 *
 * @param protocol as in the IPv4 header
 */
record Flow(int protocol, int peerAddress, int peerPort, int guestPort) {
  static final int TCP = 6;
  static final int UDP = 17;

  /** Bounds the tables of flows: more than one address has ports. */
  static final int MAX = 1 << 16;

  private static final int IP = EthernetFrame.HEADER_BYTES;
  private static final int MIN_IP_HEADER = 20;
  private static final int TCP_FLAGS = 13;
  private static final int FIN = 0x01;
  private static final int SYN = 0x02;
  private static final int RST = 0x04;
  private static final int ACK = 0x10;

  /** The flow of a frame to the guest; empty if it has no ports. */
  static Optional<Flow> toGuest(byte[] frame) {
    return of(frame, 12, 0, 2);
  }

  static Optional<Flow> fromGuest(byte[] frame) {
    return of(frame, 16, 2, 0);
  }

  private static Optional<Flow> of(byte[] frame, int peerAddress, int peerPort, int guestPort) {
    if (!isIpv4(frame)) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(frame);
    int protocol = frame[IP + 9];
    int ports = transport(frame);
    boolean laterFragment = (in.getShort(IP + 6) & 0x1fff) != 0;
    int needed = protocol == TCP ? TCP_FLAGS + 1 : Integer.BYTES;
    if ((protocol != TCP && protocol != UDP) || laterFragment || frame.length < ports + needed) {
      return Optional.empty();
    }
    return Optional.of(
        new Flow(
            protocol,
            in.getInt(IP + peerAddress),
            Short.toUnsignedInt(in.getShort(ports + peerPort)),
            Short.toUnsignedInt(in.getShort(ports + guestPort))));
  }

  static boolean isIpv4(byte[] frame) {
    return frame.length >= IP + MIN_IP_HEADER
        && ByteBuffer.wrap(frame).getShort(IP - Short.BYTES) == EthernetFrame.IPV4;
  }

  private static int transport(byte[] frame) {
    return IP + 4 * (frame[IP] & 0xf);
  }

  /** Whether a frame of this flow asks for a TCP connection. */
  boolean isOpenedBy(byte[] frame) {
    return protocol == TCP && (frame[transport(frame) + TCP_FLAGS] & (SYN | ACK)) == SYN;
  }

  boolean isClosedBy(byte[] frame) {
    return protocol == TCP && (frame[transport(frame) + TCP_FLAGS] & (FIN | RST)) != 0;
  }

  /** A table that forgets the flow that has been unused for longest. */
  static <V> Map<Flow, V> table() {
    return new LinkedHashMap<>(16, 0.75f, true) {
      @Override
      protected boolean removeEldestEntry(Map.Entry<Flow, V> eldest) {
        return size() > MAX;
      }
    };
  }
}
