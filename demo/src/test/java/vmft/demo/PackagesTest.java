package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.JavaCommand;

/** One machine gets one list of packages after the other. Each list is installed, once. */
@Tag("campaign")
class PackagesTest {
  private static final String DATABASE =
      "stat -c '%U %u %g' /var/lib/mysql/ibdata1; id -g mysql; cat /var/lib/mysql/mysql/*.frm | md5sum";

  @TempDir private Path folder;

  @Test
  void machineKeepsItsAccountsAndDataWhenItsPackagesChange() throws Exception {
    run("busybox", "echo mosquitto:x:500:500::/:/bin/sh >>/etc/passwd; touch /own; chown 500 /own");
    assertThat(run("mosquitto", "stat -c '%n %u %U' /own /var/lib/mosquitto"))
        .contains("/own 500 mosquitto", "/var/lib/mosquitto 500 mosquitto");

    assertThat(run("mariadb-server", "(" + DATABASE + ") | tee /before")).contains("mysql 1274775");
    run("mosquitto", "(" + DATABASE + ") | diff /before -");
  }

  private String run(String packages, String script) throws Exception {
    List<String> line = new ArrayList<>(List.of("env", "XDG_DATA_HOME=" + folder));
    line.addAll(JavaCommand.of(List.of(), List.of("run", "packages", "--volume=/data:1G")));
    List.of(packages.split(" ")).forEach(it -> line.add("--package=" + it));
    line.addAll(List.of("--", "sh", "-ec", script));
    Path log = folder.resolve("log");
    assertThat(LabTest.run(log, line)).as(() -> LabTest.text(log)).isZero();
    return LabTest.text(log);
  }
}
