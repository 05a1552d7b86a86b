package vmft.net.tap;

import java.util.List;
import vmft.linux.Errno;
import vmft.net.address.IpAddress;

/** How this host is connected to the network of a machine's clients. */
public enum Attachment {
  PRESENT,
  /** The card has carrier, but the other hosts' greetings have ceased. */
  CUT_OFF,
  NO_CARRIER,
  MISSING;

  /**
   * Returns the attachment of a machine that has these addresses at a card of its host.
   *
   * @param runsElsewhere whether another host has a replica of it, and so is in that network
   */
  public static Attachment toNetworkOf(List<IpAddress> addresses, boolean runsElsewhere) {
    try {
      NetworkDevice card = new NetworkDevice(HostNetwork.routes().deviceFor(addresses));
      if (!card.isRunning()) {
        return NO_CARRIER;
      }
      return runsElsewhere && GreetingListener.isCutOff(card) ? CUT_OFF : PRESENT;
    } catch (IllegalArgumentException | Errno e) {
      return MISSING;
    }
  }

  public static Attachment toBridge(String name) {
    return NetworkDevice.isName(name) && new Bridge(new NetworkDevice(name)).exists()
        ? PRESENT
        : MISSING;
  }
}
