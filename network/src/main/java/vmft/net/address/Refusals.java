package vmft.net.address;

import vmft.packet.MacAddress;

/** What both {@code vmft up} and a replica say when a machine cannot have its address. */
public final class Refusals {
  /** Follows the name of a process. */
  public static final String LACKS_RIGHTS =
      "lacks CAP_NET_ADMIN and CAP_NET_RAW; run it as root or with the package's systemd unit, or use --publish";

  private Refusals() {}

  public static String inUse(IpAddress address, MacAddress user) {
    return "%s is in use by the device %s; choose a free address that no DHCP server hands out"
        .formatted(address, user);
  }
}
