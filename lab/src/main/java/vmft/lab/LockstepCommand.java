package vmft.lab;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import vmft.cli.ExitStatus;
import vmft.cli.MachineOptions;
import vmft.cli.ReplayCommand;
import vmft.cli.TraceCommand;
import vmft.cli.TraceFolder;
import vmft.image.GuestFiles;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TracedMachine;
import vmft.setup.Engine;

@Command(
    name = "lockstep",
    description = {
      "Run a guest on two CPU engines and find the first instruction that differs.",
      "Records the guest with random input on one engine, and follows on the other. Prints the"
          + " registers of both if they differ. Exit code 5 then."
    },
    mixinStandardHelpOptions = true)
final class LockstepCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;
  @Mixin private MachineOptions options;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "60",
      description = "Switch the guest off after this time (default ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Random seed for the guest's input (default: random).")
  private Long seed;

  @Override
  public Integer call() throws InterruptedException {
    options.useCommonInstructions();
    options.image(); // report a missing image before creating a folder
    long chosenSeed = seed == null ? ThreadLocalRandom.current().nextInt(1 << 30) : seed;
    Engine other = options.engine() == Engine.JIT ? Engine.UNICORN : Engine.JIT;
    PrintWriter out = spec.commandLine().getOut();
    try (TraceFolder traces = TraceFolder.of(null)) {
      Path file = traces.file("recording");
      DeterminismCommand.record(
          options, file, chosenSeed, DeterminismCommand.DIGESTS, Duration.ofSeconds(seconds));
      return TraceCommand.read(
          file,
          spec.commandLine().getErr(),
          trace -> {
            TracedMachine machine = TracedMachine.of(file, trace.header(), GuestFiles.NONE);
            ReplayResult result;
            try (OfflineReplay replay = new OfflineReplay(machine.start(other), trace)) {
              result = replay.run();
            }
            if (result.same()) {
              out.printf(
                  Locale.ROOT,
                  "Identical: %,d instructions, compared at %,d points.%n",
                  result.count(),
                  result.digests());
            } else {
              ReplayCommand.explain(machine, other, trace, result, out);
            }
            out.flush();
            return (result.same() ? ExitStatus.OK : ExitStatus.DIVERGED).code();
          });
    }
  }
}
