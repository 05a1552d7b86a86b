package vmft.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OwnerTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final int NOBODY = 65_534;

  private Process peer;

  @AfterEach
  void endPeer() {
    if (peer != null) {
      peer.destroy();
    }
  }

  /** Runs Python as a user, and returns the number that it prints. Its sockets stay open. */
  private int runAs(int user, String code) throws IOException {
    assumeThat(SocketTable.OWN_USER).as("only root can act as others").isZero();
    String program = "import os; from socket import *; os.seteuid(%d); %s; input()";
    peer = new ProcessBuilder("python3", "-uc", program.formatted(user, code)).start();
    return Integer.parseInt(peer.inputReader().readLine());
  }

  @ParameterizedTest
  @CsvSource({"0, true", "65534, false"})
  void serverKnowsWhoseClientItIs(int user, boolean isOwn) throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
      var _ =
          runAs(
              user,
              "s = socket(); s.connect(('127.0.0.1', %d)); print(0)"
                  .formatted(server.getLocalPort()));
      try (Socket accepted = server.accept()) {
        assertThat(Owner.hasOpened(accepted)).isEqualTo(isOwn);
      }
    }
  }

  /** Linux names root as the owner of what remains of a closed socket. */
  @Test
  void strangerWhoSendsAndLeavesAtOnceIsNotTakenForRoot() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
      var _ =
          runAs(
              NOBODY,
              "s = socket(); s.connect(('127.0.0.1', %d)); s.send(b'x'); s.close(); print(0)"
                  .formatted(server.getLocalPort()));
      try (Socket accepted = server.accept()) {
        assertThat(Owner.hasOpened(accepted)).isFalse();
        assertThat(accepted.getInputStream().readAllBytes()).hasSize(1);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"0, true", "65534, false"})
  void receiverKnowsWhoseDatagramItIs(int user, boolean isOwn) throws IOException {
    try (DatagramSocket socket = new DatagramSocket(0, LOOPBACK)) {
      var _ =
          runAs(
              user,
              "s = socket(type=SOCK_DGRAM); print(s.sendto(b'x', ('127.0.0.1', %d)))"
                  .formatted(socket.getLocalPort()));
      DatagramPacket packet = new DatagramPacket(new byte[1], 1);
      socket.receive(packet);
      assertThat(
              Owner.hasSent(
                  (InetSocketAddress) packet.getSocketAddress(),
                  (InetSocketAddress) socket.getLocalSocketAddress()))
          .isEqualTo(isOwn);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"pass", "c = s.accept()"})
  void clientRefusesAStrangersServer(String next) throws IOException {
    int port =
        runAs(NOBODY, "s = create_server(('127.0.0.1', 0)); print(s.getsockname()[1]); " + next);
    InetSocketAddress server = new InetSocketAddress(LOOPBACK, port);
    EventLoopGroup thread = Sockets.thread("test");
    try {
      ChannelFuture attempt =
          Sockets.client(thread, Duration.ofMinutes(1), TlsSettings.LOCAL_ONLY.connecting(server))
              .connect(server);
      assertThatThrownBy(attempt::sync)
          .hasMessage("that port belongs to another user of this computer, user id 65534");
    } finally {
      Sockets.stop(thread);
    }
  }

  @Test
  void ownConnectionPassesBeforeAndAfterItIsAccepted() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
        Socket client = new Socket(LOOPBACK, server.getLocalPort())) {
      Owner.requireServer(client.getRemoteSocketAddress(), client.getLocalSocketAddress());
      try (Socket accepted = server.accept()) {
        Owner.requireServer(client.getRemoteSocketAddress(), client.getLocalSocketAddress());
        assertThat(Owner.hasOpened(accepted)).isTrue();
      }
    }
  }
}
