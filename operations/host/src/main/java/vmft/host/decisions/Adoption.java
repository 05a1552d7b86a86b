package vmft.host.decisions;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import vmft.core.Program;
import vmft.host.decisions.Change.Adopt;
import vmft.host.decisions.Change.Refuse;
import vmft.host.decisions.Change.Wait;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fleet;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records.Reliance;

/**
 * Decides the {@link Change} of {@code vmft recover}, which continues a machine from files that the
 * arbiter does not count on.
 *
 * @param machine {@linkplain MachineRecord#watchedFor as long as this command has watched it}
 * @param watched how long that is
 * @param answers whether the holder answers
 * @param here what this host has of the machine
 */
public record Adoption(
    Fleet fleet,
    MachineRecord machine,
    Duration watched,
    boolean answers,
    String host,
    List<KeptCopy> here) {

  /**
   * What an operator has typed.
   *
   * @param copy its id; empty for the machine's present files, or else this host's only ones
   * @param discardsMemory whether the machine is to boot from the volume
   * @param isArchive whether a restore has just fetched that copy
   */
  public record Request(Optional<String> copy, boolean discardsMemory, boolean isArchive) {
    public Request(Optional<String> copy, boolean discardsMemory) {
      this(copy, discardsMemory, false);
    }
  }

  /**
   * @param life a new one
   */
  public Change change(Request request, String life) {
    String name = machine.name();
    boolean running = machine.hasReplica();
    if (running && answers) {
      return new Refuse(Advice.stopFirst(name));
    }
    List<KeptCopy> fitting = select(request.copy());
    if (fitting.size() != 1) {
      return new Refuse(
          here.isEmpty()
              ? "this host has no copy of %s; type this on a host that has run it".formatted(name)
              : Program.named(
                      "choose one of this host's copies of %s: %s. ./vmft copies describes them")
                  .formatted(
                      name, here.stream().map(KeptCopy::id).collect(Collectors.joining(", "))));
    }
    if (running && !machine.isLost()) {
      return new Wait(Advice.noAnswer(machine));
    }
    // A name of which neither the arbiter nor this host knows is free, as it is for 'up'.
    boolean isNew = request.isArchive() && here.size() == 1 && machine.description().isEmpty();
    if (machine.term() == 0 && !isNew && watched.compareTo(MachineRecord.LOST) < 0) {
      return new Wait("a replica of %s that still runs would speak up now".formatted(name));
    }
    KeptCopy found = fitting.get(0);
    boolean lapsed =
        found.savedBy().isEmpty()
            && found
                .store()
                .filter(it -> machine.reports().hasLapsed(new Copy(host, it)))
                .isPresent();
    if (lapsed && !request.discardsMemory()) {
      return new Refuse(
          "the store of %s on this host has failed; to boot the machine, add --discard-memory"
              .formatted(name));
    }
    if (found.savedBy().isEmpty()
        && found.store().isPresent()
        && !found.blueprint().isDurable()
        && !request.discardsMemory()) {
      return new Refuse(
          "the store of %s on this host is from before a boot without --durable; to boot the machine, add --discard-memory"
              .formatted(name));
    }
    return adopt(request.discardsMemory() ? found.withoutMemory() : found, life);
  }

  private List<KeptCopy> select(Optional<String> id) {
    if (id.isPresent()) {
      return here.stream().filter(it -> it.id().equals(id.get())).toList();
    }
    List<KeptCopy> present = here.stream().filter(it -> !it.isSetAside(machine)).toList();
    return present.isEmpty() ? here : present;
  }

  private Change adopt(KeptCopy copy, String life) {
    Blueprint old = copy.blueprint();
    if (old.storage() == Storage.COPIES && copy.disk().isEmpty()) {
      return new Refuse(
          "this host was still copying the disk of %s, or has lost it; type this on another host"
              .formatted(machine.name()));
    }
    if (fleet.isDraining(host)) {
      return new Refuse(
          Program.named("%s is drained; first type: ./vmft host drain --cancel").formatted(host));
    }
    Optional<Fleet.Conflict> conflict = fleet.conflict(machine.name(), old);
    if (conflict.isPresent()) {
      return new Refuse(
          Program.named("port %d belongs to %s now; free it: ./vmft remove %2$s")
              .formatted(conflict.get().port(), conflict.get().machine()));
    }
    // The hosts still have to delete the files of removed machines, but none of the others.
    List<String> removed =
        machine.description().map(it -> it.blueprint().formerLives()).orElse(List.of());
    Blueprint next = new Blueprint(life, removed, old.files(), old.settings(), old.chosen());
    boolean detached = machine.described().map(Description::detached).orElse(true);
    return new Adopt(
        new Description(
                machine.version() + 1, Wanted.RUNNING, detached && !old.hasSeparateDisks(), next)
            .withBackups(machine.wantedBackups())
            .withHostPorts(machine.hostPorts()),
        copy,
        machine.hasReplica() ? Reliance.DESCRIPTION_AND_SILENCE : Reliance.DESCRIPTION);
  }
}
