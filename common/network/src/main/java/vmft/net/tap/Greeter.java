package vmft.net.tap;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.net.address.IpAddress;
import vmft.net.address.Neighbours;

/**
 * Makes this host known in the networks of machines, also if it has none of their replicas. Two
 * replicas that do not hear each other can then ask it, and learn which of them is cut off. Not
 * thread-safe.
 */
public final class Greeter {
  private static final long MIN_INTERVAL_MILLIS = 3000;

  /**
   * The network of a machine.
   *
   * @param bridge empty if the machine shares the card whose network has its addresses
   */
  public record Network(Optional<String> bridge, List<IpAddress> addresses) {}

  private long greetedAt = AddressPort.now() - MIN_INTERVAL_MILLIS;

  /** Sends one frame to each network that this host is in, unless it has done so lately. */
  public void greet(List<Network> networks) {
    if (networks.isEmpty() || AddressPort.now() - greetedAt < MIN_INTERVAL_MILLIS) {
      return;
    }
    greetedAt = AddressPort.now();
    Set<IpAddress> used = new HashSet<>();
    for (Network network : networks) {
      try {
        String name =
            network.bridge.orElseGet(() -> HostNetwork.routes().deviceFor(network.addresses));
        if (NetworkDevice.isName(name)) {
          NetworkDevice card = new NetworkDevice(name);
          HostNetwork.subnetsOf(card, network.addresses).stream()
              .findFirst()
              .filter(it -> used.add(it.address()))
              .ifPresent(it -> send(card, Neighbours.greeting(card.macAddress(), it.address())));
        }
      } catch (IllegalArgumentException | Errno e) {
        // This host is outside that network, or lacks CAP_NET_RAW. It is then no witness.
      }
    }
  }

  private static void send(NetworkDevice card, byte[] frame) {
    int socket = Linux.packetSocket();
    try {
      Linux.bindToCard(socket, card.index(), /* etherType= */ (short) 0);
      Libc.WRITE.require(socket, frame, frame.length);
    } finally {
      Libc.CLOSE.require(socket);
    }
  }
}
