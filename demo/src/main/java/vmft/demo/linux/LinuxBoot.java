package vmft.demo.linux;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import vmft.cluster.Await;
import vmft.cluster.ClusterException;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Screen;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** Finds Linux guests, and waits for them to boot. */
public final class LinuxBoot {
  /** The time allowed from the login prompt until a server answers. */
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
        Program.named("No Linux guest named '%s'. Build it with: ./vmft image %s")
            .formatted(names[0], build));
  }

  /** The option that adds words to the command line of a guest's kernel. */
  public static String append(Path guest, String words) {
    return "--append=" + GuestFolder.read(guest).append() + " " + words;
  }

  /**
   * Waits as {@link #await(String, Pair, Screen)} does, for a guest of {@code vmft image linux}.
   */
  public static ConsoleProcess await(Pair pair, Screen screen)
      throws IOException, InterruptedException {
    return await(READY, pair, screen);
  }

  /**
   * Waits until the guest prints a text and the backup has caught up.
   *
   * @return a terminal at the guest's console
   * @throws ClusterException after ten minutes, or if a replica exits
   */
  static ConsoleProcess await(String text, Pair pair, Screen screen)
      throws IOException, InterruptedException {
    ConsoleProcess console = pair.attachConsole();
    long start = System.nanoTime();
    Await.until(
        () -> {
          for (VmftProcess replica : List.of(pair.primary(), pair.backup())) {
            if (!replica.isAlive()) {
              throw new ClusterException(replica.exitReason());
            }
          }
          screen.booting(console.last());
          TimeUnit.NANOSECONDS.sleep(POLL.toNanos());
          return console.since(0).stream().anyMatch(line -> line.text().contains(text));
        },
        BOOT_TIMEOUT,
        () -> "after '%s', the guest did not print '%s'".formatted(console.last(), text));
    double seconds = Demo.secondsSince(start);
    awaitCaughtUp(pair, screen);
    screen.progress("Linux is up after %.1f s", seconds);
    return console;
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
