package vmft.demo;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the guides that change services, word for word in tools/lab. */
@Tag("end-to-end")
class UpdatesGuideTest {
  @TempDir private Path folder;
  private GuideRun guide;

  @BeforeEach
  void requireLab() throws Exception {
    LabTest.requireLab(folder.resolve("probe"));
    guide = new GuideRun(folder);
  }

  @Test
  void updatesFailNoRequestAndCloseNoSession() throws Exception {
    guide.buildImage("--parts", "--package", "busybox-static");
    guide.followOnHosts("updates.md");
  }

  @Test
  void serviceIsReplacedAndRolledBackOnThreeHosts() throws Exception {
    guide.buildImage("--parts", "--arch", "amd64", "--package", "busybox");
    guide.followOnHosts("services.md");
  }
}
