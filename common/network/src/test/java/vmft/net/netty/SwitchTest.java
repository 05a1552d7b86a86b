package vmft.net.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.net.TermFrame;
import vmft.net.host.HostStack;
import vmft.net.host.UdpSocket;
import vmft.packet.ArpPacket;
import vmft.packet.CableFault;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.packet.PcapFile;
import vmft.testing.Wait;
import vmft.tls.CertificateAuthority;
import vmft.tls.TlsSettings;

@Timeout(300)
class SwitchTest {
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final MacAddress GUEST = MacAddress.parse("52:54:00:12:34:56");
  private static final MacAddress CLIENT = MacAddress.parse("02:00:00:00:00:01");

  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
  }

  @Test
  void floodsFrameToAllOtherPorts() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable a = attach(server);
    Cable b = attach(server);
    Cable c = attach(server);
    byte[] frame = frame(CLIENT, GUEST, 100);
    a.port.send(frame);
    assertThat(b.next()).isEqualTo(frame);
    assertThat(c.next()).isEqualTo(frame);
  }

  @Test
  void deliversCompleteFramesInOrder() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable a = attach(server);
    Cable b = attach(server);
    for (int size : new int[] {60, 1514, EthernetFrame.MAX_BYTES, 61}) {
      a.port.send(frame(CLIENT, GUEST, size));
    }
    for (int size : new int[] {60, 1514, EthernetFrame.MAX_BYTES, 61}) {
      assertThat(b.next()).isEqualTo(frame(CLIENT, GUEST, size));
    }
  }

  /** Small flushes leave on the caller's thread, and large ones on that of the connection. */
  @Test
  void framesThatShareAFlushKeepTheirOrder() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable a = attach(server);
    Cable b = attach(server);
    int[] sizes = new Random(1).ints(500, 60, 5000).toArray();

    for (int size : sizes) {
      assertThat(a.port.sendLater(frame(CLIENT, GUEST, size))).isTrue();
      if (size % 3 == 0) {
        a.port.flush();
      }
    }
    a.port.flush();

    for (int size : sizes) {
      assertThat(b.next()).isEqualTo(frame(CLIENT, GUEST, size));
    }
  }

  @Test
  void announcementMovesTrafficToNewPrimary() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable client = attach(server);
    Cable primary = attach(server);
    Cable backup = attach(server);
    primary.port.send(frame(GUEST, CLIENT, 60));
    client.next();

    backup.port.send(ArpPacket.gratuitous(GUEST, Ipv4Address.parse("10.0.2.15")));
    assertThat(client.next()).startsWith(0xff, 0xff, 0xff, 0xff, 0xff, 0xff);
    primary.next();
    backup.next(); // the primary's first frame was flooded here
    client.port.send(frame(CLIENT, GUEST, 77));

    assertThat(backup.next()).hasSize(77);
    assertThat(primary.received).isEmpty();
  }

  @Test
  void dropsLateFrameOfOldPrimaryAndCapturesItSeparately(@TempDir Path directory) throws Exception {
    SwitchServer server = start(Optional.of(directory));
    Cable primary = attach(server);
    Cable backup = attach(server);
    Cable client = attach(server);
    primary.port.showTerm(new Term("m", 1));
    primary.port.send(frame(GUEST, CLIENT, 100));
    assertThat(client.next()).hasSize(100);

    backup.port.showTerm(new Term("m", 2));
    backup.port.send(frame(GUEST, CLIENT, 200));
    assertThat(client.next()).hasSize(200);
    primary.port.send(frame(GUEST, CLIENT, 101));
    Wait.until(() -> server.ports().get(0).framesFenced() == 1);
    backup.port.send(frame(GUEST, CLIENT, 201));

    assertThat(client.next()).hasSize(201);
    server.close();
    assertThat(lengths(directory.resolve("port-1-sent.pcap"))).containsExactly(100);
    assertThat(lengths(directory.resolve("port-1-fenced.pcap"))).containsExactly(101);
    assertThat(lengths(directory.resolve("port-2-fenced.pcap"))).isEmpty();
  }

  @Test
  void newPrimaryGetsAllRecentFramesNewestFirst() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable primary = attach(server);
    Cable backup = attach(server);
    Cable client = attach(server);
    primary.port.showTerm(new Term("m", 1));
    primary.port.send(frame(GUEST, CLIENT, 60));
    client.next();
    backup.next(); // flooded, because the client was unknown
    for (int size = 100; size < 140; size++) {
      client.port.send(frame(CLIENT, GUEST, size));
      assertThat(primary.next()).hasSize(size);
    }
    backup.port.showTerm(new Term("m", 2));
    for (int size = 139; size >= 100; size--) {
      assertThat(backup.next()).hasSize(size);
    }
  }

  @Test
  void restartedSwitchLearnsTermsAgain() throws Exception {
    SwitchServer first = start(Optional.empty());
    Cable primary = attach(first);
    Cable backup = attach(first);
    Cable client = attach(first);
    primary.port.showTerm(new Term("m", 1));
    backup.port.showTerm(new Term("m", 2));
    first.close();
    Wait.until(() -> !primary.port.isConnected() && !backup.port.isConnected());

    SwitchServer second =
        SwitchServer.start(first.address(), TlsSettings.LOCAL_ONLY, Optional.empty());
    opened.add(second);
    for (Cable cable : List.of(primary, backup, client)) {
      assertThat(cable.port.awaitConnected(DEADLINE)).isTrue();
    }
    Wait.until(() -> second.ports().size() == 3);
    backup.port.send(frame(GUEST, CLIENT, 200));
    assertThat(client.next()).hasSize(200);
    primary.port.send(frame(GUEST, CLIENT, 101));
    Wait.until(() -> second.ports().stream().anyMatch(port -> port.framesFenced() == 1));
    assertThat(client.received).isEmpty();
  }

  @Test
  void forgedTermDoesNotSilenceThePrimary() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable primary = attach(server);
    Cable stranger = attach(server);
    MachineId machine = MachineId.create("kv");
    primary.port.showTerm(new Term(machine, 1));
    stranger.port.showTerm(new Term(machine.name(), 999_999));
    stranger.port.send(frame(CLIENT, GUEST, 60));
    assertThat(primary.next()).hasSize(60); // so the switch has seen both terms

    primary.port.send(frame(GUEST, CLIENT, 100));
    assertThat(stranger.next()).hasSize(100);
  }

  @Test
  void guestCannotSendTerm() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable a = attach(server);
    assertThat(a.port.send(TermFrame.encode(new Term("m", 9)))).isFalse();
  }

  @Test
  void localCableCarriesFramesBothWaysButNoTerm() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable client = attach(server);
    BlockingQueue<byte[]> received = new LinkedBlockingQueue<>();
    byte[] answer = frame(GUEST, CLIENT, 100);
    try (LocalCable cable = new LocalCable(server, received::add)) {
      assertThat(cable.send(TermFrame.encode(new Term("m", 9)))).as("a guest's term").isFalse();
      assertThat(cable.send(answer)).isTrue();
      assertThat(client.next()).isEqualTo(answer);

      client.port.send(frame(CLIENT, GUEST, 200));
      assertThat(received.poll(DEADLINE.toMillis(), TimeUnit.MILLISECONDS)).hasSize(200);
    }
    assertThat(server.ports()).hasSize(1);
  }

  @Test
  void garbageClosesOnlyItsOwnPort() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable a = attach(server);
    Cable b = attach(server);
    for (byte[] garbage :
        new byte[][] {
          "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
          {0, 0, 0, 0},
          {0, 0, 0, 13},
          {0, 1, 0, 15},
          {-1, -1, -1, -1, 0, 0}
        }) {
      assertThatTheSwitchHangsUpOn(server, garbage);
    }
    a.port.send(frame(CLIENT, GUEST, 60));
    assertThat(b.next()).hasSize(60);
  }

  private static void assertThatTheSwitchHangsUpOn(SwitchServer server, byte[] garbage)
      throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.address().getPort())) {
      socket.setSoTimeout((int) DEADLINE.toMillis());
      socket.getOutputStream().write(garbage);
      assertThat(endOf(socket)).isTrue();
    }
  }

  private static boolean endOf(Socket socket) {
    try {
      return socket.getInputStream().read() < 0;
    } catch (IOException e) {
      return e.getMessage().contains("reset");
    }
  }

  @Test
  void refusesConnectionWhenAllPortsAreInUse() throws Exception {
    SwitchServer server = start(Optional.empty());
    for (int i = 0; i < SwitchServer.MAX_PORTS; i++) {
      opened.add(speaking(server));
    }
    Wait.until(() -> server.ports().size() == SwitchServer.MAX_PORTS);
    try (Socket socket = speaking(server)) {
      assertThat(endOf(socket)).isTrue();
    }
    opened.removeLast().close();
    Wait.until(() -> server.ports().size() == SwitchServer.MAX_PORTS - 1);
    attach(server);
  }

  private static Socket speaking(SwitchServer server) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.address().getPort());
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.writeInt(60);
    out.write(frame(CLIENT, GUEST, 60));
    return socket;
  }

  @Test
  void silentConnectionsLeavePortsForOthersAndNoFiles(@TempDir Path directory) throws Exception {
    SwitchServer server = start(Optional.of(directory));
    for (int i = 0; i < SwitchServer.MAX_PORTS; i++) {
      opened.add(new Socket(InetAddress.getLoopbackAddress(), server.address().getPort()));
    }
    Wait.until(() -> server.ports().size() == SwitchServer.PORTS_FOR_SILENT_HOSTS);
    Cable a = attach(server);
    Cable b = attach(server);
    a.port.send(frame(CLIENT, GUEST, 60));
    assertThat(b.next()).hasSize(60);
    assertThat(directory.toFile().list((folder, name) -> name.endsWith(".pcap"))).hasSize(6);
  }

  @Test
  void fullDiskStopsCaptureButNotTraffic(@TempDir Path directory) throws Exception {
    Path full = Path.of("/dev/full");
    assumeThat(full).exists();
    Files.createSymbolicLink(directory.resolve("port-1.pcap"), full);
    SwitchServer server = start(Optional.of(directory));
    Cable a = attach(server);
    Cable b = attach(server);
    a.port.send(frame(CLIENT, GUEST, 100));
    assertThat(b.next()).hasSize(100);
    server.close();
    assertThat(lengths(directory.resolve("port-2.pcap"))).containsExactly(100);
  }

  @Test
  void dropsIncompleteFrameAtEndOfStream() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable a = attach(server);
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.address().getPort())) {
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(60);
      out.write(frame(CLIENT, GUEST, 60));
      out.writeInt(60);
      out.write(new byte[10]);
      assertThat(a.next()).hasSize(60);
    }
    Wait.until(() -> server.ports().size() == 1);
    assertThat(a.received).isEmpty();
  }

  @Test
  void slowPortLosesFramesAloneAndOthersGetThem() throws Exception {
    SwitchServer server = start(Optional.empty());
    Cable sender = attach(server);
    Cable reader = attach(server);
    try (Socket deaf = new Socket(InetAddress.getLoopbackAddress(), server.address().getPort())) {
      deaf.setReceiveBufferSize(4096);
      Wait.until(() -> server.ports().size() == 3);
      while (server.ports().get(2).framesDropped() == 0) {
        sender.port.send(frame(CLIENT, GUEST, 60_000));
        assertThat(reader.next()).hasSize(60_000);
      }
      assertThat(server.ports().get(1).framesDropped()).isZero();
    }
  }

  @Test
  void capturesAndNamesEachPort(@TempDir Path directory) throws Exception {
    SwitchServer server = start(Optional.of(directory));
    Cable a = attach(server);
    Cable b = attach(server);
    a.port.send(frame(CLIENT, GUEST, 100));
    b.next();
    b.port.send(frame(GUEST, CLIENT, 200));
    a.next();
    server.close();

    assertThat(lengths(directory.resolve("port-1.pcap"))).containsExactly(100, 200);
    assertThat(lengths(directory.resolve("port-1-sent.pcap"))).containsExactly(100);
    assertThat(lengths(directory.resolve("port-2.pcap"))).containsExactly(100, 200);
    assertThat(lengths(directory.resolve("port-2-sent.pcap"))).containsExactly(200);
    assertThat(Files.readAllLines(directory.resolve("ports.txt")))
        .satisfiesExactly(
            line -> assertThat(line).startsWith("port 1  02:00:00:00:00:01  127.0.0.1:"),
            line -> assertThat(line).startsWith("port 2  52:54:00:12:34:56  127.0.0.1:"));
  }

  private static List<Integer> lengths(Path capture) throws IOException {
    return PcapFile.read(Files.readAllBytes(capture)).stream().map(f -> f.frame().length).toList();
  }

  @Test
  void reconnectsToRestartedSwitch() throws Exception {
    SwitchServer first = start(Optional.empty());
    InetSocketAddress address = first.address();
    Cable a = attach(first);
    Cable b = attach(first);
    first.close();
    Wait.until(() -> !a.port.isConnected() && !b.port.isConnected());
    assertThat(a.port.send(frame(CLIENT, GUEST, 60))).isFalse();
    assertThat(a.port.fault()).map(CableFault::kind).contains(CableFault.Kind.NO_SWITCH);

    SwitchServer second = SwitchServer.start(address, TlsSettings.LOCAL_ONLY, Optional.empty());
    opened.add(second);
    assertThat(a.port.awaitConnected(DEADLINE)).isTrue();
    assertThat(b.port.awaitConnected(DEADLINE)).isTrue();
    Wait.until(() -> second.ports().size() == 2); // a client may be connected before it is accepted
    a.port.send(frame(CLIENT, GUEST, 60));
    assertThat(b.next()).hasSize(60);
  }

  @Test
  void cutCableIsNoticedAlthoughNoConnectionBreaks() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      SwitchClient client =
          SwitchClient.connect(
              (InetSocketAddress) listener.getLocalSocketAddress(),
              TlsSettings.LOCAL_ONLY,
              frame -> {});
      opened.add(client);
      try (Socket silent = listener.accept()) {
        listener.close();
        byte[] probe =
            silent.getInputStream().readNBytes(Integer.BYTES + SwitchServer.PROBE.length);
        silent.getOutputStream().write(probe);
        assertThat(client.awaitConnected(DEADLINE)).isTrue();
        Wait.until(() -> !client.isConnected());
        assertThat(client.fault()).map(CableFault::kind).contains(CableFault.Kind.SWITCH_SILENT);
      }
    }
  }

  @Test
  void hostsCommunicateThroughSwitch() throws Exception {
    SwitchServer server = start(Optional.empty());
    HostStack a = host(server, 1).stack();
    HostStack b = host(server, 2).stack();
    assertThat(a.ping(b.address(), DEADLINE)).isPresent();
    try (UdpSocket client = a.open(0);
        UdpSocket service = b.open(7000)) {
      client.send(b.address(), 7000, new byte[] {42}, DEADLINE);
      assertThat(service.receive(DEADLINE).orElseThrow().payload()).containsExactly(42);
    }
  }

  private AttachedHost host(SwitchServer server, int number) throws Exception {
    MacAddress mac = new MacAddress(0x0200_0000_0000L + number);
    Ipv4Address address = Ipv4Address.parse("10.0.2." + number);
    AttachedHost host =
        AttachedHost.attach(server.address(), TlsSettings.LOCAL_ONLY, mac, address, DEADLINE);
    opened.add(host);
    return host;
  }

  @Test
  void onlyHostsWithACertificateGetAPort(@TempDir Path folder) throws Exception {
    Path certificate = CertificateAuthority.in(folder).certify(List.of("host-a"));
    TlsSettings tls = TlsSettings.everywhere(certificate);
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    SwitchServer server = SwitchServer.start(any, tls, Optional.empty());
    opened.add(server);
    Cable stranger = new Cable(server.address(), TlsSettings.LOCAL_ONLY);
    opened.add(stranger.port);
    Cable a = new Cable(server.address(), tls);
    opened.add(a.port);
    Cable b = new Cable(server.address(), tls);
    opened.add(b.port);
    Wait.until(() -> server.ports().size() == 2);
    assertThat(stranger.port.awaitConnected(DEADLINE)).isTrue();
    stranger.port.send(frame(CLIENT, GUEST, 61));
    Wait.until(() -> !stranger.port.isConnected());
    a.port.send(frame(CLIENT, GUEST, 60));
    assertThat(b.next()).hasSize(60);
    assertThat(server.ports()).hasSize(2);
    assertThat(stranger.received).isEmpty();
  }

  @Test
  void reportsMissingSwitchInOneLine() throws Exception {
    SwitchServer server = start(Optional.empty());
    InetSocketAddress nobody = server.address();
    server.close();
    assertThatThrownBy(() ->
            AttachedHost.attach(
                nobody,
                TlsSettings.LOCAL_ONLY,
                CLIENT,
                Ipv4Address.parse("10.0.2.1"),
                Duration.ofMillis(30)))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("no switch answers at ")
        .hasMessageContaining("after 30 ms; start one with: vmft switch");
  }

  @Test
  void stopsWaitingForSwitchAfterTimeout() throws Exception {
    SwitchServer server = start(Optional.empty());
    InetSocketAddress nobody = server.address();
    server.close();
    SwitchClient port = SwitchClient.connect(nobody, TlsSettings.LOCAL_ONLY, frame -> {});
    opened.add(port);
    assertThat(port.awaitConnected(Duration.ofMillis(50))).isFalse();
  }

  @Test
  void reportsPortInUseInOneLine() throws Exception {
    SwitchServer server = start(Optional.empty());
    assertThatThrownBy(
            () -> SwitchServer.start(server.address(), TlsSettings.LOCAL_ONLY, Optional.empty()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot listen on 127.0.0.1:")
        .hasMessageContaining("choose a free port")
        .hasMessageNotContaining("\n");
  }

  @Test
  void reportsUnusableCaptureDirectoryInOneLine(@TempDir Path directory) throws Exception {
    Path file = Files.createFile(directory.resolve("file"));
    assertThatThrownBy(() -> start(Optional.of(file)))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("cannot write captures to ")
        .hasMessageNotContaining("\n");
  }

  private SwitchServer start(Optional<Path> capture) throws IOException {
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    SwitchServer server = SwitchServer.start(any, TlsSettings.LOCAL_ONLY, capture);
    opened.add(server);
    return server;
  }

  /** Waits until the switch has heard the client's greeting, with which its capture starts. */
  private Cable attach(SwitchServer server) throws InterruptedException {
    int before = server.ports().size();
    Cable cable = new Cable(server.address(), TlsSettings.LOCAL_ONLY);
    opened.add(cable.port);
    assertThat(cable.port.awaitConnected(DEADLINE)).isTrue();
    Wait.until(() -> server.ports().stream().skip(before).anyMatch(port -> !port.silent()));
    return cable;
  }

  private static byte[] frame(MacAddress from, MacAddress to, int length) {
    byte[] payload = new byte[length - EthernetFrame.HEADER_BYTES];
    return new EthernetFrame(to, from, EthernetFrame.IPV4, payload).encode();
  }

  /** A client and the frames it received. */
  private static final class Cable {
    final BlockingQueue<byte[]> received = new LinkedBlockingQueue<>();
    final SwitchClient port;

    Cable(InetSocketAddress address, TlsSettings tls) {
      port = SwitchClient.connect(address, tls, received::add);
    }

    byte[] next() throws InterruptedException {
      byte[] frame = received.poll(DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
      assertThat(frame).as("a frame by the deadline").isNotNull();
      return frame;
    }
  }
}
