package vmft.net.passt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;
import vmft.core.Term;
import vmft.net.GatewayPort;
import vmft.net.Publication;
import vmft.net.host.HostStack;
import vmft.net.host.UdpSocket;
import vmft.net.netty.SwitchClient;
import vmft.net.netty.SwitchServer;
import vmft.packet.MacAddress;
import vmft.tls.TlsSettings;

/** Runs the real passt. Hosts on the switch play the guest. */
@Timeout(300)
class PasstUplinkTest {
  private static final Duration DEADLINE = Duration.ofSeconds(20);
  private static final Duration ASK_AGAIN_AFTER = Duration.ofMillis(200);
  private static final int GUEST_PORT = 7000;
  private static final MacAddress GUEST = MacAddress.parse("52:54:00:12:34:56");

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final BlockingQueue<String> notes = new LinkedBlockingQueue<>();
  private SwitchServer server;
  private byte questions;

  @BeforeEach
  void startSwitch() throws Exception {
    server = opens(SwitchServer.start(local(0), TlsSettings.LOCAL_ONLY, Optional.empty()));
  }

  @AfterEach
  void closeAll() throws Exception {
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
  }

  @Test
  void publishedPortSurvivesTakeoverAndPasstRestart() throws Exception {
    int port = FreePorts.next();
    PasstUplink uplink = start(port);
    Replica primary = new Replica("primary", 1);
    try (DatagramSocket client = new DatagramSocket(local(0))) {
      client.connect(local(port));
      assertThat(ask(client)).isEqualTo("primary");

      primary.port.close();
      new Replica("backup", 2);
      assertThat(ask(client)).isEqualTo("backup");

      uplink.passt().close();
      assertThat(notes.poll(20, TimeUnit.SECONDS))
          .startsWith("passt exited with code ")
          .endsWith("; its connections are lost. Restarting it.");
      assertThat(notes.poll(20, TimeUnit.SECONDS)).isEqualTo("passt is running again.");
    }
    try (DatagramSocket client = new DatagramSocket(local(0))) {
      client.connect(local(port));
      assertThat(ask(client)).isEqualTo("backup");
    }
  }

  @Test
  void passtExitsWithItsConnection() throws Exception {
    PasstUplink uplink = start(FreePorts.next());
    server.close();
    assertThat(uplink.passt().awaitExit()).isNotNegative();
  }

  @Test
  void reportsPortInUseInOneLine() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Publication publication = Publication.parse(taken.getLocalPort() + ":80");
      assertThatThrownBy(() -> PasstUplink.start(passt(), List.of(publication), server, notes::add))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("Cannot start passt: ")
          .hasMessageContaining("Check that each published port is free")
          .hasMessageNotContaining("\n");
    }
  }

  @Test
  void reportsWhyPasstCannotStart(@TempDir Path folder) throws Exception {
    Path broken = folder.resolve("passt");
    Files.writeString(broken, "#!/bin/sh\necho no luck today\nexit 7\n");
    Files.setPosixFilePermissions(broken, PosixFilePermissions.fromString("rwxr-xr-x"));
    assertThatThrownBy(() -> PasstUplink.start(broken, List.of(), server, notes::add))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("no luck today");
  }

  private PasstUplink start(int port) throws Exception {
    Publication publication = Publication.parse(port + ":" + GUEST_PORT + "/udp");
    return opens(PasstUplink.start(passt(), List.of(publication), server, notes::add));
  }

  private static Path passt() {
    Optional<Path> program = PasstUplink.find();
    assumeThat(program).as("passt is installed").isPresent();
    return program.orElseThrow();
  }

  /** Sends a numbered question until its answer arrives, and ignores late answers to others. */
  private String ask(DatagramSocket client) throws IOException {
    byte[] question = {++questions};
    client.setSoTimeout((int) ASK_AGAIN_AFTER.toMillis());
    long giveUpAt = System.nanoTime() + DEADLINE.toNanos();
    while (System.nanoTime() < giveUpAt) {
      client.send(new DatagramPacket(question, 1));
      DatagramPacket answer = new DatagramPacket(new byte[100], 100);
      try {
        do {
          client.receive(answer);
        } while (answer.getData()[0] != question[0]);
        return new String(answer.getData(), 1, answer.getLength() - 1, UTF_8);
      } catch (SocketTimeoutException | PortUnreachableException e) {
        // ask again
      }
    }
    throw new AssertionError("no answer within " + DEADLINE);
  }

  private static InetSocketAddress local(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  private <T extends AutoCloseable> T opens(T resource) {
    opened.add(resource);
    return resource;
  }

  /** A host with the guest's address that answers questions with its name. */
  private final class Replica {
    final SwitchClient port;

    Replica(String name, long term) throws Exception {
      HostStack stack = new HostStack(GUEST, GatewayPort.GUEST);
      port = opens(SwitchClient.connect(server.address(), TlsSettings.LOCAL_ONLY, stack::deliver));
      stack.plugIn(port);
      assertThat(port.awaitConnected(DEADLINE)).isTrue();
      port.showTerm(new Term("machine", term));
      stack.announce();
      UdpSocket socket = stack.open(GUEST_PORT);
      Thread answers = new Thread(() -> answer(socket, name), name);
      answers.setDaemon(true);
      answers.start();
    }

    private void answer(UdpSocket socket, String name) {
      try (socket) {
        while (true) {
          var request = socket.receive(Duration.ofDays(1)).orElseThrow();
          byte[] answer = ("?" + name).getBytes(UTF_8);
          answer[0] = request.payload()[0];
          socket.send(request.from(), request.port(), answer, DEADLINE);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
