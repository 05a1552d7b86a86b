package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;
import vmft.core.Program;

/**
 * {@code vmft help}. The lists of commands are files, so that the launcher can print them before
 * vmft is built.
 */
@Command(
    name = "help",
    description = "List the main commands, or explain one command.",
    helpCommand = true,
    mixinStandardHelpOptions = true)
final class HelpCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Option(
      names = "--all",
      description = "List all commands and the exit codes, or all options of COMMAND.")
  private boolean all;

  @Parameters(paramLabel = "COMMAND", description = "The command to explain, such as host init.")
  private List<String> words = List.of();

  @Override
  public void run() {
    CommandLine command = spec.parent().commandLine();
    if (!words.isEmpty() && !command.getSubcommands().containsKey(words.get(0))) {
      throw new UnmatchedArgumentException(command, words);
    }
    for (String word : words) {
      command = command.getSubcommands().getOrDefault(word, command);
    }
    new OptionGroups(all).addTo(command);
    spec.commandLine()
        .getOut()
        .append(all && words.isEmpty() ? text("help-all.txt") : command.getUsageMessage())
        .flush();
  }

  static String text(String resource) {
    try (InputStream text = HelpCommand.class.getResourceAsStream(resource)) {
      return Program.named(new String(text.readAllBytes(), UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
