package vmft.host.records;

import java.util.List;
import vmft.packet.Contact;
import vmft.replica.Durability;

/**
 * What a replica reaches outside its machine.
 *
 * @param connected whether its network card has a working cable
 * @param gateways the hosts that should publish the machine's ports
 * @param diskFault why its disk does not serve the guest; null if it does
 * @param store null unless the machine is durable
 * @param addressWarning what may keep clients from the machine's own address; null if nothing does
 * @param volume null without one, and if its release has no checksums
 * @param contact how well its host reaches the network of its address or bridge; null without
 *     those, and if its release does not say
 * @param networkGap what keeps clients from the machine although it is connected; null if nothing
 * @param waitingClients those that a boot has held back, and that the guest has not taken yet
 */
public record Reach(
    boolean connected,
    List<Gateway> gateways,
    String diskFault,
    Durability.Report store,
    String addressWarning,
    VolumeReport volume,
    Contact contact,
    String networkGap,
    int waitingClients) {
  /**
   * @param fault why the host does not publish the ports for this replica; null if it does
   */
  public record Gateway(String host, String fault) {}

  public Reach {
    gateways = gateways == null ? List.of() : List.copyOf(gateways);
  }

  public Reach(
      boolean connected, List<Gateway> gateways, String diskFault, Durability.Report store) {
    this(connected, gateways, diskFault, store, null, null, null, null, 0);
  }

  /** Describes a replica without a store. */
  public Reach(boolean connected, List<Gateway> gateways, String diskFault) {
    this(connected, gateways, diskFault, null);
  }

  public Reach with(Durability.Report report) {
    return new Reach(
        connected,
        gateways,
        diskFault,
        report,
        addressWarning,
        volume,
        contact,
        networkGap,
        waitingClients);
  }

  /**
   * Returns {@link #contact}, or what {@link #connected} implies if that is unknown. It is never
   * null.
   */
  public Contact knownContact() {
    return connected && contact != null ? contact : Contact.of(connected);
  }

  /** The hosts through which clients reach this replica. */
  public List<String> serving() {
    return gateways.stream().filter(it -> it.fault() == null).map(Gateway::host).toList();
  }
}
