package vmft.cli;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.find.Machines;
import vmft.host.HostService;
import vmft.host.commands.Operator;
import vmft.host.commands.Outcome;
import vmft.host.commands.ServiceOperator;
import vmft.host.decisions.Adoption;
import vmft.host.decisions.Change;
import vmft.host.records.Blueprint;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.local.LocalMachine;
import vmft.local.LocalMachine.Owner;
import vmft.local.LocalMachine.State;
import vmft.mail.GuestCommand;

/** Changes what operators want of a machine. Works on any host of the list. */
abstract class LifecycleCommand extends Subcommand {
  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the machine.")
  private String name;

  @Mixin private TlsOptions tls;

  /** Changes the description, waits for the hosts, and returns one line. */
  abstract String change(Registry registry, String machine, Consumer<String> notes)
      throws IOException, InterruptedException;

  /**
   * Makes the change for a machine of this computer, whose hosts run only while it does, and
   * returns one line.
   */
  abstract String onThisComputer(LocalMachine machine) throws IOException, InterruptedException;

  boolean deletesData() {
    return false;
  }

  @Override
  public Integer call() throws InterruptedException {
    ListedHosts.requireName(MachineId.displayName(name));
    Machines machines = tls.machines(this::note);
    if (deletesData()) {
      machines.requireNoNamesake(name);
    }
    Optional<LocalMachine> local = machines.folder(name);
    String line;
    if (local.isPresent()) {
      try {
        line = onThisComputer(local.get());
      } catch (IOException e) {
        throw local.get().failure(e);
      }
    } else if (ThisHost.list(tls.settings()).isEmpty()) {
      throw machines.findExact(name).refusal();
    } else { // also for a name that the arbiter lacks, which 'recover' needs
      line = ListedHosts.with(tls.settings(), it -> changeAt(it, machines.listedName(name)));
    }
    println(line);
    return ExitStatus.OK.code();
  }

  final String changeAt(Registry registry, String machine)
      throws IOException, InterruptedException {
    return change(registry, machine, EventSink.human(System.err)::note);
  }

  final String changeAtHostsOf(LocalMachine machine) throws InterruptedException {
    return LocalHostsCommand.withHosts(
        machine, LocalHostOptions.of(machine), registry -> changeAt(registry, machine.name()));
  }

  @Command(
      name = "stop",
      description = {
        "Save a machine on two hosts, with its memory, and end its replicas.",
        "",
        "A machine with services lets them end and powers off instead, unless it is durable."
      })
  static final class Stop extends LifecycleCommand {
    private static final long POLL_MILLIS = 200;

    /** The time in which the services of a machine without hosts have to end. */
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    @Option(
        names = "--force",
        description = "Try it even if the disk may lack room for the memory.")
    private boolean forces;

    @Option(
        names = "--power-off",
        description =
            "Power the machine off instead of saving it. Services end first, and a disk's system gets its power button; any other guest loses what it has not flushed.")
    private boolean powersOff;

    @Override
    String change(Registry registry, String machine, Consumer<String> notes)
        throws IOException, InterruptedException {
      HostService.refuseClone(registry);
      MachineRecord now = registry.readMachine(machine);
      if (powersOff) {
        powerOff(registry, now, notes);
      }
      return powersOff || now.has(Blueprint::isDurable)
          ? save(registry, machine, forces, notes)
          : stop(registry, machine, forces, notes);
    }

    /** A saved machine continues first, because its memory may have data for its disk. */
    private static void powerOff(Registry registry, MachineRecord now, Consumer<String> notes)
        throws IOException, InterruptedException {
      String machine = now.name();
      if (now.state() == MachineState.SAVED) {
        if (!now.isDetached()) {
          throw VmftException.badInput(
              Program.named(
                  "%s is saved with its memory, and no host continues it; first: ./vmft up %1$s --detach"),
              machine);
        }
        notes.accept("%s is saved with its memory, so it continues first.".formatted(machine));
        new Operator(registry, machine, notes)
            .change(seen -> Change.start(seen.machine(), seen.holder().isPresent()));
        var _ = new Outcome(registry, machine, notes).protection();
      }
      ServiceOperator services = new ServiceOperator(registry, machine, notes);
      boolean hasServices = now.has(Blueprint::hasServices);
      if (now.has(Blueprint::bootsDisk)) {
        notes.accept(
            "Pressing the power button of %s. It has %d minutes to shut down."
                .formatted(machine, ServiceOperator.SHUTDOWN_TIMEOUT.toMinutes()));
        if (!services.pressPowerButton()) {
          notes.accept(
              "WARNING: %s has not shut down, so its power is cut. Its system needs systemd-logind or acpid"
                  .formatted(machine));
          services.cutPower();
        }
      } else if (hasServices ? !services.powerOff() : registry.readMachine(machine).hasReplica()) {
        notes.accept(
            (hasServices
                    ? "WARNING: the services of %s have not ended, so its power is cut"
                    : "WARNING: %s has no services to end, so its power is cut")
                .formatted(machine));
        services.cutPower();
      }
    }

    /** Powers a machine with services off, and saves any other. */
    static String stop(Registry registry, String machine, boolean forced, Consumer<String> notes)
        throws IOException, InterruptedException {
      if (!new ServiceOperator(registry, machine, notes).powerOff()) {
        notes.accept(
            "WARNING: the services of %s have not ended. If it runs, it is saved with its memory"
                .formatted(machine));
      }
      return save(registry, machine, forced, notes);
    }

    private static String save(
        Registry registry, String machine, boolean forced, Consumer<String> notes)
        throws IOException, InterruptedException {
      new Operator(registry, machine, notes)
          .change(seen -> Change.stop(seen.fleet(), seen.machine(), forced));
      return new Outcome(registry, machine, notes).stop();
    }

    @Override
    String onThisComputer(LocalMachine machine) throws IOException, InterruptedException {
      if (machine.owner().filter(it -> it.kind() == Owner.Kind.OTHER).isPresent()) {
        stopWithoutHosts(machine);
      } else if (machine.state().equals(Optional.of(State.TEMPORARY_ON_IMAGE))
          && machine.isLocked()
          && !powersOff) {
        throw VmftException.badInput(
            "%s changes the disk image of its guest, so it cannot be saved; power the guest off, or end its command with Ctrl-]",
            machine.name());
      } else if (machine.isLocked()
          || machine.hasReplicas()
          || (powersOff
              && machine.keepsHosts()
              && !machine.state().equals(Optional.of(State.OFF)))) {
        String line = changeAtHostsOf(machine);
        LocalHostsCommand.awaitEnd(machine, machine.owner());
        return line;
      } else if (machine.state().equals(Optional.of(State.STARTED))) {
        var _ = LocalHostOptions.inspect(machine); // all its processes were killed
      }
      return machine.keepsHosts()
          ? Program.named("%s is stopped. To start it again: ./vmft start %1$s")
              .formatted(machine.name())
          : machine.name() + Program.named(" is stopped. Its volume stays for the next ./vmft up.");
    }

    /** Lets the services of {@code vmft run} end, and waits for that command. */
    private void stopWithoutHosts(LocalMachine machine) throws InterruptedException {
      long deadline = System.nanoTime() + PATIENCE.toNanos();
      boolean obeys = false;
      while (machine.isLocked()) {
        if (System.nanoTime() > deadline) {
          throw new VmftException(
              Failure.UNREACHABLE,
              machine.name() + " does not stop; end its command with Ctrl-C, twice");
        }
        try {
          if (!obeys) {
            GuestCommand.stopServices(
                new LocalRoute(machine.name(), super.tls.machines(this::note)));
            obeys = true;
          }
        } catch (IOException e) {
          // it is booting, or ending already
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  @Command(name = "start", description = "Continue a stopped machine, or boot one that is off.")
  static final class Start extends LifecycleCommand {
    private boolean detached;

    @Override
    String change(Registry registry, String machine, Consumer<String> notes)
        throws IOException, InterruptedException {
      new Operator(registry, machine, notes)
          .change(seen -> {
            detached = seen.description().detached();
            return Change.start(seen.machine(), seen.holder().isPresent());
          });
      return detached
          ? UpCommand.awaitProtection(registry, machine, false, notes)
          : Program.named(
                  "%s starts where ./vmft up %1$s runs. To leave it to the hosts: ./vmft up %1$s --detach")
              .formatted(machine);
    }

    @Override
    String onThisComputer(LocalMachine machine) throws IOException, InterruptedException {
      machine.requireNoRestore();
      if (machine.state().isEmpty() && machine.owner().isEmpty()) {
        throw VmftException.badInput(
            "%s has only its volume; repeat the command that has started it", machine.name());
      }
      machine.volume().noteOnChange().ifPresent(EventSink.human(System.err)::note);
      return LocalHostsCommand.withHosts(
          machine,
          LocalHostOptions.of(machine),
          machine.architecture(),
          registry -> changeAt(registry, machine.name()));
    }
  }

  @Command(
      name = "recover",
      description = {
        "Continue a machine from the files that this host has of it.",
        "",
        "Use it after the loss of the majority, or after a restore. It deletes nothing: all other copies are set aside."
      })
  static final class Recover extends LifecycleCommand {
    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "COPY",
        description = "Use this copy from ${vmft} copies (default: the machine's usual files).")
    private String copy;

    @Option(names = "--discard-memory", description = "Boot the machine, and use only the volume.")
    private boolean discardsMemory;

    @Override
    String change(Registry registry, String machine, Consumer<String> notes)
        throws InterruptedException {
      new Operator(registry, machine, notes)
          .recover(new Adoption.Request(Optional.ofNullable(copy), discardsMemory));
      return Program.named("%s continues from the files on %s; see ./vmft status %1$s")
          .formatted(machine, registry.hosts().self());
    }

    @Override
    String onThisComputer(LocalMachine machine) {
      throw VmftException.badInput(
          "recover needs a list of hosts. To restore %s on one computer, restore all of %s",
          machine.name(), machine.path());
    }
  }

  @Command(
      name = "remove",
      description = "Delete a machine that does not run, and free its name and its ports.")
  static final class Remove extends LifecycleCommand {
    @Option(names = "--discard", description = "Delete its volume and its saved memory, too.")
    private boolean discards;

    @Override
    boolean deletesData() {
      return discards;
    }

    @Override
    String change(Registry registry, String machine, Consumer<String> notes)
        throws InterruptedException {
      new Operator(registry, machine, notes)
          .change(seen -> Change.remove(seen.machine(), seen.holder().isPresent(), discards));
      return machine + " was removed.";
    }

    @Override
    String onThisComputer(LocalMachine machine) throws IOException, InterruptedException {
      machine.remove(discards);
      return machine.name() + " was removed.";
    }
  }
}
