package vmft.net.passt;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static vmft.net.Segment.ACK;
import static vmft.packet.TcpSegment.FIN;
import static vmft.packet.TcpSegment.RST;
import static vmft.packet.TcpSegment.SYN;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.core.FreePorts;
import vmft.net.GatewayPort;
import vmft.net.Publication;
import vmft.net.Segment;
import vmft.net.Segment.Header;
import vmft.net.netty.SwitchClient;
import vmft.net.netty.SwitchServer;
import vmft.packet.ArpPacket;
import vmft.packet.MacAddress;
import vmft.tls.TlsSettings;

/** A client connects through the real passt. The tests play the guest, segment by segment. */
@Timeout(900)
class PasstTcpTest {
  private static final Duration DEADLINE = Duration.ofSeconds(30);
  private static final MacAddress GUEST = MacAddress.parse("52:54:00:12:34:56");
  private static final int WINDOW = 10_000;

  /** A stall lasts about 4 s for each. Without help, passt gives up after 16 s. */
  private static final int STALLED_BYTES = Integer.getInteger("vmft.stalledBytes", 1);

  /** The switch begins to help after 4 s. Without help, passt of Debian 12 gives up after 24 s. */
  private static final int SILENT_SECONDS = Integer.getInteger("vmft.silentSeconds", 5);

  private final BlockingQueue<Segment> segments = new LinkedBlockingQueue<>();
  private final Socket client = new Socket();
  private SwitchServer server;
  private PasstUplink uplink;
  private SwitchClient cable;
  private Segment syn;

  @BeforeEach
  void connect() throws Exception {
    assumeThat(PasstUplink.find()).as("passt is installed").isPresent();
    InetAddress loopback = InetAddress.getLoopbackAddress();
    int port = FreePorts.next();
    TlsSettings tls = TlsSettings.LOCAL_ONLY;
    server = SwitchServer.start(new InetSocketAddress(loopback, 0), tls, Optional.empty());
    List<Publication> publications = List.of(Publication.parse(port + ":25"));
    uplink = PasstUplink.start(PasstUplink.program(), publications, server, note -> {});
    cable =
        SwitchClient.connect(
            server.address(), tls, frame -> Segment.parse(frame).ifPresent(segments::add));
    assertThat(cable.awaitConnected(DEADLINE)).isTrue();
    cable.send(ArpPacket.gratuitous(GUEST, GatewayPort.GUEST));
    client.setSoTimeout((int) DEADLINE.toMillis());
    client.connect(new InetSocketAddress(loopback, port));
    syn = await(segment -> segment.has(SYN));
    send(SYN | ACK, 0, 0, WINDOW, "");
    // A server that speaks first depends on this: it accepts the connection only now.
    await(segment -> segment.has(ACK) && segment.acknowledged() == 1);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable part : new AutoCloseable[] {client, cable, uplink, server}) {
      if (part != null) {
        part.close();
      }
    }
  }

  @Test
  void silentClientGetsGreeting() throws Exception {
    deliver(1, WINDOW, "hello");
    assertThat(client.getInputStream().readNBytes(5)).asString(US_ASCII).isEqualTo("hello");
  }

  @Test
  void clientMayStaySilentAndSpeakLater() throws Exception {
    int lines = SILENT_SECONDS * 10;
    for (int line = 0; line < lines; line++) {
      deliver(1 + line, WINDOW, "\n");
      assertThat(client.getInputStream().read()).isEqualTo('\n');
      TimeUnit.MILLISECONDS.sleep(100);
    }
    client.getOutputStream().write('?');
    assertThat(await(segment -> segment.dataBytes() > 0).byteAt(syn.end())).contains((byte) '?');
  }

  @Test
  void retransmissionIsAcknowledgedAgainAndArrivesOnce() throws Exception {
    for (int time = 0; time < 2; time++) {
      segments.clear();
      deliver(1, WINDOW, "line");
    }
    send(FIN | ACK, 5, 0, WINDOW, "");
    assertThat(client.getInputStream().readAllBytes()).asString(US_ASCII).isEqualTo("line");
  }

  @Test
  void finThatOvertakesDataTruncatesNothing() throws Exception {
    deliver(1, WINDOW, "li");
    send(FIN | ACK, 5, 0, WINDOW, "");
    send(FIN | ACK, 3, 0, WINDOW, "ne");
    assertThat(client.getInputStream().readAllBytes()).asString(US_ASCII).isEqualTo("line");
  }

  @Test
  void lostFinIsRepeatedAndHalfClosedConnectionWorks() throws Exception {
    deliver(1, WINDOW, "hi ");
    client.shutdownOutput();
    await(segment -> segment.has(FIN));
    await(segment -> segment.has(FIN));
    send(FIN | ACK, 4, 1, WINDOW, "bye");
    assertThat(client.getInputStream().readAllBytes()).asString(US_ASCII).isEqualTo("hi bye");
  }

  @Test
  void uploadSurvivesOutageThatBeginsWithClosedWindow() throws Exception {
    deliver(1, 0, "full");
    String upload = "0123456789".repeat(200);
    client.getOutputStream().write(upload.getBytes(US_ASCII));
    for (int stalled = 1; stalled <= STALLED_BYTES; stalled++) {
      int next = syn.end() + stalled;
      await(segment -> segment.sequence() == next && segment.dataBytes() > 0);
    }
    segments.clear();

    StringBuilder received = new StringBuilder();
    while (received.length() < upload.length()) {
      send(ACK, 5, received.length(), WINDOW, "");
      Segment segment = await(any -> any.byteAt(syn.end() + received.length()).isPresent());
      for (int at = syn.end() + received.length(); at != segment.end(); at++) {
        received.append((char) (byte) segment.byteAt(at).orElseThrow());
      }
    }
    assertThat(received.toString()).isEqualTo(upload);
  }

  /**
   * @param received how much of the client's stream the guest acknowledges
   */
  private void send(int flags, int sequence, int received, int window, String data) {
    Header header = new Header(flags, sequence, syn.end() + received, window);
    cable.send(
        Segment.encode(
            GUEST, GatewayPort.MAC, syn.route().reversed(), header, data.getBytes(US_ASCII)));
  }

  /** Retransmits like a real guest, because passt of Debian 12 may put off an acknowledgement. */
  private void deliver(int sequence, int window, String data) throws InterruptedException {
    long end = System.nanoTime() + DEADLINE.toNanos();
    Segment answer = null;
    while (answer == null || answer.acknowledged() != sequence + data.length()) {
      assertThat(end - System.nanoTime()).as("deadline for the acknowledgement").isPositive();
      if (answer == null) {
        send(ACK, sequence, 0, window, data);
      }
      answer = segments.poll(200, TimeUnit.MILLISECONDS);
    }
  }

  /** Skips other segments, as if they were lost. */
  private Segment await(Predicate<Segment> wanted) throws InterruptedException {
    long end = System.nanoTime() + DEADLINE.toNanos();
    while (true) {
      Segment segment = segments.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
      assertThat(segment).as("the expected segment").isNotNull();
      assertThat(segment.has(RST)).as("reset").isFalse();
      if (wanted.test(segment)) {
        return segment;
      }
    }
  }
}
