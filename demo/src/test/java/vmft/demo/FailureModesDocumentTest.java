package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Each row of docs/reference/FAILURE_MODES.md cites a test that CI runs, or names a campaign. */
class FailureModesDocumentTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");
  private static final Pattern CITED_TEST = Pattern.compile("`([A-Z]\\w+Test(?:#\\w+)?)`");
  private static final Pattern CITED_CAMPAIGN = Pattern.compile("campaign `([^`]+)`");
  private static final Pattern TEST_ANNOTATION =
      Pattern.compile("@(Test|ParameterizedTest|RepeatedTest)\\b");
  private static final Pattern METHOD = Pattern.compile("(?m)^  (?:\\w+ )*void (\\w+)\\(");
  private static final Pattern CLASS = Pattern.compile("(?m)^(?:\\w+ )*class ");
  private static final Pattern TAG = Pattern.compile("(?m)^ *@Tag\\(\"([^\"]+)\"\\)");

  /**
   * @param tags its own, and those of its class
   */
  private record TestMethod(String className, String name, List<String> tags) {
    boolean isNamedBy(String citation) {
      return citation.equals(className) || citation.equals(className + "#" + name);
    }

    boolean isCampaign() {
      return tags.contains("campaign");
    }
  }

  private static final List<TestMethod> TESTS = new ArrayList<>();
  private static String document;
  private static String campaigns;

  @BeforeAll
  static void readSources() throws IOException {
    document = Files.readString(ROOT.resolve("docs/reference/FAILURE_MODES.md"));
    campaigns = Files.readString(ROOT.resolve("tools/campaigns.txt"));
    for (String name : find(MODULE, Files.readString(ROOT.resolve("pom.xml")))) {
      Path sources = ROOT.resolve(name).resolve("src/test/java");
      if (Files.isDirectory(sources)) {
        try (Stream<Path> files = Files.walk(sources)) {
          for (Path file : files.filter(it -> it.toString().endsWith("Test.java")).toList()) {
            addTests(file);
          }
        }
      }
    }
  }

  /** The format check guarantees the indentation, and the blank line before each member. */
  private static void addTests(Path file) throws IOException {
    String className = file.getFileName().toString().replace(".java", "");
    String source = Files.readString(file);
    Matcher header = CLASS.matcher(source);
    String classHeader = header.find() ? source.substring(0, header.start()) : "";
    for (Matcher method = METHOD.matcher(source); method.find(); ) {
      int start = Math.max(source.lastIndexOf("\n\n", method.start()), classHeader.length());
      String annotations = source.substring(start, method.start());
      if (TEST_ANNOTATION.matcher(annotations).find()) {
        TESTS.add(new TestMethod(className, method.group(1), find(TAG, classHeader + annotations)));
      }
    }
  }

  @Test
  void everyCitedTestExists() {
    assertThat(find(CITED_TEST, document))
        .isNotEmpty()
        .filteredOn(cited -> TESTS.stream().noneMatch(test -> test.isNamedBy(cited)))
        .as("cited tests that do not exist")
        .isEmpty();
  }

  @Test
  void everyRowCitesATestThatCiRunsOrNamesACampaign() {
    List<String> rows =
        document
            .lines()
            .filter(line -> line.startsWith("| ") && !line.endsWith("| test |"))
            .toList();

    assertThat(rows)
        .isNotEmpty()
        .filteredOn(row -> !isProof(row.substring(row.lastIndexOf(" | "))))
        .as("rows without a test that CI runs, and without a campaign of tools/campaigns.txt")
        .isEmpty();
  }

  private static boolean isProof(String cell) {
    return find(CITED_CAMPAIGN, cell).stream().anyMatch(campaigns::contains)
        || find(CITED_TEST, cell).stream()
            .anyMatch(
                cited -> TESTS.stream().anyMatch(it -> it.isNamedBy(cited) && !it.isCampaign()));
  }

  @Test
  void everyTestRunsInCiOrInACampaign() {
    assertThat(TESTS.stream().flatMap(test -> test.tags().stream()).distinct())
        .isSubsetOf("slow", "end-to-end", "campaign");
    assertThat(TESTS)
        .filteredOn(test -> test.isCampaign() && !campaigns.contains(test.className()))
        .as("campaigns that tools/campaigns.txt does not list")
        .isEmpty();
  }

  private static List<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> found.group(1)).toList();
  }
}
