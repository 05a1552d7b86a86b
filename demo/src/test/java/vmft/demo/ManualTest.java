package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual's links and quoted messages stay right when pages and messages are reworded. */
class ManualTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
  private static final Pattern STATUS_TABLE = Pattern.compile("(?s)\\| status says (.*?)\n\n");
  private static final Pattern FIRST_CELL = Pattern.compile("(?m)^\\| ([^|]*)");
  private static final Pattern QUOTE = Pattern.compile("`([^`]+)`");
  private static final Pattern LITERAL = Pattern.compile("(\".*\")");

  @Test
  void everyLinkLeadsToAFileOrHeading() throws IOException {
    List<Path> pages = new ArrayList<>(files("docs", ".md"));
    Stream.of(
            "README",
            "CHANGELOG",
            "CONTRIBUTING",
            "examples/README",
            "guest-images/README",
            "guest-images/linux/README")
        .forEach(name -> pages.add(ROOT.resolve(name + ".md")));
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      for (String link : find(LINK, Files.readString(page)).toList()) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
        if (!Files.exists(target) || (parts.length == 2 && !anchors(target).contains(parts[1]))) {
          broken.add(page + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void troubleshootingQuotesOnlyMessagesThatTheCodeHas() throws IOException {
    StringBuilder messages = new StringBuilder();
    for (String module :
        List.of("operations/cli", "operations/host", "replica", "hypervisor", "common/network")) {
      for (Path file : files(module + "/src/main/java", ".java")) {
        String joined = Files.readString(file).replaceAll("\"\\s+\\+ \"", "");
        find(LITERAL, joined).forEach(messages::append);
      }
    }
    Stream<String> quotes =
        find(STATUS_TABLE, Files.readString(ROOT.resolve("docs/reference/TROUBLESHOOTING.md")))
            .flatMap(table -> find(FIRST_CELL, table))
            .flatMap(cell -> find(QUOTE, cell));

    String all = messages.toString().replaceAll("%[sd]", "…");
    assertThat(quotes).isNotEmpty().filteredOn(quote -> !all.contains(quote)).isEmpty();
  }

  private static List<String> anchors(Path page) throws IOException {
    return find(HEADING, Files.readString(page))
        .map(it -> it.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-'))
        .toList();
  }

  private static List<Path> files(String folder, String suffix) throws IOException {
    try (Stream<Path> all = Files.walk(ROOT.resolve(folder))) {
      return all.filter(it -> it.toString().endsWith(suffix)).toList();
    }
  }

  private static Stream<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1));
  }
}
