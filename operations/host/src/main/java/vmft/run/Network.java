package vmft.run;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import vmft.channel.HostAndPort;
import vmft.console.GuestConsole;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.records.Reach;
import vmft.mail.Mailbox;
import vmft.net.BootHold;
import vmft.net.address.Lan;
import vmft.net.gateway.GuestAddress;
import vmft.net.netty.SwitchClient;
import vmft.net.tap.AddressPort;
import vmft.net.tap.BridgePort;
import vmft.net.tap.HostPort;
import vmft.packet.FilteredSink;
import vmft.packet.FrameSink;
import vmft.packet.MacAddress;
import vmft.protocol.ReplicaState;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.World;
import vmft.run.MachineOffer.Services;
import vmft.tls.TlsSettings;

/**
 * The machine's cable.
 *
 * @param cable null if the machine has no network
 * @param address empty if vmft does not know which address the guest needs
 */
public record Network(
    FrameSink cable,
    Runnable unplug,
    Supplier<List<Reach.Gateway>> gateways,
    Optional<GuestAddress> address)
    implements AutoCloseable {
  public Network(FrameSink cable, Runnable unplug, Supplier<List<Reach.Gateway>> gateways) {
    this(cable, unplug, gateways, Optional.empty());
  }

  /** Returns this cable for a guest that needs this address. */
  public Network expecting(Optional<GuestAddress> needed) {
    return new Network(cable, unplug, gateways, needed);
  }

  public Network(FrameSink cable, Runnable unplug) {
    this(cable, unplug, List::of);
  }

  Reach reach(DiskAttachment disk, ReplicaState state, BootHold hold) {
    Optional<HostPort> port = cable instanceof HostPort it ? Optional.of(it) : Optional.empty();
    return new Reach(
        cable != null && cable.isConnected(),
        gateways.get(),
        disk.fault().orElse(null),
        null,
        address
            .flatMap(it -> it.warning(state.isLive(), System.nanoTime()))
            .or(() -> port.flatMap(HostPort::warning))
            .orElse(null),
        disk.report().orElse(null),
        port.map(HostPort::contact).orElse(null),
        port.flatMap(HostPort::gap).orElse(null),
        hold.waitingClients());
  }

  World world(GuestConsole console, Mailbox mail, BootHold hold) {
    FrameSink plain = cable == null ? frame -> false : new FilteredSink(cable, hold::drops);
    return new World(
        mail.before(address.<FrameSink>map(it -> new FilteredSink(plain, it::takes)).orElse(plain)),
        console);
  }

  @Override
  public void close() {
    unplug.run();
  }

  /** Connects a machine in the background; the switch may start later. */
  public static Network attach(Services services, NetworkInput input, TlsSettings tls) {
    if (services.bridge() != null) {
      return attachToBridge(services, input);
    }
    return services.network() == null
        ? new Network(null, () -> {})
        : attach(HostAndPort.parse(services.network()).toSocketAddress(), input, tls);
  }

  public static Network attach(InetSocketAddress ethernet, NetworkInput input, TlsSettings tls) {
    SwitchClient cable = SwitchClient.connect(ethernet, tls, input);
    return new Network(cable, cable::close);
  }

  /**
   * Gives a machine its addresses at a network card of this host.
   *
   * @param starts whether no replica runs it yet, so that the addresses must be free
   */
  public static Network attachToCard(MacAddress guest, Lan lan, boolean starts, NetworkInput input)
      throws InterruptedException {
    try {
      AddressPort cable = AddressPort.open(guest, lan, input);
      Optional<String> inUse = starts ? cable.probe() : Optional.empty();
      if (inUse.isPresent()) {
        cable.close();
        throw VmftException.badInput("--address: %s", inUse.get());
      }
      return new Network(cable, cable::close);
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  private static Network attachToBridge(Services services, NetworkInput input) {
    if (services.network() != null) {
      throw VmftException.badInput(
          "--bridge and --switch cannot be combined; the guest has one card");
    }
    try {
      BridgePort cable = BridgePort.open(services.bridge(), input);
      return new Network(cable, cable::close);
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }
}
