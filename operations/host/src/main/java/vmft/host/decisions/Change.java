package vmft.host.decisions;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.core.Program;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.BootWish;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fleet;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Records.Reliance;
import vmft.mail.ServicesReport;

/** What an operator's command does at the arbiter. A command that loses a race decides again. */
public sealed interface Change {
  /** The machine is as the operator wants it. */
  record None() implements Change {}

  /** Write the next description. */
  record Describe(Description next, Reliance reliance) implements Change {}

  /**
   * End the machine's run and ask for a boot: claim a term, together with the next description. The
   * claim makes it happen once.
   *
   * @param copies of the disk that stay current
   * @param seed where a new first copy on this host comes from
   */
  record Boot(Description next, List<Copy> copies, Seed seed, Reliance reliance)
      implements Change {}

  /**
   * Continue the machine from files on this host: write the next description, together with a term.
   * The files get the new life of that description, so the copies on other hosts are set aside.
   */
  record Adopt(Description next, KeptCopy copy, Reliance reliance) implements Change {}

  /** Nothing can be decided yet; {@code why} is one line for the operator. */
  record Wait(String why) implements Change {}

  /** The command is wrong; {@code why} says what to type instead. */
  record Refuse(String why) implements Change {}

  /** The content of a disk that no current copy has. */
  enum Seed {
    NONE,
    /** The file that the operator names, the guest's own disk, or zeros. */
    FRESH,
    /** The older copy that this host has. */
    OWN_COPY
  }

  /** {@code vmft start}: continues a stopped machine, and boots one that is off. */
  static Change start(MachineRecord machine, boolean answers) {
    Description now = machine.described().orElseThrow();
    Blueprint blueprint = machine.hasReplica() ? now.blueprint() : now.blueprint().withGateways();
    Description next = now.changed(Wanted.RUNNING, now.detached(), blueprint);
    boolean stopped = now.wanted() == Wanted.STOPPED;
    Change run = stopped ? new Describe(next, Reliance.DESCRIPTION) : new None();
    boolean hasFiles = blueprint.storage() != Storage.MEMORY || machine.copies().areStores();
    return switch (machine.state()) {
      case BOOTING, RUNNING, SAVED -> run;
      case LOST -> answers || hasFiles || stopped ? run : new Refuse(Advice.lost(machine));
      case OFF, REPLACING ->
          new Boot(
              now.changed(Wanted.RUNNING, now.detached(), BootWish.fulfilled(blueprint)),
              machine.currentCopies(),
              Seed.NONE,
              Reliance.DESCRIPTION);
      case UNCLAIMED, UNKNOWN, UNDESCRIBED, REMOVED -> new Refuse(Advice.off(machine));
    };
  }

  /**
   * Precedes an update of the running guest, so that the hosts can {@link #follow} it.
   *
   * @param next differs only in what {@linkplain Blueprint#runsLike needs no boot}
   */
  static Change announce(Fleet fleet, MachineRecord machine, Blueprint next, long release) {
    Description now = machine.described().orElseThrow();
    Change change = update(fleet, machine, next);
    return change instanceof Describe && !now.blueprint().equals(next)
        ? new Describe(now.announcing(next, release), Reliance.DESCRIPTION)
        : change;
  }

  /**
   * Ends an announced update once its release works, or another one has replaced it. One that has
   * failed may still recover.
   *
   * @param reported by the running guest
   */
  static Change follow(MachineRecord machine, ServicesReport.Version reported) {
    return machine
        .described()
        .filter(now -> now.update().isPresent())
        .flatMap(now ->
            reported.number() > now.release()
                ? Optional.of(now.updated(now.blueprint()))
                : now.update().filter(_ -> reported.hasWorking(now.release())).map(now::updated))
        .<Change>map(it -> new Describe(it, Reliance.DESCRIPTION))
        .orElse(new None());
  }

  /**
   * Describes the services that run.
   *
   * @param next differs only in what {@linkplain Blueprint#runsLike needs no boot}
   */
  static Change update(Fleet fleet, MachineRecord machine, Blueprint next) {
    Description now = machine.described().orElseThrow();
    if (!now.blueprint().runsLike(next)) {
      return new Refuse(
          "another command has changed %s meanwhile; repeat this one".formatted(machine.name()));
    }
    // An interrupted replacement must not come back at the next power-off.
    if (now.blueprint().equals(next) && !now.replacing() && now.release() == 0) {
      return new None();
    }
    return fleet
        .conflict(machine.name(), next)
        .<Change>map(it -> new Refuse(Advice.takenPort(it)))
        .orElse(new Describe(now.updated(next), Reliance.DESCRIPTION));
  }

  /** Precedes the power-off of a replacing {@code vmft up}, so that hosts can finish it. */
  static Change beginReplacement(Fleet fleet, MachineRecord machine, Optional<Blueprint> next) {
    Description now = machine.described().orElseThrow();
    Optional<Fleet.Conflict> conflict = next.flatMap(it -> fleet.conflict(machine.name(), it));
    if (conflict.isPresent()) {
      return new Refuse(Advice.takenPort(conflict.get()));
    }
    return now.detached() && now.wanted() == Wanted.RUNNING && machine.hasReplica()
        ? new Describe(
            new Description(
                now.version() + 1,
                Wanted.RUNNING,
                true,
                now.blueprint(),
                true,
                next,
                0,
                now.backups(),
                now.hostPorts()),
            Reliance.DESCRIPTION)
        : new None();
  }

  /**
   * {@code vmft stop}: the live replica saves the machine.
   *
   * @param forced whether to try that without room for all of its memory
   */
  static Change stop(Fleet fleet, MachineRecord machine, boolean forced) {
    Description now = machine.described().orElseThrow();
    if (now.wanted() == Wanted.STOPPED) {
      return new None();
    }
    Optional<String> obstacle = fleet.obstacleToSaving(machine).filter(it -> !forced);
    return obstacle.isPresent()
        ? new Refuse(Advice.cannotSave(machine, obstacle.get()))
        : new Describe(now.changed(Wanted.STOPPED), Reliance.NOTHING);
  }

  /**
   * {@code vmft remove}: every host deletes the machine's files.
   *
   * @param discards whether the operator accepts the loss of its disk and its saved memory
   */
  static Change remove(MachineRecord machine, boolean answers, boolean discards) {
    Description now = machine.described().orElseThrow();
    String name = machine.name();
    boolean running = machine.hasReplica();
    if (running && answers) {
      return new Refuse(Advice.stopFirst(name));
    }
    if (machine.state() == MachineState.RUNNING) {
      return new Wait(Advice.noAnswer(machine));
    }
    List<String> data = new ArrayList<>();
    if (now.blueprint().volume().isPresent()) {
      data.add("its volume on " + machine.hostsOfCopies(" and "));
    }
    if (machine.state() == MachineState.SAVED) {
      data.add("its saved memory on " + String.join(" and ", machine.keepers()));
    } else if (!machine.currentStores().isEmpty()) {
      data.add("its memory, which is stored on " + Advice.hosts(machine.currentStores(), " and "));
    }
    if (!data.isEmpty() && !discards) {
      return new Refuse(
          Program.named("removing %s deletes %s; if you want that: ./vmft remove %1$s --discard")
              .formatted(name, String.join(", and ", data)));
    }
    return new Describe(
        now.changed(Wanted.REMOVED),
        running ? Reliance.DESCRIPTION_AND_SILENCE : Reliance.DESCRIPTION);
  }
}
