package vmft.cli;

import java.io.PrintStream;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.cli.terminal.Terminal;
import vmft.core.Daemon;

/**
 * Tells the user at a terminal what a command is doing, whenever it has been silent for ten
 * seconds.
 */
final class WaitNotice {
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int STDERR = 2;

  /**
   * What a command is doing, by a pattern of its command line. Servers, consoles and commands with
   * a progress bar need no notice.
   */
  private static final Map<String, String> ACTIVITIES =
      Map.of(
          "up .*--detach .*|(start|releases|rollback|recover) .*", "starting the machine",
          "stop .*", "stopping the machine",
          "failover .*|host drain .*", "moving replicas",
          "(snapshot|suspend) .*", "saving the machine",
          "cp .*", "copying",
          "image .*", "building the guest",
          "(replay|bisect) (?!.*--gdb).*", "replaying",
          "(status|ps|doctor|remove|copies|unprotect|reprotect|host (init|join|list|remove)) .*",
              "waiting for the hosts");

  private final String activity;
  private final LongSupplier clock;
  private final long startNanos;
  private volatile long printedNanos;

  WaitNotice(String activity, LongSupplier clock) {
    this.activity = activity;
    this.clock = clock;
    startNanos = clock.getAsLong();
    printedNanos = startNanos;
  }

  static Optional<String> activityOf(String... arguments) {
    String line =
        Stream.of(arguments)
            .takeWhile(it -> !it.equals("--"))
            .collect(Collectors.joining(" ", "", " "));
    return ACTIVITIES.keySet().stream().filter(line::matches).findFirst().map(ACTIVITIES::get);
  }

  /** Watches the output of this process from now on. */
  static void startFor(String... arguments) {
    if (Terminal.isTerminal(STDERR)) {
      activityOf(arguments).ifPresent(it -> new WaitNotice(it, System::nanoTime).start());
    }
  }

  private void start() {
    System.setOut(watched(System.out));
    System.setErr(watched(System.err));
    Daemon.start(
        "wait-notice",
        () -> {
          while (true) {
            LockSupport.parkNanos(SILENCE_NANOS / 10);
            due().ifPresent(System.err::println);
          }
        });
  }

  PrintStream watched(PrintStream stream) {
    return new PrintStream(stream, true) {
      @Override
      public void write(byte[] bytes, int offset, int length) {
        printedNanos = clock.getAsLong();
        super.write(bytes, offset, length);
      }
    };
  }

  Optional<String> due() {
    long now = clock.getAsLong();
    Duration time = Duration.ofNanos(now - startNanos);
    return now - printedNanos < SILENCE_NANOS
        ? Optional.empty()
        : Optional.of(
            "vmft: [%d:%02d] still %s".formatted(time.toMinutes(), time.toSecondsPart(), activity));
  }
}
