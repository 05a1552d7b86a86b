package vmft.host.commands;

import java.io.IOException;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ReplicaRequest;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.mail.GuestCommand;
import vmft.run.Orders;

/** The way to the guest of a machine of the list, wherever it runs. Thread-safe. */
public final class ListedRoute implements GuestCommand.Route {
  private final Registry registry;
  private final String name;

  /** The address of the live replica, or null after a failure. */
  private volatile HostAndPort live;

  public ListedRoute(Registry registry, String name) {
    this.registry = registry;
    this.name = name;
  }

  public String machine() {
    return name;
  }

  @Override
  public boolean takesLargeWrites() {
    return true;
  }

  @Override
  public byte[] exchange(byte[] request) throws IOException {
    HostAndPort replica = live;
    if (replica == null) {
      replica =
          registry
              .read(name)
              .machine(name)
              .holder()
              .address()
              .orElseThrow(() ->
                  new VmftException(
                      Failure.UNREACHABLE,
                      name
                          + " has been stopped meanwhile, which cancels an update; start it, and repeat the command"));
    }
    live = null;
    byte[] answer =
        Orders.send(
            replica,
            registry.tls(),
            registry.hosts().machine(name),
            ReplicaRequest.ofMail(request));
    live = replica;
    return answer;
  }
}
