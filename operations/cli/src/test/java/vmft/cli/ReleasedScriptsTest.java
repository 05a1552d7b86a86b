package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import vmft.json.Json;
import vmft.setup.Guests;

/**
 * What scripts for 8ae2b1e2 rely on, on one computer: exit codes, standard output, JSON and files.
 * {@code -Dvmft.release=V8AE2B1E2} checks these expectations against that release.
 */
class ReleasedScriptsTest {
  @TempDir private Path folder;
  private Computer computer;

  @BeforeEach
  void createComputer() throws IOException {
    computer = new Computer(folder);
    String release = System.getProperty("vmft.release");
    if (release != null) {
      computer.install(Release.valueOf(release));
    }
  }

  @AfterEach
  void powerOff() {
    computer.close();
  }

  @Test
  @Tag("end-to-end")
  void upConnectsTheConsoleSurvivesItsPrimaryAndEndsWithTheGuest() throws Exception {
    // Commands find the replicas of all processes of this user by the name of their guest.
    String name = "echo" + ProcessHandle.current().pid();
    Files.copy(Guests.resolve("echo"), folder.resolve(name + ".elf"));
    Computer.Command up = computer.start("up " + name + ".elf --memory 16 --trace up.trace");
    up.awaitOutput("echo: type").type("one").awaitOutput("1: one");

    List<JsonNode> replicas = awaitProtection(name);
    assertThat(replicas)
        .map(replica -> replica.at("/status/state").asString())
        .containsExactlyInAnyOrder("PRIMARY", "BACKUP");
    for (JsonNode replica : replicas) {
      assertThat(replica.get("machine").asString()).startsWith(name);
      assertThat(replica.at("/status/generation").asLong()).isPositive();
      if (isPrimary(replica)) {
        ProcessHandle.of(replica.get("process").asLong()).orElseThrow().destroyForcibly();
      }
    }
    up.type("two").awaitOutput("2: two");
    assertThat(computer.run(0, "logs " + name)).contains("1: one", "2: two");

    assertThat(up.type("poweroff").awaitExit(0).lines())
        .containsExactly("echo: type", "1: one", "2: two", "3: poweroff");
    assertThat(folder.resolve("up.trace")).isNotEmptyFile();
    assertThat(computer.run(0, "replay up.trace.2 --console")).contains("3: poweroff");
  }

  private List<JsonNode> awaitProtection(String name) throws Exception {
    List<JsonNode> replicas = List.of();
    for (int attempt = 0; attempt < 100; attempt++) {
      JsonNode status = json(computer.run(0, "status --json " + name));
      replicas = StreamSupport.stream(status.spliterator(), false).toList();
      if (replicas.size() == 2 && replicas.stream().anyMatch(ReleasedScriptsTest::isPrimary)) {
        return replicas;
      }
    }
    throw new AssertionError("the machine was not protected: " + replicas);
  }

  private static boolean isPrimary(JsonNode replica) {
    return replica.at("/status/state").asString().equals("PRIMARY");
  }

  @Test
  @Tag("end-to-end")
  void protectShowsAllOutputOfAShortGuestAndKeepsItsLogs() throws Exception {
    String alone = computer.run(0, "run hello");

    String output = computer.run(0, "protect hello --dir logs");

    assertThat(steadyLines(output)).isNotEmpty().isEqualTo(steadyLines(alone));
    assertThat(output).doesNotContain("NOT ANSWER");
    assertThat(folder.resolve("logs")).isNotEmptyDirectory();
    computer.run(2, "protect hello --dir logs");
  }

  /** Test guests begin a line with ~ if it differs from run to run. */
  private static List<String> steadyLines(String console) {
    return console.lines().filter(line -> !line.startsWith("~")).toList();
  }

  @Test
  void unknownGuestIsAUsageError() throws Exception {
    assertThat(computer.run(2, "up no-such-guest")).isEmpty();
  }

  @Test
  void qemuRunsAGuestAndAnswersTheQuestionsOfMakefiles() throws Exception {
    String guest = Guests.resolve("echo").toString();
    Computer.Command qemu =
        computer.start("qemu -machine virt -m 16M -nographic -bios none -kernel", guest);

    assertThat(qemu.awaitOutput("echo: type").type("poweroff").awaitExit(0).lines())
        .containsExactly("echo: type", "1: poweroff");
    assertThat(computer.run(0, "qemu --version")).startsWith("QEMU emulator version 7.2");
    computer.run(2, "qemu -machine sifive_u -kernel", guest);
  }

  @Test
  @Tag("slow")
  void exploreRecordsAFailingRunThatBisectSearches() throws Exception {
    computer.run(0, "explore hello --memory 8 --seeds 1..2 --trace good.trace");
    assertThat(folder.resolve("good.trace")).doesNotExist();

    computer.run(1, "explore hello --memory 8 --seeds 7..7 --until", "tick 3");

    assertThat(json(computer.run(0, "replay hello-7.trace --json")).get("same").asBoolean())
        .isTrue();
    computer.run(0, "bisect hello-7.trace --test", "test -n \"$VMFT_GDB\" && grep -q 'tick 2'");
    computer.run(2, "bisect hello-7.trace --test false");
  }

  private static JsonNode json(String text) {
    return Json.read(text, JsonNode.class).orElseThrow(() -> new AssertionError(text));
  }
}
