package vmft.net.tap;

import com.sun.jna.LastErrorException;
import java.util.List;
import vmft.net.address.IpAddress;

/** How this host is connected to the network of a machine's clients. It needs no rights. */
public enum Attachment {
  PRESENT,
  NO_CARRIER,
  MISSING;

  /** For a machine that has these addresses at a card of its host. */
  public static Attachment toNetworkOf(List<IpAddress> addresses) {
    try {
      String card = HostNetwork.routes().deviceFor(addresses);
      return new NetworkDevice(card).isRunning() ? PRESENT : NO_CARRIER;
    } catch (IllegalArgumentException | LastErrorException e) {
      return MISSING;
    }
  }

  public static Attachment toBridge(String name) {
    return NetworkDevice.isName(name) && new Bridge(new NetworkDevice(name)).exists()
        ? PRESENT
        : MISSING;
  }
}
