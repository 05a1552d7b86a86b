package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import vmft.core.FreePorts;
import vmft.json.Json;
import vmft.testing.Wait;

/**
 * A user's folders on one computer, and the commands that the user types there. The commands are
 * processes of this release or of an earlier one.
 */
final class Computer implements AutoCloseable {

  /** The pause between two commands that ask the same. Each takes a core for a while. */
  private static final long COMMAND_POLL_MILLIS = 1000;

  private final Path folder;
  private final Path certs;
  private final List<Process> started = new ArrayList<>();
  private UnaryOperator<List<String>> commandLine = Computer::thisRelease;

  /** A computer without a list of hosts. */
  Computer(Path folder) throws IOException {
    this(folder, folder.resolve("no-certs"));
  }

  Computer(Path folder, Path certs) throws IOException {
    this.folder = Files.createDirectories(folder);
    this.certs = certs;
  }

  /**
   * The hosts a, b and c, each in a folder of that name.
   *
   * @param admin in {@code folder}; it creates the certificates
   */
  static List<Computer> threeHosts(Path folder, Computer admin)
      throws IOException, InterruptedException {
    List<String> names = List.of("a", "b", "c");
    admin.run(
        0,
        "certs",
        names.stream().map(it -> it + "=127.0.0.1:" + FreePorts.next()).toArray(String[]::new));
    List<Computer> hosts = new ArrayList<>();
    for (String name : names) {
      hosts.add(new Computer(folder.resolve(name), folder.resolve("vmft-certs/" + name)));
    }
    return hosts;
  }

  /** A long silence limit, because a takeover on a busy computer would move the machines. */
  static void startHosts(List<Computer> hosts) throws IOException, InterruptedException {
    List<Command> services = new ArrayList<>();
    for (Computer host : hosts) {
      services.add(host.start("host --json --no-standby " + Wait.SILENCE_OPTION));
    }
    for (Command service : services) {
      service.awaitOutput("\"READY\"");
    }
  }

  private static List<String> thisRelease(List<String> arguments) {
    return JavaCommand.of(List.of(), arguments);
  }

  void install(Release release) {
    commandLine = release::commandLine;
  }

  /** Later commands are those of the code under test. */
  void upgrade() {
    commandLine = Computer::thisRelease;
  }

  /** Later commands pretend to be of a release that gives guests other results. */
  void installLaterRelease() {
    commandLine = arguments -> JavaCommand.of(List.of("-Dvmft.later=1"), arguments);
  }

  /**
   * Starts a command in the computer's folder.
   *
   * @param words arguments, separated by blanks
   * @param more further arguments, which may contain blanks
   */
  Command start(String words, String... more) throws IOException {
    List<String> arguments = Stream.concat(Stream.of(words.split(" ")), Stream.of(more)).toList();
    Path out = Files.createTempFile(folder, "out", ".txt");
    Path err = Files.createTempFile(folder, "err", ".txt");
    ProcessBuilder builder =
        new ProcessBuilder(commandLine.apply(arguments))
            .directory(folder.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    builder.environment().put("VMFT_HOME", Release.CLONE.toString());
    builder.environment().put("VMFT_CERTS", certs.toString());
    builder.environment().put("XDG_DATA_HOME", folder.resolve("data").toString());
    Process process = builder.start();
    started.add(process);
    return new Command(words, process, out, err);
  }

  /** Runs a command without input, checks its exit code, and returns its standard output. */
  String run(int exitCode, String words, String... more) throws IOException, InterruptedException {
    return start(words, more).endInput().awaitExit(exitCode);
  }

  /** The guest {@code echo} numbers its lines, which shows whether it has kept its memory. */
  void typeLine(String machine, int expectedNumber) throws IOException, InterruptedException {
    Command console = start("console " + machine);
    if (expectedNumber == 1) {
      console.awaitOutput("echo: type"); // the guest resets its UART before that
    }
    String line = "line" + System.nanoTime(); // the console repeats earlier ones
    console.type(line).awaitOutput(expectedNumber + ": " + line);
    console.process().destroy();
  }

  /** Returns the process of the replica with this role. */
  ProcessHandle awaitProtected(String name, String role) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + Wait.LIMIT.toNanos();
    while (true) {
      String status = run(0, "status --json " + name);
      for (JsonNode replica : Json.read(status, JsonNode.class).orElseThrow()) {
        // It is 0 if only the replica's host has reported it, and not its own socket.
        long process = replica.path("process").asLong();
        if (replica.at("/health/level").asString().equals("PROTECTED")
            && replica.at("/status/state").asString().equals(role)
            && process != 0) {
          return ProcessHandle.of(process).orElseThrow();
        }
      }
      assertThat(System.nanoTime()).as(status).isLessThan(deadline);
      TimeUnit.MILLISECONDS.sleep(COMMAND_POLL_MILLIS);
    }
  }

  /** Kills the commands that still run, and the processes that they have started. */
  static void powerOff(List<Computer> computers) {
    List<ProcessHandle> all =
        computers.stream()
            .flatMap(computer -> computer.started.stream())
            .filter(Process::isAlive)
            .flatMap(it -> Stream.concat(Stream.of(it.toHandle()), it.descendants()))
            .toList();
    all.forEach(ProcessHandle::destroyForcibly);
    all.forEach(process -> process.onExit().join());
  }

  @Override
  public void close() {
    powerOff(List.of(this));
  }

  record Command(String words, Process process, Path out, Path err) {
    Command type(String line) throws IOException {
      process.getOutputStream().write((line + "\n").getBytes(UTF_8));
      process.getOutputStream().flush();
      return this;
    }

    Command press(char key) throws IOException {
      process.getOutputStream().write(key);
      process.getOutputStream().flush();
      return this;
    }

    Command endInput() throws IOException {
      process.getOutputStream().close();
      return this;
    }

    Command awaitOutput(String text) throws InterruptedException {
      return await(out, text);
    }

    /** Waits for text on standard error. */
    Command awaitMessage(String text) throws InterruptedException {
      return await(err, text);
    }

    private Command await(Path file, String text) throws InterruptedException {
      Wait.until(
          () -> text + " from " + transcript(),
          () -> read(file).contains(text) || !process.isAlive());
      assertThat(read(file)).as(this::transcript).contains(text);
      return this;
    }

    /** Returns the standard output. */
    String awaitExit(int exitCode) throws InterruptedException {
      assertThat(process.waitFor(Wait.LIMIT.toSeconds(), TimeUnit.SECONDS))
          .as(this::transcript)
          .isTrue();
      assertThat(process.exitValue()).as(this::transcript).isEqualTo(exitCode);
      return read(out);
    }

    private String transcript() {
      return "vmft " + words + "\n" + read(out) + read(err);
    }

    private static String read(Path file) {
      try {
        return new String(Files.readAllBytes(file), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
