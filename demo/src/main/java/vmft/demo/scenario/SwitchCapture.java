package vmft.demo.scenario;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import vmft.machine.MachineConfig;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.PcapFile;
import vmft.packet.PcapFile.CapturedFrame;

/**
 * What the switch heard from the protected machine's address. Two ports can send for the machine,
 * the primary's and the backup's.
 *
 * @param senders how many ports sent for it
 * @param original the frames of the port that sent first
 * @param successor those of the other port
 * @param fencedFrames that the switch received from the superseded port and did not forward
 */
public record SwitchCapture(
    int senders, List<CapturedFrame> original, List<CapturedFrame> successor, int fencedFrames) {
  /** The address of every guest. */
  public static final Ipv4Address GUEST = Ipv4Address.parse("10.0.2.15");

  /**
   * Reads the capture files of a switch.
   *
   * @param sinceMicros ignores earlier frames, which belong to an earlier machine
   */
  static SwitchCapture read(Path folder, long sinceMicros) throws IOException {
    Predicate<CapturedFrame> own = frame -> micros(frame) >= sinceMicros && isFromMachine(frame);
    List<List<CapturedFrame>> ports = frames(folder, "port-*-sent.pcap", own);
    ports.sort(Comparator.comparingLong(frames -> frames.get(0).epochNanos()));
    return new SwitchCapture(
        ports.size(),
        ports.isEmpty() ? List.of() : ports.get(0),
        ports.size() < 2 ? List.of() : ports.get(1),
        frames(folder, "port-*-fenced.pcap", own).stream().mapToInt(List::size).sum());
  }

  private static boolean isFromMachine(CapturedFrame captured) {
    return EthernetFrame.parse(captured.frame())
        .filter(frame -> frame.source().equals(MachineConfig.DEFAULT_MAC))
        .isPresent();
  }

  /** Every frame that the switch forwarded between two moments, from any port, in order. */
  public static List<CapturedFrame> forwarded(Path folder, long fromMicros, long toMicros)
      throws IOException {
    Predicate<CapturedFrame> between = it -> micros(it) >= fromMicros && micros(it) <= toMicros;
    return frames(folder, "port-*-sent.pcap", between).stream()
        .flatMap(List::stream)
        .sorted(Comparator.comparingLong(CapturedFrame::epochNanos))
        .toList();
  }

  /** One list for each port that has such frames. */
  private static List<List<CapturedFrame>> frames(
      Path folder, String names, Predicate<CapturedFrame> wanted) throws IOException {
    List<List<CapturedFrame>> ports = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, names)) {
      for (Path file : files) {
        ports.add(PcapFile.read(Files.readAllBytes(file)).stream().filter(wanted).toList());
      }
    }
    ports.removeIf(List::isEmpty);
    return ports;
  }

  private static long micros(CapturedFrame frame) {
    return frame.epochNanos() / 1_000;
  }

  /** Frames that the original port sent at or after a moment. */
  int framesOfOriginalSince(long micros) {
    return (int) original.stream().filter(frame -> micros(frame) >= micros).count();
  }

  /** When the successor first sent, in microseconds since 1970. */
  OptionalLong successorStartMicros() {
    return successor.stream().mapToLong(SwitchCapture::micros).findFirst();
  }

  /** Whether the successor's first frame was the machine's gratuitous ARP. */
  boolean successorAnnouncedItself() {
    byte[] expected = ArpPacket.gratuitous(MachineConfig.DEFAULT_MAC, GUEST);
    return senders == 2 && Arrays.equals(successor.get(0).frame(), expected);
  }

  /** Frames of the original port after the successor's first one, in the switch's order. */
  int lateFrames() {
    return framesOfOriginalSince(successorStartMicros().orElse(Long.MAX_VALUE));
  }
}
