package vmft.cli;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import vmft.cli.terminal.InterruptGuard;
import vmft.core.Daemon;
import vmft.mail.GuestCommand;

/**
 * Lets Ctrl-C and SIGTERM end the services of a machine in the foreground before the machine
 * itself.
 */
final class CleanStop {
  private static final int INTERRUPTED = 128 + 2;
  private static final long RETRY_MILLIS = 200;

  private CleanStop() {}

  static void onSignals(GuestCommand.Route route, Consumer<String> screen) {
    AtomicBoolean signalled = new AtomicBoolean();
    Runnable stop =
        () -> {
          if (signalled.getAndSet(true)) {
            System.exit(INTERRUPTED);
          }
          screen.accept("Stopping the services. Ctrl-C again is like a power cut.");
          Daemon.start("clean-stop", () -> insist(route));
        };
    InterruptGuard.onSignal("INT", stop);
    InterruptGuard.onSignal("TERM", stop);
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
