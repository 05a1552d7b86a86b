package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.Main;
import vmft.demo.picture.WatchedPage;
import vmft.testing.Wait;

@Tag("end-to-end")
class ProtectTest {
  private static final Pattern PROTECTED =
      Pattern.compile("vmft: PROTECTED: the machine runs in process (\\d+)");

  private static final Pattern PAGE = Pattern.compile("Watch the machines at (\\S+)");
  private static final String ALARM = "echo \"$VMFT_EVENT: $VMFT_TEXT\"";

  @TempDir private Path folder;

  /** Another process tells the operator about each failure, and shows it on a page. */
  @Test
  void protectionReturnsAfterEachFailureAndEveryReplicaRecords() throws Exception {
    String run = folder.resolve("run").toString();
    String trace = folder.resolve("kv.trace").toString();
    Map<String, String> withoutList = Map.of("VMFT_CERTS", folder.resolve("none").toString());
    try (UserCommand protect =
            UserCommand.start(
                folder,
                "protect",
                "kv",
                "--memory",
                "64M",
                "--dir",
                run,
                "--trace",
                trace,
                "--max-silence",
                "9000");
        UserCommand host =
            UserCommand.start(folder, withoutList, "host", "--http", "0", "--on-event", ALARM);
        WatchedPage page = WatchedPage.open(() -> PAGE.matcher(host.err()))) {
      Wait.until("the guest runs", () -> protect.out().contains("ready"));
      Wait.until("it is protected", () -> livePids(protect).size() == 1);
      assertThat(protect.err()).contains(trace + ".2");
      assertThat(protect.handle().children())
          .as("besides the command: two replicas")
          .map(ProtectTest::commandLine)
          .hasSize(2)
          .allMatch(it -> it.contains("--max-silence=9000"));
      page.awaitText("is PROTECTED since");
      ProcessHandle.of(livePids(protect).get(0)).orElseThrow().destroyForcibly();
      page.awaitText("is NOT PROTECTED since");
      Wait.until("it is protected again", () -> livePids(protect).size() == 2);
      assertThat(protect.err()).contains("NOT PROTECTED: a replica is gone");
      Wait.until(
          "the operator knows",
          () ->
              host.err()
                  .matches(
                      "(?s).*protected: kv-(\\S+) is PROTECTED.*unprotected: kv-\\1 is NOT"
                          + " PROTECTED.*moved: kv-\\1 moved.*protected: kv-\\1 is PROTECTED.*"));
      String freeze = "kill -STOP " + livePids(protect).get(1);
      assertThat(new ProcessBuilder("sh", "-c", freeze).start().waitFor()).isZero();
      Wait.until("a frozen replica is replaced", () -> livePids(protect).size() == 3);
      assertThat(livePids(protect)).doesNotHaveDuplicates();
      List<ProcessHandle> children = protect.handle().descendants().toList();
      protect.signal("TERM");
      protect.await();
      Wait.until("all are gone", () -> children.stream().noneMatch(ProcessHandle::isAlive));
    }
    for (String replica : List.of("", ".2", ".3", ".4")) {
      assertThat(Main.commandLine().execute("replay", trace + replica))
          .as(trace + replica)
          .isZero();
    }
  }

  /** Java itself leaves out those that are longer than 4096 bytes. */
  private static String commandLine(ProcessHandle process) {
    try {
      Path arguments = Path.of("/proc", Long.toString(process.pid()), "cmdline");
      return Files.readString(arguments).replace('\0', ' ');
    } catch (IOException e) {
      return ""; // it has ended
    }
  }

  /** The process that runs the machine, each time that it became protected. */
  private static List<Long> livePids(UserCommand protect) {
    return PROTECTED
        .matcher(protect.err())
        .results()
        .map((MatchResult found) -> Long.valueOf(found.group(1)))
        .toList();
  }
}
