package vmft.lab;

import static vmft.demo.scenario.Demo.text;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.ExitStatus;
import vmft.cli.Subcommand;
import vmft.engine.EngineUnavailableException;
import vmft.fuzz.Fuzzer;
import vmft.fuzz.amd64.Amd64Fuzzer;
import vmft.fuzz.amd64.HostileFuzzer;
import vmft.fuzz.amd64.UserFuzzer;
import vmft.machine.Architecture;
import vmft.setup.Engine;

@Command(
    name = "fuzz",
    description = {
      "Run random programs on all CPU engines and compare the results.",
      "Prints the first program that differs, reduced to a few instructions. Exit code 5 then.",
      "With --arch amd64, the reference is this host's processor, and a verifier checks all"
          + " generated code. That needs cc. It also fails if an instruction was never tried."
    })
final class FuzzCommand extends Subcommand {
  /** Timeout for one amd64 program, which normally takes less than a second. */
  private static final long PROGRAM_TIMEOUT_MILLIS = 120_000;

  @Option(
      names = "--arch",
      paramLabel = "riscv64|amd64",
      description = "Architecture of the programs (default ${DEFAULT-VALUE}).")
  private Architecture architecture = Architecture.RISCV64;

  @Option(
      names = "--hostile",
      description =
          "With amd64: run random bytes, page tables and descriptors in all rings, only in the"
              + " machine.")
  private boolean hostile;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description = "Stop after N minutes, instead of after a number of instructions.")
  private Long minutes;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed of the first program; the next one has N + 1 (default: random).")
  private Long seed;

  @Option(
      names = "--instructions",
      paramLabel = "N",
      defaultValue = "10000000",
      description = "Stop after N instructions (default ${DEFAULT-VALUE}).")
  private long instructions;

  @Option(
      names = "--smp",
      paramLabel = "N",
      defaultValue = "1",
      description = "Number of harts that run each program in turn (default ${DEFAULT-VALUE}).")
  private int harts;

  private long startNanos;

  @Override
  public Integer call() throws IOException, InterruptedException {
    long first = seed == null ? ThreadLocalRandom.current().nextInt(1 << 30) : seed;
    startNanos = System.nanoTime();
    if (architecture == Architecture.AMD64) {
      return fuzzAmd64(first);
    }
    if (hostile) {
      throw new IllegalArgumentException("--hostile needs --arch amd64");
    }
    try (Fuzzer fuzzer = new Fuzzer(harts)) {
      return search(first, fuzzer::run, fuzzer::executed, List::of);
    }
  }

  private int fuzzAmd64(long first) throws IOException, InterruptedException {
    if (harts != 1) {
      throw new IllegalArgumentException("--smp needs --arch riscv64");
    }
    Engine.obstacleTo(architecture)
        .ifPresent(why -> {
          throw new EngineUnavailableException("this host " + why);
        });
    Timer watchdog = new Timer(true);
    try (Amd64Fuzzer fuzzer = hostile ? new HostileFuzzer() : new UserFuzzer()) {
      int status =
          search(first, next -> watch(fuzzer, next, watchdog), fuzzer::executed, fuzzer::untried);
      fuzzer.remarks().forEach(this::println);
      return status;
    } finally {
      watchdog.cancel();
    }
  }

  /** Runs one program, and names its seed if it throws, hangs or crashes the JVM. */
  private String watch(Amd64Fuzzer fuzzer, long next, Timer watchdog) {
    Thread.currentThread().setName("fuzz seed " + next); // for the JVM's crash report
    TimerTask alarm =
        new TimerTask() {
          @Override
          public void run() {
            printf("seed %d: the program hangs%n", next);
            Runtime.getRuntime().halt(ExitStatus.DIVERGED.code());
          }
        };
    watchdog.schedule(alarm, PROGRAM_TIMEOUT_MILLIS);
    try {
      return fuzzer.run(next);
    } catch (RuntimeException e) {
      StringWriter trace = new StringWriter();
      e.printStackTrace(new PrintWriter(trace));
      return trace.toString();
    } finally {
      alarm.cancel();
      watchdog.purge();
    }
  }

  private int search(
      long first,
      LongFunction<String> program,
      LongSupplier executed,
      Supplier<List<String>> untried) {
    for (long next = first; goesOn(executed.getAsLong()); next++) {
      String difference = program.apply(next);
      if (!difference.isEmpty()) {
        printf("seed %d: %s%n", next, difference);
        return ExitStatus.DIVERGED.code();
      }
    }
    println(
        text(
            "Identical: %,d instructions in programs from seed %d on.",
            executed.getAsLong(), first));
    List<String> missing = untried.get();
    if (!missing.isEmpty()) {
      printf(
          "But %d instructions were never tried, such as %s. Run more programs.%n",
          missing.size(), missing.get(0));
      return ExitStatus.DIVERGED.code();
    }
    return ExitStatus.OK.code();
  }

  private boolean goesOn(long executed) {
    return minutes == null
        ? executed < instructions
        : System.nanoTime() - startNanos < TimeUnit.MINUTES.toNanos(minutes);
  }
}
