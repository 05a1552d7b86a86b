package vmft.host.agent;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.engine.jit.memory.WindowRules;

/**
 * Lets the successor of a crashed replica do without windows, because its guest would probably
 * crash it again. A kill or a power cut leaves no evidence, and changes nothing.
 */
public final class CrashWatch {
  /**
   * The start of the name of a file, which a host's name completes. The file lists where that
   * host's last JVM would write its crash report.
   */
  private static final String REPORTS = "crash-report-";

  /** Holds the evidence. */
  private static final String VERDICT = "no-windows";

  /** A JVM whose handler of the signal fails, too, writes no report. */
  private static final int KILLED_BY_SIGSEGV = 128 + 11;

  private final Path folder;

  /**
   * @param machine the machine's folder on this host
   * @param localHost the folder of a host on one computer. Such hosts share their evidence, because
   *     any of them may start the successor
   */
  public CrashWatch(Path machine, Optional<Path> localHost) {
    folder = localHost.map(Path::getParent).orElse(machine);
  }

  /**
   * Looks for evidence of a crash, and notes where this JVM would report its own. The process that
   * has just locked the machine's folder calls this before it creates a machine.
   *
   * @return what to tell the operator, if windows are off
   */
  Optional<String> begin(String host) {
    Path verdict = folder.resolve(VERDICT);
    Optional<String> evidence = takeReport().or(() -> read(verdict).stream().findFirst());
    String name = "hs_err_pid" + ProcessHandle.current().pid() + ".log";
    write(folder.resolve(REPORTS + host), Path.of(name).toAbsolutePath() + "\n/tmp/" + name);
    return evidence.map(it -> {
      String cause =
          "the crash of an earlier replica (%s). To let the next replica use them, delete %s"
              .formatted(it, verdict);
      WindowRules.turnOff(cause);
      return "WARNING: " + WindowRules.warning(cause);
    });
  }

  /** Records it if a replica's process dies of SIGSEGV. The parent of that process calls this. */
  public void watch(Process replica) {
    var _ =
        replica
            .onExit()
            .thenAccept(ended -> {
              if (ended.exitValue() == KILLED_BY_SIGSEGV) {
                write(folder.resolve(VERDICT), "SIGSEGV");
              }
            });
  }

  /** Turns reports into the verdict, so that they do not count again after it is deleted. */
  private Optional<String> takeReport() {
    Optional<String> found = Optional.empty();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(folder, REPORTS + "*")) {
      for (Path reports : all) {
        for (String file : read(reports)) {
          if (blamesWindows(file, reports)) {
            found = Optional.of(file);
            write(folder.resolve(VERDICT), file);
            Files.deleteIfExists(reports);
          }
        }
      }
    } catch (IOException e) {
      // as in write
    }
    return found;
  }

  /** An older report belongs to another process with the same id. */
  private static boolean blamesWindows(String file, Path reports) {
    Path report = Path.of(file);
    try (Stream<String> lines = Files.lines(report, ISO_8859_1)) {
      return Files.getLastModifiedTime(report).compareTo(Files.getLastModifiedTime(reports)) >= 0
          && lines.anyMatch(it -> it.contains(WindowRules.MARK));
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

  /**
   * Writes a file without a sync, because a power cut may lose it or fill it with zeros without
   * harm.
   */
  private static void write(Path file, String text) {
    try {
      Files.writeString(file, text + "\n");
    } catch (IOException e) {
      // A full disk must not keep the replica from starting.
    }
  }
}
