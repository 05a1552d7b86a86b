package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.cli.JavaCommand;
import vmft.core.UserFolders;

/** Types the commands of guides on the hosts of tools/lab, and checks what they print. */
final class GuideRun {
  static final String VMFT = Path.of("../vmft").toAbsolutePath().toString();
  static final Path RESOURCES = Path.of("src/test/resources").toAbsolutePath();

  private final Path folder;

  /** The time allowed for each line of output. */
  int patienceSeconds = 240;

  /** What the hosts boot; empty for hosts without systemd. */
  String systemdRoot = "";

  /**
   * Whether the guide measures times. Its hosts then run ./vmft itself, because the processes of
   * other tests lack Java's optimising compiler, and may verify all generated code.
   */
  boolean measures;

  /** Whether replicas run for long enough to repay Java's optimising compiler. */
  boolean runsLong;

  GuideRun(Path folder) {
    this.folder = folder;
  }

  void follow(List<Path> guides) throws Exception {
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

  /** Follows guides among the resources, on the hosts of hosts.md. */
  void followOnHosts(String... guides) throws Exception {
    follow(
        Stream.concat(Stream.of("hosts.md"), Stream.of(guides)).map(RESOURCES::resolve).toList());
  }

  /** The lab cannot reach Debian's mirrors, so a guide's command must find its guest built. */
  void buildImage(String... options) throws Exception {
    run(Stream.concat(Stream.of(VMFT, "image"), Stream.of(options)).toList());
  }

  void run(List<String> line) throws Exception {
    Path log = folder.resolve("log");
    assertThat(LabTest.run(log, line)).as(() -> LabTest.text(log)).isZero();
  }

  /** Stands for ./vmft, which would build what has changed. */
  Path launcher() throws Exception {
    String command =
        JavaCommand.of(List.of(), List.of()).stream()
            .map(word -> "'" + word + "'")
            .collect(Collectors.joining(" "));
    String relayed = command.replaceFirst("'-XX:AOTCache=[^']*'", ""); // as in java.sh
    String plain = "env -u VMFT_JAVA_OPTS -u VMFT_EXTRA_JAVA_OPTS -u VMFT_CLASSPATH '" + VMFT + "'";
    String optimising =
        "env ${VMFT_JAVA_OPTS:+\"VMFT_JAVA_OPTS=$VMFT_JAVA_OPTS -XX:TieredStopAtLevel=4\"} ";
    Path file =
        Files.writeString(
            folder.resolve("vmft"),
            """
            #!/bin/sh
            [ "$1" != image ] || exec '%s' "$@"
            case $1 in status | ps | logs | exec) exec %s "$@" ;; esac
            exec %s "$@"
            """
                .formatted(
                    VMFT,
                    measures ? plain : relayed,
                    measures ? plain : runsLong ? optimising + command : command));
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }
}
