package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.JavaCommand;
import vmft.core.UserFolders;

/** Follows guides word for word in tools/lab. */
@Tag("end-to-end")
class OperatingGuideTest {
  private static final String VMFT = Path.of("../vmft").toAbsolutePath().toString();
  private static final Path RESOURCES = Path.of("src/test/resources").toAbsolutePath();

  @TempDir private Path folder;

  /** For each line of output. */
  private int patienceSeconds = 240;

  /** What the hosts boot; empty for hosts without systemd. */
  private String systemdRoot = "";

  @BeforeEach
  void requireLab() throws Exception {
    LabTest.requireLab(folder.resolve("probe"));
  }

  /** From empty hosts to the replacement of a dead one. */
  @Test
  void everyCommandOfTheManualPrintsWhatItSays() throws Exception {
    buildImage("linux", "--package", "postgresql");
    follow(List.of(Path.of("../docs/PROTECT.md")));
  }

  @Test
  void composeFileKeepsItsAddressesWhenItsPrimaryFreezes() throws Exception {
    buildImage("--parts", "--package", "busybox-static");
    followOnHosts("addresses.md");
  }

  @Test
  void portsOfHostsWithOnlyIpv6OutliveAHost() throws Exception {
    follow(Stream.of("ipv6-only.md", "hosts.md", "ports.md").map(RESOURCES::resolve).toList());
  }

  /** Tasks and mistakes that the manual does not type out. They share their hosts. */
  @Test
  @Tag("campaign")
  void maintenanceFirewallsAndBridgesWorkOnThreeHosts() throws Exception {
    followOnHosts("maintenance.md", "unreachable.md", "bridges.md");
  }

  @Test
  @Tag("campaign")
  void machineLeavesASlowBackupABadLinkAndADrainedHost() throws Exception {
    followOnHosts("bad-hosts.md");
  }

  @Test
  void serviceIsReplacedAndRolledBackOnThreeHosts() throws Exception {
    buildImage("--parts", "--package", "busybox");
    followOnHosts("services.md");
  }

  @Test
  @Tag("campaign")
  void hostsUndoAnInterruptedReplacement() throws Exception {
    buildImage("--parts", "--package", "busybox");
    followOnHosts("interrupted.md");
  }

  @Test
  @Tag("campaign")
  void translatedServersSurviveEachHostAndReplay() throws Exception {
    run(
        List.of(
            RESOURCES.resolve("translated/build-images").toString(),
            folder.resolve("project").toString()));
    patienceSeconds = 1500; // the three servers start at once
    followOnHosts("translated.md");
  }

  @Test
  @Tag("campaign")
  void packageServesAnOperatorWithSudoUnderSystemd() throws Exception {
    followUnderSystemd("systemd.md", "");
  }

  @Test
  @Tag("campaign")
  void lastReleaseIsUpgradedWithoutALostCommitUnderSystemd() throws Exception {
    followUnderSystemd("systemd-upgrade.md", "d59513d0");
  }

  /** With an empty release, the hosts have the package of this clone's last commit. */
  private void followUnderSystemd(String guide, String release) throws Exception {
    systemdRoot = folder.resolve("root").toString();
    run(
        List.of(
            RESOURCES.resolve("build-systemd-root").toString(),
            Path.of(VMFT).getParent().toString(),
            UserFolders.cache(System.getenv()).toString(),
            systemdRoot,
            release));
    follow(List.of(RESOURCES.resolve(guide)));
  }

  private void followOnHosts(String... guides) throws Exception {
    follow(
        Stream.concat(Stream.of("hosts.md"), Stream.of(guides)).map(RESOURCES::resolve).toList());
  }

  /** The lab cannot reach Debian's mirrors, so a guide's command must find its guest built. */
  private void buildImage(String... options) throws Exception {
    run(Stream.concat(Stream.of(VMFT, "image"), Stream.of(options)).toList());
  }

  private void follow(List<Path> guides) throws Exception {
    List<String> line =
        new ArrayList<>(
            List.of(
                "env",
                "PATIENCE=" + patienceSeconds,
                "SYSTEMD_ROOT=" + systemdRoot,
                "XDG_CACHE_HOME=" + UserFolders.cache(System.getenv()).getParent(),
                LabTest.LAB,
                "up",
                "--fast",
                RESOURCES.resolve("follow-guide.sh").toString(),
                launcher().toString(),
                Files.createDirectory(folder.resolve("hosts")).toString()));
    guides.forEach(guide -> line.add(guide.toAbsolutePath().toString()));
    run(line);
  }

  private void run(List<String> line) throws Exception {
    Path log = folder.resolve("log");
    assertThat(LabTest.run(log, line)).as(() -> LabTest.text(log)).isZero();
  }

  /** Stands for ./vmft, which would build what has changed. */
  private Path launcher() throws Exception {
    String command =
        JavaCommand.of(List.of(), List.of()).stream()
            .map(word -> "'" + word + "'")
            .collect(Collectors.joining(" "));
    Path file =
        Files.writeString(
            folder.resolve("vmft"),
            """
            #!/bin/sh
            [ "$1" != image ] || exec '%s' "$@"
            exec %s "$@"
            """
                .formatted(VMFT, command));
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }
}
