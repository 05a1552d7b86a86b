package vmft.host.loops;

import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.decisions.Advice;
import vmft.host.decisions.Keepers;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;

/** Waits until the hosts have carried out {@code vmft stop}. */
public record StopOutcome(LoopContext context, String name) {
  /**
   * Fails if another command starts the machine again.
   *
   * @param secondCopy whether to wait for a while until another host has fetched one
   * @return one line that says where the machine is saved
   */
  public Promise<String> await(boolean secondCopy) {
    return poll(this::awaitEnd)
        .then(machine ->
            secondCopy && !machine.hasReplica()
                ? poll(this::awaitCopy).map(hosts -> Advice.stopped(machine, hosts))
                : Promise.of(Advice.stopped(machine, List.of())));
  }

  private <T> Promise<T> poll(BiFunction<Fleet, Poll, Promise<Optional<T>>> step) {
    Poll poll = new Poll(context);
    return Promise.repeat(() -> Poll.readAfterCommand(context).then(it -> step.apply(it, poll)));
  }

  private Promise<Optional<MachineRecord>> awaitEnd(Fleet fleet, Poll poll) {
    MachineRecord machine = fleet.machine(name);
    if (machine.hasReplica() && !machine.isWanted(Wanted.STOPPED)) {
      throw new VmftException(Failure.FAILED, "another command has started " + name + " again");
    }
    if (machine.state() != MachineState.RUNNING) {
      return Poll.done(machine);
    }
    String obstacle =
        fleet
            .obstacleToSaving(machine)
            .map(it ->
                Program.named(", but %s. To let it run on: ./vmft start %s").formatted(it, name))
            .orElse("");
    return poll.again("WAITING: %s saves %s%s", machine.holder().host(), name, obstacle);
  }

  private Promise<Optional<List<String>>> awaitCopy(Fleet fleet, Poll poll) {
    Keepers keepers = new Keepers(fleet, fleet.machine(name));
    if (!keepers.candidates().isEmpty() && !poll.hasLasted(Keepers.PATIENCE)) {
      return poll.again("WAITING: %s fetches a copy of %s", keepers.candidates().get(0), name);
    }
    if (keepers.hosts().size() < 2) {
      keepers.sentence().ifPresent(it -> context.note("WARNING: %s does not run. %s", name, it));
    }
    return Poll.done(keepers.hosts());
  }
}
