package vmft.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.DiskServer;
import vmft.cluster.HostGroup;
import vmft.cluster.Pair;
import vmft.core.FreePorts;
import vmft.testing.Wait;

/** Another user of the computer gets nothing from a port that the owner has not published. */
@Tag("end-to-end")
class OtherUsersTest {
  private static final String ONLY_OWNER = "admits only its owner";

  /** The port that a machine publishes. */
  private final int published = FreePorts.next();

  @TempDir private Path folder;

  @BeforeAll
  static void requireRoot() {
    assumeThat(System.getProperty("user.name")).as("only root can act as others").isEqualTo("root");
  }

  @Test
  void machineOnOneComputer() throws Exception {
    try (UserCommand up =
        UserCommand.start(
            folder, "up", "bank", "--volume", "/data:16M", "--publish", published + ":80")) {
      Wait.until("it is protected", () -> up.err().contains("vmft: PROTECTED"));
      // Three hosts have an arbiter and a gateway each; two replicas have a log and a console.
      assertThat(strangersFindings()).hasSizeGreaterThanOrEqualTo(10).allMatch(says(ONLY_OWNER));
      up.signal("TERM");
      up.await();
    }
  }

  @Test
  void partsThatAreStartedByHand() throws Exception {
    try (TestCluster test = new TestCluster(folder)) {
      DiskServer disk =
          test.cluster()
              .startDiskServer("disk", DiskServer.createImage(folder.resolve("disk.img"), 1));
      try (Pair _ = test.startPair("kv", "--disk", disk.uri());
          UserCommand run = UserCommand.start(folder, "run", "kv", "--nat")) {
        Wait.until("the guest runs", () -> run.out().contains("ready"));
        // Three arbiters, two switches, the disk, and a log and a console of each replica.
        assertThat(strangersFindings()).hasSizeGreaterThanOrEqualTo(10).allMatch(says(ONLY_OWNER));
      }
    }
  }

  @Test
  void machineOnHosts() throws Exception {
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LOOPBACK_WITH_TLS).startAll()) {
      hosts.up("a", List.of("bank", "--volume", "/data:16M"));
      assertThat(strangersFindings())
          .hasSizeGreaterThanOrEqualTo(10)
          .allMatch(says("needs a certificate").or(says(ONLY_OWNER)));
    }
  }

  private static Predicate<String> says(String verdict) {
    return line -> line.endsWith(verdict);
  }

  /** One line for each unpublished port at which this process or a descendant listens. */
  private List<String> strangersFindings() throws Exception {
    Set<String> processes =
        Stream.concat(Stream.of(ProcessHandle.current()), ProcessHandle.current().descendants())
            .map(it -> "pid=" + it.pid() + ",")
            .collect(Collectors.toSet());
    List<String> command = new ArrayList<>(List.of("python3", "src/test/resources/stranger.py"));
    outputOf(List.of("ss", "-Hltnp")).stream()
        .filter(line -> processes.stream().anyMatch(line::contains))
        .map(line -> line.split(" +", -1)[3])
        .filter(address -> !address.endsWith(":" + published))
        .forEach(command::add);
    return outputOf(command);
  }

  private static List<String> outputOf(List<String> command)
      throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output.lines().toList();
  }
}
