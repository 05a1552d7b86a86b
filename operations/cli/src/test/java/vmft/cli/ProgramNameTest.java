package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Users of a package type {@code vmft}, so no text may send them to {@code ./vmft}. */
@Tag("slow")
class ProgramNameTest {
  /** Comments, and the text blocks and strings that get the program's name at run time. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "(?ms)^ *(//[^\n]*|/\\*.*?\\*/)|Program\\.named\\(\\s*"
              + "(\"{3}.*?\"{3}|(\"([^\"\\\\]++|\\\\.)*+\"[\\s+]*)+)");

  /** The first defines the name, and the second reads the README of a clone's examples. */
  private static final List<String> EXEMPT = List.of("Program.java", "SoakExamplesCommand.java");

  @ParameterizedTest
  @ValueSource(strings = {"help", "help --all", "up --help", "disk copy --unknown", "unknown"})
  void helpAndErrorsUseTheNameThatTheLauncherPasses(String arguments) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(JavaCommand.of(List.of(), List.of(arguments.split(" "))));
    command.environment().put("VMFT_PROGRAM", "installed");

    byte[] output = command.redirectErrorStream(true).start().getInputStream().readAllBytes();

    assertThat(new String(output, UTF_8)).contains("installed ").doesNotContain("./vmft", "${");
  }

  @Test
  void noMessageHasTheNameOfACloneBuiltIn() throws IOException {
    for (Path source : mainSources()) {
      String rest = HARMLESS.matcher(Files.readString(source)).replaceAll("");
      assertThat(rest.lines().filter(it -> it.matches(".*[^.]\\./(vmft|%s).*")))
          .as("needs Program.named, or ${vmft} in an annotation: " + source)
          .isEmpty();
    }
  }

  private static List<Path> mainSources() throws IOException {
    List<Path> modules =
        Pattern.compile("<module>(.*)</module>")
            .matcher(Files.readString(Release.CLONE.resolve("pom.xml")))
            .results()
            .map(module -> Release.CLONE.resolve(module.group(1)).resolve("src/main/java"))
            .filter(Files::isDirectory)
            .toList();
    List<Path> sources = new ArrayList<>();
    for (Path module : modules) {
      try (Stream<Path> files = Files.walk(module)) {
        files.filter(it -> it.toString().endsWith(".java")).forEach(sources::add);
      }
    }
    sources.removeIf(it -> EXEMPT.contains(it.getFileName().toString()));
    assertThat(sources).isNotEmpty();
    return sources;
  }
}
