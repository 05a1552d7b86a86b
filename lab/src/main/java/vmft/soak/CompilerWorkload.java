package vmft.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.regex.Pattern;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.demo.harness.ConsoleProcess;
import vmft.demo.linux.Ext4Image;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Workload;

/**
 * One program in three languages, each compiled and run again and again in a shell of its own. All
 * three must print what the Java version prints on this computer. A fourth shell only answers, so
 * that pauses can be measured.
 */
final class CompilerWorkload implements Workload {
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

  /** A shell that stays open, and what became of its commands. */
  private static final class Shell {
    final ConsoleProcess session;
    int answers;
    volatile String failure = "";

    Shell(ConsoleProcess session) {
      this.session = session;
    }

    /**
     * Runs a command, unless an earlier one has failed.
     *
     * @return whether it printed what was expected
     */
    boolean expect(String command, String expected) throws InterruptedException {
      if (!failure.isEmpty()) {
        return false;
      }
      String found;
      try {
        found = session.ask("echo answer=$(" + command + ")", ANSWER, TIMEOUT).orElse("no answer");
      } catch (IOException e) {
        failure = command + ": the connection broke: " + e.getMessage();
        return false;
      }
      if (found.equals(expected)) {
        answers++;
      } else {
        failure = "%s: expected %s, found %s".formatted(command, expected, found);
      }
      return failure.isEmpty();
    }
  }

  private final List<Shell> shells = new ArrayList<>();
  private final ClientThreads threads = new ClientThreads();
  private final AnswerTimes echoes = new AnswerTimes();
  private final ConcurrentMap<Integer, String> expected = new ConcurrentHashMap<>();
  private final Path source;

  private CompilerWorkload(Path source) {
    this.source = source;
  }

  /** Puts the programs on the guest's disk. */
  static void install(Ext4Image disk) throws IOException, InterruptedException {
    for (String name : SOURCES) {
      disk.write(FOLDER + name, source(name), "rw-r--r--");
    }
  }

  static String source(String name) throws IOException {
    try (InputStream in = CompilerWorkload.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  /** Opens the shells. */
  static CompilerWorkload connect(Cluster cluster, List<String> ssh, Path log)
      throws IOException, InterruptedException {
    Path source = cluster.folder().resolve(JAVA_SOURCE);
    Files.writeString(source, source(JAVA_SOURCE));
    CompilerWorkload workload = new CompilerWorkload(source);
    for (int number = 0; number <= Language.values().length; number++) {
      Shell shell = new Shell(ConsoleProcess.start(cluster, ssh, log));
      shell.expect("echo ready", "ready");
      if (!shell.failure.isEmpty()) {
        throw new ClusterException("ssh: " + shell.failure + "; see " + log);
      }
      workload.shells.add(shell);
    }
    return workload;
  }

  @Override
  public void start(LiveView view) {
    for (Language language : Language.values()) {
      Shell shell = shells.get(language.ordinal());
      threads.start(1, () -> work(shell, language));
    }
    Shell echo = shells.get(Language.values().length);
    threads.start(
        ECHOES_PER_SECOND,
        () -> {
          if (echo.expect("echo " + echo.answers, Integer.toString(echo.answers))) {
            echoes.add(System.nanoTime());
          }
        });
  }

  private void work(Shell shell, Language language) throws InterruptedException {
    int number = shell.answers;
    shell.expect(language.command + " " + number, expected.computeIfAbsent(number, this::runHere));
  }

  /** Runs the Java version on this computer. */
  private String runHere(int number) {
    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    try {
      Process process =
          new ProcessBuilder(java.toString(), source.toString(), Integer.toString(number))
              .redirectErrorStream(true)
              .start();
      return new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    } catch (IOException e) {
      throw new ClusterException("cannot run " + source + ": " + e.getMessage());
    }
  }

  @Override
  public String failure() {
    return shells.stream()
        .map(shell -> shell.failure)
        .filter(it -> !it.isEmpty())
        .findFirst()
        .orElse("");
  }

  @Override
  public void finish(Incident incident, Proof proof) throws InterruptedException {
    threads.stop(TIMEOUT);
    for (Language language : Language.values()) {
      Shell shell = shells.get(language.ordinal());
      proof.check(
          shell.failure.isEmpty() && shell.answers > 0,
          "every result of %s is right".formatted(language),
          shell.failure.isEmpty() ? shell.answers + " programs" : shell.failure);
    }
    Shell echo = shells.get(Language.values().length);
    proof.check(
        echo.failure.isEmpty(),
        "the shells stayed open",
        echo.failure.isEmpty() ? echo.answers + " answers" : echo.failure);
  }

  @Override
  public AnswerTimes answers() {
    return echoes;
  }

  @Override
  public String unit() {
    return "answers";
  }

  @Override
  public void close() {
    threads.close();
    shells.forEach(shell -> shell.session.close());
  }
}
