package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.Program;
import vmft.core.Subprocess;
import vmft.core.TimeLimit;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.host.files.FolderLock;
import vmft.host.files.MachineFolder;
import vmft.tls.Hosts;

/** How {@code host init} and {@code host join} start the service. */
interface HostStart {
  /** Where the service looks for its certificate. */
  Path certs();

  /** What the operator types instead of {@code ./vmft} to set a host up. */
  String command();

  /** Where the operator reads what the service says. */
  String log();

  /**
   * Starts the service, unless it runs.
   *
   * @param options of {@code vmft host}
   * @return one line for the operator
   */
  String start(List<String> options) throws IOException, InterruptedException;

  /** Ends the service that {@link #start} has started, if it runs. */
  void stop() throws IOException, InterruptedException;

  /** One line for the operator, if the service has ended since {@link #start}. */
  Optional<String> failure() throws IOException, InterruptedException;

  /** The Debian package leaves it to systemd. */
  static HostStart here() {
    boolean packaged = System.getenv().getOrDefault("VMFT_HOME", "").startsWith("/usr/lib/");
    if (!packaged
        || !Files.isDirectory(Path.of("/run/systemd/system"))
        || System.getenv("VMFT_CERTS") != null) {
      return new InBackground(
          TlsOptions.usual().folder().orElse(TlsOptions.places(System.getenv()).get(0)));
    }
    if (!System.getProperty("user.name").equals("root")) {
      throw VmftException.badInput(
          "only root can set up vmft.service; repeat this command with sudo");
    }
    return new UnderSystemd(TlsOptions.OF_HOST);
  }

  /** Starts the service as a background process, for a clone, a tar and a container. */
  record InBackground(Path certs) implements HostStart {
    private static final Duration STOP_TIMEOUT = TimeLimit.ofSeconds(30);
    private static final long POLL_MILLIS = 50;

    @Override
    public String command() {
      return Program.NAME;
    }

    @Override
    public String log() {
      return UserFolders.data(System.getenv()).resolve("host.log").toString();
    }

    @Override
    public String start(List<String> options) throws IOException {
      if (hasLock()) {
        if (!options.isEmpty() && !runsWith(options)) {
          throw new IOException(
              Program.named("./vmft host runs already, so it cannot get ")
                  + String.join(" ", options)
                  + "; end it first with kill");
        }
        return Program.named("./vmft host runs already.");
      }
      List<String> arguments = Stream.concat(Stream.of("host"), options.stream()).toList();
      Path log = Path.of(log());
      DurableFile.createFolders(log.getParent(), DurableFile.PRIVATE_FOLDER);
      Process service = JavaCommand.inBackground(List.of(), arguments, log).start();
      Files.writeString(lastProcess(), Long.toString(service.pid()));
      return Program.named(
              "The service is process %d, and logs to %s. After a reboot, type: ./vmft %s")
          .formatted(service.pid(), log, String.join(" ", arguments));
    }

    @Override
    public void stop() throws IOException, InterruptedException {
      for (ProcessHandle service : ownProcess().stream().toList()) {
        service.destroy();
        long end = System.nanoTime() + STOP_TIMEOUT.toNanos();
        while (ownProcess().isPresent() && System.nanoTime() - end < 0) {
          TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
      }
      if (hasLock()) {
        throw new IOException(
            Program.named("./vmft host still runs; end it with kill, and repeat this command"));
      }
    }

    /** Another program may have got the number, but only the service writes to its log. */
    private Optional<ProcessHandle> ownProcess() {
      try {
        String pid = Files.readString(lastProcess());
        return Files.isSameFile(Path.of("/proc", pid, "fd", "2"), Path.of(log()))
            ? ProcessHandle.of(Long.parseLong(pid))
            : Optional.empty();
      } catch (IOException | IllegalArgumentException e) {
        return Optional.empty();
      }
    }

    @Override
    public Optional<String> failure() throws IOException {
      // A service that was started by hand has no such file, and one that is starting has no lock.
      if (!Files.exists(lastProcess())
          || Files.exists(Path.of("/proc", Files.readString(lastProcess())))
          || hasLock()) {
        return Optional.empty();
      }
      return Optional.of(
          new String(Files.readAllBytes(Path.of(log())), UTF_8)
              .lines()
              .reduce((earlier, later) -> later)
              .map(last ->
                  "the service has ended; %s says: %s"
                      .formatted(log(), last.replaceFirst("^vmft: ", "")))
              .orElse("the service has ended without a message; check free memory and disk space"));
    }

    private boolean hasLock() throws IOException {
      return FolderLock.isTaken(MachineFolder.ofHost(Hosts.read(certs).orElseThrow()));
    }

    private Path lastProcess() {
      return Path.of(log()).resolveSibling("host.pid");
    }

    private boolean runsWith(List<String> options) {
      try {
        return Files.readString(Path.of("/proc", Files.readString(lastProcess()), "cmdline"))
            .endsWith(String.join("\0", options) + "\0");
      } catch (IOException | InvalidPathException e) {
        return false; // it was started by hand
      }
    }
  }

  /** The unit {@code vmft.service}. */
  record UnderSystemd(Path certs) implements HostStart {
    @Override
    public String command() {
      return "sudo vmft";
    }

    @Override
    public String log() {
      return "journalctl -u vmft";
    }

    @Override
    public String start(List<String> options) throws IOException, InterruptedException {
      Path file = certs.resolveSibling("options");
      String line = "OPTIONS=" + String.join(" ", options) + "\n";
      boolean changes =
          !options.isEmpty() && !(Files.exists(file) && Files.readString(file).equals(line));
      if (changes) {
        if (Files.exists(file)) {
          throw new IOException(
              "%s has other options; add %s there, and leave that out here"
                  .formatted(file, String.join(" ", options)));
        }
        DurableFile.replace(file, line.getBytes(UTF_8));
      }
      run("chown", "-R", "vmft:vmft", certs.toString());
      run("systemctl", "enable", "vmft");
      run("systemctl", changes ? "restart" : "start", "vmft");
      return "vmft.service runs, and starts at each boot.";
    }

    @Override
    public void stop() throws IOException, InterruptedException {
      run("systemctl", "stop", "vmft");
    }

    @Override
    public Optional<String> failure() throws IOException, InterruptedException {
      return run("systemctl", "show", "--property=MainPID", "--value", "vmft").equals("0")
          ? Optional.of("vmft.service has ended; see " + log() + ", and then repeat this command")
          : Optional.empty();
    }

    private static String run(String... command) throws IOException, InterruptedException {
      Subprocess.Outcome outcome = new Subprocess(List.of(command)).run();
      if (!outcome.succeeded()) {
        throw new IOException(
            "'%s' has failed: %s".formatted(String.join(" ", command), outcome.text()));
      }
      return outcome.text();
    }
  }
}
