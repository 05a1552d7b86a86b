package vmft.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.Programs;
import vmft.demo.linux.Debian;
import vmft.demo.linux.Ext4Image;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Workload;

/**
 * One program in three languages, each compiled and run again and again in a shell of its own. All
 * three must print what the Java version prints on this computer. A fourth shell only answers, so
 * that pauses can be measured.
 */
final class CompilerWorkload extends Workload {
  private static final String FOLDER = "/root/";
  private static final String JAVA_SOURCE = "Work.java";
  private static final List<String> SOURCES = List.of(JAVA_SOURCE, "work.js", "work.c");
  private static final Pattern ANSWER = Pattern.compile("^answer=(.*)");
  private static final int ECHOES_PER_SECOND = 10;

  /** Three compilers share one processor, and the host may be busy. */
  private static final Duration TIMEOUT = Duration.ofMinutes(40);

  private enum Language {
    JAVA("java -Xmx256m " + FOLDER + JAVA_SOURCE),
    NODE("node " + FOLDER + "work.js"),
    C("gcc -O2 -ffp-contract=off -o work " + FOLDER + "work.c -lm && ./work");

    /** Ends before the number that the checksum depends on. */
    private final String command;

    Language(String command) {
      this.command = command;
    }
  }

  /** A shell that stays open, and the number of its right answers. */
  private record Shell(ConsoleProcess session, AtomicInteger answers) {
    void expect(String command, String expected) throws IOException, InterruptedException {
      String found =
          session.ask("echo answer=$(" + command + ")", ANSWER, TIMEOUT).orElse("no answer");
      if (!found.equals(expected)) {
        throw new IOException("%s: expected %s, found %s".formatted(command, expected, found));
      }
      answers.incrementAndGet();
    }
  }

  private final Map<Language, Shell> shells = new EnumMap<>(Language.class);
  private final Shell echo;
  private final Map<Integer, String> expected = new ConcurrentHashMap<>();
  private final Path source;

  /** Opens the shells. */
  CompilerWorkload(Debian debian, Path folder) throws IOException, InterruptedException {
    source =
        Files.writeString(folder.resolve(JAVA_SOURCE), Programs.source(getClass(), JAVA_SOURCE));
    for (Language language : Language.values()) {
      shells.put(language, open(debian));
    }
    echo = open(debian);
  }

  private static Shell open(Debian debian) throws IOException, InterruptedException {
    Shell shell = new Shell(debian.openShell(), new AtomicInteger());
    shell.expect("echo ready", "ready");
    shell.answers.set(0);
    return shell;
  }

  /** Puts the programs on the guest's disk. */
  static void install(Ext4Image disk) throws IOException, InterruptedException {
    for (String name : SOURCES) {
      disk.write(FOLDER + name, Programs.source(CompilerWorkload.class, name), "rw-r--r--");
    }
  }

  @Override
  public void start(LiveView view) {
    shells.forEach((language, shell) -> threads.start(1, () -> work(shell, language)));
    threads.start(
        ECHOES_PER_SECOND,
        () -> {
          echo.expect("echo " + echo.answers, echo.answers.toString());
          answers().add(System.nanoTime());
        });
  }

  private void work(Shell shell, Language language) throws IOException, InterruptedException {
    int number = shell.answers.get();
    if (!expected.containsKey(number)) {
      Path java = Path.of(System.getProperty("java.home"), "bin", "java");
      expected.put(
          number, Programs.run(java.toString(), source.toString(), Integer.toString(number)));
    }
    shell.expect(language.command + " " + number, expected.get(number));
  }

  @Override
  public void finish(Incident incident, Proof proof) throws InterruptedException {
    threads.stop(TIMEOUT);
    proof.checkNo(
        threads.broken(),
        "the shells stayed open, and every result is right",
        echo.answers + " answers");
    shells.forEach((language, shell) ->
        proof.check(
            shell.answers.get() > 0, language + " gave results", shell.answers + " programs"));
  }
}
