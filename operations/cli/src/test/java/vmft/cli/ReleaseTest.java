package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

class ReleaseTest {
  /** The first section of the change log is this clone's, whether or not it is released. */
  @Test
  void upgradesStartFromTheReleaseBeforeThisOne() throws IOException {
    assertThat(Files.readAllLines(Release.CLONE.resolve("CHANGELOG.md")))
        .filteredOn(line -> line.startsWith("## "))
        .as("add the last release to Release.java")
        .element(1)
        .isEqualTo("## " + Release.LAST.version);
  }
}
