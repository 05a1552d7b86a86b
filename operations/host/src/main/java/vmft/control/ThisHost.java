package vmft.control;

import java.util.Optional;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;

/** This host's place in the list of hosts. */
public final class ThisHost {
  private ThisHost() {}

  /** Returns the list of hosts, or empty on a computer without one. */
  public static Optional<Hosts> list(TlsSettings tls) {
    return tls.hostsFolder().flatMap(Hosts::read);
  }

  /** The list, which must exist. */
  public static Hosts hosts(TlsSettings tls) {
    return list(tls)
        .orElseThrow(() ->
            VmftException.badInput(
                Program.named(
                    "there is no list of hosts%s; type ./vmft host init or join, or copy one here from ./vmft certs"),
                tls.inFolders()));
  }

  /** The address under which other hosts reach this one. */
  public static String address(Hosts hosts) {
    return hosts.members().stream()
        .filter(host -> host.name().equals(hosts.self()))
        .findFirst()
        .map(Host::host)
        .orElseThrow(() ->
            VmftException.badInput(
                Program.named(
                    "this host was removed from the list of hosts; to add it again: ./vmft host")));
  }
}
