package vmft.net;

import java.util.Optional;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;

/**
 * Learns a machine's addresses from the frames it sends, so that its new replica can announce them
 * after a takeover. The last address seen counts. Confined to one thread.
 */
public final class AddressObserver {
  private MacAddress mac;
  private Ipv4Address address = Ipv4Address.ANY;

  /** Takes a frame that the machine sent. */
  public void observe(byte[] bytes) {
    EthernetFrame.parse(bytes)
        .ifPresent(frame -> {
          switch (frame.etherType()) {
            case EthernetFrame.ARP ->
                ArpPacket.parse(frame.payload())
                    .ifPresent(arp -> learn(arp.senderMac(), arp.sender()));
            case EthernetFrame.IPV4 ->
                Ipv4Packet.parse(frame.payload())
                    .ifPresent(packet -> learn(frame.source(), packet.source()));
            default -> learn(frame.source(), Ipv4Address.ANY);
          }
        });
  }

  /** Sets the address to announce until the machine sends a frame. */
  public void assume(MacAddress configured) {
    learn(configured, Ipv4Address.ANY);
  }

  private void learn(MacAddress source, Ipv4Address sender) {
    if (!sender.equals(Ipv4Address.ANY) || address.equals(Ipv4Address.ANY)) {
      mac = source;
      address = sender;
    }
  }

  /**
   * A gratuitous ARP for the machine; empty if it has not sent anything yet. Without an IPv4
   * address it only shows switches the way to the machine, which is all that IPv6 needs.
   */
  public Optional<byte[]> announcement() {
    return mac == null ? Optional.empty() : Optional.of(ArpPacket.gratuitous(mac, address));
  }
}
