package vmft.service.guest;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.Subprocess;
import vmft.core.VmftException;
import vmft.service.Processor;

/**
 * What the launcher builds from Debian's packages; see {@code guest-images/runtime/parts.sh}.
 *
 * @param runtime the folder of a small Linux guest that runs containers
 * @param layer the installed packages of a service; empty if it names none
 */
public record DebianParts(Path runtime, Optional<Path> layer) {
  /**
   * The launcher prints its progress and its failures itself.
   *
   * @param translator whether a service needs it
   * @param refresh whether to look for newer packages
   */
  public static DebianParts build(
      Processor processor, List<String> packages, boolean translator, boolean refresh)
      throws IOException, InterruptedException {
    List<String> options =
        new ArrayList<>(
            List.of("--parts", translator ? "--translator" : "--install", "--arch=" + processor));
    packages.forEach(name -> options.add("--package=" + name));
    if (refresh) {
      options.add("--refresh");
    }
    List<Path> paths = image(options);
    return new DebianParts(paths.get(0), paths.stream().skip(1).findFirst());
  }

  /** The folder of the guest that starts the kernel of a disk; see {@code guest-images/loader}. */
  public static Path loader() throws IOException, InterruptedException {
    return image(List.of("--loader")).get(0);
  }

  /** Returns the paths that {@code vmft image} prints. */
  private static List<Path> image(List<String> options) throws IOException, InterruptedException {
    String home = System.getenv("VMFT_HOME");
    if (home == null) {
      throw new VmftException(
          Failure.MISSING,
          Program.named("building a guest needs vmft's launcher; type ./vmft instead of java"));
    }
    List<String> line = new ArrayList<>(List.of(Path.of(home, "vmft").toString(), "image"));
    line.addAll(options);
    Subprocess.Outcome launcher =
        new Subprocess(new ProcessBuilder(line).redirectError(Redirect.INHERIT)).run();
    if (!launcher.succeeded()) {
      throw new Explained(launcher.exitCode());
    }
    return launcher.text().lines().map(Path::of).toList();
  }

  /** The launcher has failed, and has said why. */
  public static final class Explained extends RuntimeException {
    private final int exitCode;

    Explained(int exitCode) {
      super("the launcher has exited with " + exitCode);
      this.exitCode = exitCode;
    }

    public int exitCode() {
      return exitCode;
    }
  }
}
