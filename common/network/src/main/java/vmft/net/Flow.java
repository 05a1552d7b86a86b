package vmft.net;

import java.nio.ByteBuffer;
import java.util.Optional;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;

/**
 * A TCP connection or an exchange of datagrams between a guest and one peer.
 *
 * @param protocol as in the IPv4 header
 * @param peer as the guest sees it
 */
public record Flow(int protocol, Ipv4Address peer, int peerPort, int guestPort) {
  /** Bounds the tables of flows: more than one address has ports. */
  public static final int MAX = 1 << 16;

  private static final int IP = EthernetFrame.HEADER_BYTES;
  private static final int MIN_IP_HEADER = 20;

  /** The flow of a frame to the guest; empty if it has no ports. */
  public static Optional<Flow> toGuest(byte[] frame) {
    return of(frame, 12, 0, 2);
  }

  public static Optional<Flow> fromGuest(byte[] frame) {
    return of(frame, 16, 2, 0);
  }

  private static Optional<Flow> of(byte[] frame, int peerAddress, int peerPort, int guestPort) {
    if (!isIpv4(frame)) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(frame);
    int protocol = frame[IP + 9];
    int ports = IP + 4 * (frame[IP] & 0xf);
    boolean hasPorts = protocol == Ipv4Packet.TCP || protocol == Ipv4Packet.UDP;
    boolean laterFragment = (in.getShort(IP + 6) & 0x1fff) != 0;
    if (!hasPorts || laterFragment || frame.length < ports + Integer.BYTES) {
      return Optional.empty();
    }
    return Optional.of(
        new Flow(
            protocol,
            new Ipv4Address(in.getInt(IP + peerAddress)),
            Short.toUnsignedInt(in.getShort(ports + peerPort)),
            Short.toUnsignedInt(in.getShort(ports + guestPort))));
  }

  static boolean isIpv4(byte[] frame) {
    return frame.length >= IP + MIN_IP_HEADER
        && ByteBuffer.wrap(frame).getShort(IP - Short.BYTES) == EthernetFrame.IPV4;
  }

  public Flow withPeerPort(int port) {
    return new Flow(protocol, peer, port, guestPort);
  }

  // Each frame needs these two, and the generated ones are slow until C2 has compiled their caller.

  @Override
  public boolean equals(Object other) {
    return other instanceof Flow it
        && it.peerPort == peerPort
        && it.guestPort == guestPort
        && it.protocol == protocol
        && it.peer.equals(peer);
  }

  @Override
  public int hashCode() {
    return ((protocol * 31 + peer.bits()) * 31 + peerPort) * 31 + guestPort;
  }
}
