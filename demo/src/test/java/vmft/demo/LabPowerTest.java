package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The campaigns of {@code vmft soak hosts} prove nothing unless a power cut loses data. */
@Tag("slow")
class LabPowerTest {
  @TempDir private Path folder;

  @Test
  void powerCutEndsProcessesAndLosesWhatWasNotSynced() throws Exception {
    Path log = folder.resolve("log");
    assumeTrue(inLab(log, "$VMFT_LAB disk a probe") == 0, () -> LabTest.text(log));

    int status =
        inLab(
            log,
            """
            $VMFT_LAB disk a home
            $VMFT_LAB on a sh -c 'cd home; echo old >kept; sync kept; echo new >>kept; echo new >lost
              setsid -f sleep 1000'
            $VMFT_LAB off a
            $VMFT_LAB boot a
            cat home/kept home/lost 2>/dev/null || ip netns pids a
            """);

    assertThat(status).as(() -> LabTest.text(log)).isZero();
    assertThat(LabTest.text(log)).isEqualTo("old");
  }

  @Test
  void hostsKeepTheirDataApartUnlessTheCallerChoosesAFolder() throws Exception {
    Path log = folder.resolve("log");
    LabTest.requireLab(log);

    inLab(
        log,
        """
        $VMFT_LAB on a printenv XDG_DATA_HOME
        $VMFT_LAB on b printenv XDG_DATA_HOME
        XDG_DATA_HOME=/chosen $VMFT_LAB on c printenv XDG_DATA_HOME
        """);

    assertThat(LabTest.text(log).lines()).containsExactly("/run/data/a", "/run/data/b", "/chosen");
  }

  private int inLab(Path log, String script) throws Exception {
    return LabTest.run(
        log,
        List.of(
            LabTest.LAB, "up", "--fast", "sh", "-ec", "cd \"$0\"; " + script, folder.toString()));
  }
}
