package vmft.run;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.core.MachineId;
import vmft.net.GatewayPort;
import vmft.net.host.HostStack;
import vmft.net.host.UdpSocket;
import vmft.net.netty.GatewayClient;
import vmft.net.netty.GatewayServer;
import vmft.net.netty.SwitchServer;
import vmft.tls.TlsSettings;

/**
 * The gateway and the only client of a {@link TakeoverRehearsal}. A backup neither receives nor
 * transmits frames, so its first clients would wait for cold code. It publishes no port.
 */
final class RehearsalNetwork implements AutoCloseable {
  private static final Duration RETRY = Duration.ofMillis(200);
  private static final int DISCARD_PORT = 9;

  private final MachineId machine;
  private final TlsSettings tls;
  private final GatewayServer gateway;
  private final InetSocketAddress address;
  private final HostStack client = new HostStack(GatewayPort.MAC, GatewayPort.GATEWAY);

  /**
   * @param host this host's address, at which connections use TLS as real ones do
   */
  RehearsalNetwork(MachineId machine, String host, TlsSettings tls) throws IOException {
    this.machine = machine;
    this.tls = tls;
    gateway = new GatewayServer(new HostAndPort(host, 0).toListenAddress(), tls);
    address = new HostAndPort(host, gateway.port()).toSocketAddress();
    SwitchServer ethernet = gateway.newSwitch();
    SwitchServer.LocalPort port = ethernet.attach("rehearsal", client::deliver);
    client.plugIn(frame -> {
      port.receive(frame);
      return true;
    });
    gateway.open(machine, ethernet, Optional::empty);
  }

  /** The cable of one replica. */
  GatewayClient connect(Consumer<byte[]> frames) {
    GatewayClient cable = new GatewayClient(machine, tls, frames);
    cable.use(Map.of("rehearsal", address));
    return cable;
  }

  /** Pings the guest until it has answered so often. Datagrams exercise the tables of flows. */
  void awaitAnswers(int count, Duration patience) throws IOException, InterruptedException {
    long end = System.nanoTime() + patience.toNanos();
    try (UdpSocket socket = client.open(0)) {
      for (int answers = 0; answers < count; ) {
        if (System.nanoTime() - end > 0) {
          throw new IOException(
              "the rehearsal's guest has answered %d of %d pings".formatted(answers, count));
        }
        if (socket.send(GatewayPort.GUEST, DISCARD_PORT, new byte[1], RETRY)
            && client.ping(GatewayPort.GUEST, RETRY).isPresent()) {
          answers++;
        }
      }
    }
  }

  @Override
  public void close() {
    gateway.close();
  }
}
