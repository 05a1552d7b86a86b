package vmft.find;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import vmft.control.MachineReport;
import vmft.control.ReplicaReport;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.local.LocalMachine;
import vmft.local.LocalMachine.State;

/** A machine that {@link Machines} has found, as it was then. It need not run. */
public sealed interface FoundMachine {
  /** Returns the machine's name with its hash, which no other machine has. */
  String id();

  /** The answer of the hosts that manage it. It names no hosts if there are none that run. */
  ListedMachines list();

  /**
   * Returns the machine's replicas on this computer. The first call may ask them, and wait for a
   * frozen one.
   */
  Supplier<List<ReplicaReport>> here();

  default String name() {
    return MachineId.displayName(id());
  }

  default boolean hasHosts() {
    return list().hosts().isPresent();
  }

  /** Whether its hosts run, or a replica on this computer does. */
  default boolean isUp() {
    return hasHosts() || !here().get().isEmpty();
  }

  /** Returns the machine's record and health, or empty unless its hosts have answered. */
  default Optional<Checkup> checkup() {
    return list().checkups().stream().filter(it -> it.machine().name().equals(name())).findFirst();
  }

  default Checkup requireCheckup() {
    return checkup().orElseThrow(this::refusal);
  }

  /** The replica that runs it; without a checkup, the best one here. Refuses if there is none. */
  default ReplicaReport live() {
    if (checkup().isEmpty()) {
      return MachineReport.of(here().get()).stream().findFirst().orElseThrow(this::refusal).first();
    }
    Checkup checkup = requireCheckup();
    return checkup
        .report()
        .map(MachineReport::first)
        .filter(it -> it.status().state().isLive())
        .orElseThrow(() -> new VmftException(Failure.UNREACHABLE, checkup.sentence()));
  }

  /** Explains why it has no checkup. */
  default VmftException refusal() {
    if (hasHosts()) {
      return Machines.unknown(name(), list(), List::of);
    }
    String byHand = id() + " was started by hand, and this command needs a machine with hosts";
    return VmftException.badInput(this instanceof Local local ? local.sentence() : byHand);
  }

  /** A machine on this computer's list of hosts. */
  record Listed(String id, ListedMachines list, Supplier<List<ReplicaReport>> here)
      implements FoundMachine {}

  /** A machine without hosts, such as that of {@code vmft run} or {@code vmft primary}. */
  record ByHand(String id, ListedMachines list, Supplier<List<ReplicaReport>> here)
      implements FoundMachine {}

  /** A machine on one computer, which has hosts of its own while it runs. */
  record Local(
      String id, ListedMachines list, Supplier<List<ReplicaReport>> here, LocalMachine folder)
      implements FoundMachine {
    /** Returns the machine's state while its hosts do not run. */
    public Health.Level level() {
      if (folder.isLocked() || !here.get().isEmpty()) {
        return Health.Level.NOT_PROTECTED;
      }
      boolean wasKilled = folder.state().equals(Optional.of(State.STARTED));
      return wasKilled ? Health.Level.SILENT : Health.Level.STOPPED;
    }

    /** Explains {@link #level}, and says what to type. */
    public String sentence() {
      if (folder.isLocked()) {
        return name() + " is NOT PROTECTED: its hosts are starting or ending.";
      }
      String state =
          switch (level()) {
            case NOT_PROTECTED ->
                "is NOT PROTECTED: the process of its hosts has ended, and its ports are closed";
            case SILENT -> "does NOT ANSWER: its processes have ended";
            default -> "is STOPPED";
          };
      String verb = folder.state().equals(Optional.of(State.OFF)) ? "boot" : "continue";
      return Program.named("%s %s. To %s it: ./vmft start %1$s").formatted(name(), state, verb);
    }
  }
}
