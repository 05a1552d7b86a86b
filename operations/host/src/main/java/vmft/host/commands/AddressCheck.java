package vmft.host.commands;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.OwnAddress;
import vmft.host.records.Setting;
import vmft.net.address.IpAddress;
import vmft.net.address.Lan;
import vmft.net.address.Refusals;
import vmft.net.tap.HostNetwork;

/** Refuses an {@code --address} that cannot work, before {@code vmft up} changes anything. */
public final class AddressCheck {
  private AddressCheck() {}

  /** Checks an address without a bridge that is new to the machine. */
  public static void requireUsable(Registry registry, String name, UpRequest request)
      throws InterruptedException {
    if (!request.given().containsKey(Setting.LAN)) {
      return;
    }
    try {
      Fleet fleet = registry.read();
      Optional<String> obstacle = obstacle(fleet, name, request);
      // Another host may have started this very machine meanwhile.
      if (obstacle.isPresent()
          && registry.read().machine(name).version() == fleet.machine(name).version()) {
        throw VmftException.badInput("--address: %s", obstacle.get());
      }
    } catch (IOException e) {
      // The command waits for a majority, and the first replica checks again.
    }
  }

  private static Optional<String> obstacle(Fleet fleet, String name, UpRequest request) {
    MachineRecord machine = fleet.machine(name);
    Optional<Blueprint> old = machine.described().map(Description::blueprint);
    List<IpAddress> wanted = Lan.parse(request.given().get(Setting.LAN)).addresses();
    List<IpAddress> added =
        wanted.stream().filter(it -> !OwnAddress.of(machine).contains(it)).toList();
    if (old.isPresent()
        && (!request.applyTo(old.get(), false).sharesCard()
            || (old.get().sharesCard() && added.isEmpty()))) {
      return Optional.empty();
    }
    if (!request.detach() && !HostNetwork.mayShareCard()) {
      return Optional.of("this command " + Refusals.LACKS_RIGHTS);
    }
    return OwnAddress.obstacle(fleet, name, wanted, request.detach())
        .or(() ->
            added.stream()
                .flatMap(it -> HostNetwork.userOf(it).map(mac -> Refusals.inUse(it, mac)).stream())
                .findFirst());
  }

  /** Explains why the guest would not know its network. */
  static void requireComplete(Blueprint blueprint) {
    if (blueprint.get(Setting.ADDRESS).isEmpty() || blueprint.sharesCard()) {
      return;
    }
    Optional<Lan> fixed = blueprint.lan();
    if (blueprint.get(Setting.BRIDGE).or(() -> blueprint.get(Setting.SWITCH)).isPresent()) {
      if (fixed.stream().flatMap(it -> it.subnets().stream()).anyMatch(it -> it.bits() == 0)) {
        throw VmftException.badInput(
            "--address: with --bridge or --switch, add the prefix length, as in 192.168.1.50/24");
      }
      return;
    }
    try {
      fixed.ifPresent(it -> HostNetwork.lanFor(it.subnets()));
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, "--address: " + e.getMessage(), e);
    }
    throw VmftException.badInput(
        fixed.isPresent()
            ? "--address: the network of this host has just changed; repeat the command"
            : "--address dhcp needs --bridge; without one, name a free address such as 192.168.1.50");
  }
}
