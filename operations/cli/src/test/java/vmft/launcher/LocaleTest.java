package vmft.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.core.TypedText;
import vmft.core.VmftException;

/** What the user has typed passes the launcher's choice of a locale, and then a real Java. */
class LocaleTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({"'',null", "LC_ALL=C,C", "LANG=xx_XX.UTF-8,null", "LANG=C.UTF-8 LC_TIME=xx_XX,null"})
  void accentsArriveInAnyLocale(String locale, String typed) throws Exception {
    assertThat(run("export WORD=größe %s; touch café; keep_accents; show café".formatted(locale)))
        .isEqualTo("café true größe " + typed);
  }

  @Test
  void bytesThatAreNoTextAreRefusedWithoutTheirValue() throws Exception {
    assertThat(
            run("keep_accents; show $'hush\\xe9'; export WORD=$'hush\\xe9'; show a; WORD=$'\\xef\\xbf\\xbd' show a")
                .lines())
        .satisfiesExactly(
            it ->
                assertThat(it).startsWith("argument 1 is no text in UTF-8").doesNotContain("hush"),
            it -> assertThat(it).startsWith("the variable WORD is no text").doesNotContain("hush"),
            it -> assertThat(it).startsWith("a false "));
  }

  /** The script is a file, because this test may run without a locale, too. */
  private String run(String commands) throws Exception {
    Path script =
        Files.writeString(
            folder.resolve("script"),
            "source \"$VMFT_HOME/tools/launcher/java.sh\"\nshow() { \"$JAVA\" -XX:TieredStopAtLevel=1 '%s' \"$@\"; }\ncd \"${0%%/*}\"\n%s"
                .formatted(Show.class.getName(), commands));
    ProcessBuilder shell = new ProcessBuilder("bash", script.toString());
    shell.environment().keySet().retainAll(List.of("PATH"));
    shell
        .environment()
        .putAll(
            Map.of(
                "VMFT_HOME", Path.of("../..").toAbsolutePath().toString(),
                "JAVA", System.getProperty("java.home") + "/bin/java",
                "CLASSPATH", System.getProperty("java.class.path")));
    Process process = shell.redirectError(ProcessBuilder.Redirect.DISCARD).start();
    return new String(process.getInputStream().readAllBytes(), UTF_8).strip();
  }

  static final class Show {
    private Show() {}

    public static void main(String[] arguments) {
      try {
        TypedText.requireArguments(arguments);
        Map<String, String> variables = TypedText.environment();
        String word = TypedText.requireVariable("WORD", variables.get("WORD"));
        boolean existed = Path.of(arguments[0]).toFile().delete();
        System.out.printf("%s %s %s %s%n", arguments[0], existed, word, variables.get("LC_ALL"));
      } catch (VmftException e) {
        System.out.println(e.getMessage());
      }
    }
  }
}
