package vmft.bench;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Other ways than vmft and {@link Qemu} to do a guest's work; empty where this host lacks one. */
final class Rivals {
  private Rivals() {}

  static boolean isInstalled(String program) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .anyMatch(folder -> Path.of(folder, program).toFile().canExecute());
  }

  /** The program of a bare-metal guest, compiled for this host. */
  static Optional<Row> compiled(Workbench bench, Guest guest)
      throws IOException, InterruptedException {
    if (!isInstalled("make")) {
      return Optional.empty();
    }
    String program = "build/native/" + guest.image().getFileName().toString().replace(".elf", "");
    Path sources = guest.image().toAbsolutePath().getParent().getParent();
    Process make =
        new ProcessBuilder("make", "-s", "-C", sources.toString(), program)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    // The shell has the program's CPU time once that has ended, and stays for the reading.
    String script = "echo \"$(\"$0\")\"; sleep 1";
    List<String> command = List.of("sh", "-c", script, sources.resolve(program).toString());
    return row("native", make.waitFor() == 0, bench, guest, command);
  }

  /** RVVM loads no initrd, so it gets only bare-metal guests. */
  static Optional<Row> rvvm(Workbench bench, Guest guest) {
    List<String> command = List.of("rvvm", guest.image().toString(), "-nogui", "-nonet");
    return row("RVVM", guest.isBare() && isInstalled("rvvm"), bench, guest, command);
  }

  private static Optional<Row> row(
      String name, boolean available, Workbench bench, Guest guest, List<String> command) {
    Row.Subject subject = () -> bench.time(name, GuestThread.ALL, command, guest, () -> 0);
    return available ? Optional.of(new Row(name, subject)) : Optional.empty();
  }
}
