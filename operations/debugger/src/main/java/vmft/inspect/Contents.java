package vmft.inspect;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import vmft.core.Spelling;
import vmft.device.disk.DiskRequest;
import vmft.log.EntryCodec;
import vmft.log.LogEntry.OutputProduced;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Packet;
import vmft.packet.LargeFrame;
import vmft.packet.TcpFrame;
import vmft.packet.TcpSegment;
import vmft.packet.UdpDatagram;

/** Says in one line what a frame or an output is, like tcpdump. Any bytes are accepted. */
final class Contents {
  private static final int UDP_HEADER_BYTES = 8;

  private Contents() {}

  /**
   * @param head the beginning of the output; empty if the trace does not have it
   */
  static String of(OutputProduced output, byte[] head) {
    String size = TraceDump.word(output.kind()) + ", " + output.length() + " bytes";
    if (head.length == 0) {
      return size;
    }
    // Headers are enough, so zeros stand in for the rest.
    int length = Math.min(output.length(), 2 * EntryCodec.MAX_FRAME_BYTES);
    return switch (output.kind()) {
      case CONSOLE -> "console \"" + escape(head) + (head.length < length ? "\"..." : "\"");
      case FRAME -> of(Arrays.copyOf(head, length));
      case LARGE_FRAME ->
          of(LargeFrame.parse(Arrays.copyOf(head, Math.max(length, Short.BYTES))).frame());
      case DISK -> ofDiskRequest(head).orElse(size);
    };
  }

  private static Optional<String> ofDiskRequest(byte[] head) {
    if (head.length < DiskRequest.HEADER_BYTES
        || Byte.toUnsignedInt(head[0]) >= DiskRequest.Operation.values().length) {
      return Optional.empty();
    }
    return Optional.of(
        "disk request " + DiskRequest.parse(head).toString().toLowerCase(Locale.ROOT));
  }

  /** Printable ASCII, so that a guest cannot control the reader's terminal. */
  static String escape(byte[] bytes) {
    StringBuilder text = new StringBuilder();
    for (byte each : bytes) {
      text.append(
          switch (each) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '"', '\\' -> "\\" + (char) each;
            default -> each >= ' ' && each <= '~' ? (char) each : "\\x%02x".formatted(each);
          });
    }
    return text.toString();
  }

  /** Ignores the checksums of TCP and UDP, which cover bytes that a trace may lack. */
  static String of(byte[] frame) {
    return TcpFrame.parse(frame)
        .map(Contents::describe)
        .or(() -> ofUdp(frame))
        .orElseGet(() -> summary(frame));
  }

  private static String describe(TcpFrame tcp) {
    ByteBuffer in = ByteBuffer.wrap(tcp.bytes());
    int flags = in.get(tcp.transport() + TcpFrame.FLAGS_OFFSET);
    return ports("TCP", in, tcp.transport(), tcp.end() - tcp.payload())
        + ((flags & TcpSegment.SYN) != 0 ? ", SYN" : "")
        + ((flags & TcpSegment.FIN) != 0 ? ", FIN" : "")
        + ((flags & TcpSegment.RST) != 0 ? ", RST" : "");
  }

  private static Optional<String> ofUdp(byte[] frame) {
    return EthernetFrame.parse(frame)
        .filter(it -> it.etherType() == EthernetFrame.IPV4)
        .flatMap(it -> Ipv4Packet.parse(it.payload()))
        .filter(it -> it.protocol() == Ipv4Packet.UDP && it.payload().length >= UDP_HEADER_BYTES)
        .map(Ipv4Packet::payload)
        .map(it -> ports("UDP", ByteBuffer.wrap(it), 0, it.length - UDP_HEADER_BYTES));
  }

  private static String ports(String protocol, ByteBuffer in, int header, int dataBytes) {
    return "%s %d > %d, %s"
        .formatted(
            protocol,
            Short.toUnsignedInt(in.getShort(header)),
            Short.toUnsignedInt(in.getShort(header + 2)),
            Spelling.counted(dataBytes, "byte"));
  }

  /**
   * Describes a frame with its addresses. Scripts read this wording, so it must stay as released.
   */
  static String summary(byte[] bytes) {
    Optional<EthernetFrame> parsed = EthernetFrame.parse(bytes);
    if (parsed.isEmpty()) {
      return "not an Ethernet frame";
    }
    EthernetFrame frame = parsed.get();
    Optional<String> payload =
        switch (frame.etherType()) {
          case EthernetFrame.ARP -> ArpPacket.parse(frame.payload()).map(Contents::describe);
          case EthernetFrame.IPV4 -> Ipv4Packet.parse(frame.payload()).map(Contents::describe);
          default -> Optional.empty();
        };
    return payload.orElseGet(() ->
        String.format(
            "type 0x%04x %s > %s", frame.etherType(), frame.source(), frame.destination()));
  }

  private static String describe(ArpPacket arp) {
    return arp.operation() == ArpPacket.Operation.REQUEST
        ? "ARP who has " + arp.target() + "? tell " + arp.sender()
        : "ARP " + arp.sender() + " is at " + arp.senderMac();
  }

  private static String describe(Ipv4Packet packet) {
    Optional<UdpDatagram> udp = UdpDatagram.parse(packet);
    if (udp.isPresent()) {
      return String.format(
          "UDP %s:%d > %s:%d, %d bytes",
          packet.source(),
          udp.get().sourcePort(),
          packet.destination(),
          udp.get().destinationPort(),
          udp.get().payload().length);
    }
    String protocol =
        packet.protocol() == Ipv4Packet.ICMP ? "ICMP" : "IPv4 protocol " + packet.protocol();
    return protocol + " " + packet.source() + " > " + packet.destination();
  }
}
