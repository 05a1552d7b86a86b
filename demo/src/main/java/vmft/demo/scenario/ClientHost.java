package vmft.demo.scenario;

import java.io.IOException;
import java.time.Duration;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.net.host.HostStack;
import vmft.net.netty.AttachedHost;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.tls.TlsSettings;

/** A host on a machine's switch, from which clients reach the guest. */
public record ClientHost(AttachedHost attached) implements ClientThreads.Connection {
  private static final long FIRST_MAC = 0x02_00_00_00_01_00L;
  private static final Duration ATTACH_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration BOOT_TIMEOUT = Duration.ofMinutes(2);

  /**
   * @param number the last part of its address in the guest's network
   * @throws IOException if there is no switch; the message is for the user
   */
  public static ClientHost attach(HostAndPort network, TlsSettings tls, int number)
      throws IOException, InterruptedException {
    MacAddress mac = new MacAddress(FIRST_MAC + number);
    Ipv4Address address = Ipv4Address.parse("10.0.2." + number);
    return new ClientHost(
        AttachedHost.attach(network.toSocketAddress(), tls, mac, address, ATTACH_TIMEOUT));
  }

  public HostStack stack() {
    return attached.stack();
  }

  /** Repeats a ping until the guest answers one in time. */
  public void awaitGuest(Duration retryAfter) throws InterruptedException {
    Await.until(
        () -> stack().ping(SwitchCapture.GUEST, retryAfter).isPresent(),
        BOOT_TIMEOUT,
        () -> "the guest did not answer a ping to " + SwitchCapture.GUEST);
  }

  @Override
  public void close() {
    attached.close();
  }
}
