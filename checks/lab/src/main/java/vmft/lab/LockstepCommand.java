package vmft.lab;

import static vmft.demo.scenario.Demo.text;

import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import vmft.cli.ExitStatus;
import vmft.cli.ReplayCommand;
import vmft.cli.TraceFolder;
import vmft.image.GuestFiles;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TracedMachine;
import vmft.setup.Engine;
import vmft.trace.TraceReader;

@Command(
    name = "lockstep",
    description = {
      "Run a guest on two CPU engines and find the first instruction that differs.",
      "Records the guest with random input on one engine, and follows on the other. Prints the"
          + " registers of both if they differ. Exit code 5 then."
    })
final class LockstepCommand extends RecordingCommand {

  LockstepCommand() {
    super(60);
  }

  @Override
  public Integer call() throws InterruptedException {
    options = options.withCommonInstructions();
    return recordAndExamine(null, DIGESTS);
  }

  @Override
  ExitStatus examine(TraceFolder traces, Path trace, TraceReader reader) throws IOException {
    Engine other = options.engine() == Engine.JIT ? Engine.UNICORN : Engine.JIT;
    TracedMachine machine = TracedMachine.of(trace, reader.header(), GuestFiles.NONE);
    ReplayResult result;
    try (OfflineReplay replay = new OfflineReplay(machine.start(other), reader)) {
      result = replay.run();
    }
    if (result.same()) {
      println(
          text(
              "Identical: %,d instructions, compared at %,d points.",
              result.count(), result.digests()));
    } else {
      ReplayCommand.explain(machine, other, reader, result, out());
    }
    return result.same() ? ExitStatus.OK : ExitStatus.DIVERGED;
  }
}
