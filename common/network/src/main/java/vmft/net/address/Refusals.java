package vmft.net.address;

import vmft.packet.MacAddress;

/** What both commands and replicas say when a machine cannot use its address. */
public final class Refusals {
  /** Follows the name of a process. */
  public static final String LACKS_RIGHTS =
      "lacks CAP_NET_ADMIN and CAP_NET_RAW; run it as root or with the package's systemd unit, or use --publish";

  private Refusals() {}

  /** Returns the warning about a card whose joined frames do not reach the guest. */
  public static String joinsFrames(String card) {
    return "%s joins frames in a way that stalls uploads to an --address; as root on its host, run: ethtool -K %1$s lro off"
        .formatted(card);
  }

  public static String inUse(IpAddress address, MacAddress user) {
    return "%s is in use by the device %s; choose a free address that no DHCP server hands out"
        .formatted(address, user);
  }
}
