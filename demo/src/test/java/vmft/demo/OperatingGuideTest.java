package vmft.demo;

import static vmft.demo.GuideRun.RESOURCES;
import static vmft.demo.GuideRun.VMFT;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows guides word for word in tools/lab. */
@Tag("end-to-end")
class OperatingGuideTest {
  @TempDir private Path folder;
  private GuideRun guide;

  @BeforeEach
  void requireLab() throws Exception {
    LabTest.requireLab(folder.resolve("probe"));
    guide = new GuideRun(folder);
  }

  /** The tutorial leads from empty hosts to the replacement of a dead one. */
  @Test
  void everyCommandOfTheManualPrintsWhatItSays() throws Exception {
    guide.buildImage("linux", "--package", "postgresql");
    guide.follow(List.of(Path.of("../docs/tutorials/PROTECT.md")));
  }

  @Test
  void composeFileKeepsItsAddressesWhenItsPrimaryFreezes() throws Exception {
    guide.buildImage("--parts", "--package", "busybox-static");
    guide.followOnHosts("addresses.md");
  }

  @Test
  void portsOfHostsWithOnlyIpv6OutliveAHost() throws Exception {
    guide.follow(
        Stream.of("ipv6-only.md", "hosts.md", "ports.md").map(RESOURCES::resolve).toList());
  }

  @Test
  void hostWithoutRoomOrNetworkIsNoSpareUntilItHasBoth() throws Exception {
    guide.followOnHosts("spares.md");
  }

  /** Tasks and mistakes that the manual does not type out. They share their hosts. */
  @Test
  @Tag("campaign")
  void maintenanceFirewallsAndBridgesWorkOnThreeHosts() throws Exception {
    guide.followOnHosts("maintenance.md", "unreachable.md", "bridges.md");
  }

  @Test
  @Tag("campaign")
  void machineLeavesASlowBackupABadLinkAndADrainedHost() throws Exception {
    guide.followOnHosts("bad-hosts.md");
  }

  @Test
  @Tag("campaign")
  void archivesHaveEveryConfirmedWriteWhileHostsDie() throws Exception {
    guide.buildImage("linux", "--package", "postgresql");
    guide.followOnHosts("archives.md");
  }

  @Test
  @Tag("campaign")
  void machineSettlesAwayFromAFlappingHost() throws Exception {
    guide.followOnHosts("flapping.md");
  }

  @Test
  @Tag("campaign")
  void deadGuestsBootAgainAndSlowOnesDoNot() throws Exception {
    guide.buildImage("--parts", "--arch", "amd64", "--package", "busybox");
    guide.followOnHosts("dead-guests.md");
  }

  @Test
  @Tag("campaign")
  void loadThrashingAndAStalledDiskResetNoGuest() throws Exception {
    guide.buildImage("--parts", "--arch", "amd64", "--package", "busybox");
    guide.followOnHosts("slow-guests.md");
  }

  @Test
  @Tag("campaign")
  void hostsFinishAnInterruptedReplacement() throws Exception {
    guide.buildImage("--parts", "--arch", "amd64", "--package", "busybox");
    guide.followOnHosts("interrupted.md");
  }

  @Test
  @Tag("campaign")
  void joinsBootsRestoresAndReplaysKeepAnUpdate() throws Exception {
    guide.buildImage("--parts", "--arch", "amd64", "--package", "busybox");
    guide.followOnHosts("updated-copies.md");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--durable"})
  @Tag("campaign")
  void updatesEndWholeWhateverDies(String options) throws Exception {
    guide.buildImage("--parts", "--package", "busybox-static");
    String command =
        "    admin$ $RESOURCES/soak-updates.sh %d %s%n"
            .formatted(Integer.getInteger("vmft.updates", 100), options);
    guide.follow(
        List.of(
            RESOURCES.resolve("hosts.md"), Files.writeString(folder.resolve("soak.md"), command)));
  }

  @Test
  @Tag("campaign")
  void translatedServersSurviveEachHostAndReplay() throws Exception {
    guide.run(
        List.of(
            RESOURCES.resolve("translated/build-images").toString(),
            folder.resolve("project").toString()));
    guide.patienceSeconds = 1500; // the three servers start at once
    guide.followOnHosts("translated.md");
  }

  @Test
  @Tag("campaign")
  void sessionOfWordPressOutlivesEachHost() throws Exception {
    Path example = Path.of("../examples/blog/compose.yaml");
    for (String line : Files.readAllLines(example)) {
      if (line.startsWith("#   examples/")) {
        guide.run(List.of("sh", "-c", "cd \"${0%/*}\";" + line.substring(1), VMFT));
      }
    }
    guide.followOnHosts("blog.md");
  }
}
