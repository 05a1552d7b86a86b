package vmft.cli;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.net.LoopbackPorts;
import vmft.net.PortRange;
import vmft.net.Publication;
import vmft.net.gateway.GatewayUplink;
import vmft.net.netty.SwitchServer;
import vmft.net.tap.TapUplink;
import vmft.tls.TlsSettings;

/** What connects a switch with the world. */
final class UplinkOptions {
  @Option(
      names = "--nat",
      description =
          "Connect the guest to this host's network through a gateway, without root. The guest is"
              + " 10.0.2.15, its gateway 10.0.2.2, its name server 10.0.2.3.")
  private boolean nat;

  @Option(
      names = "--publish",
      paramLabel = "[HOST:]PORT:GUESTPORT[/udp]",
      converter = UpOptions.PublicationConverter.class,
      description =
          "Forward a port or a range of this host to the guest; implies --nat. Repeatable. HOST defaults to"
              + " 127.0.0.1.")
  private List<String> ports = List.of();

  @Mixin private HostPortOption hostPorts;

  @Option(
      names = "--tap",
      paramLabel = "NAME",
      description =
          "Connect this TAP interface of the host; create it if it does not exist. Needs root, or"
              + " an interface created for this user.")
  private String tap;

  /** Publishes a guest's own ports, unless options name some. */
  UplinkOptions orPorts(List<String> own) {
    UplinkOptions next = new UplinkOptions();
    next.nat = nat;
    next.ports = ports.isEmpty() ? own : ports;
    next.hostPorts = hostPorts;
    next.tap = tap;
    return next;
  }

  private List<Publication> publications() {
    return ports.stream()
        .flatMap(it -> PortRange.expand(it).stream())
        .map(Publication::parse)
        .toList();
  }

  /** Whether any option is given. */
  boolean any() {
    return usesGateway() || tap != null;
  }

  private boolean usesGateway() {
    return nat || !ports.isEmpty() || hostPorts.given().isPresent();
  }

  /**
   * Starts a switch and connects it as the options say.
   *
   * @param capture folder for recorded frames, if they are wanted
   * @param notes receives one line when an uplink fails or recovers, on another thread
   * @throws IOException with a message for the user
   */
  ConnectedSwitch start(
      InetSocketAddress address, TlsSettings tls, Optional<Path> capture, Consumer<String> notes)
      throws IOException {
    SwitchServer server = SwitchServer.start(address, tls, capture);
    TapUplink tapUplink = null;
    try {
      tapUplink = tap == null ? null : TapUplink.open(tap, server, notes);
      return new ConnectedSwitch(
          server,
          tapUplink,
          usesGateway()
              ? GatewayUplink.start(
                  publications(),
                  hostPorts.given().orElse(LoopbackPorts.NONE),
                  GatewayUplink.Site.SINGLE_SWITCH,
                  server,
                  notes)
              : null);
    } catch (IOException | RuntimeException e) {
      new ConnectedSwitch(server, tapUplink, null).close();
      throw e;
    }
  }

  /**
   * A switch with its uplinks.
   *
   * @param tap null if there is none
   * @param gateway null if there is none
   */
  record ConnectedSwitch(SwitchServer server, TapUplink tap, GatewayUplink gateway)
      implements AutoCloseable {
    @Override
    public void close() {
      try (server;
          tap;
          gateway) {
        // closes them from last to first
      }
    }
  }

  /** What the switch is connected to, for the user. */
  List<String> describe() {
    List<String> parts = new ArrayList<>();
    if (tap != null) {
      parts.add("connected to TAP interface " + tap);
    }
    if (usesGateway()) {
      parts.add("connected to this host's network through a gateway");
    }
    for (PortRange range : PortRange.of(publications())) {
      parts.add("publishes " + range);
    }
    return parts;
  }
}
