package vmft.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import vmft.cli.terminal.Terminal;
import vmft.console.netty.ConsoleClient;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.event.Event;
import vmft.host.commands.Checkup;
import vmft.host.commands.ListedRoute;
import vmft.host.decisions.Health;
import vmft.host.loops.Notes;
import vmft.host.records.Description.Wanted;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.local.EmbeddedHosts;
import vmft.local.LocalMachine;
import vmft.mail.GuestReleases;
import vmft.mail.ServicesReport;
import vmft.service.Names;
import vmft.service.guest.DebianParts;

/**
 * Shows a {@link LocalMachine} in the terminal of the command that runs its hosts: its console, and
 * each change of its protection. The machine ends with the command.
 */
final class Foreground {
  private static final Duration POLL_WHILE_CHANGING = Duration.ofMillis(250);

  /**
   * New records and the end of a replica wake this class, so this only delays news of a frozen one.
   */
  private static final Duration POLL = Duration.ofSeconds(2);

  /** The time allowed for the last output of a guest that has powered off. */
  private static final Duration LAST_OUTPUT = Duration.ofSeconds(2);

  /** A guest that powers off within this time is too short-lived for a failover. */
  private static final Duration SHORT_LIFE = Duration.ofMillis(100);

  private static final int SIGNALLED = 128;

  private final LocalMachine machine;
  private final EmbeddedHosts hosts;
  private final PrintWriter err;
  private final Notes gaps = new Notes(System::nanoTime, this::print);
  private final Set<Long> reportedFailures = new HashSet<>();

  /** The exit code that a signal or a key has asked for; null until then. */
  private volatile Integer requestedCode;

  /** The last process whose takeover has been reported; 0 for none. */
  private long reportedHeir;

  private boolean isRaw;
  private ConsoleScreen screen;
  private volatile ConsoleClient console;

  /** The replica that has booted the guest whose console is shown. */
  private String boot = "";

  /** The processes that were last reported as protected; empty while it is not. */
  private List<Long> pair = List.of();

  /** Whether the next step of the hosts ends with a record at the arbiter. */
  private boolean awaitsRecord;

  Foreground(LocalMachine machine, EmbeddedHosts hosts, PrintWriter err) {
    this.machine = machine;
    this.hosts = hosts;
    this.err = err;
  }

  /** A command's work at the hosts. */
  @FunctionalInterface
  interface Work {
    void run() throws InterruptedException;
  }

  /**
   * Shows the console of a machine with services while a command boots it to change its release. If
   * that fails, the machine ends.
   */
  void showBootDuring(Work work) throws IOException, InterruptedException {
    screen = new ConsoleScreen(false);
    hosts.admit(1);
    CountDownLatch done = new CountDownLatch(1);
    Thread watcher = Daemon.start("first-console", () -> awaitConsole(done));
    try {
      work.run();
    } catch (VmftException | DebianParts.Explained e) {
      done.countDown();
      watcher.join();
      hosts.endReplicas();
      awaitHosts();
      throw e;
    }
    done.countDown();
    watcher.join();
  }

  private void awaitConsole(CountDownLatch done) {
    try {
      Registry registry = hosts.registry();
      while (!done.await(POLL_WHILE_CHANGING.toMillis(), TimeUnit.MILLISECONDS)) {
        Checkup now = Checkup.of(registry, registry.read(), machine.name());
        if (now.holder().isPresent()) {
          showConsole(now, true);
          return;
        }
      }
    } catch (IOException | InterruptedException _) {
      // the next look shows the console, or says what is wrong
    }
  }

  /** Starts the services that a boot has held back, if no release has come for them. */
  private void resumeIfHeld(Checkup now) throws InterruptedException {
    if (now.holder().map(ReplicaReport::services).filter(ServicesReport::isHeld).isPresent()) {
      try {
        new GuestReleases(new ListedRoute(hosts.registry(), machine.name())).resume();
      } catch (IOException e) {
        gaps.onceItLasts("Its services have not started: " + Names.printable(e.getMessage()));
      }
    }
  }

  /** Returns the exit code, when the machine and its hosts have ended. */
  int run() throws IOException, InterruptedException {
    MachineRecord first = hosts.read();
    boolean hasServices = first.blueprint().orElseThrow().hasServices();
    boolean temporary = machine.state().orElseThrow().isTemporary();
    CleanStop.onSignals(signal -> requestEnd(hasServices ? 0 : SIGNALLED + signal));
    boolean bootsServices = hasServices && first.state() == MachineState.BOOTING;
    // Only one process starts until it runs the machine. A second one would become its backup at
    // once: it would slow a boot down, and let a small guest end before its console is shown.
    hosts.admit(temporary || bootsServices ? 1 : Integer.MAX_VALUE);
    hosts.wakeOnChanges();
    try (Terminal terminal = hasServices ? null : Terminal.raw()) {
      isRaw = terminal != null && terminal.isTerminal();
      screen = screen == null ? new ConsoleScreen(isRaw) : screen;
      while (requestedCode == null) {
        if (!look(hasServices, temporary) && hosts.closeIfIdle()) {
          return ExitStatus.OK.code();
        }
        hosts.pause(pair.isEmpty() && !awaitsRecord ? POLL_WHILE_CHANGING : POLL);
      }
    }
    if (temporary) {
      hosts.endReplicas();
    } else {
      print(
          (hasServices ? "Stopping the services." : "Saving the machine.")
              + " Ctrl-C again is like a power cut.");
      print(LifecycleCommand.Stop.stop(hosts.registry(), machine.name(), true, this::print));
    }
    awaitHosts();
    return requestedCode;
  }

  private void requestEnd(int code) {
    requestedCode = code;
    hosts.wake();
  }

  /**
   * @return false if the machine has ended
   */
  private boolean look(boolean hasServices, boolean temporary)
      throws IOException, InterruptedException {
    boolean hadReplicas = hosts.hasReplicas();
    Registry registry = hosts.registry();
    Checkup now;
    try {
      now = Checkup.of(registry, registry.read(), machine.name());
    } catch (IOException e) {
      print(
          "NOT PROTECTED: its hosts do not answer. Check that their disk has room: "
              + machine.path());
      return true;
    }
    MachineRecord record = now.machine();
    awaitsRecord =
        record.state() == MachineState.BOOTING
            || (now.holder().isPresent() && record.backup().isEmpty());
    if (now.holder().isPresent()) {
      showConsole(now, hasServices);
      resumeIfHeld(now);
      hosts.admit(Integer.MAX_VALUE);
    }
    boolean wanted = record.isWanted(Wanted.RUNNING);
    if (record.isOff() || (!wanted && !record.hasReplica())) {
      pair = List.of();
      if (console != null && record.isOff()) {
        screen.awaitEnd(LAST_OUTPUT);
      }
      return false;
    }
    if (wanted && !hadReplicas && !hosts.replicas().isEmpty() && hasEnded(record, temporary)) {
      return false;
    }
    if (wanted) {
      report(now);
      reportTakeover(now);
    }
    return true;
  }

  /**
   * Judges a machine whose replicas have all ended. The hosts bring one back that keeps anything.
   *
   * @throws VmftException if it cannot start, or is lost
   */
  private boolean hasEnded(MachineRecord record, boolean temporary)
      throws IOException, InterruptedException {
    Optional<EmbeddedHosts.Replica> failed =
        hosts.replicas().stream().filter(Foreground::hasFailed).findFirst();
    if (console == null && failed.isPresent()) {
      hosts.endReplicas();
      awaitHosts();
      throw LocalHostsCommand.failure(failed.get().process().exitValue(), failed.get().log());
    }
    if (!temporary || !record.hasReplica()) {
      return false;
    }
    boolean suspended = hosts.replicas().stream().anyMatch(it -> it.process().exitValue() == 0);
    hosts.endReplicas();
    if (!suspended) {
      awaitHosts();
      throw new VmftException(
          Failure.UNREACHABLE,
          "both replicas of %s have ended, and its memory with them. A machine with --durable survives that"
              .formatted(machine.name()));
    }
    return true;
  }

  /** Whether it has ended with an error message of its own, not by a signal. */
  private static boolean hasFailed(EmbeddedHosts.Replica replica) {
    Process process = replica.process();
    return !process.isAlive() && process.exitValue() > 0 && process.exitValue() < SIGNALLED;
  }

  /** A guest that boots again numbers its output anew, so it needs a new session. */
  private void showConsole(Checkup now, boolean hasServices) {
    boolean first = console == null;
    boolean rebooted = now.machine().wasBooted() && !now.machine().holder().replica().equals(boot);
    if (!first && !rebooted) {
      console.follow(ConsoleTarget.sockets(ConsoleTarget.consoles(now)));
      return;
    }
    if (!first) {
      console.close();
    }
    boot = now.machine().holder().replica();
    console =
        ConsoleClient.attach(
            ConsoleTarget.sockets(ConsoleTarget.consoles(now)), hosts.registry().tls(), screen);
    if (first && !hasServices) {
      Daemon.start(
          "console-input",
          () -> {
            if (screen.forwardInput(bytes -> console.type(bytes))) {
              requestEnd(ExitStatus.OK.code());
            }
          });
    }
  }

  private void report(Checkup now) throws InterruptedException {
    if (now.health().level() == Health.Level.PROTECTED) {
      List<Long> processes =
          now.report().orElseThrow().replicas().stream().map(ReplicaReport::process).toList();
      if (!processes.equals(pair)) {
        reportLoss(now);
        reportTakeover(now);
        print(
            "PROTECTED: the machine runs in process %d, its backup is process %d.%s"
                .formatted(
                    processes.get(0),
                    processes.get(1),
                    screen.awaitEnd(SHORT_LIFE) ? "" : " Try: kill -9 " + processes.get(0)));
      }
      pair = processes;
      gaps.clear();
      return;
    }
    if (now.health().gaps().stream()
        .anyMatch(it -> it.kind() == Health.Kind.BACKUP || it.kind() == Health.Kind.REPLICA)) {
      if (pair.isEmpty() || hasLostPartner(now)) {
        reportLoss(now);
      } else {
        gaps.onceItLasts(now.sentence());
      }
      for (EmbeddedHosts.Replica replica : hosts.replicas()) {
        if (hasFailed(replica)
            && reportedFailures.add(replica.process().pid())
            && !replica.hasLostRace()) {
          print("A replica has ended; see %s".formatted(replica.log()));
        }
      }
    } else {
      gaps.onceItLasts(now.sentence());
    }
  }

  private void reportTakeover(Checkup now) {
    now.holder()
        .filter(it -> it.process() != reportedHeir && it.takeover() != null)
        .ifPresent(heir -> {
          reportedHeir = heir.process();
          takeoverSentence(heir.process(), heir.takeover()).ifPresent(this::print);
        });
  }

  /**
   * @param steps the primary's last message, the backup's suspicion, and so on until it is live
   */
  static Optional<String> takeoverSentence(long process, List<Event> steps) {
    if (steps.size() < 3) {
      return Optional.empty();
    }
    long live = steps.getLast().atMicros();
    return Optional.of(
        "The backup (process %d) took over in %d ms, %d ms after it had last heard from the primary."
            .formatted(
                process,
                (live - steps.get(1).atMicros()) / 1000,
                (live - steps.get(0).atMicros()) / 1000));
  }

  /** Silence proves no loss: at a power-off, replicas end before the arbiter knows why. */
  private static boolean hasLostPartner(Checkup now) {
    return now.replicas()
        .map(it -> it.status().state())
        .anyMatch(it -> it.isClaiming() || it.isUnprotected());
  }

  private void reportLoss(Checkup now) {
    if (pair.isEmpty()) {
      if (console != null && now.report().isEmpty()) {
        gaps.onceItLasts(now.sentence()); // its only replica is gone
      }
      return;
    }
    boolean hasSurvivor = now.replicas().anyMatch(it -> pair.contains(it.process()));
    pair = List.of();
    if (!hasSurvivor && now.machine().wasBooted()) {
      print("NOT PROTECTED: its replicas have ended, and its memory with them. It boots again.");
    } else if (now.holder().filter(it -> it.status().protectionOff()).isPresent()) {
      print(
          Program.named("NOT PROTECTED: protection is turned off. To turn it on: ./vmft reprotect ")
              + machine.name());
    } else {
      print("NOT PROTECTED: a replica is gone. The machine continues and gets a new backup.");
    }
  }

  /** Other commands may still need them. */
  private void awaitHosts() throws IOException, InterruptedException {
    hosts.admit(0);
    while (!hosts.closeIfIdle()) {
      hosts.pause(POLL_WHILE_CHANGING);
    }
  }

  /**
   * Prints a line. A terminal in raw mode needs a carriage return before the new line, and a pipe
   * gets none.
   */
  private void print(String line) {
    err.print("vmft: " + line + (isRaw && Terminal.isTerminal(2) ? "\r\n" : "\n"));
    err.flush();
  }
}
