package vmft.cli;

import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;

/** The machine's connection to the network. */
final class NetworkOptions {
  @Option(
      names = "--switch",
      paramLabel = "HOST:PORT",
      description = "Connect the guest's network card to the vmft switch at this address.")
  private HostAndPort switchAddress;

  @Option(
      names = "--bridge",
      paramLabel = "NAME",
      description =
          "Connect the guest's network card to this bridge of the host, such as br0, instead of a"
              + " switch. Needs root, or an interface created for this user.")
  private String bridge;

  /** Null if there is none. */
  HostAndPort switchAddress() {
    return switchAddress;
  }

  /** Null if there is none. */
  String bridge() {
    return bridge;
  }
}
