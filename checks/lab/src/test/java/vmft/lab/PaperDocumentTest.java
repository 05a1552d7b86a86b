package vmft.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import vmft.cli.JavaCommand;
import vmft.cli.Main;
import vmft.sim.Rule;

/**
 * Types the commands of docs/tutorials/PAPER.md, one for each question, and compares all they print
 * with the lines below them. There, … stands for any text, and on a line of its own for any lines.
 * What {@code simulate} prints is always the same; in other outputs, numbers vary.
 */
@Tag("slow")
class PaperDocumentTest {
  private static final String INDENT = "    ";
  private static final String PROMPT = INDENT + "$ ./vmft ";

  @TempDir private Path folder;

  @Test
  void commandsPrintWhatTheDocumentShows() throws Exception {
    List<String> document = Files.readAllLines(Path.of("../../docs/tutorials/PAPER.md"));
    List<String> commands = new ArrayList<>();
    for (int i = 0; i < document.size(); i++) {
      if (document.get(i).startsWith(PROMPT)) {
        String command = document.get(i).substring(PROMPT.length());
        commands.add(command);
        if (command.equals("bench PAPER")) {
          continue; // it takes minutes; the campaign bench-paper checks only that it succeeds
        }
        assertThat(comparable(type(command.split(" ")), command))
            .as(command)
            .matches(patternOf(comparable(shownBelow(document, i), command)));
      }
    }
    assertThat(commands)
        .hasSize((int) document.stream().filter(line -> line.startsWith("## ")).count())
        .containsAll(Stream.of(Rule.values()).map(rule -> "simulate --without " + rule).toList());
  }

  private static String shownBelow(List<String> document, int command) {
    return document.stream()
        .skip(command + 1)
        .takeWhile(line -> line.isBlank() || line.startsWith(INDENT))
        .map(line -> line.isBlank() ? "" : line.substring(INDENT.length()))
        .collect(Collectors.joining("\n"));
  }

  private static String comparable(String output, String command) {
    String text = output.strip().replaceAll(" +", " ") + "\n";
    return command.startsWith("simulate") ? text : text.replaceAll("\\d[\\d,.]*", "0");
  }

  private static Pattern patternOf(String shown) {
    return Pattern.compile(
        shown
            .lines()
            .map(line -> line.equals("…") ? "(.*\n)*" : patternOfLine(line))
            .collect(Collectors.joining()));
  }

  private static String patternOfLine(String line) {
    return Stream.of(line.split("…", -1))
        .map(Pattern::quote)
        .collect(Collectors.joining(".*", "", "\n"));
  }

  /** Guests print to the standard output of their process; other commands share this one. */
  private String type(String... command) throws IOException, InterruptedException {
    if (!command[0].equals("run")) {
      return typeHere(command);
    }
    Process process =
        new ProcessBuilder(JavaCommand.of(List.of(), List.of(command)))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private String typeHere(String... command) {
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output, true);
    CommandLine vmft = Main.commandLine().setOut(writer).setErr(writer);
    vmft.execute(Stream.of(command).map(this::findFile).toArray(String[]::new));
    return output.toString();
  }

  /** Earlier commands have written into the folder. */
  private String findFile(String word) {
    Path file = folder.resolve(word);
    return Files.exists(file) ? file.toString() : word;
  }
}
