package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.control.ControlSocket;
import vmft.control.GuestDeath;
import vmft.control.ReplicaRequest;
import vmft.event.Event;
import vmft.replica.Milestone;
import vmft.testing.Wait;

/** Guests that power off, crash or reboot, by commands at the console of a real pair. */
@Tag("end-to-end")
class GuestEndsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Frequent digests reveal at once if the replicas reboot differently. */
  private static final String[] OPTIONS = {
    "--memory", "8", "--digest-every", "200", "--full-digest-each", "4"
  };

  @TempDir private static Path folder;

  private static TestCluster cluster;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = new TestCluster(folder);
  }

  @AfterAll
  static void closeCluster() {
    cluster.close();
  }

  @Test
  void powerOffThroughFirmwareEndsBothReplicas() throws Exception {
    assertBothEnd("off", 0);
  }

  @Test
  void failureReportedThroughFirmwareBecomesTheExitCodeOfBothReplicas() throws Exception {
    assertBothEnd("fail", 1);
  }

  @Test
  void crashedGuestEndsBothReplicasWithTheSameRegisters() throws Exception {
    try (Pair pair = pair()) {
      tellMonitor(pair, "die");
      expectEnd(pair, 1);
      List<String> dump = crashReport(pair.primary());
      assertThat(dump).element(0).asString().contains("The guest is dead", "pc 0x0", "cause 1");
      assertThat(dump).element(1).asString().contains("supervisor mode", " instructions");
      assertThat(dump).anyMatch(line -> line.contains("ra   "));
      assertThat(crashReport(pair.backup())).isEqualTo(dump);
    }
  }

  /** A guest with an initrd counts as Linux. */
  @Test
  void crashedLinuxBootsAgainOnBothReplicasAndItsBackupKnowsWhy() throws Exception {
    Path initrd = Files.writeString(folder.resolve("initrd"), "unused");
    String[] options =
        Stream.concat(Stream.of(OPTIONS), Stream.of("--initrd=" + initrd)).toArray(String[]::new);
    try (Pair pair = cluster.startPair("monitor", options);
        ConsoleProcess console = open(pair)) {
      long before = console.count();
      console.type("die");
      expect(console, before, "monitor: up");
      ask(console, "one", "monitor: line 1 is one");
      assertThat(pair.isProtected()).isTrue();
      Wait.until("the backup knows of the death", () -> deathAt(pair.backup()) != null);

      pair.primary().kill();
      ask(console, "two", "monitor: line 2 is two");
      assertThat(deathAt(pair.backup()).cause()).contains("it has crashed", "pc 0x0");
      before = console.count();
      console.type("die");
      expect(console, before, "monitor: up");
      assertThat(deathAt(pair.backup()).number()).isEqualTo(2);
    }
  }

  private static GuestDeath deathAt(VmftProcess replica) {
    try {
      return ControlSocket.ask(replica.pid(), ReplicaRequest.STATUS, TIMEOUT).death();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void rebootedGuestStaysProtectedAndCanFailOver() throws Exception {
    try (Pair pair = pair();
        ConsoleProcess console = open(pair)) {
      String first = "monitor: line 1 is one";
      ask(console, "one", first);
      long before = console.count();
      console.type("reboot");
      expect(console, before, "monitor: up");
      ask(console, "one", first);
      ask(console, "two", "monitor: line 2 is two");
      assertThat(pair.isProtected()).isTrue();
      long compared = pair.backup().status().orElseThrow().log().digestsCompared();
      ask(console, "three", "monitor: line 3 is three");
      Wait.until(
          "digests are compared after the reboot",
          () -> pair.backup().status().orElseThrow().log().digestsCompared() > compared);

      pair.primary().kill();
      assertThat(pair.backup().await(Milestone.Kind.LIVE, TIMEOUT)).isPresent();
      ask(console, "four", "monitor: line 4 is four");
      console.type("off");
      assertThat(pair.backup().awaitExit(TIMEOUT)).hasValue(0);
    }
  }

  private static void assertBothEnd(String command, int exitCode) throws Exception {
    try (Pair pair = pair()) {
      tellMonitor(pair, command);
      expectEnd(pair, exitCode);
      assertThat(crashReport(pair.primary())).isEmpty();
      assertThat(crashReport(pair.backup())).isEmpty();
      assertThat(pair.console("primary")).isNotEmptyFile();
      assertThat(pair.console("backup")).isEmptyFile();
    }
  }

  private static Pair pair() throws Exception {
    return cluster.startPair("monitor", OPTIONS);
  }

  private static ConsoleProcess open(Pair pair) throws Exception {
    ConsoleProcess console = pair.attachConsole();
    expect(console, 0, "monitor: up");
    return console;
  }

  private static void tellMonitor(Pair pair, String command) throws Exception {
    try (ConsoleProcess console = open(pair)) {
      console.type(command);
      pair.primary().awaitExit(TIMEOUT);
    }
  }

  private static void ask(ConsoleProcess console, String line, String answer) throws Exception {
    long before = console.count();
    console.type(line);
    expect(console, before, answer);
  }

  private static void expect(ConsoleProcess console, long from, String line)
      throws IOException, InterruptedException {
    Optional<ConsoleProcess.Line> found = console.await(from, line::equals, TIMEOUT);
    assertThat(found).as("%s, after %s", line, console.last()).isPresent();
  }

  private static void expectEnd(Pair pair, int exitCode) throws InterruptedException {
    for (VmftProcess replica : List.of(pair.primary(), pair.backup())) {
      assertThat(replica.awaitExit(TIMEOUT)).as(replica.name()).hasValue(exitCode);
      assertThat(replica.first(Milestone.Kind.SUSPECTED)).as(replica.name()).isEmpty();
      assertThat(replica.first(Milestone.Kind.CLAIM_SENT)).as(replica.name()).isEmpty();
      assertThat(replica.first(Milestone.Kind.LIVE)).as(replica.name()).isEmpty();
    }
  }

  /** What a replica reports about a crashed guest. */
  private static List<String> crashReport(VmftProcess replica) {
    return replica.events().stream()
        .filter(event -> event.name().equals(Event.NOTE))
        .map(Event::detail)
        .dropWhile(note -> !note.contains("guest is dead"))
        .toList();
  }
}
