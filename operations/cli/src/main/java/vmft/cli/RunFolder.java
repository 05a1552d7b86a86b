package vmft.cli;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.VmftException;

/** The folder in which a command on this computer keeps the logs of all its processes. */
public final class RunFolder {
  private RunFolder() {}

  /**
   * Creates the folder for everything that a command leaves behind.
   *
   * @param chosen by the user, or null
   */
  public static Path create(CommandSpec command, Path chosen) {
    Path path = chosen == null ? defaultFolder(command) : chosen;
    try {
      DurableFile.createFolders(path);
      try (Stream<Path> content = Files.list(path)) {
        if (content.findAny().isPresent()) {
          throw new VmftException(
              Failure.BAD_INPUT, path + " is not empty; choose a new folder with --dir");
        }
      }
      return path;
    } catch (AccessDeniedException e) {
      throw new VmftException(
          Failure.BAD_INPUT,
          "Cannot create %s: permission denied. Choose a folder of your own: --dir ~/vmft-demo"
              .formatted(path),
          e);
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, "Cannot create " + path + ": " + e, e);
    }
  }

  /** Returns a folder for a command, such as {@code runs/demo-linux-20261217-153000}. */
  private static Path defaultFolder(CommandSpec command) {
    String name = command.qualifiedName("-").replaceFirst("^vmft-", "");
    String time =
        LocalDateTime.now(ZoneId.systemDefault())
            .format(DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss"));
    return Path.of("runs", name + "-" + time);
  }
}
