package vmft.net;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeSet;
import vmft.core.Term;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;

/**
 * The forwarding decisions of a learning Ethernet switch. It learns from every source address, so
 * any frame from a new port, such as a gratuitous ARP, moves the address there at once. Frames to
 * unknown addresses are flooded. Replicas show their {@linkplain Term terms}; the switch ignores a
 * replica that a newer one has replaced.
 *
 * <p>Confined to one thread; times are milliseconds of a monotonic clock.
 */
public final class SwitchCore {
  private static final long ADDRESS_LIFETIME_MILLIS = 300_000; // the default of Linux bridges
  private static final int MAX_ADDRESSES = 4096;

  private final MacTable table = new MacTable(MAX_ADDRESSES, ADDRESS_LIFETIME_MILLIS);
  private final TreeSet<Integer> ports = new TreeSet<>();
  private final Fence fence = new Fence();

  public void attach(int port) {
    ports.add(port);
  }

  /** Removes the port and the addresses behind it. */
  public void detach(int port) {
    ports.remove(port);
    table.forget(port);
    fence.detach(port);
  }

  /** Whether frames from this port are dropped because a newer primary has replaced it. */
  public boolean isFenced(int port) {
    return !fence.admits(port);
  }

  /**
   * Handles a replica's term, which fences all replicas of the machine with earlier ones.
   *
   * @return frames to deliver to the port now, newest first: after a takeover, those recently sent
   *     to the machine
   */
  public List<byte[]> show(int port, Term term, long nowMillis) {
    List<byte[]> missed = fence.show(port, term, nowMillis);
    ports.stream().filter(this::isFenced).forEach(table::forget);
    return missed;
  }

  /**
   * Learns from a frame and decides where it goes. Frames from a fenced port go nowhere.
   *
   * @param frame a valid frame, see {@link EthernetFrame#isFrame}
   * @return the ports to send it to, in ascending order, never {@code port} itself
   */
  public List<Integer> forward(int port, byte[] frame, long nowMillis) {
    if (isFenced(port)) {
      return List.of();
    }
    MacAddress source = EthernetFrame.sourceOf(frame);
    if (!source.isMulticast()) {
      table.learn(source, port, nowMillis);
      fence.sentFrom(port, source, nowMillis);
    }
    MacAddress destination = EthernetFrame.destinationOf(frame);
    fence.sentTo(destination, frame, nowMillis);
    OptionalInt known =
        destination.isMulticast() ? OptionalInt.empty() : table.portOf(destination, nowMillis);
    if (known.isPresent()) {
      return known.getAsInt() == port ? List.of() : List.of(known.getAsInt());
    }
    return ports.stream().filter(out -> out != port).toList();
  }

  /** The port behind which each address was last seen. */
  static final class MacTable {
    private final long lifetimeMillis;

    /** Least recently seen first. */
    private final Map<MacAddress, Sighting> sightings;

    private record Sighting(int port, long atMillis) {}

    /**
     * @param capacity bounds memory when a host floods the switch with made-up addresses
     */
    MacTable(int capacity, long lifetimeMillis) {
      this.sightings = LruTable.byInsertion(capacity);
      this.lifetimeMillis = lifetimeMillis;
    }

    void learn(MacAddress address, int port, long nowMillis) {
      sightings.remove(address);
      sightings.put(address, new Sighting(port, nowMillis));
    }

    OptionalInt portOf(MacAddress address, long nowMillis) {
      Sighting sighting = sightings.get(address);
      return sighting == null || nowMillis - sighting.atMillis >= lifetimeMillis
          ? OptionalInt.empty()
          : OptionalInt.of(sighting.port);
    }

    void forget(int port) {
      sightings.values().removeIf(sighting -> sighting.port == port);
    }

    int size() {
      return sightings.size();
    }
  }
}
