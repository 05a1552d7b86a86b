package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.setup.Guests;
import vmft.store.TraceCheckpoints;
import vmft.trace.TraceReader;

/**
 * A release of vmft, and files that it has written: {@code NAME.trace} of {@code NAME.elf}, and the
 * snapshot {@code torture.vm}. The repository has no binaries, so the release writes each file when
 * a test first needs it. With {@code -Dvmft.releasedData=FOLDER}, tests read the files in {@code
 * FOLDER/COMMIT} instead, if that exists. The path is relative to the clone.
 */
enum Release {
  A8F80D7("0", "a8f80d7", "torture: round 4400 steady c1d1172c07213f05"),
  DE3C8AB0("0", "de3c8ab0", "torture: round 4400 steady 6312c98cf16b14ea"),
  V8AE2B1E2("0", "8ae2b1e2", "torture: round 2200 steady ef7000692a46d2cf"),
  D59513D0("1.0.0", "d59513d0", "torture: round 4400 steady 6312c98cf16b14ea"),
  V9120E5E7("1.1.0", "9120e5e7", "torture: round 2200 steady ef7000692a46d2cf"),
  V06E0D366("1.2.0", "06e0d366", "torture: round 4400 steady 6312c98cf16b14ea"),
  V5D9C6994("1.3.0", "5d9c6994", "torture: round 2200 steady ef7000692a46d2cf");

  /** The release that CI upgrades from. {@link ReleaseTest} insists that it precedes this one. */
  static final Release LAST = values()[values().length - 1];

  static final Path CLONE = Path.of("../..").toAbsolutePath().normalize();

  /** The version in pom.xml; 0 for the releases before 1.0.0. */
  final String version;

  /** What {@code tools/release} builds. */
  final String commit;

  /** A report that follows the kept snapshot. */
  private final String keptReport;

  /**
   * @param report a line that the guest prints when it continues. It hashes all that it computes
   *     from power-on, so the line is the same on any machine
   */
  record Snapshot(Path file, Path image, String report) {}

  Release(String version, String commit, String keptReport) {
    this.version = version;
    this.commit = commit;
    this.keptReport = keptReport;
  }

  /** The folder with the saved files of this release, if there is one. */
  Optional<Path> kept() {
    return Optional.ofNullable(System.getProperty("vmft.releasedData"))
        .map(folder -> CLONE.resolve(folder).resolve(commit))
        .filter(Files::isDirectory);
  }

  /**
   * The trace of a guest. Its image lies beside it.
   *
   * @param scratch for files that have to be written; the same for all tests
   * @param options of the machine
   */
  Path trace(Path scratch, String guest, String... options) throws Exception {
    Path trace = kept().orElse(scratch.resolve(commit)).resolve(guest + ".trace");
    if (kept().isEmpty() && !Files.exists(trace)) {
      if (guest.equals("torture")) {
        writeTorture(trace);
      } else {
        Process run = record(guest, trace, options);
        String console = new String(run.getInputStream().readAllBytes(), UTF_8);
        assertThat(run.waitFor()).as(console).isZero();
      }
    }
    return trace;
  }

  Snapshot snapshot(Path scratch) throws Exception {
    Path folder = trace(scratch, "torture").getParent();
    String report =
        kept().isPresent() ? keptReport : Files.readString(folder.resolve("torture.txt"));
    return new Snapshot(folder.resolve("torture.vm"), folder.resolve("torture.elf"), report);
  }

  static Path imageOf(Path trace) {
    return Path.of(trace.toString().replaceFirst("\\.trace$", ".elf"));
  }

  /** One run gives a snapshot, the report that follows it, and a trace with checkpoints. */
  private void writeTorture(Path trace) throws Exception {
    Process run = record("torture", trace);
    try (BufferedReader console = run.inputReader(UTF_8)) {
      lineFrom(console, "torture: ");
      String snapshot = trace.resolveSibling("torture.vm").toString();
      assertThat(start(List.of("snapshot", machineOf(trace), snapshot)).waitFor()).isZero();
      while (console.ready()) {
        console.readLine(); // it may precede the snapshot
      }
      String report;
      do {
        report = lineFrom(console, "torture: round ");
      } while (this != A8F80D7 && !Files.exists(TraceCheckpoints.beside(trace)));
      Files.writeString(trace.resolveSibling("torture.txt"), report);
      run.toHandle().destroy(); // which keeps its console open
      run.waitFor();
    } finally {
      run.destroyForcibly();
    }
  }

  /** Reads up to the next line with this beginning. */
  static String lineFrom(BufferedReader console, String start) throws IOException {
    return console
        .lines()
        .filter(line -> line.startsWith(start))
        .findFirst()
        .orElseThrow(() -> new IOException("the guest has ended before it printed " + start));
  }

  private static String machineOf(Path trace) throws IOException {
    try (TraceReader reader = TraceReader.open(trace)) {
      return reader.header().identity().term().machine().name();
    }
  }

  private Process record(String guest, Path trace, String... options) throws IOException {
    Files.createDirectories(trace.getParent());
    Path image = Files.copy(Guests.resolve(guest), imageOf(trace));
    List<String> arguments =
        new ArrayList<>(List.of("run", image.toString(), "--trace", trace.toString()));
    arguments.addAll(List.of(options));
    return start(arguments);
  }

  /** The first command builds the release, which replays need anyway. */
  private Process start(List<String> arguments) throws IOException {
    return new ProcessBuilder(commandLine(arguments))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  /** Builds the release if necessary, so that the deadlines of later commands exclude that. */
  void build() throws IOException, InterruptedException {
    Process version = start(List.of("--version"));
    assertThat(new String(version.getInputStream().readAllBytes(), UTF_8)).contains(commit);
    assertThat(version.waitFor()).isZero();
  }

  List<String> commandLine(List<String> arguments) {
    List<String> command = new ArrayList<>(List.of(CLONE + "/tools/release", commit));
    command.addAll(arguments);
    return command;
  }
}
