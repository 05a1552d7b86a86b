package vmft.net;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;

/**
 * Tells when passt has read the frames sent so far. passt handles the segments that it reads
 * together as one batch, so some must not be followed by others too soon.
 *
 * <p>The barrier is an ARP request. Its sender's hardware address is a number, which passt returns.
 */
final class PasstBarrier {
  /** Locally administered, and unicast. The numbers take the other 40 bits. */
  private static final long FIRST_ADDRESS = 0x7600_0000_0000L;

  private record Waiter(long address, Runnable action) {}

  /** At most one for each handshake and tick that passt has not read yet. */
  private final Deque<Waiter> waiters = new ArrayDeque<>();

  private final Consumer<ArpPacket> toPasst;
  private long nextAddress = FIRST_ADDRESS;

  PasstBarrier(Consumer<ArpPacket> toPasst) {
    this.toPasst = toPasst;
  }

  void afterRead(Runnable action) {
    waiters.add(new Waiter(nextAddress, action));
    ask();
  }

  /** passt drops its answers while the switch reads too slowly. */
  void askAgain() {
    if (!waiters.isEmpty()) {
      ask();
    }
  }

  private void ask() {
    MacAddress number = new MacAddress(nextAddress++);
    toPasst.accept(ArpPacket.request(number, GatewayPort.GUEST, GatewayPort.GATEWAY));
  }

  /** Whether the frame from passt answers a barrier. If so, this runs the actions that waited. */
  boolean takes(byte[] frame) {
    Optional<Long> answered =
        EthernetFrame.parse(frame)
            .filter(ethernet -> ethernet.etherType() == EthernetFrame.ARP)
            .flatMap(ethernet -> ArpPacket.parse(ethernet.payload()))
            .map(arp -> arp.targetMac().bits())
            .filter(address -> address >= FIRST_ADDRESS && address < nextAddress);
    while (answered.isPresent() && !waiters.isEmpty() && waiters.peek().address <= answered.get()) {
      waiters.remove().action.run();
    }
    return answered.isPresent();
  }
}
