package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import vmft.core.Failure;
import vmft.core.VmftException;

class MainTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final CommandLine vmft = vmftWith();

  @Test
  void versionNamesTheBuildAndTheJvm() {
    assertThat(vmft.execute("--version")).isEqualTo(ExitStatus.OK.code());
    assertThat(out.toString()).containsPattern("vmft \\d+\\.\\d+").contains("Java ");
  }

  @Test
  void setsUpOnlyTheCommandThatIsNamed() {
    assertThat(Main.commandLineFor("run", "hello").getSubcommands()).containsOnlyKeys("run");
    assertThat(Main.commandLineFor("rum", "hello").getSubcommands()).containsKeys("run", "replay");
    assertThat(Main.commandLineFor("help", "run").getSubcommands()).containsKeys("run", "replay");
  }

  @Test
  void unknownCommandSuggestsASimilarOne() {
    assertThat(vmft.execute("prinary")).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString())
        .isEqualToIgnoringNewLines(
            "vmft: unknown command 'prinary'. Did you mean primary? ./vmft help --all lists all"
                + " commands.");
  }

  @Test
  void unknownCommandWithoutSimilarOneIsStillOneLine() {
    assertThat(vmft.execute("dance")).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString())
        .isEqualToIgnoringNewLines(
            "vmft: unknown command 'dance'. ./vmft help --all lists all commands.");
  }

  @Test
  void unknownLetterSuggestsNoOtherLetter() {
    assertThat(vmft.execute("run", "-p", "80:80")).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString())
        .isEqualToIgnoringNewLines("vmft: unknown option '-p'. See ./vmft run --help");
  }

  @Test
  void unknownOptionSuggestsASimilarOne() {
    assertThat(vmft.execute("run", "--trase", "file")).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString())
        .isEqualToIgnoringNewLines(
            "vmft: unknown option '--trase'. Did you mean --trace? See ./vmft run --help");
  }

  @Test
  void missingOptionIsNamed() {
    assertThat(vmft.execute("primary", "--backup", "b:7200")).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString())
        .startsWith("vmft: missing required option: '--tas=")
        .endsWith("see ./vmft primary --help\n")
        .hasLineCount(1);
  }

  @Test
  void inputForTheGuestCannotAlsoBeWatchedForItsEnd() {
    assertThat(vmft.execute("run", "hello", "--interactive", "--stop-with-stdin"))
        .isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("--interactive and --stop-with-stdin cannot be combined");
  }

  @Test
  void noCommandPrintsTheHelp() {
    assertThat(vmft.execute()).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).startsWith("Usage: ./vmft").contains("Try it:");
  }

  @Test
  void helpExplainsCommandsAndSubcommands() {
    assertThat(vmft.execute("help", "host", "init")).isZero();
    assertThat(out.toString()).startsWith("Usage: vmft host init");
    assertThat(vmft.execute("help", "prinary")).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).contains("Did you mean primary?");
  }

  @Test
  void expectedFailureIsOneLineWithItsStatus() {
    Failing failing = new Failing(new VmftException(Failure.DIVERGED, "not\n  equal"));
    assertThat(vmftWith(failing).execute("failing")).isEqualTo(ExitStatus.DIVERGED.code());
    assertThat(err.toString()).isEqualToIgnoringNewLines("vmft: not equal");
  }

  @Test
  void bugIsOneLineThatSaysHowToSeeMore() {
    Failing failing = new Failing(new IllegalStateException("lag=-1"));
    assertThat(vmftWith(failing).execute("failing")).isEqualTo(ExitStatus.FAILED.code());
    assertThat(err.toString()).contains("lag=-1").contains("VMFT_DEBUG=1").hasLineCount(1);
  }

  private CommandLine vmftWith(Object... subcommands) {
    CommandLine commandLine = Main.commandLine();
    List.of(subcommands).forEach(commandLine::addSubcommand);
    return Main.configured(commandLine).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
  }

  @Command(name = "failing")
  private record Failing(RuntimeException failure) implements Runnable {
    @Override
    public void run() {
      throw failure;
    }
  }
}
