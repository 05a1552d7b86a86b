package vmft.demo.linux;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.demo.harness.ConsoleProcess;
import vmft.demo.scenario.Screen;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** Finds Linux guests, and waits for them to boot. */
public final class LinuxBoot {
  /** From the login prompt until a server answers. */
  static final Duration SERVER_START = Duration.ofMinutes(1);

  /** The guest's init prints this once all services run. */
  private static final String READY = "vmft: ready";

  private static final Duration BOOT_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL = Duration.ofMillis(100);

  private LinuxBoot() {}

  /**
   * Returns the folder of the first of these guests that has been built.
   *
   * @param build arguments of {@code vmft image} that build the first one
   */
  public static Path guest(String build, String... names) {
    for (String name : names) {
      Path folder = Guests.resolve(name);
      if (GuestFolder.isOne(folder)) {
        return folder;
      }
    }
    throw new VmftException(
        Failure.MISSING,
        "No Linux guest named '%s'. Build it with: ./vmft image %s".formatted(names[0], build));
  }

  /** Waits until a guest of {@code vmft image linux} is ready and the backup has caught up. */
  public static void await(ConsoleProcess console, Pair pair, Screen screen)
      throws InterruptedException {
    await(READY, console, pair, screen);
  }

  /**
   * Waits until the guest prints a text and the backup has caught up.
   *
   * @throws ClusterException after ten minutes, or if a replica exits
   */
  public static void await(String text, ConsoleProcess console, Pair pair, Screen screen)
      throws InterruptedException {
    long start = System.nanoTime();
    Optional<ConsoleProcess.Line> ready = Optional.empty();
    for (long from = 0; ready.isEmpty(); ) {
      if (System.nanoTime() - start > BOOT_TIMEOUT.toNanos()) {
        throw new ClusterException(
            "the guest did not print '%s' within %d s; its last line: %s"
                .formatted(text, BOOT_TIMEOUT.toSeconds(), console.last()));
      }
      for (VmftProcess replica : List.of(pair.primary(), pair.backup())) {
        if (!replica.isAlive()) {
          throw new ClusterException(replica.exitReason());
        }
      }
      long seen = console.count();
      ready = console.await(from, line -> line.contains(text), POLL);
      from = seen;
      screen.booting(console.last());
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    awaitCaughtUp(pair, screen);
    screen.line(String.format(Locale.ROOT, "  Linux is up after %.1f s", seconds));
  }

  /**
   * Nothing loads a machine like booting, and on a small computer the backup falls behind. A fault
   * now would show the catch-up, not the failover.
   */
  private static void awaitCaughtUp(Pair pair, Screen screen) throws InterruptedException {
    long deadline = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
    long lag = lagMillis(pair);
    while (lag > 100 && System.nanoTime() < deadline) {
      screen.booting("  the backup is %d ms behind".formatted(lag));
      TimeUnit.NANOSECONDS.sleep(POLL.toNanos());
      lag = lagMillis(pair);
    }
  }

  private static long lagMillis(Pair pair) {
    return pair.primary().status().map(status -> status.pace().lagNanos()).orElse(Long.MAX_VALUE)
        / 1_000_000;
  }
}
