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
import vmft.machine.MachineConfig;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.PcapFile;
import vmft.packet.PcapFile.CapturedFrame;

/**
 * What the switch heard from the protected machine's address.
 *
 * <p>Two ports can send for the machine, the primary's and the backup's. The one that sent first is
 * the original, the other one its successor. The switch captures frames that it fenced off in
 * separate files; no one received those.
 */
public final class SwitchCapture {
  /** The address of every guest. */
  public static final Ipv4Address GUEST = Ipv4Address.parse("10.0.2.15");

  private final List<List<CapturedFrame>> senders;
  private final int fenced;

  private SwitchCapture(List<List<CapturedFrame>> senders, int fenced) {
    this.senders = senders;
    this.fenced = fenced;
  }

  /**
   * Reads the capture files of a switch.
   *
   * @param sinceMicros ignores earlier frames, which belong to an earlier machine
   */
  public static SwitchCapture read(Path folder, long sinceMicros) throws IOException {
    List<List<CapturedFrame>> senders = machineFrames(folder, "port-*-sent.pcap", sinceMicros);
    senders.sort(Comparator.comparingLong(frames -> frames.get(0).epochNanos()));
    int fenced =
        machineFrames(folder, "port-*-fenced.pcap", sinceMicros).stream()
            .mapToInt(List::size)
            .sum();
    return new SwitchCapture(senders, fenced);
  }

  /** One non-empty list for each port that sent for the machine. */
  private static List<List<CapturedFrame>> machineFrames(
      Path folder, String files, long sinceMicros) throws IOException {
    List<List<CapturedFrame>> ports = new ArrayList<>();
    for (List<CapturedFrame> port : frames(folder, files)) {
      List<CapturedFrame> sent =
          port.stream()
              .filter(frame -> frame.epochNanos() >= sinceMicros * 1_000)
              .filter(SwitchCapture::isFromMachine)
              .toList();
      if (!sent.isEmpty()) {
        ports.add(sent);
      }
    }
    return ports;
  }

  private static boolean isFromMachine(CapturedFrame captured) {
    return EthernetFrame.parse(captured.frame())
        .filter(frame -> frame.source().equals(MachineConfig.DEFAULT_MAC))
        .isPresent();
  }

  /** Every frame that the switch forwarded between two moments, from any port, in order. */
  public static List<CapturedFrame> forwarded(Path folder, long fromMicros, long toMicros)
      throws IOException {
    return frames(folder, "port-*-sent.pcap").stream()
        .flatMap(List::stream)
        .filter(frame -> frame.epochNanos() / 1_000 >= fromMicros)
        .filter(frame -> frame.epochNanos() / 1_000 <= toMicros)
        .sorted(Comparator.comparingLong(CapturedFrame::epochNanos))
        .toList();
  }

  private static List<List<CapturedFrame>> frames(Path folder, String names) throws IOException {
    List<List<CapturedFrame>> ports = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, names)) {
      for (Path file : files) {
        ports.add(PcapFile.read(Files.readAllBytes(file)));
      }
    }
    return ports;
  }

  /** How many ports sent for the machine. */
  int senders() {
    return senders.size();
  }

  int framesOfOriginal() {
    return senders.isEmpty() ? 0 : senders.get(0).size();
  }

  /** Frames that the original port sent at or after a moment. */
  int framesOfOriginalSince(long micros) {
    return senders.isEmpty()
        ? 0
        : (int)
            senders.get(0).stream().filter(frame -> frame.epochNanos() >= micros * 1_000).count();
  }

  int framesOfSuccessor() {
    return senders.size() < 2 ? 0 : senders.get(1).size();
  }

  /** When the successor first sent, in microseconds since 1970. */
  OptionalLong successorStartMicros() {
    return senders.size() < 2
        ? OptionalLong.empty()
        : OptionalLong.of(senders.get(1).get(0).epochNanos() / 1_000);
  }

  /** Whether the successor's first frame was the machine's gratuitous ARP. */
  boolean successorAnnouncedItself() {
    byte[] expected = ArpPacket.gratuitous(MachineConfig.DEFAULT_MAC, GUEST);
    return senders.size() == 2 && Arrays.equals(senders.get(1).get(0).frame(), expected);
  }

  /** Frames of the original port after the successor's first one, in the switch's order. */
  int lateFrames() {
    OptionalLong start = successorStartMicros();
    return start.isPresent() ? framesOfOriginalSince(start.getAsLong()) : 0;
  }

  /** Frames that the switch received from the superseded port and did not forward. */
  int fencedFrames() {
    return fenced;
  }
}
