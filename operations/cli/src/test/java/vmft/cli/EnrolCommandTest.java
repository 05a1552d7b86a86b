package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.core.FreePorts;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterServer;
import vmft.testing.Wait;
import vmft.tls.Enrolment;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;
import vmft.tls.Token;

/** Each host is set up with one command, on a loopback address of its own. */
@Tag("end-to-end")
@Timeout(600)
class EnrolCommandTest {
  private static final Pattern SERVICE = Pattern.compile("The service is process (\\d+)");

  @TempDir private Path folder;
  private final int port = FreePorts.next();
  private final List<ProcessHandle> services = new ArrayList<>();

  @AfterEach
  void powerOff() {
    services.forEach(EnrolCommandTest::kill);
  }

  private static void kill(ProcessHandle service) {
    List<ProcessHandle> all = Stream.concat(Stream.of(service), service.descendants()).toList();
    all.forEach(ProcessHandle::destroyForcibly);
    Wait.until(() -> all.stream().allMatch(it -> it.info().command().isEmpty()));
  }

  private Computer computer(String name) throws IOException {
    return new Computer(folder.resolve(name), folder.resolve(name + "/certs"));
  }

  private String enrol(String name, String command) throws Exception {
    return awaitService(
        name,
        "%s --name %s --address 127.0.0.%d:%d"
            .formatted(command, name, 11 + services.size(), port));
  }

  private String awaitService(String name, String command) throws Exception {
    return awaitService(computer(name).start(command));
  }

  private String awaitService(Computer.Command typed) throws Exception {
    typed.awaitMessage("After a reboot");
    String process =
        SERVICE.matcher(Files.readString(typed.err())).results().findFirst().orElseThrow().group(1);
    services.add(ProcessHandle.of(Long.parseLong(process)).orElseThrow());
    return typed.awaitExit(0);
  }

  /** Returns the printed command with its token as an argument. */
  private static String joinIn(String output) {
    return output.replaceFirst("(?s).*echo (\\w+) \\| .*(host join \\S+)\\s*", "$2 $1");
  }

  @Test
  void threeCommandsMakeAClusterThatGrowsAfterItsFirstHostIsLost() throws Exception {
    String join = joinIn(enrol("a", "host init"));
    assertThat(enrol("b", join)).contains("The hosts are a, b. Add a third one.");
    assertThat(enrol("c", join + " --witness")).contains("c has joined");
    Computer b = computer("b");
    assertThat(computer("c").run(0, join + " --witness")).contains("c has joined");
    b.run(2, join + " --witness");
    b.run(2, "host init");

    computer("a").run(0, "up echo --memory 16 --detach");
    assertThat(b.run(0, "ps")).containsPattern("echo +PROTECTED +a +b ");
    assertThat(b.run(0, "logs echo")).contains("echo: type");
    assertThat(b.run(0, "host list"))
        .containsPattern("a +127.0.0.11 +READY +1 +0 ")
        .containsPattern("c +127.0.0.13 +WITNESS +0 +0 ");

    assertThat(b.run(0, "doctor")).contains("a, b, c answer", "open in both directions");

    kill(services.get(0));
    assertThat(b.run(1, "doctor")).contains("a: no connection to 127.0.0.11:", "not checked for a");
    enrol("d", joinIn(b.run(0, "host invite")));
    TlsSettings tls = TlsSettings.betweenHosts(folder.resolve("b/certs"));
    ArbiterGroup withA = ArbiterGroup.of(Hosts.read(folder.resolve("b/certs")).orElseThrow());
    b.run(0, "host remove a");
    assertThat(ArbiterServer.members(withA, tls)).containsExactly("b", "c", "d");
    b.awaitProtected("echo", "PRIMARY");
    assertThat(b.run(0, "ps")).containsPattern("echo +PROTECTED +b +d ");
    assertThat(Files.readString(folder.resolve("c/data/vmft/host.log")))
        .containsSubsequence(
            "echo runs on a, with a backup on b.", "echo continues on b, after it had run on a.");
  }

  @Test
  void oneOfTwoNamesakesJoinsAndAFailedJoinIsRepeated() throws Exception {
    String join = joinIn(enrol("a", "host init"));
    List<String> words = List.of(join.split(" ", -1));
    InetSocketAddress inviter = HostAndPort.parse(words.get(2)).toSocketAddress();
    // This join ends after it has got the keys.
    Host first = new Host("debian", "127.0.0.12:" + port);
    new Enrolment(folder.resolve("b/certs"), first).join(inviter, Token.parse(words.get(3)));

    String second = "%s --name debian --address 127.0.0.13:%d".formatted(join, port);
    computer("c").start(second).awaitMessage("choose another --name").awaitExit(2);
    assertThat(Hosts.read(folder.resolve("c/certs"))).isEmpty();

    assertThat(enrol("b", join)).contains("The hosts are a, b.");
    assertThat(awaitService("c", second)).contains("The hosts are a, b, debian.");
    computer("b").start(join + " --name other").awaitMessage("already the host b").awaitExit(2);
  }

  @Test
  void printedCommandKeepsTheTokenOutOfTheListOfProcesses() throws Exception {
    String invitation = enrol("a", "host init");
    assertThat(invitation).containsPattern("echo \\w{78} \\| .*vmft host join [0-9.:]+\\s*$");
    String[] words = joinIn(invitation).split(" ", -1);
    String join = "host join %s --name b --address 127.0.0.12:%d".formatted(words[2], port);

    computer("b").start(join).endInput().awaitMessage("copy the whole command").awaitExit(2);

    assertThat(awaitService(computer("b").start(join).type(words[3] + "\r")))
        .contains("The hosts are a, b.");
  }

  @Test
  void hostThatHasLostItsAddressSaysSo() throws Exception {
    new Enrolment(folder.resolve("a/certs"), new Hosts.Host("a", "203.0.113.9")).found();

    computer("a")
        .start("host")
        .awaitMessage("203.0.113.9, which is no address of this computer")
        .awaitExit(2);
  }

  @Test
  void busyPortOfThePageIsNamedInsteadOfAwaited() throws Exception {
    try (ServerSocket taken =
        new ServerSocket(FreePorts.next(), 1, InetAddress.getLoopbackAddress())) {
      String init =
          "host init --name a --address 127.0.0.11:%d --http %d"
              .formatted(port, taken.getLocalPort());
      computer("a").start(init).awaitMessage("choose another --http").awaitExit(2);
      assertThat(Hosts.read(folder.resolve("a/certs"))).isEmpty();

      enrol("a", "host init");
      kill(services.get(0));
      computer("a").start(init).awaitMessage("says: cannot listen on 127.0.0.1:").awaitExit(4);
    }
  }
}
