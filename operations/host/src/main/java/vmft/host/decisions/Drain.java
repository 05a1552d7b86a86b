package vmft.host.decisions;

import java.util.List;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;

/**
 * Decides what {@code vmft host drain} waits for. The command moves nothing itself: replicas follow
 * their {@link Duty}, and other hosts replace the {@link Keepers}.
 */
public record Drain(Fleet fleet, String host) {

  /** Whether the arbiter has not heard yet what has become of this host's live replica. */
  public boolean stillHolds(MachineRecord machine) {
    return machine.hasReplica() && machine.holder().host().equals(host) && !machine.isLost();
  }

  /** One line for each machine that is known to lose its protection. */
  public List<String> gaps() {
    return fleet.machinesOn(host).stream()
        .map(fleet::machine)
        .filter(it -> it.backups().size() == 1)
        .flatMap(it -> Relief.obstacle(fleet, it).map(why -> Advice.gap(it.name(), why)).stream())
        .toList();
  }

  /** One line about a machine whose replica has left. */
  public String whereabouts(MachineRecord machine) {
    boolean here = machine.holder().host().equals(host);
    String text = Program.named("%s does not run any more; see ./vmft status");
    if (machine.hasReplica()) {
      text =
          here
              ? Program.named(
                  "The replica of %s has ended here, and no other host runs it; see ./vmft status")
              : "%s runs on %s.%s";
    } else if (here) {
      text =
          "%s is SAVED here, because no other host could take it. It continues when this host does.";
    }
    return text.formatted(machine.name(), machine.holder().host(), protection(machine));
  }

  private String protection(MachineRecord machine) {
    // The arbiter may not have heard yet that this host's backup has ended.
    List<String> others = machine.backupHosts().stream().filter(it -> !it.equals(host)).toList();
    if (!others.isEmpty()) {
      return " Its backup is on " + String.join(" and ", others) + ".";
    }
    String what =
        fleet.candidates(machine).isEmpty()
            ? " It is NOT PROTECTED, because no host can take a backup"
            : " It has no backup yet";
    return Advice.withCauses(what, fleet.obstacles(machine)) + ".";
  }

  /**
   * Whether a copy is about to travel from or to this host.
   *
   * @param hasKept whether this host has been a keeper. It stops counting before its successor
   *     begins to.
   */
  public boolean awaitsCopy(MachineRecord machine, boolean hasKept) {
    Keepers keepers = new Keepers(fleet, machine);
    return keepers.isAboutToNeed(host)
        || (hasKept ? !keepers.candidates().isEmpty() : keepers.candidates().equals(List.of(host)));
  }

  /**
   * @throws VmftException if another host should have fetched the only copy
   */
  public String whereCopiesAre(String name) {
    Keepers keepers = new Keepers(fleet, fleet.machine(name));
    if (keepers.hosts().contains(host) && !keepers.dependOn(host)) {
      return Advice.withCauses(
              "WARNING: %s does not run, and no other host has taken over its second copy from %s"
                  .formatted(name, host),
              fleet.complaints(fleet.machine(name)))
          + ". Without this host, it has only one.";
    }
    if (!keepers.dependOn(host)) {
      return keepers
          .sentence()
          .map(it -> name + " does not run. " + it)
          .orElse(name + " runs again.");
    }
    if (keepers.candidates().isEmpty()) {
      return "WARNING: "
          + Advice.withCauses(Advice.keptOnlyOn(host, name), fleet.complaints(fleet.machine(name)));
    }
    throw new VmftException(
        Failure.FAILED,
        Advice.withCauses(
                "only %s has the data of %s, and %s has not fetched it yet"
                    .formatted(host, name, keepers.candidates().get(0)),
                fleet.complaints(fleet.machine(name)))
            + ". Repeat this command later");
  }
}
