package vmft.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import vmft.core.VmftException;

/**
 * The network namespaces of {@code tools/lab}. If that script has started this process, the process
 * runs on the host {@link #WITNESS}.
 */
public final class Lab {
  public static final String WITNESS = "witness";
  public static final String BRIDGE = "br0";
  public static final String ADDRESS_OF_A = "10.77.0.1";

  /** Free in the lab's network. */
  public static final String GUEST_ADDRESS = "10.77.0.50";

  /** The options of {@code up} that give a machine this address. */
  public static final List<String> ON_BRIDGE =
      List.of("--bridge=" + BRIDGE, "--address=" + GUEST_ADDRESS + "/24");

  private static final String SCRIPT = System.getenv("VMFT_LAB");

  private Lab() {}

  public static boolean isPresent() {
    return SCRIPT != null;
  }

  /**
   * Refuses a command that was typed outside a lab.
   *
   * @param usage the arguments of {@code tools/lab up} that run the command
   */
  public static void require(String usage) {
    if (!isPresent()) {
      throw VmftException.badInput("this needs the hosts of a lab; type: tools/lab up " + usage);
    }
  }

  /** Whether its links can only be cut in both directions. */
  public static boolean isFast() {
    return !Files.exists(Path.of("/run", WITNESS + ".cable"));
  }

  /** Replaces the name servers of all hosts. */
  public static void useNameServers(List<String> addresses) throws IOException {
    Files.write(
        Path.of("/run/resolv.conf"), addresses.stream().map(it -> "nameserver " + it).toList());
  }

  /** The words that run a command on a host. */
  public static List<String> on(String host) {
    return List.of(SCRIPT, "on", host);
  }

  /** Runs a command of the script, such as {@code cut a}. */
  public static void run(String... command) throws IOException, InterruptedException {
    Programs.output(new ProcessBuilder(Programs.concat(List.of(SCRIPT), command)));
  }

  /** Freezes hosts at the same moment, as far as their processes can tell. */
  public static void freeze(Collection<String> hosts) throws IOException, InterruptedException {
    String all =
        "for host in %s; do \"$0\" freeze $host & done; wait".formatted(String.join(" ", hosts));
    Programs.run("sh", "-c", all, SCRIPT);
  }

  /**
   * Puts a host's card into {@link #BRIDGE}. A second bridge lies between them, because the card
   * may be a TAP interface, which a replica would take for another machine's port. The Ethernet
   * address stays the same after a power cut, as that of a real card does.
   */
  public static void addBridge(String host) throws IOException, InterruptedException {
    String script =
        """
        set -e
        address=$(ip -brief -4 address show eth0 | awk '{ print $3 }')
        ip address flush dev eth0
        ip link add $0 address 02:00:00:77:00:0$1 type bridge
        ip link add lab up type bridge
        ip link add cable up master $0 type veth peer name plug
        ip link set plug master lab up
        ip link set eth0 master lab
        ip address add "$address" dev $0
        ip link set $0 up
        ip route add default dev $0
        """;
    run("on", host, "sh", "-c", script, BRIDGE, host);
  }

  /**
   * Gives a host {@link #BRIDGE} on a second cable. Its first card and its address stay as they
   * are.
   */
  public static void addBridgeWithOwnCable(String host) throws IOException, InterruptedException {
    String script =
        """
        ip link add $0 arp off up type bridge
        ip link add eth1 up master $0 type veth peer name $1-eth1 netns lab
        ip -n lab link set dev $1-eth1 master lan up
        """;
    run("on", host, "sh", "-ec", script, BRIDGE, host);
  }
}
