package vmft.service.guest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.service.Mount;

class CopiedLinksTest {
  @TempDir private Path folder;

  @BeforeEach
  void createFoldersOfCertbot() throws IOException {
    Files.writeString(
        Files.createDirectories(folder.resolve("archive/shop")).resolve("cert1.pem"), "");
    Path live = Files.createDirectories(folder.resolve("live/shop"));
    Files.createSymbolicLink(live.resolve("cert.pem"), Path.of("../../archive/shop/cert1.pem"));
    Files.createSymbolicLink(live.resolve("a-shell"), Path.of("/bin/sh"));
  }

  private Mount copy(String from, String to) {
    return new Mount.Copy(to, folder.resolve(from), "name");
  }

  private static List<String> warnings(Mount... mounts) {
    List<String> notes = new ArrayList<>();
    CopiedLinks.check(List.of(mounts), notes::add);
    return notes;
  }

  @Test
  void linkOutOfTheCopyIsNamedWithItsEnd() {
    assertThat(warnings(copy("live/shop", "/certs")))
        .singleElement()
        .asString()
        .contains("live/shop/cert.pem leads to /archive/shop/cert1.pem");
  }

  @Test
  void linkIntoAnotherCopyCountsOnlyIfThatLacksTheFile() {
    assertThat(warnings(copy("", "/tls"))).isEmpty();
    assertThat(warnings(copy("live", "/tls/live"), copy("archive", "/tls/archive"))).isEmpty();
    assertThat(warnings(copy("live", "/tls/live"), copy("archive/shop", "/tls/archive")))
        .hasSize(1);
  }
}
