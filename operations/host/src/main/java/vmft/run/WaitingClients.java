package vmft.run;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import vmft.core.Daemon;
import vmft.net.BootHold;

/** Drives a {@link BootHold}, with a thread that exists only during a boot. Thread-safe. */
final class WaitingClients implements AutoCloseable {
  private final BootHold hold;
  private final Consumer<byte[]> guest;
  private boolean runs;
  private boolean closed;

  WaitingClients(BootHold hold, Consumer<byte[]> guest) {
    this.hold = hold;
    this.guest = guest;
  }

  synchronized void onBoot() {
    hold.begin();
    if (!runs) {
      runs = true;
      Daemon.start("waiting-clients", this::repeat);
    }
  }

  private void repeat() {
    do {
      LockSupport.parkNanos(hold.pause().toNanos());
      hold.takeDueFrames().forEach(guest);
    } while (continues());
  }

  private synchronized boolean continues() {
    runs = !closed && hold.holds();
    return runs;
  }

  @Override
  public synchronized void close() {
    closed = true;
  }
}
