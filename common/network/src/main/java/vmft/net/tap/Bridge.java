package vmft.net.tap;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import vmft.linux.Errno;
import vmft.linux.Native;
import vmft.packet.MacAddress;

/** A bridge of this host. Methods throw {@link Errno} like {@link NetworkDevice}. */
record Bridge(NetworkDevice device) {
  private static final int MAX_PORTS = 1024;

  private static final long BRCTL_GET_PORT_LIST = 7;
  private static final long BRCTL_GET_PORT_INFO = 13;
  private static final int PORT_INFO_BYTES = 48;
  private static final int STATE_OFFSET = 28;
  private static final byte FORWARDING = 3;

  /**
   * A port of the bridge.
   *
   * @param forwards not without carrier, and not while the spanning tree protocol blocks it
   */
  record Port(NetworkDevice device, boolean forwards) {}

  boolean exists() {
    return device.driver().equals("bridge");
  }

  String name() {
    return device.name();
  }

  void add(NetworkDevice port) {
    device.prepare(port);
    NetworkDevice.ask(Linux.SIOCBRADDIF, NetworkDevice.request(name(), port.index()));
  }

  List<Port> ports() {
    List<Port> ports = new ArrayList<>();
    ByteBuffer indices = Native.allocate(MAX_PORTS * Integer.BYTES);
    ByteBuffer info = Native.allocate(PORT_INFO_BYTES);
    ask(BRCTL_GET_PORT_LIST, indices, MAX_PORTS);
    for (int number = 1; number < MAX_PORTS; number++) {
      int index = indices.getInt(number * Integer.BYTES);
      if (index != 0) {
        ask(BRCTL_GET_PORT_INFO, info, number);
        ports.add(new Port(NetworkDevice.withIndex(index), info.get(STATE_OFFSET) == FORWARDING));
      }
    }
    return ports;
  }

  /** The guests and containers of this host that are connected to the bridge. */
  Set<MacAddress> devicesInside() {
    List<Port> ports = ports();
    List<Port> uplinks = uplinks(ports);
    Set<Integer> inner =
        ports.stream()
            .filter(it -> !uplinks.isEmpty() && !uplinks.contains(it))
            .map(it -> it.device.index())
            .collect(Collectors.toSet());
    return inner.isEmpty() ? Set.of() : HostNetwork.devicesAt(inner);
  }

  private void ask(long question, ByteBuffer answer, long argument) {
    ByteBuffer arguments = Native.allocate(4 * Long.BYTES);
    arguments.putLong(question).putLong(Native.addressOf(answer)).putLong(argument);
    device.askWith(Linux.SIOCDEVPRIVATE, arguments);
  }

  /**
   * The ports that lead out of this host. Virtual cables lead to containers if there are others.
   */
  static List<Port> uplinks(List<Port> ports) {
    List<Port> cables = without("tun", ports);
    List<Port> real = without("veth", cables);
    return real.isEmpty() ? cables : real;
  }

  private static List<Port> without(String driver, List<Port> ports) {
    return ports.stream().filter(port -> !port.device.driver().equals(driver)).toList();
  }
}
