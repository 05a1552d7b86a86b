package vmft.lab;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import vmft.cli.Main;
import vmft.cli.OptionGroups;

/** Generates docs/reference/COMMANDS.md from the commands, and compares the page with that. */
class CommandReferenceTest {
  private static final String INTRODUCTION =
      """
      # Commands

      <!-- CommandReferenceTest generates this page from the help of the commands. -->

      Reference for all commands. `./vmft help --all COMMAND` explains each option, and gives its default.
      The tables leave out `--certs` and `--insecure`, which [choose how to reach other hosts](SECURITY.md#set-it-up).
      """;
  private static final Set<String> COMMON = Set.of("--help", "--version", "--certs", "--insecure");

  private final CommandLine vmft = Main.commandLine();
  private final CommandSpec up = vmft.getSubcommands().get("up").getCommandSpec();
  private final StringBuilder page = new StringBuilder(INTRODUCTION);

  @Test
  void pageIsCurrent() throws IOException {
    String[] help = output("help", "--all").split("Develop vmft:|Exit codes: ", -1);
    help[0].lines().skip(2).forEach(this::addLineOfHelp);
    addTable("Develop vmft", "command", "purpose");
    (help[1] + output("dev"))
        .lines()
        .filter(line -> line.matches(" {2}[a-z].*") && page.indexOf(code(name(line))) < 0)
        .forEach(line -> addRow(code(name(line)), line.strip().split(" +", 2)[1]));
    addOptionsOfUp();
    addTable("Exit codes", "code", "meaning");
    help[2].lines().flatMap(it -> Stream.of(it.split("[;.] ?"))).forEach(this::addExitCode);

    Path generated = Files.writeString(Path.of("target/COMMANDS.md"), page);
    assertThat(Path.of("../../docs/reference/COMMANDS.md"))
        .as("to update the page: cp checks/lab/target/COMMANDS.md docs/reference")
        .hasSameTextualContentAs(generated);
  }

  private void addLineOfHelp(String line) {
    if (line.endsWith(":")) {
      addTable(line.replace(":", ""), "command", "purpose", "options");
    } else if (!line.isEmpty()) {
      addCommand(vmft.getSubcommands().get(name(line)).getCommandSpec());
    }
  }

  private void addCommand(CommandSpec command) {
    if (!command.usageMessage().hidden()) {
      addRow(
          code(command.qualifiedName().replaceFirst("vmft ", "")),
          firstSentence(command.usageMessage().description()),
          options(command));
      command.subcommands().values().forEach(it -> addCommand(it.getCommandSpec()));
    }
  }

  private String options(CommandSpec command) {
    Set<String> ofUp = up.optionsMap().keySet();
    long shared = command.optionsMap().keySet().stream().filter(ofUp::contains).count();
    boolean isLikeUp = shared > ofUp.size() * 3 / 8;
    String own =
        command.options().stream()
            .filter(it -> !it.hidden())
            .map(CommandReferenceTest::presentName)
            .filter(it -> !COMMON.contains(it) && !(isLikeUp && ofUp.contains(it)))
            .sorted()
            .map(CommandReferenceTest::code)
            .collect(joining(" "));
    String link = (shared == ofUp.size() ? "the" : "many") + " [options of `up`](#options-of-up)";
    return !isLikeUp ? own : own.isEmpty() ? link : link + ", and " + own;
  }

  private void addOptionsOfUp() {
    addTable("Options of up", "option", "effect");
    OptionGroups.of(up)
        .forEach((subject, options) -> {
          if (!subject.equals("Other options")) {
            addRow("**" + subject + "**", "");
            options.forEach(it -> addRow(usage(it), firstSentence(it.description())));
          }
        });
  }

  private void addExitCode(String codeAndMeaning) {
    addRow(codeAndMeaning.split(" ", 2));
  }

  private void addTable(String heading, String... columns) {
    page.append("\n## ").append(heading).append("\n\n");
    addRow(columns);
    page.append("|---".repeat(columns.length)).append("|\n");
  }

  private void addRow(String... cells) {
    for (String cell : cells) {
      page.append("| ").append(cell.replace("|", "\\|")).append(' ');
    }
    page.append("|\n");
  }

  private String output(String... arguments) {
    StringWriter out = new StringWriter();
    assertThat(vmft.setOut(new PrintWriter(out)).execute(arguments)).isZero();
    return out.toString();
  }

  private static String usage(OptionSpec option) {
    return code(presentName(option) + (option.arity().max() > 0 ? " " + option.paramLabel() : ""));
  }

  /** The first long name of the option. */
  private static String presentName(OptionSpec option) {
    return Stream.of(option.names())
        .filter(it -> it.startsWith("--"))
        .findFirst()
        .orElse(option.longestName());
  }

  private static String name(String lineOfHelp) {
    return lineOfHelp.strip().split(" ", 2)[0];
  }

  private static String firstSentence(String[] description) {
    return description[0].split("(?<=\\.) ", 2)[0];
  }

  private static String code(String text) {
    return "`" + text + "`";
  }
}
