package vmft.net.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.net.Flow;
import vmft.net.GatewayPort;
import vmft.net.Publication;
import vmft.net.address.ResolverFile;

/** The name servers and search domains of the host, as its {@code resolv.conf} has them now. */
final class NameServers {
  private static final int PORT = 53;

  /**
   * The timeout after which the next server is asked. A guest waits 5 s, and a host has up to three
   * servers.
   */
  static final long PATIENCE_MILLIS = 1_000;

  private static final long REREAD_MILLIS = 1_000;

  /** The time for which a server that has failed is asked last. */
  private static final long PENALTY_MILLIS = 30_000;

  private final Path file;
  private final Map<InetSocketAddress, Long> failedMillis = new HashMap<>();
  private List<InetSocketAddress> addresses = List.of();
  private List<String> domains = List.of();
  private long readMillis;

  NameServers(Path file) {
    this.file = file;
  }

  static boolean isAskedBy(Flow flow) {
    return flow.peer().equals(GatewayPort.NAMESERVER) && flow.peerPort() == PORT;
  }

  /** Returns the servers in the order in which to ask them; never empty. */
  List<InetSocketAddress> addresses() {
    refresh();
    failedMillis.values().removeIf(then -> Poller.nowMillis() - then > PENALTY_MILLIS);
    return addresses.stream().sorted(Comparator.comparing(failedMillis::containsKey)).toList();
  }

  List<String> searchDomains() {
    refresh();
    return domains;
  }

  void onFailure(InetSocketAddress server) {
    failedMillis.put(server, Poller.nowMillis());
  }

  void onAnswer(InetSocketAddress server) {
    failedMillis.remove(server);
  }

  private void refresh() {
    if (!addresses.isEmpty() && Poller.nowMillis() - readMillis < REREAD_MILLIS) {
      return;
    }
    readMillis = Poller.nowMillis();
    ResolverFile settings = ResolverFile.parse(lines());
    domains = settings.searchDomains();
    List<InetSocketAddress> listed =
        settings.nameServers().stream()
            .flatMap(it -> Publication.addressOf(it).stream())
            .map(it -> new InetSocketAddress(it, PORT))
            .toList();
    // Without any, the C library asks this host.
    addresses =
        listed.isEmpty()
            ? List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), PORT))
            : listed;
  }

  private List<String> lines() {
    try {
      return Files.readAllLines(file, ISO_8859_1);
    } catch (IOException e) {
      return List.of();
    }
  }
}
