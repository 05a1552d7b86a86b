package vmft.run;

import java.util.concurrent.ThreadLocalRandom;
import vmft.channel.HostAndPort;
import vmft.control.ThisHost;
import vmft.core.FreePorts;
import vmft.core.VmftException;
import vmft.tas.raft.ArbiterGroup;
import vmft.tls.Hosts;

/** The ports of a host that vmft chooses by itself. Operators open these ranges in firewalls. */
public final class Ports {
  private static final int FIRST_REPLICA = 7200;
  private static final int FIRST_SERVICE = 7500;
  private static final int GATEWAY = 7301;

  /** Replicas for each host. Each has up to two services: its console and its volume. */
  private static final int REPLICAS = 100;

  private Ports() {}

  /** The first free port for a replica. */
  public static HostAndPort firstForReplica(String host) {
    return free(host, FIRST_REPLICA, REPLICAS, 0);
  }

  /** Any free port, so that replicas that start at the same moment seldom choose the same one. */
  public static HostAndPort forReplica(String host) {
    return free(host, FIRST_REPLICA, REPLICAS, ThreadLocalRandom.current().nextInt(REPLICAS));
  }

  /** Returns any free port for a replica's console or volume. */
  public static HostAndPort forService(String host) {
    return free(
        host, FIRST_SERVICE, 2 * REPLICAS, ThreadLocalRandom.current().nextInt(2 * REPLICAS));
  }

  /** Hosts that share a computer have arbiter ports of their own, and take any port for this. */
  public static HostAndPort forGateway(Hosts hosts) {
    int arbiter =
        ArbiterGroup.of(hosts).member(hosts.self()).map(ArbiterGroup.Member::port).orElse(0);
    return new HostAndPort(ThisHost.address(hosts), arbiter == ArbiterGroup.PORT ? GATEWAY : 0);
  }

  /** Where new hosts show their token: 7302, or two above an arbiter port of its own. */
  public static HostAndPort forInvitations(Hosts hosts) {
    int arbiter =
        ArbiterGroup.of(hosts)
            .member(hosts.self())
            .map(ArbiterGroup.Member::port)
            .orElse(ArbiterGroup.PORT);
    return new HostAndPort(ThisHost.address(hosts), Math.min(arbiter + 2, 65_535));
  }

  /** Whether {@code vmft host} itself listens at this TCP port on one of the hosts. */
  public static boolean isOfHosts(int port, Hosts hosts) {
    return ArbiterGroup.of(hosts).members().stream()
        .anyMatch(it -> it.port() == port || (it.port() == ArbiterGroup.PORT && port == GATEWAY));
  }

  private static HostAndPort free(String host, int first, int count, int offset) {
    for (int i = 0; i < count; i++) {
      HostAndPort address = new HostAndPort(host, first + (offset + i) % count);
      if (FreePorts.isFree(address.toListenAddress())) {
        return address;
      }
    }
    throw VmftException.badInput(
        "no port from %d to %d is free at %s; check the address, or run fewer machines here",
        first, first + count - 1, host);
  }
}
