package vmft.host;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.host.records.Obstacle;

/**
 * Finds out whether this process can still start a replica. An update may have deleted its Java or
 * its jars, and a limit may forbid further processes. Thread-safe.
 */
final class LaunchProbe {
  /** How long a result holds, so that the number of machines does not multiply the probes. */
  static final Duration LIFETIME = Duration.ofSeconds(10);

  static final LaunchProbe HERE =
      new LaunchProbe(
          Stream.concat(
                  Stream.of(System.getProperty("java.home") + "/bin/java"),
                  Stream.of(System.getProperty("java.class.path").split(File.pathSeparator)))
              .map(Path::of)
              .toList(),
          List.of("setsid", "true"),
          System::nanoTime);

  private final List<Path> files;
  private final List<String> command;
  private final LongSupplier nanos;
  private long probedAt;
  private Optional<Obstacle> result = Optional.empty();

  /**
   * @param files that a replica needs; only those that exist now count
   * @param command that ends at once
   */
  LaunchProbe(List<Path> files, List<String> command, LongSupplier nanos) {
    this.files = files.stream().filter(Files::exists).toList();
    this.command = command;
    this.nanos = nanos;
    this.probedAt = nanos.getAsLong() - LIFETIME.toNanos();
  }

  synchronized Optional<Obstacle> obstacle() {
    if (nanos.getAsLong() - probedAt >= LIFETIME.toNanos()) {
      probedAt = nanos.getAsLong();
      result =
          missingFile()
              .or(this::refusal)
              .map(it -> new Obstacle(Obstacle.Kind.PROCESS, "cannot start a process; " + it));
    }
    return result;
  }

  private Optional<String> missingFile() {
    return files.stream()
        .filter(Files::notExists)
        .findFirst()
        .map(Program.named("restart ./vmft host there, because %s is gone")::formatted);
  }

  private Optional<String> refusal() {
    try {
      var _ =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(Redirect.DISCARD)
              .start();
      return Optional.empty();
    } catch (IOException e) {
      // The helper of Java names each process that it fails to start.
      String why = String.valueOf(e.getMessage()).replaceFirst(": pid: .*", "");
      return Optional.of(Program.named("check its limits, or restart ./vmft host there: ") + why);
    }
  }
}
