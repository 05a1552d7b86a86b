package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

class ReleaseTest {
  @Test
  void upgradesStartFromTheNewestRelease() throws IOException {
    assertThat(Files.readAllLines(Release.CLONE.resolve("pom.xml")))
        .filteredOn(line -> line.startsWith("  <version>"))
        .as("add the new release to Release.java; see Release in CONTRIBUTING.md")
        .containsExactly("  <version>" + Release.LAST.version + "</version>");
  }
}
