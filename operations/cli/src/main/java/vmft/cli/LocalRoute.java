package vmft.cli;

import java.io.IOException;
import vmft.control.ControlSocket;
import vmft.find.Machines;
import vmft.mail.GuestCommand;

/** The way to the guest of a machine whose replicas are all on this computer. Thread-safe. */
final class LocalRoute implements GuestCommand.Route {
  private final String name;
  private final Machines machines;

  /** 0 after a failure. */
  private volatile long process;

  LocalRoute(String name, Machines machines) {
    this.name = name;
    this.machines = machines;
  }

  @Override
  public byte[] exchange(byte[] request) throws IOException {
    long live = process;
    if (live == 0) {
      live =
          machines.replicaOf(name).orElseThrow(() -> new IOException("it does not run")).process();
    }
    process = 0;
    byte[] answer = ControlSocket.mail(live, request);
    process = live;
    return answer;
  }
}
