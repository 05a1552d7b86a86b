package vmft.demo.commands;

import static java.util.Map.entry;

import java.util.Map;
import vmft.cli.Main;
import vmft.demo.bank.BankCommand;
import vmft.demo.kv.ClientsCommand;

/** The commands that this module adds to {@code vmft}. */
public final class DemoCommands implements Main.CommandProvider {
  @Override
  public Map<String, Class<?>> commands() {
    return Map.ofEntries(
        entry("demo", DemoCommand.class),
        entry("check", CheckCommand.class),
        entry("bank", BankCommand.class),
        entry("clients", ClientsCommand.class));
  }
}
