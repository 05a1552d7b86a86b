package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.files.FolderLock;
import vmft.host.records.MachineRecord;
import vmft.local.EmbeddedHosts;
import vmft.local.LocalMachine;
import vmft.local.LocalMachine.Owner;
import vmft.machine.Architecture;

/** The process that runs the hosts of a detached {@link LocalMachine}, until it is stopped. */
@Command(
    name = "local-hosts",
    hidden = true,
    description =
        "Run the hosts of a machine on this computer. '${vmft} up --detach' does that by itself.")
final class LocalHostsCommand extends Subcommand {
  /** Hosts have little work, and C1 alone leaves the cores to the replicas. */
  private static final List<String> JVM = List.of("-Xmn32m", "-XX:TieredStopAtLevel=1");

  private static final Duration IDLE_CHECK = Duration.ofMillis(500);
  private static final long POLL_MILLIS = 50;

  /** Longer than hosts take to start or to end, or to give up. */
  private static final Duration PATIENCE = TimeLimit.ofMinutes(3);

  @Parameters(paramLabel = "NAME", description = "Name of the machine.")
  private String name;

  @Option(names = "--option", description = "An option of ${vmft} host. Repeatable.")
  private List<String> options = List.of();

  @Option(
      names = "--starts",
      paramLabel = "ARCH",
      description = "Such a machine is about to start.")
  private Architecture starts;

  @Override
  public Integer call() throws InterruptedException {
    LocalMachine machine = LocalMachine.named(ListedHosts.requireName(name));
    try {
      Optional<FolderLock> lock = machine.lock();
      if (lock.isPresent()) { // otherwise another command was faster
        serve(machine, lock.get());
      }
      return ExitStatus.OK.code();
    } catch (IOException e) {
      throw machine.failure(e);
    }
  }

  private void serve(LocalMachine machine, FolderLock lock)
      throws IOException, InterruptedException {
    LocalHostOptions parsed = LocalHostOptions.parse(options);
    LocalReplicas replicas = parsed.replicas(machine);
    if (starts != null) {
      replicas.expect(starts);
    }
    try (HostedCommands commands = HostedCommands.serve(this::note);
        EmbeddedHosts hosts = parsed.hosts(machine, lock, machine.logs(), replicas)) {
      hosts.start(LocalMachine.State.STARTED, Optional.empty());
      machine.announce(Owner.Kind.DETACHED);
      hosts.admit(Integer.MAX_VALUE);
      while (!hosts.closeIfIdle()) {
        hosts.pause(IDLE_CHECK);
        if (machine.state().isEmpty()) { // no command could find it, and its writes would be lost
          hosts.killReplicas();
          return;
        }
      }
    }
  }

  /**
   * Runs a command on the host that has the machine's data. Starts the hosts in the background
   * unless they run.
   */
  static <T> T withHosts(
      LocalMachine machine, LocalHostOptions options, ListedHosts.Action<T> action)
      throws InterruptedException {
    return withHosts(machine, options, Optional.empty(), action);
  }

  /**
   * @param starts the machine's architecture, if the command is likely to start it
   */
  static <T> T withHosts(
      LocalMachine machine,
      LocalHostOptions options,
      Optional<Architecture> starts,
      ListedHosts.Action<T> action)
      throws InterruptedException {
    try (FileChannel kept = machine.keepHosts()) {
      awaitHosts(machine, options, starts);
      MachineRecord record = LocalHostOptions.read(machine);
      return ListedHosts.with(LocalHostOptions.tlsAtData(record, machine), action);
    } catch (IOException e) {
      throw machine.failure(e);
    }
  }

  private static void awaitHosts(
      LocalMachine machine, LocalHostOptions options, Optional<Architecture> starts)
      throws IOException, InterruptedException {
    long deadline = deadline();
    Process started = null;
    while (!machine.hasRunningHosts() || isUnannounced(started, machine)) {
      if (machine.owner().filter(it -> it.kind() == Owner.Kind.OTHER).isPresent()) {
        throw machine.isRunning();
      }
      if (started != null && !started.isAlive() && started.exitValue() != 0) {
        throw failure(started.exitValue(), machine.logs().resolve("hosts.log"));
      }
      if ((started == null || !started.isAlive()) && !machine.isLocked()) {
        List<String> arguments = new ArrayList<>(List.of("local-hosts"));
        options.typed().forEach(it -> arguments.add("--option=" + it));
        starts.ifPresent(it -> arguments.add("--starts=" + it));
        arguments.addAll(List.of("--", machine.name()));
        started =
            JavaCommand.inBackground(JVM, arguments, EmbeddedHosts.startLog(machine.logs()))
                .directory(machine.path().toFile())
                .start();
      }
      pause(deadline, machine, "start");
    }
  }

  /**
   * Right after new hosts have taken the lock, the folder still names the last owner, whose process
   * may not be gone yet.
   *
   * @param started by this command; null if it has started none
   */
  private static boolean isUnannounced(Process started, LocalMachine machine) {
    return started != null
        && started.isAlive()
        && machine.owner().filter(it -> it.process() == started.pid()).isEmpty();
  }

  /** Repeats the error with which a process in the background has ended. */
  static VmftException failure(int code, Path log) throws IOException {
    List<String> lines = new String(Files.readAllBytes(log), UTF_8).lines().toList();
    String last = lines.isEmpty() ? "" : lines.getLast();
    return new VmftException(
        Stream.of(Failure.values())
            .filter(it -> ExitStatus.of(it).code() == code)
            .findFirst()
            .orElse(Failure.FAILED),
        last.startsWith("vmft: ")
            ? last.substring("vmft: ".length())
            : "a process has ended with code %d; see %s, and check that its disk has room"
                .formatted(code, log));
  }

  /** Waits until this owner of a stopped machine has ended, unless a command starts it again. */
  static void awaitEnd(LocalMachine machine, Optional<Owner> owner) throws InterruptedException {
    long deadline = deadline();
    while (owner.isPresent() && machine.owner().equals(owner)) {
      pause(deadline, machine, "end");
    }
  }

  static long deadline() {
    return System.nanoTime() + PATIENCE.toNanos();
  }

  /** Waits before the next look at a machine, or fails after the {@link #deadline}. */
  static void pause(long deadline, LocalMachine machine, String verb) throws InterruptedException {
    if (System.nanoTime() > deadline) {
      throw new VmftException(
          Failure.UNREACHABLE,
          Program.named("the hosts of %s do not %s; see ./vmft status, and %s")
              .formatted(machine.name(), verb, machine.logs()));
    }
    TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
  }
}
