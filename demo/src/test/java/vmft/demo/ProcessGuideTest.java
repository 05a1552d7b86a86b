package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.Cluster;
import vmft.cluster.Programs;

/** Types the second part of docs/tutorials/FIND_A_BUG.md, and then steps through a system call. */
@Tag("end-to-end")
@EnabledOnOs(architectures = "amd64")
class ProcessGuideTest {
  private static final Path HOME = Path.of("..").toAbsolutePath().normalize();

  /** The first output of the service is a system call, which other processes make, too. */
  private static final List<String> STEPS =
      List.of(
          "delete",
          "break write",
          "reverse-continue",
          "delete",
          "python while 'syscall' not in gdb.execute('x/i $pc', to_string=True): gdb.execute('stepi')",
          "set var $call = $pc",
          "stepi",
          "printf \"wrote %d bytes, moved by %d\\n\", $rax, $pc - $call",
          "reverse-stepi",
          "printf \"back by %d\\n\", $pc - $call",
          "continue",
          "kill");

  @TempDir private Path folder;

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void gdbWalksFromTheCrashToTheThreadThatCausedIt() throws Exception {
    String port = Integer.toString(Cluster.freePort().port());
    List<String> guide =
        Files.readAllLines(HOME.resolve("docs/tutorials/FIND_A_BUG.md")).stream()
            .dropWhile(line -> !line.startsWith("## Part two"))
            .map(line -> line.strip().replace("1234", port))
            .toList();
    List<String> shell = after("$ ", guide);
    assertThat(debug(shell, Programs.concat(after("(gdb) ", guide), STEPS)))
        .containsSubsequence(
            "the service exited with 139",
            "(race) has got signal 11",
            "served += strlen(settings->greeting);",
            "Thread 2 hit Hardware watchpoint 1",
            "settings = NULL;",
            "wrote 8 bytes, moved by 2",
            "back by 0",
            "Thread 1 received signal SIGSEGV");
  }

  @Test
  @Tag("campaign")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void gdbWalksThroughAVeryShortProcessThatForks() throws Exception {
    int port = Cluster.freePort().port();
    Files.writeString(
        folder.resolve("brief.c"),
        """
        #include <sys/wait.h>
        #include <unistd.h>
        volatile int number;
        int main(void) {
          number = 50;
          if (!fork()) _exit(0);
          wait(0);
          number = 3;
          return *(volatile int *)0;
        }
        """);
    List<String> shell =
        List.of(
            "gcc -g -o brief brief.c",
            "./vmft run brief --package busybox --copy ./brief:/brief --trace trace -- busybox sh -c '/brief; busybox sleep 9'",
            "./vmft replay trace --process brief --gdb " + port,
            "gdb-multiarch -ex 'set trust-readonly-sections'");
    String back = "reverse-continue";
    List<String> typed =
        List.of("target remote :" + port, "watch number", back, back, "delete", back, "bt", "kill");

    assertThat(debug(shell, typed))
        .containsSubsequence(
            "(brief) has got signal 11",
            "number = 3;",
            "number = 50;",
            "No more reverse-execution history",
            "ld-linux-x86-64.so.2");
  }

  /**
   * Returns all that the commands print.
   *
   * @param shell the commands that compile, record, serve and start gdb
   */
  private String debug(List<String> shell, List<String> typed) throws Exception {
    Files.createSymbolicLink(folder.resolve("examples"), HOME.resolve("examples"));
    Files.createSymbolicLink(folder.resolve("vmft"), HOME.resolve("vmft"));
    Files.write(folder.resolve("typed"), typed);
    Files.writeString(
        folder.resolve("script"),
        """
        export XDG_DATA_HOME=$PWD/state
        %s
        %s
        %s >served 2>&1 &
        trap 'kill $! 2>/dev/null' EXIT
        until grep -q 'gdb can look' served || ! kill -0 $!; do sleep 0.2; done
        cat served
        %s -nx -batch -ex 'set remotetimeout 600' -x typed
        """
            .formatted(shell.toArray()));

    return Programs.attempt("sh", "-c", "cd \"$0\" && bash script", folder.toString()).text();
  }

  private static List<String> after(String prompt, List<String> lines) {
    return lines.stream()
        .filter(it -> it.startsWith(prompt))
        .map(it -> it.substring(prompt.length()))
        .toList();
  }
}
