package vmft.net.tap;

import java.io.IOException;
import java.util.function.Consumer;
import vmft.linux.Errno;
import vmft.net.netty.SwitchServer;

/** A TAP interface of this host, connected to a port of the switch. */
public final class TapUplink implements AutoCloseable {
  private final TapDevice tap;
  private final SwitchServer.LocalPort port;

  private TapUplink(TapDevice tap, SwitchServer.LocalPort port) {
    this.tap = tap;
    this.port = port;
  }

  /**
   * Opens the interface, or creates it, brings it up and connects it.
   *
   * @param notes receives one line if the interface is removed, on another thread
   * @throws IOException if the interface cannot be used; one line for the user
   */
  public static TapUplink open(String name, SwitchServer server, Consumer<String> notes)
      throws IOException {
    if (!NetworkDevice.isName(name)) {
      throw new IOException(
          "--tap: expected an interface name of 1 to 15 characters, found '" + name + "'");
    }
    TapDevice tap = null;
    try {
      tap = TapDevice.open(name);
      TapUplink uplink = new TapUplink(tap, server.attach("tap " + name, tap::send));
      uplink.start(notes);
      return uplink;
    } catch (Errno | IOException e) {
      if (tap != null) {
        tap.close();
      }
      String command = "ip tuntap add %1$s mode tap user $USER && ip link set %1$s up";
      String reason =
          e instanceof Errno error
              ? TapDevice.explain(error, command.formatted(name))
              : e.getMessage();
      throw new IOException("--tap " + name + ": " + reason, e);
    }
  }

  private void start(Consumer<String> notes) {
    try {
      tap.start(
          port::receive,
          reason ->
              notes.accept(
                  "TAP interface %s was removed (%s); frames to it are lost."
                      .formatted(tap.device().name(), reason)));
    } catch (Errno e) {
      port.close();
      throw e;
    }
  }

  /** Disconnects the interface. If the switch created it, the kernel removes it. */
  @Override
  public void close() {
    tap.close();
    port.close();
  }
}
