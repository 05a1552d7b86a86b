package vmft.soak.connections;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;

/** What the suite adds to the lab's network: addresses of clients, name servers and bridges. */
final class Site implements Closeable {
  /** The witness, where this process runs. It is also the router of hosts and guests. */
  static final String CLIENT = "10.77.0.3";

  /** A client's address within the network that a guest with published ports takes for its own. */
  static final String CLOUD_CLIENT = "10.0.2.77";

  static final int CLOSED_PORT = 9;
  static final List<String> NAME_SERVERS = List.of("10.77.0.31", "10.77.0.32");

  private final List<NameServer> nameServers = new ArrayList<>();

  Site() throws IOException, InterruptedException {
    addAddress(CLOUD_CLIENT);
    for (String address : NAME_SERVERS) {
      addAddress(address);
      nameServers.add(new NameServer(address, nameServers.isEmpty()));
    }
    Lab.useNameServers(NAME_SERVERS);
    for (String host : HostGroup.NAMES) {
      Lab.run("on", host, "ip", "route", "replace", "default", "via", CLIENT);
      Lab.addBridgeWithOwnCable(host);
    }
  }

  private static void addAddress(String address) throws IOException, InterruptedException {
    Programs.run("ip", "address", "replace", address + "/32", "dev", "eth0");
  }

  @Override
  public void close() throws IOException {
    for (NameServer server : nameServers) {
      server.close();
    }
  }
}
