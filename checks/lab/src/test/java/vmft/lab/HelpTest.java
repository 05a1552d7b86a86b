package vmft.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import vmft.cli.Main;
import vmft.cli.OptionGroups;

/**
 * The help text is a file, so that the launcher can print it without Java. {@code vmft dev} lists
 * the commands for developers.
 */
class HelpTest {
  private final CommandLine vmft = Main.commandLine();

  @Test
  void listsEveryCommandWithTheFirstSentenceOfItsDescription() {
    StringWriter out = new StringWriter();
    assertThat(vmft.setOut(new PrintWriter(out)).execute("help", "--all")).isZero();
    assertThat(vmft.execute("dev")).isZero();
    for (Map.Entry<String, CommandLine> command : vmft.getSubcommands().entrySet()) {
      CommandSpec spec = command.getValue().getCommandSpec();
      assertThat(spec.name()).isEqualTo(command.getKey());
      if (!spec.usageMessage().hidden() && !spec.name().equals("help")) {
        String summary = spec.usageMessage().description()[0].split("(?<=\\.) ", 2)[0];
        assertThat(out.toString().lines())
            .contains("  %-12s %s".formatted(spec.name(), summary))
            .allMatch(line -> line.length() <= 90);
      }
    }
  }

  @Test
  void shortHelpFitsOnOneScreenAndNamesOnlyCommandsThatExist() {
    StringWriter out = new StringWriter();
    assertThat(vmft.setOut(new PrintWriter(out)).execute("help")).isZero();
    List<String> lines = out.toString().lines().toList();

    assertThat(lines).hasSizeLessThan(24).allMatch(line -> line.length() <= 80);
    assertThat(lines.stream().filter(it -> it.startsWith("  ")))
        .map(line -> line.strip().split("[ ,]", 2)[0])
        .contains("up", "determinism")
        .isSubsetOf(vmft.getSubcommands().keySet());
  }

  @Test
  void everyOptionOfUpHasASubject() {
    CommandLine up = vmft.getSubcommands().get("up");

    assertThat(OptionGroups.of(up.getCommandSpec()).get("Other options"))
        .map(OptionSpec::longestName)
        .containsExactlyInAnyOrder("--help", "--version");
    assertThat(up.getUsageMessage()).containsPattern("Network:\\s+--publish=");
  }

  @Test
  void helpOfUpIsShortAndNamesTheOptionsThatItExplainsOnRequest() {
    CommandLine up = vmft.getSubcommands().get("up");
    String usual = up.getUsageMessage();
    StringWriter all = new StringWriter();
    assertThat(vmft.setOut(new PrintWriter(all)).execute("help", "--all", "up")).isZero();

    assertThat(usual.lines()).hasSizeLessThanOrEqualTo(80).allMatch(line -> line.length() <= 80);
    assertThat(usual).contains("help --all up").doesNotContain("--virtio=");
    assertThat(all.toString()).contains("--virtio=");
    assertThat(up.getCommandSpec().options())
        .filteredOn(it -> !it.usageHelp() && !it.versionHelp())
        .allSatisfy(it -> assertThat(usual).contains(it.longestName()));
  }

  @Test
  void commandsForDevelopersHaveAListOfTheirOwn() {
    StringWriter out = new StringWriter();
    assertThat(vmft.setOut(new PrintWriter(out)).execute("dev")).isZero();
    assertThat(out.toString()).contains("./vmft dev COMMAND", "  fuzz  ");
  }
}
