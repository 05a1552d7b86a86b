package vmft.net.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.net.gateway.KernelGuest.PORT;
import static vmft.net.gateway.KernelGuest.PORT_A;
import static vmft.net.gateway.KernelGuest.PORT_B;

import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.net.BootHold;
import vmft.net.LoopbackPorts;
import vmft.net.Publication;
import vmft.net.Segment;
import vmft.packet.TcpSegment;
import vmft.testing.Wait;

/** Ordinary sockets on both sides of real gateways. */
@SuppressWarnings("AddressSelection") // all addresses are literal
@Timeout(300)
@Tag("slow")
class GatewayTest {
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private Path resolvConf;
  private KernelGuest network;
  private ServerSocket server;

  private record Ends(Socket guest, Socket peer) {}

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    resolvConf = folder.resolve("resolv.conf");
    network = new KernelGuest(resolvConf);
    server = network.inGuest(() -> new ServerSocket(PORT));
  }

  @AfterEach
  void stop() throws Exception {
    threads.shutdownNow();
    if (network != null) {
      network.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void streamsArriveWholeDespiteLostFramesAndATakeover(boolean openedByGuest) throws Exception {
    Ends ends = connect(openedByGuest);
    Random random = new Random(1);
    network.loses = frame -> random.nextInt(100) == 0;
    byte[] data = bytes(8 << 20);
    Future<?> up = sendAndClose(ends.peer, data);
    Future<?> down = sendAndClose(ends.guest, data);
    assertThat(ends.guest.getInputStream().readNBytes(1000)).isEqualTo(Arrays.copyOf(data, 1000));
    network.takeOver();
    assertThat(Arrays.mismatch(ends.peer.getInputStream().readAllBytes(), data)).isEqualTo(-1);
    assertThat(
            Arrays.mismatch(
                ends.guest.getInputStream().readAllBytes(),
                Arrays.copyOfRange(data, 1000, data.length)))
        .isEqualTo(-1);
    up.get();
    down.get();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void resetFollowsTheDataBeforeIt(boolean openedByGuest, boolean resetByGuest) throws Exception {
    for (int round = 0; round < 20; round++) {
      Ends ends = connect(openedByGuest);
      Socket sender = resetByGuest ? ends.guest : ends.peer;
      InputStream in = (resetByGuest ? ends.peer : ends.guest).getInputStream();
      sender.getOutputStream().write(bytes(100));
      reset(sender);
      assertThat(in.readNBytes(100)).isEqualTo(bytes(100));
      assertThatThrownBy(in::read).hasMessage("Connection reset");
    }
  }

  @Test
  void stoppedMachineResetsNewClientsAndKeepsOpenConnections() throws Exception {
    Ends open = connect(false);
    network.loses = frame -> true;
    network.uplinks.forEach(it -> it.setMachineStopped(true));

    Socket late = network.onHosts(() -> new Socket("127.0.0.1", PORT_B));
    late.setSoTimeout(KernelGuest.PATIENCE_MILLIS);
    assertThatThrownBy(late.getInputStream()::read).hasMessage("Connection reset");

    network.loses = frame -> false;
    assertWorks(open);
  }

  @Test
  void hostThatDoesNotReachTheMachineRefusesNewClientsUntilItDoesAgain() throws Exception {
    Ends open = connect(false);
    GatewayUplink b = network.uplinks.get(1);
    network.loses = frame -> true;
    long cutAt = System.nanoTime();

    Socket waiting = network.onHosts(() -> new Socket("127.0.0.1", PORT_B));
    assertThatThrownBy(waiting.getInputStream()::read).hasMessage("Connection reset");
    assertThat(Duration.ofNanos(System.nanoTime() - cutAt))
        .as("longer than a takeover")
        .isGreaterThan(Duration.ofSeconds(14));
    assertThatThrownBy(() -> connect(false)).isInstanceOf(ConnectException.class);
    Wait.until(() -> b.obstacle().isPresent());

    network.loses = frame -> false;
    Wait.until(() -> b.obstacle().isEmpty());
    assertWorks(open);
    assertWorks(connect(false));
  }

  @Test
  void otherPortsAreOpenAtOnceAndATakenOneIsRetried() throws Exception {
    Ends open = connect(false);
    GatewayUplink b = network.uplinks.get(1);
    Publication taken = Publication.parse("83:" + PORT);
    ServerSocket other = network.onHosts(() -> new ServerSocket(83));

    network.onHosts(() -> {
      b.publish(List.of(taken, Publication.parse("84:" + PORT)));
      return new Socket("127.0.0.1", 84);
    });

    assertThat(b.closed()).containsExactly(taken);
    assertThatThrownBy(() -> connect(false)).isInstanceOf(ConnectException.class);
    assertWorks(open);
    other.close();
    Wait.until(() -> b.closed().isEmpty());
    network.onHosts(() -> new Socket("127.0.0.1", 83)).close();
  }

  @Test
  void hostWithALongSilenceLimitOutwaitsItsTakeovers() {
    assertThat(GatewayUplink.Site.everyHost(Duration.ofMillis(500)).lossTimeout()).hasSeconds(20);
    assertThat(GatewayUplink.Site.everyHost(Duration.ofSeconds(60)).lossTimeout()).hasSeconds(120);
  }

  @Test
  void resetThatAnOutageHasLostIsRepeated() throws Exception {
    Ends ends = connect(false);
    CountDownLatch lost = new CountDownLatch(1);
    network.loses =
        frame -> {
          boolean first =
              lost.getCount() > 0
                  && Segment.parse(frame).filter(it -> it.has(TcpSegment.RST)).isPresent();
          if (first) {
            lost.countDown();
          }
          return first;
        };
    reset(ends.peer);
    lost.await();
    Ends busy = connect(false); // pushes the reset out of the frames that the switch hands over
    for (int i = 0; i < 300; i++) {
      assertWorks(busy);
    }
    network.takeOver();
    assertThatThrownBy(ends.guest.getInputStream()::read).hasMessage("Connection reset");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientMayUseOnePortTowardsTwoHosts(boolean takeoverBetween) throws Exception {
    Ends first = connectFrom("192.0.2.1", PORT_B);
    assertWorks(first);
    if (takeoverBetween) {
      network.takeOver();
      network.takeOver(); // the first has learnt the route from the frames that it was handed
    }
    assertWorks(connectFrom("192.0.2.1", PORT_A));
    assertWorks(first);
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.1, 192.0.2.1",
    "10.0.2.77, 10.0.2.77",
    "10.0.2.15, 240.0.2.15",
    "127.0.0.1, 10.0.2.2",
    "::1, 10.0.2.2",
    "fd00::1, 249.109.103.119"
  })
  void guestSeesItsClient(String client, String seen) throws Exception {
    Ends ends = connectFrom(client, PORT_B);
    assertThat(ends.guest.getRemoteSocketAddress()).isEqualTo(new InetSocketAddress(seen, 20_000));
    assertWorks(ends);
  }

  @Test
  void guestReachesOnlyTheNamedPortsOfItsHostsLoopback() throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    ServerSocket database = network.onHosts(() -> new ServerSocket(5432, 1, loopback));
    DatagramSocket metrics = network.onHosts(() -> new DatagramSocket(8125, loopback));
    InetSocketAddress ofMetrics = new InetSocketAddress("10.0.2.2", 8125);
    for (String others : List.of("none", "5431,5433-8125,5432/udp")) {
      network.uplinks.forEach(it -> it.allow(LoopbackPorts.parse(others)));
      assertThatThrownBy(() -> network.inGuest(() -> new Socket("10.0.2.2", 5432)))
          .hasMessage("Connection refused");
      DatagramSocket socket = network.inGuest(DatagramSocket::new);
      socket.connect(ofMetrics);
      socket.send(new DatagramPacket(new byte[1], 1));
      assertThatThrownBy(() -> receive(socket)).isInstanceOf(PortUnreachableException.class);
    }
    assertThat(network.notes)
        .satisfiesExactly(
            it -> assertThat(it).endsWith("To allow that, add --host-port 5432."),
            it -> assertThat(it).endsWith("To allow that, add --host-port 8125/udp."));
    network.notes.clear();

    network.uplinks.forEach(it -> it.allow(LoopbackPorts.parse("5432,8125/udp")));
    network.inGuest(() -> new Socket("10.0.2.2", 5432)).getOutputStream().write(42);
    try (Socket accepted = database.accept()) {
      assertThat(accepted.getInputStream().read()).isEqualTo(42);
    }
    assertEchoes(network.inGuest(DatagramSocket::new), ofMetrics, metrics, 100);
  }

  @Test
  void failuresReachTheOtherSide() throws Exception {
    network.uplinks.forEach(it -> it.allow(LoopbackPorts.ALL));
    assertThatThrownBy(() -> network.inGuest(() -> new Socket("10.0.2.2", 9)))
        .isInstanceOf(ConnectException.class)
        .hasMessage("Connection refused");
    assertThatThrownBy(() -> network.inGuest(() -> new Socket("192.0.2.9", 9)))
        .isInstanceOf(NoRouteToHostException.class);
    DatagramSocket socket = network.inGuest(DatagramSocket::new);
    socket.connect(new InetSocketAddress("10.0.2.2", 9));
    socket.send(new DatagramPacket(new byte[1], 1));
    assertThatThrownBy(() -> receive(socket)).isInstanceOf(PortUnreachableException.class);
    server.close();
    assertThatThrownBy(
            () -> network.onHosts(() -> new Socket("127.0.0.1", PORT_A)).getInputStream().read())
        .hasMessageStartingWith("Connection reset");
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.5", "fd00::1"})
  void datagramsOfEachSizeReturnFromTheChosenAddress(String host) throws Exception {
    DatagramSocket guest = network.inGuest(() -> new DatagramSocket(PORT));
    DatagramSocket client = network.onHosts(DatagramSocket::new);
    for (int size : new int[] {0, 1, 1472, 1473, 2952, 4000, 65_507}) {
      assertEchoes(client, new InetSocketAddress(host, PORT_B), guest, size);
    }
  }

  @Test
  void guestsOwnDatagramsAndPingsAreAnswered() throws Exception {
    DatagramSocket peer = network.onHosts(() -> new DatagramSocket(8125));
    assertEchoes(
        network.inGuest(DatagramSocket::new), new InetSocketAddress("10.0.2.77", 8125), peer, 9000);
    assertThat(network.answersPing("10.0.2.2")).isTrue();
    assertThat(network.answersPing("192.0.2.1")).isTrue();
  }

  @Test
  void answerAfterATakeoverLeavesOnlyThroughTheHostOfItsClient() throws Exception {
    DatagramSocket guest = network.inGuest(() -> new DatagramSocket(PORT));
    DatagramSocket client = network.onHosts(DatagramSocket::new);
    client.send(new DatagramPacket(new byte[1], 1, new InetSocketAddress("127.0.0.1", PORT_B)));
    DatagramPacket question = receive(guest);
    network.takeOver();
    network.takeOver();
    for (int size = 4000; size < 4010; size++) {
      guest.send(new DatagramPacket(bytes(size), size, question.getSocketAddress()));
      assertThat(receive(client))
          .extracting(DatagramPacket::getPort, DatagramPacket::getLength)
          .containsExactly(PORT_B, size);
    }
  }

  @Test
  void lookupsSkipNameServersThatAreDownAndUseSearchDomains() throws Exception {
    Files.writeString(
        resolvConf,
        "nameserver 127.0.0.2 # silent\nnameserver 127.0.0.3\nnameserver ::1\nsearch lan\n");
    network.onHosts(() -> new DatagramSocket(new InetSocketAddress("127.0.0.2", 53)));
    DatagramSocket live =
        network.onHosts(() -> new DatagramSocket(new InetSocketAddress("::1", 53)));
    DatagramSocket guest = network.inGuest(DatagramSocket::new);
    guest.send(
        new DatagramPacket(
            MessagesTest.QUERY, MessagesTest.QUERY.length, new InetSocketAddress("10.0.2.3", 53)));
    DatagramPacket query = receive(live);
    assertThat(dataOf(query)).asString(US_ASCII).contains("\2db\3lan\0");
    query.setData(MessagesTest.LONGER_ANSWER);
    live.send(query);
    assertThat(dataOf(receive(guest))).isEqualTo(MessagesTest.ANSWER);

    ServerSocket overTcp =
        network.onHosts(() -> new ServerSocket(53, 1, InetAddress.getByName("::1")));
    assertWorks(
        new Ends(
            network.inGuest(() -> new Socket("10.0.2.3", 53)), network.onHosts(overTcp::accept)));
  }

  @Test
  void gatewayRestartsWhenItsChildIsKilled() throws Exception {
    Ends before = connect(false);
    ProcessHandle.current()
        .children()
        .filter(it -> it.info().command().orElse("").contains("vmft-gateway"))
        .forEach(ProcessHandle::destroyForcibly);
    assertThatThrownBy(before.peer.getInputStream()::read).hasMessage("Connection reset");
    assertThatThrownBy(before.guest.getInputStream()::read).hasMessage("Connection reset");
    assertThat(network.notes.take())
        .startsWith("The gateway has failed: its child process has ended.");
    for (int running = 0; running < 2; ) {
      running += network.notes.take().equals("The gateway is running again.") ? 1 : 0;
    }
    assertWorks(connect(false));
  }

  @ParameterizedTest
  @CsvSource({
    "81:80, TCP port 81 of 127.0.0.1: it is already in use",
    "81:80/udp, UDP port 81 of 127.0.0.1: it is already in use",
    "192.0.2.9:80:80, TCP port 80 of 192.0.2.9: this host does not have that address"
  })
  void portThatCannotBeOpenedGetsOneLine(String port, String reason) {
    List<Publication> ports = List.of(Publication.parse(port));
    assertThatThrownBy(() ->
            network.onHosts(() ->
                new Gateway(
                    ports,
                    new LoopbackGuard(LoopbackPorts.NONE, note -> {}),
                    GatewayUplink.Site.everyHost(Duration.ZERO),
                    new NameServers(resolvConf),
                    frame -> {},
                    note -> {})))
        .hasMessageStartingWith("cannot publish " + reason)
        .hasMessageNotContaining("\n");
  }

  private Ends connect(boolean byGuest) throws Exception {
    if (byGuest) {
      ServerSocket outside = network.onHosts(() -> new ServerSocket(0));
      return new Ends(
          network.inGuest(() -> new Socket("10.0.2.77", outside.getLocalPort())),
          network.onHosts(outside::accept));
    }
    Socket client = network.onHosts(() -> new Socket("127.0.0.1", PORT_B));
    return new Ends(network.inGuest(server::accept), client);
  }

  private Ends connectFrom(String address, int port) throws Exception {
    Socket client =
        network.onHosts(() -> {
          Socket socket = new Socket();
          socket.setReuseAddress(true);
          socket.bind(new InetSocketAddress(address, 20_000));
          socket.connect(new InetSocketAddress(address, port));
          return socket;
        });
    return new Ends(network.inGuest(server::accept), client);
  }

  private static void assertWorks(Ends ends) throws IOException {
    ends.guest.getOutputStream().write(1);
    assertThat(ends.peer.getInputStream().read()).isEqualTo(1);
    ends.peer.getOutputStream().write(2);
    assertThat(ends.guest.getInputStream().read()).isEqualTo(2);
  }

  private static void assertEchoes(
      DatagramSocket client, InetSocketAddress address, DatagramSocket echo, int size)
      throws IOException {
    client.send(new DatagramPacket(bytes(size), size, address));
    echo.send(receive(echo));
    DatagramPacket answer = receive(client);
    assertThat(answer.getSocketAddress()).isEqualTo(address);
    assertThat(dataOf(answer)).isEqualTo(bytes(size));
  }

  private Future<?> sendAndClose(Socket socket, byte[] data) {
    return threads.submit(() -> {
      socket.getOutputStream().write(data);
      socket.shutdownOutput();
      return null;
    });
  }

  private static void reset(Socket socket) throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  private static DatagramPacket receive(DatagramSocket socket) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[1 << 16], 1 << 16);
    socket.receive(packet);
    return packet;
  }

  private static byte[] dataOf(DatagramPacket packet) {
    return Arrays.copyOf(packet.getData(), packet.getLength());
  }

  private static byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    new Random(count).nextBytes(bytes);
    return bytes;
  }

  @Test
  void clientWaitsUntilABootingGuestListensAndIsRefusedAfterTheLimit() throws Exception {
    AtomicLong now = new AtomicLong();
    AtomicLong dropped = new AtomicLong();
    BootHold hold = new BootHold(now::get);
    network.loses = frame -> hold.drops(frame) && dropped.incrementAndGet() > 0;
    server.close();
    hold.begin();

    Socket early = network.onHosts(() -> new Socket("127.0.0.1", PORT_B));
    Wait.until(() -> dropped.get() > 0);
    server = network.inGuest(() -> new ServerSocket(PORT));
    assertWorks(new Ends(server.accept(), early));

    server.close();
    now.addAndGet(BootHold.LIMIT.toNanos());
    Socket late = network.onHosts(() -> new Socket("127.0.0.1", PORT_B));
    assertThatThrownBy(late.getInputStream()::read).hasMessage("Connection reset");
  }
}
