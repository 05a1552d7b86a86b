package vmft.debug;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.inspect.Recordings;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.setup.TestGuests;

/** Types the gdb commands of docs/tutorials/FIND_A_BUG.md, on a run that has hung. */
@Tag("slow")
class DebuggingGuideTest {
  private static final Path GUIDE = Path.of("../../docs/tutorials/FIND_A_BUG.md");
  private static final String PROMPT = "    (gdb) ";
  private static final int MAX_RUNS = 100;
  private static final int MAX_LOOKS = 20;

  /**
   * The time after which the guest counts as hung. It is enough for twenty jobs of a millisecond,
   * except on a host that hangs itself.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  @TempDir private Path folder;
  private int run;

  @Test
  void guideFindsLostWakeup() throws Exception {
    List<String> commands =
        Files.readAllLines(GUIDE).stream()
            .takeWhile(line -> !line.startsWith("## Part two"))
            .filter(line -> line.startsWith(PROMPT))
            .map(line -> line.substring(PROMPT.length()))
            .filter(command -> !command.startsWith("target remote"))
            .toList();
    assertThat(commands).hasSizeBetween(1, 9);
    // A few runs lose their wakeup right after note_idle; on a busy host, some are only slow.
    List<String> shown =
        List.of(
            "wait_for_job () at wakeup/wakeup.c", "$1 = true", "is in note_idle (wakeup/wakeup.c");
    String output = "";
    for (int left = MAX_LOOKS; left > 0 && !shown.stream().allMatch(output::contains); left--) {
      output = Gdb.look(TestGuests.path("wakeup"), hungRun(), commands);
    }

    assertThat(output).contains(shown);
  }

  private Path hungRun() throws IOException {
    while (++run <= MAX_RUNS) {
      Path trace =
          Recordings.record(TestGuests.path("wakeup"), PATIENCE, folder.resolve("run-" + run));
      List<LogEntry> entries = Recordings.entries(trace);
      if (entries.stream().anyMatch(DebuggingGuideTest::switchesOff)) {
        return trace;
      }
    }
    throw new AssertionError("no run has hung");
  }

  private static boolean switchesOff(LogEntry entry) {
    return entry instanceof LogEntry.Control control && control.command() == Command.POWER_OFF;
  }
}
