package vmft.cli;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import vmft.cli.terminal.InterruptGuard;
import vmft.core.Daemon;
import vmft.mail.GuestCommand;

/** Lets Ctrl-C, SIGTERM and a closed terminal end a machine in the foreground in order. */
final class CleanStop {
  private static final Map<String, Integer> SIGNALS = Map.of("HUP", 1, "INT", 2, "TERM", 15);
  private static final int INTERRUPTED = 128 + 2;
  private static final long RETRY_MILLIS = 200;

  /** Shells and {@code timeout} send a signal to the process, and again to its group. */
  private static final long ECHO_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private CleanStop() {}

  /**
   * @param stop receives the number of the first signal. A second one ends the process.
   */
  static void onSignals(IntConsumer stop) {
    AtomicLong signalledAt = new AtomicLong();
    SIGNALS.forEach((name, number) ->
        InterruptGuard.onSignal(
            name,
            () -> {
              long now = System.nanoTime();
              if (signalledAt.compareAndSet(0, now)) {
                stop.accept(number);
              } else if (now - signalledAt.get() > ECHO_NANOS) {
                System.exit(INTERRUPTED);
              }
            }));
  }

  /** The services end before their machine. */
  static void onSignals(GuestCommand.Route route, Consumer<String> screen) {
    onSignals(signal -> {
      screen.accept("Stopping the services. Ctrl-C again is like a power cut.");
      Daemon.start("clean-stop", () -> insist(route));
    });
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
