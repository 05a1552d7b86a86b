package vmft.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import vmft.core.Subprocess;
import vmft.core.Subprocess.Outcome;

/** Runs other programs to their end. */
public final class Programs {
  private static final int NOT_FOUND = 127;

  /** Debian's package for each program that a computer may lack. */
  private static final Map<String, String> PACKAGES =
      Map.of(
          "cpio",
          "cpio",
          "ssh-keygen",
          "openssh-client",
          "mke2fs",
          "e2fsprogs",
          "e2fsck",
          "e2fsprogs",
          "debugfs",
          "e2fsprogs");

  private Programs() {}

  /** Runs a program that may fail. Its messages are in English. */
  public static Outcome attempt(String... command) throws IOException, InterruptedException {
    // Some tools are in /usr/sbin, which is not in every user's PATH.
    String path = System.getenv().getOrDefault("PATH", "/usr/bin:/bin") + ":/usr/sbin:/sbin";
    List<String> env = List.of("env", "PATH=" + path, "LC_ALL=C");
    Outcome outcome = attempt(new ProcessBuilder(concat(env, command)));
    if (outcome.exitCode() == NOT_FOUND && PACKAGES.containsKey(command[0])) {
      throw new IOException(
          command[0] + " is not installed; install the package " + PACKAGES.get(command[0]));
    }
    return outcome;
  }

  /** Runs a program with its own environment or folder, which may fail. */
  public static Outcome attempt(ProcessBuilder program) throws IOException, InterruptedException {
    return new Subprocess(program.redirectErrorStream(true)).run();
  }

  /** Returns what a program has printed, or throws its last line if it fails. */
  public static String run(String... command) throws IOException, InterruptedException {
    return attempt(command).ofSuccess();
  }

  /**
   * Returns what a program with its own environment or folder has printed, or throws its last line
   * if it fails.
   */
  public static String output(ProcessBuilder program) throws IOException, InterruptedException {
    return attempt(program).ofSuccess();
  }

  /** The text of a script or program among the resources beside a class. */
  public static String source(Class<?> beside, String name) throws IOException {
    try (InputStream text = beside.getResourceAsStream(name)) {
      return new String(text.readAllBytes(), UTF_8);
    }
  }

  /** Joins two parts of a command line. */
  public static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  /** Appends words to a command line. */
  public static List<String> concat(List<String> first, String... more) {
    return concat(first, List.of(more));
  }
}
