package vmft.demo.linux;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Packet;
import vmft.packet.PcapFile.CapturedFrame;
import vmft.packet.TcpSegment;

/**
 * The traffic of a TCP server as the switch forwarded it. Bytes that the server sends again, from
 * whichever host, must be the same bytes.
 *
 * @param connections how many client ports took part
 * @param opened segments with SYN
 * @param reset segments with RST
 * @param closed segments with FIN
 * @param bytes distinct ones that the server sent
 * @param repeatedBytes sent again
 * @param differentBytes repeated ones that were not the same
 * @param missingBytes before the last one, but never forwarded
 */
record TcpCapture(
    int connections,
    int opened,
    int reset,
    int closed,
    long bytes,
    long repeatedBytes,
    long differentBytes,
    long missingBytes) {

  /** Reads frames in the order in which they were forwarded. */
  static TcpCapture of(List<CapturedFrame> frames, int serverPort) {
    List<TcpSegment> segments =
        frames.stream()
            .flatMap(frame -> segment(frame).stream())
            .filter(s -> s.sourcePort() == serverPort || s.destinationPort() == serverPort)
            .toList();
    ServerData data = new ServerData();
    segments.stream()
        .filter(s -> s.sourcePort() == serverPort && s.payload().length > 0)
        .forEach(data::add);
    return new TcpCapture(
        (int) segments.stream().map(s -> clientPort(s, serverPort)).distinct().count(),
        count(segments, TcpSegment.SYN),
        count(segments, TcpSegment.RST),
        count(segments, TcpSegment.FIN),
        data.seen.cardinality(),
        data.repeated,
        data.different,
        data.seen.length() - data.seen.cardinality());
  }

  private static Optional<TcpSegment> segment(CapturedFrame captured) {
    return EthernetFrame.parse(captured.frame())
        .filter(frame -> frame.etherType() == EthernetFrame.IPV4)
        .flatMap(frame -> Ipv4Packet.parse(frame.payload()))
        .flatMap(TcpSegment::parse);
  }

  private static int clientPort(TcpSegment segment, int serverPort) {
    return segment.sourcePort() == serverPort ? segment.destinationPort() : segment.sourcePort();
  }

  private static int count(List<TcpSegment> segments, int flag) {
    return (int) segments.stream().filter(segment -> segment.has(flag)).count();
  }

  /** What the server sent, by offset from its first byte. */
  private static final class ServerData {
    /** A segment further from the first one belongs to another connection. */
    private static final int MAX_BYTES = 1 << 28;

    final BitSet seen = new BitSet();
    private byte[] bytes = new byte[1 << 16];
    private Integer firstSequence;
    long repeated;
    long different;

    void add(TcpSegment segment) {
      byte[] payload = segment.payload();
      if (firstSequence == null) {
        firstSequence = segment.sequence();
      }
      int start = segment.sequence() - firstSequence;
      if (start < 0 || start > MAX_BYTES - payload.length) {
        return;
      }
      if (start + payload.length > bytes.length) {
        bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, start + payload.length));
      }
      for (int i = 0; i < payload.length; i++) {
        int at = start + i;
        if (seen.get(at)) {
          repeated++;
          different += bytes[at] == payload[i] ? 0 : 1;
        } else {
          seen.set(at);
          bytes[at] = payload[i];
        }
      }
    }
  }
}
