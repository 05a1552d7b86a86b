package vmft.demo.commands;

import static java.util.Map.entry;

import java.util.Map;
import vmft.bench.BenchCommand;
import vmft.cli.Main;
import vmft.demo.bank.BankCommand;
import vmft.demo.kv.ClientsCommand;
import vmft.demo.soak.SoakCommand;

/** The commands that this module adds to {@code vmft}. */
public final class DemoCommands implements Main.CommandProvider {
  @Override
  public Map<String, Class<?>> commands() {
    return Map.ofEntries(
        entry("demo", DemoCommand.class),
        entry("soak", SoakCommand.class),
        entry("check", CheckCommand.class),
        entry("bank", BankCommand.class),
        entry("clients", ClientsCommand.class),
        entry("bench", BenchCommand.class),
        entry("simulate", SimulateCommand.class),
        entry("count-check", CountCheckCommand.class),
        entry("conformance", ConformanceCommand.class),
        entry("determinism", DeterminismCommand.class),
        entry("lockstep", LockstepCommand.class),
        entry("fuzz", FuzzCommand.class),
        entry("dev", DevCommand.class));
  }
}
