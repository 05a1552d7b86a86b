package vmft.lab;

import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import vmft.cli.ExitStatus;
import vmft.fuzz.Fuzzer;

@Command(
    name = "fuzz",
    description = {
      "Run random programs on all CPU engines and compare the results.",
      "Prints the first program that differs, reduced to a few instructions. Exit code 5 then."
    },
    mixinStandardHelpOptions = true)
final class FuzzCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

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

  @Override
  public Integer call() {
    PrintWriter out = spec.commandLine().getOut();
    long first = seed == null ? ThreadLocalRandom.current().nextInt(1 << 30) : seed;
    try (Fuzzer fuzzer = new Fuzzer(harts)) {
      for (long next = first; fuzzer.executed() < instructions; next++) {
        String difference = fuzzer.run(next);
        if (!difference.isEmpty()) {
          out.printf("seed %d: %s%n", next, difference);
          out.flush();
          return ExitStatus.DIVERGED.code();
        }
      }
      out.printf(
          Locale.ROOT,
          "Identical: %,d instructions in programs from seed %d on.%n",
          fuzzer.executed(),
          first);
      out.flush();
      return ExitStatus.OK.code();
    }
  }
}
