package vmft.cli;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import vmft.cli.terminal.InterruptGuard;
import vmft.core.Daemon;
import vmft.mail.GuestCommand;

/**
 * Lets Ctrl-C, SIGTERM and a closed terminal end the services of a machine in the foreground before
 * the machine itself.
 */
final class CleanStop {
  private static final int INTERRUPTED = 128 + 2;
  private static final long RETRY_MILLIS = 200;

  /** Shells and {@code timeout} send a signal to the process, and again to its group. */
  private static final long ECHO_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private CleanStop() {}

  static void onSignals(GuestCommand.Route route, Consumer<String> screen) {
    AtomicLong signalledAt = new AtomicLong();
    Runnable stop =
        () -> {
          long now = System.nanoTime();
          if (!signalledAt.compareAndSet(0, now)) {
            if (now - signalledAt.get() > ECHO_NANOS) {
              System.exit(INTERRUPTED);
            }
            return;
          }
          screen.accept("Stopping the services. Ctrl-C again is like a power cut.");
          Daemon.start("clean-stop", () -> insist(route));
        };
    List.of("INT", "TERM", "HUP").forEach(signal -> InterruptGuard.onSignal(signal, stop));
  }

  private static void insist(GuestCommand.Route route) {
    while (true) {
      try {
        GuestCommand.stopServices(route);
        return;
      } catch (IOException e) { // the guest is booting, or being taken over
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS));
      }
    }
  }
}
