package vmft.up;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.engine.jit.JitEngine;

/**
 * Lets the successor of a crashed replica do without windows, because its guest would probably
 * crash it again. A kill or a power cut leaves no evidence, and changes nothing.
 */
public final class CrashWatch {
  /** Names the files to which the JVM of the last process would write its report. */
  private static final String REPORTS = "crash-report";

  /** Holds the evidence. */
  private static final String VERDICT = "no-windows";

  /** A JVM whose handler of the signal fails, too, writes no report. */
  private static final int KILLED_BY_SIGSEGV = 128 + 11;

  private CrashWatch() {}

  /**
   * For the process that has just locked a machine's folder, before it creates a machine.
   *
   * @return what to tell the operator, if windows are off
   */
  static Optional<String> begin(Path folder) {
    Path reports = folder.resolve(REPORTS);
    Path verdict = folder.resolve(VERDICT);
    Optional<String> evidence =
        read(verdict).stream()
            .findFirst()
            .or(() -> read(reports).stream().filter(it -> blamesWindows(it, reports)).findFirst());
    evidence.ifPresent(
        it -> {
          JitEngine.turnWindowsOff();
          write(verdict, it);
        });
    String name = "hs_err_pid" + ProcessHandle.current().pid() + ".log";
    write(reports, Path.of(name).toAbsolutePath() + "\n/tmp/" + name);
    return evidence.map(
        it ->
            "WARNING: windows are off, so Linux guests run slower: an earlier replica has crashed (%s). To let the next replica use them, delete %s"
                .formatted(it, verdict));
  }

  /** For the parent of a replica's process. */
  public static void watch(Process replica, Path folder) {
    var unused =
        replica
            .onExit()
            .thenAccept(
                ended -> {
                  if (ended.exitValue() == KILLED_BY_SIGSEGV) {
                    write(folder.resolve(VERDICT), "SIGSEGV");
                  }
                });
  }

  /** An older report belongs to another process with the same id. */
  private static boolean blamesWindows(String file, Path reports) {
    Path report = Path.of(file);
    try (Stream<String> lines = Files.lines(report, ISO_8859_1)) {
      return Files.getLastModifiedTime(report).compareTo(Files.getLastModifiedTime(reports)) >= 0
          && lines.anyMatch(it -> it.contains(JitEngine.MARK_OF_WINDOWS));
    } catch (IOException e) {
      return false;
    }
  }

  private static List<String> read(Path file) {
    try {
      return Files.readAllLines(file).stream().filter(it -> !it.contains("\0")).toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Not synced, because a power cut may lose it or fill it with zeros without harm. */
  private static void write(Path file, String text) {
    try {
      Files.writeString(file, text + "\n");
    } catch (IOException e) {
      // A full disk must not keep the replica from starting.
    }
  }
}
