package vmft.demo.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.machine.MachineConfig;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;
import vmft.packet.PcapFile;

class SwitchCaptureTest {
  private static final byte[] ANSWER = frameFrom(MachineConfig.DEFAULT_MAC);
  private static final byte[] REQUEST = frameFrom(MacAddress.parse("02:00:00:00:01:00"));
  private static final byte[] ANNOUNCEMENT =
      ArpPacket.gratuitous(MachineConfig.DEFAULT_MAC, SwitchCapture.GUEST);

  @TempDir private Path captures;

  @Test
  void ignoresClientsAndSilentPorts() throws Exception {
    capture(1);
    capture(2, at(10, ANSWER), at(20, ANSWER));
    capture(3, at(5, REQUEST));
    SwitchCapture capture = SwitchCapture.read(captures, 0);
    assertThat(capture.senders()).isEqualTo(1);
    assertThat(capture.original().size()).isEqualTo(2);
    assertThat(capture.successor()).isEmpty();
    assertThat(capture.successorStartMicros()).isEmpty();
  }

  @Test
  void successorIsThePortThatSentSecond() throws Exception {
    capture(1, at(30, ANNOUNCEMENT), at(31, ANSWER));
    capture(2, at(10, ANSWER), at(20, ANSWER));
    SwitchCapture capture = SwitchCapture.read(captures, 0);
    assertThat(capture.successorStartMicros()).hasValue(30);
    assertThat(capture.successorAnnouncedItself()).isTrue();
    assertThat(capture.framesOfOriginalSince(21)).isZero();
  }

  @Test
  void noticesSuccessorThatDoesNotAnnounceItselfFirst() throws Exception {
    capture(1, at(30, ANSWER), at(31, ANNOUNCEMENT));
    capture(2, at(10, ANSWER));
    assertThat(SwitchCapture.read(captures, 0).successorAnnouncedItself()).isFalse();
  }

  @Test
  void noticesOldPrimaryThatSendsAgain() throws Exception {
    capture(1, at(30, ANNOUNCEMENT));
    capture(2, at(10, ANSWER), at(40, ANSWER));
    assertThat(SwitchCapture.read(captures, 0).framesOfOriginalSince(30)).isEqualTo(1);
  }

  @Test
  void framesBeforeTheSuccessorsFirstAreNotLate() throws Exception {
    capture(1, at(30, ANNOUNCEMENT));
    capture(2, at(10, ANSWER), at(29, ANSWER));
    assertThat(SwitchCapture.read(captures, 0).lateFrames()).isZero();
    capture(2, at(10, ANSWER), at(31, ANSWER));
    assertThat(SwitchCapture.read(captures, 0).lateFrames()).isEqualTo(1);
  }

  @Test
  void fencedFramesAreCountedSeparately() throws Exception {
    capture(1, at(30, ANNOUNCEMENT));
    capture(2, at(10, ANSWER));
    captureAs("port-2-fenced.pcap", at(40, ANSWER));
    SwitchCapture capture = SwitchCapture.read(captures, 0);
    assertThat(capture.lateFrames()).isZero();
    assertThat(capture.fencedFrames()).isEqualTo(1);
  }

  @Test
  void ignoresFramesOfAnEarlierMachine() throws Exception {
    capture(1, at(10, ANSWER));
    capture(2, at(20, ANSWER));
    assertThat(SwitchCapture.read(captures, 15).senders()).isEqualTo(1);
  }

  private record Captured(long micros, byte[] frame) {}

  private static Captured at(long micros, byte[] frame) {
    return new Captured(micros, frame);
  }

  private void capture(int port, Captured... frames) throws IOException {
    captureAs("port-" + port + "-sent.pcap", frames);
  }

  private void captureAs(String name, Captured... frames) throws IOException {
    Path file = captures.resolve(name);
    try (PcapFile out =
        new PcapFile(FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE))) {
      for (Captured captured : frames) {
        out.write(captured.micros() * 1_000, captured.frame());
      }
    }
  }

  private static byte[] frameFrom(MacAddress source) {
    return new EthernetFrame(MacAddress.BROADCAST, source, EthernetFrame.IPV4, new byte[46])
        .encode();
  }
}
