package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;

/** Mistakes of users: each gets one line that says what to do, and a documented exit code. */
@Tag("slow")
class BadInputTest {
  private static final String GROUP = "t1=127.0.0.1:7,t2=127.0.0.1:8,t3=127.0.0.1:9";

  @TempDir private Path folder;

  @Test
  void missingImageIsAUsageError() throws Exception {
    assertFails(2, Map.of(), List.of("run", "no-such-guest"), "no-such-guest");
  }

  @Test
  void fileThatIsNotAnImageIsAUsageError() throws Exception {
    Path script = Files.writeString(folder.resolve("guest.sh"), "#!/bin/sh\nexit 0\n");
    assertFails(2, Map.of(), List.of("run", script.toString()), "guest.sh");
  }

  @Test
  void imageLargerThanMemoryIsAUsageError() throws Exception {
    Path image = folder.resolve("big.bin");
    Files.write(image, new byte[9 << 20]);
    assertFails(2, Map.of(), List.of("run", image.toString(), "-m", "8"), "big.bin");
  }

  @Test
  void missingUnicornIsNamed() throws Exception {
    Map<String, String> environment =
        Map.of("VMFT_UNICORN", Files.createDirectory(folder.resolve("empty")).toString());
    assertFails(3, environment, List.of("run", "hello", "--engine", "unicorn"), "unicorn");
  }

  @Test
  void portInUseIsAUsageError() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();
      String port = String.valueOf(taken.getLocalPort());
      assertFails(2, Map.of(), List.of("switch", "--listen", address), port);
      assertFails(2, Map.of(), List.of("backup", "kv", "--tas", GROUP, "--listen", address), port);
      String group = "t1=" + address + ",t2=127.0.0.1:8,t3=127.0.0.1:9";
      String claims = folder.resolve("flags").toString();
      assertFails(
          2, Map.of(), List.of("tas", "--id", "t1", "--group", group, "--dir", claims), port);
    }
  }

  @Test
  void connectionsToOtherHostsNeedCertificates() throws Exception {
    Map<String, String> none = Map.of("VMFT_CERTS", folder.resolve("none").toString());
    String advice = "./vmft certs";
    assertFails(2, none, List.of("switch", "--listen", "0.0.0.0:0"), advice);
    assertFails(2, none, List.of("backup", "kv", "--tas", GROUP, "--listen", "0.0.0.0:0"), advice);
    String group = GROUP.replace("t1=127.0.0.1", "t1=host-a");
    assertFails(2, none, List.of("primary", "kv", "--tas", group, "--backup", "[::1]:7"), advice);
  }

  /** Without a list of hosts, both replicas run here. */
  @Test
  void optionForSeveralHostsIsRefusedOnOneComputer() throws Exception {
    Map<String, String> none = Map.of("VMFT_CERTS", folder.resolve("none").toString());
    assertFails(2, none, List.of("up", "kv", "--bridge", "br0"), "--bridge needs a list of hosts");
    assertFails(
        2, none, List.of("up", "kv", "--address", "192.0.2.50"), "--address needs a list of hosts");
    assertFails(2, none, List.of("up", "--memory", "64M"), "no guest given");
  }

  @Test
  @Tag("end-to-end")
  void whatAReplicaRefusesIsAUsageErrorOfItsCommand() throws Exception {
    Path disk = Files.write(folder.resolve("d.qcow2"), new byte[] {'Q', 'F', 'I', (byte) 0xfb});
    Files.write(disk, new byte[65_532], StandardOpenOption.APPEND);
    String run = folder.resolve("run").toString();
    try (UserCommand command =
        UserCommand.start(folder, "protect", "hello", "--disk", disk + ",mode=cow", "--dir", run)) {
      assertThat(command.await()).as(command.err()).isEqualTo(2);
    }
  }

  @Test
  void nameWithALineBreakIsAUsageError() throws Exception {
    List<String> primary =
        List.of("primary", "kv", "--tas", GROUP, "--backup", "127.0.0.1:7", "--name", "a\nb");
    assertFails(2, Map.of(), primary, "--name has a line break");
  }

  @Test
  void primaryThatItsBackupCannotReachIsAUsageError() throws Exception {
    List<String> primary = List.of("primary", "kv", "--tas", GROUP, "--backup", "10.1.2.3:7200");
    assertFails(2, Map.of(), primary, "add --listen HOST:7200");
  }

  @Test
  @Tag("end-to-end")
  void primaryIsToldWhyItDoesNotPair() throws Exception {
    try (TestCluster test = new TestCluster(folder);
        Pair pair = test.startFirst(new Pair.Settings("kv"))) {
      String address = pair.backupAddress().toString();
      String nowhere = Cluster.freePort().toString();
      List<String> arbiter = List.of("--tas", test.cluster().arbiterGroup(), "--backup");
      List<String> group = concat(arbiter, List.of(address));
      List<String> missing = concat(arbiter, List.of(nowhere, "--patience", "1"));
      assertFails(4, Map.of(), concat(List.of("primary", "kv"), missing), nowhere);
      assertFails(4, Map.of(), concat(List.of("primary", "hello"), group), "image");
      assertFails(4, Map.of(), concat(List.of("primary", "kv", "-m", "32"), group), "memory");

      pair.protect(); // The right one still pairs.
    }
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private void assertFails(
      int exitCode, Map<String, String> environment, List<String> arguments, String named)
      throws Exception {
    try (UserCommand command =
        UserCommand.start(folder, environment, arguments.toArray(String[]::new))) {
      int found = command.await();
      assertThat(command.err().lines().filter(line -> line.startsWith("vmft: ")))
          .as("%s", arguments)
          .singleElement()
          .asString()
          .containsIgnoringCase(named);
      assertThat(command.err()).doesNotContain("\tat ", "Exception");
      assertThat(found).as("%s: %s", arguments, command.err()).isEqualTo(exitCode);
    }
  }
}
