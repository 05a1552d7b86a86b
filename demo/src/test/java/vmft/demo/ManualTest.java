package vmft.demo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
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
  private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");

  /** A path into the manual, with the section's title before it ('Title' in) or after it. */
  private static final Pattern MENTION =
      Pattern.compile(
          "(?:['\"]([A-Z][\\w ]+)['\"] (?:in|of) )?\\b(docs/[\\w/-]+\\.\\w+|CONTRIBUTING\\.md)"
              + "(?:, \"([A-Z][\\w ]+)\")?");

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
  void everyPageAndSectionThatASourceNamesExists() throws IOException {
    List<Path> sources = new ArrayList<>(files("tools", ""));
    Stream.of("vmft", "pom.xml", "examples/library/pom.xml", "examples/race/race.c")
        .forEach(name -> sources.add(ROOT.resolve(name)));
    for (String module : find(MODULE, Files.readString(ROOT.resolve("pom.xml"))).toList()) {
      if (Files.isDirectory(ROOT.resolve(module + "/src"))) {
        sources.addAll(files(module + "/src", ""));
      }
    }
    List<String> mentions = new ArrayList<>();
    List<String> broken = new ArrayList<>();
    for (Path source : sources) {
      String text = Files.readString(source, ISO_8859_1); // some are binary
      if (text.contains("docs/") || text.contains("CONTRIBUTING")) {
        String joined = text.replaceAll("\"\\s+\\+ \"", "").replaceAll("\n *\\* +", " ");
        Matcher mention = MENTION.matcher(joined);
        while (mention.find()) {
          mentions.add(mention.group());
          Path page = ROOT.resolve(mention.group(2));
          String title = mention.group(1) != null ? mention.group(1) : mention.group(3);
          if (!Files.exists(page) || (title != null && !anchors(page).contains(anchor(title)))) {
            broken.add(source + ": " + mention.group());
          }
        }
      }
    }
    assertThat(mentions).contains("'Leave a cluster' in docs/reference/INSTALL.md");
    assertThat(broken).isEmpty();
  }

  @Test
  void readmeLinksEveryPage() throws IOException {
    assertThat(find(LINK, Files.readString(ROOT.resolve("README.md"))).map(ROOT::resolve).toList())
        .containsAll(files("docs", ".md"));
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
    return find(HEADING, Files.readString(page)).map(ManualTest::anchor).toList();
  }

  private static String anchor(String heading) {
    return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
  }

  private static List<Path> files(String folder, String suffix) throws IOException {
    try (Stream<Path> all = Files.walk(ROOT.resolve(folder))) {
      return all.filter(it -> it.toString().endsWith(suffix) && Files.isRegularFile(it)).toList();
    }
  }

  private static Stream<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1));
  }
}
