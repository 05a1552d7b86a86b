package vmft.demo;

import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static vmft.demo.GuideRun.RESOURCES;
import static vmft.demo.GuideRun.VMFT;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.UserFolders;

/** Three hosts boot Debian 13 with systemd, and run the package of this clone's last commit. */
@Tag("end-to-end")
class SystemdTest {
  @TempDir private Path folder;

  @Test
  void packageServesAnOperatorWithSudo() throws Exception {
    follow("systemd.md", "");
  }

  @Test
  @Tag("campaign")
  void lastReleaseIsUpgradedWithoutALostCommit() throws Exception {
    follow("systemd-upgrade.md", "5d9c6994");
  }

  /**
   * @param release whose package the hosts begin with; empty for that of this clone
   */
  private void follow(String file, String release) throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "containers need root");
    LabTest.requireLab(folder.resolve("probe"));
    GuideRun guide = new GuideRun(folder);
    guide.systemdRoot = folder.resolve("root").toString();
    guide.run(
        List.of(
            RESOURCES.resolve("build-systemd-root").toString(),
            Path.of(VMFT).getParent().toString(),
            UserFolders.cache(System.getenv()).toString(),
            guide.systemdRoot,
            release));
    guide.follow(List.of(RESOURCES.resolve(file)));
  }
}
