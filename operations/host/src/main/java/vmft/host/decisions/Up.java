package vmft.host.decisions;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import vmft.core.Program;
import vmft.host.decisions.Change.Boot;
import vmft.host.decisions.Change.Describe;
import vmft.host.decisions.Change.None;
import vmft.host.decisions.Change.Refuse;
import vmft.host.decisions.Change.Seed;
import vmft.host.decisions.Change.Wait;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.Inventory;
import vmft.host.records.KnownCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Setting;
import vmft.host.records.VolumeSetting;
import vmft.machine.Architecture;

/**
 * Decides the {@link Change} of {@code vmft up}.
 *
 * @param machine {@linkplain MachineRecord#watchedFor as long as this command has watched it}
 * @param watched how long that is
 * @param hasMemory whether this host has a store or saved memory of the machine
 * @param answers whether the holder answers
 * @param inherited what the machine was like before the arbiter had its description: from this
 *     host's files; empty if its holder answers
 */
public record Up(
    Fleet fleet,
    MachineRecord machine,
    Duration watched,
    boolean answers,
    Optional<Blueprint> inherited,
    Inventory here,
    boolean hasMemory,
    UpRequest request) {
  /** A host that has missed more removals than this keeps the files of the oldest ones. */
  private static final int MAX_FORMER_LIVES = 8;

  public Change change() {
    Optional<String> refusal = refusalOfBackups();
    if (refusal.isPresent()) {
      return new Refuse(refusal.get());
    }
    return checked(
        withLiveSettings(
            switch (machine.state()) {
              case UNKNOWN, REMOVED -> ofAbsent();
              case UNDESCRIBED -> ofUndescribed();
              case UNCLAIMED, BOOTING, RUNNING, LOST, SAVED, OFF, REPLACING ->
                  ofDescribed(machine.description().orElseThrow());
            }));
  }

  /** Why the hosts cannot give the machine as many backups as the request names. */
  private Optional<String> refusalOfBackups() {
    if (request.backups() < 2) {
      return Optional.empty();
    }
    long able =
        fleet.hosts().stream()
            .filter(it -> it.facts().filter(HostFacts::witness).isEmpty())
            .count();
    return Optional.of(
            Program.named(
                    "--backups 2 needs three hosts that take machines, found %d; add one with ./vmft host invite")
                .formatted(able))
        .filter(it -> able < 3);
  }

  /** The number of backups and the host's ports can change while it runs, and outlast a boot. */
  private Change withLiveSettings(Change change) {
    if (change instanceof Boot boot) {
      return new Boot(withLiveSettings(boot.next()), boot.copies(), boot.seed(), boot.reliance());
    }
    if (change instanceof Describe describe) {
      return new Describe(withLiveSettings(describe.next()), describe.reliance());
    }
    return machine
        .described()
        .filter(now -> change instanceof None && !withLiveSettings(now).equals(now))
        .<Change>map(
            now -> new Describe(withLiveSettings(now.changed(now.wanted())), Reliance.DESCRIPTION))
        .orElse(change);
  }

  private Description withLiveSettings(Description description) {
    return description
        .withBackups(request.backups() > 0 ? request.backups() : machine.wantedBackups())
        .withHostPorts(request.hostPorts().orElse(machine.hostPorts()));
  }

  private Change ofAbsent() {
    if (machine.hasUnfinishedBoot()) {
      boolean abandoned = machine.isSilentFor(MachineRecord.LOST);
      return abandoned ? create() : new Wait("another host is creating " + name());
    }
    boolean hasRun = machine.term() > 0 || inherited.isPresent() || !machine.lastBackup().isEmpty();
    return machine.state() == MachineState.UNKNOWN && hasRun ? ofForgotten() : create();
  }

  private String name() {
    return machine.name();
  }

  private Change create() {
    if (request.guest().isEmpty()) {
      return new Wait(
          "no host runs %s, and this one has no such guest. Type the command on a host that has"
              .formatted(name()));
    }
    List<String> lives = new ArrayList<>();
    machine
        .description()
        .map(Description::blueprint)
        .ifPresent(removed -> {
          lives.add(removed.life());
          removed.formerLives().stream().limit(MAX_FORMER_LIVES - 1).forEach(lives::add);
        });
    Blueprint guest = request.guest().get();
    // The hosts would delete its files as those of the removed one.
    if (lives.contains(guest.life())) {
      return new Refuse(
          "another command has removed %s meanwhile; repeat this one".formatted(name()));
    }
    Blueprint first =
        new Blueprint(guest.life(), lives, guest.files(), guest.settings(), guest.chosen());
    Seed seed = first.storage() == Storage.COPIES ? Seed.FRESH : Seed.NONE;
    return new Boot(first(first), List.of(), seed, Reliance.DESCRIPTION);
  }

  private Description first(Blueprint blueprint) {
    return new Description(machine.version() + 1, Wanted.RUNNING, request.detach(), blueprint);
  }

  private Change ofUndescribed() {
    // Only the holder's host is sure to know the machine's last settings.
    if (inherited.isPresent() && machine.holder().host().equals(here.host())) {
      Description adopted = new Description(1, Wanted.RUNNING, false, inherited.get());
      return new Describe(adopted, Reliance.DESCRIPTION);
    }
    if (answers || !machine.isLost()) {
      return new Wait(Advice.noAnswer(machine));
    }
    return request.anew() ? ofForgotten() : new Wait(Advice.undescribed(machine));
  }

  /** The machine has run before, but neither the arbiter nor a replica can describe it. */
  private Change ofForgotten() {
    if (request.anew() && hasMemory && !request.discardsMemory()) {
      return new Refuse(Advice.forgottenMemory(name()));
    }
    if (machine.term() == 0 && (!request.anew() || watched.compareTo(MachineRecord.LOST) < 0)) {
      return new Wait(Advice.forgotten(name()));
    }
    if (!request.anew()) {
      return new None();
    }
    Optional<Blueprint> old = inherited.or(request::guest);
    if (machine.currentCopies().stream()
        .filter(it -> !machine.isFoundWith(inherited, it))
        .anyMatch(it -> !request.discardedDisks().contains(it.host()))) {
      return new Refuse(Advice.undescribedDisk(machine));
    }
    return old.isPresent() ? boot(old.get(), request.detach()) : create();
  }

  private Change ofDescribed(Description now) {
    List<Setting> differences = request.differences(now.blueprint());
    boolean discards =
        request.discardsMemory() || !request.discardedDisks().isEmpty() || request.restores();
    boolean running = machine.hasReplica();
    if (differences.isEmpty() && !discards && !(request.anew() && needsBoot(now))) {
      return keep(now, now.blueprint());
    }
    if (!differences.isEmpty()
        && differences.stream().allMatch(it -> request.keepsMemory(it, now.blueprint()))
        && machine.state() == MachineState.SAVED
        && !request.anew()) {
      return keep(now, request.applyTo(now.blueprint(), false));
    }
    // No advice may stop a machine for a change that would be refused afterwards.
    if (changesArchitecture(now.blueprint(), request.given().containsKey(Setting.GUEST))) {
      return otherArchitecture(now.blueprint());
    }
    if (!request.anew() || (running && answers)) {
      return new Refuse(Advice.differences(machine, now.blueprint(), request, differences));
    }
    if (machine.state() == MachineState.RUNNING) {
      return new Wait(Advice.noAnswer(machine));
    }
    // A replica that has just restored the description repeats its claim within seconds.
    if (machine.state() == MachineState.UNCLAIMED && watched.compareTo(MachineRecord.LOST) < 0) {
      return new Wait("the arbiter is new, and %s may still run".formatted(name()));
    }
    if (machine.state() == MachineState.UNCLAIMED && !request.discardsMemory()) {
      return new Refuse(Advice.off(machine));
    }
    return boot(now.blueprint(), request.detach() || now.detached());
  }

  private boolean changesArchitecture(Blueprint old, boolean takesGuest) {
    Blueprint next = request.applyTo(old, takesGuest);
    Blueprint guest = takesGuest ? request.guest().orElse(old) : old;
    // Only the volume of services has nothing but data.
    boolean may = request.changesArchitecture() && old.hasServices() && next.hasServices();
    return next.architecture() != guest.architecture()
        || (next.architecture() != old.architecture() && !may);
  }

  /** The data on a machine's disk may depend on the architecture. */
  private Refuse otherArchitecture(Blueprint old) {
    return new Refuse(
        "%s is %s machine, and keeps its architecture; choose another --name, or %s"
            .formatted(
                name(),
                old.architecture() == Architecture.AMD64 ? "an amd64" : "a riscv64",
                old.hasServices() && !request.changesArchitecture()
                    ? "add --change-arch"
                    : "remove it first"));
  }

  /** Whether {@code --new} has anything to replace, or the machine continues by itself. */
  private boolean needsBoot(Description now) {
    return switch (machine.state()) {
      case UNKNOWN, UNDESCRIBED, UNCLAIMED, OFF, REPLACING, REMOVED -> true;
      case BOOTING -> false;
      case SAVED -> now.wanted() == Wanted.STOPPED;
      case RUNNING, LOST ->
          !answers
              && !here.hasMemoryOf(machine)
              && machine.currentStores().isEmpty()
              && now.blueprint().storage() == Storage.MEMORY;
    };
  }

  private Change keep(Description now, Blueprint blueprint) {
    Description next = now.changed(Wanted.RUNNING, now.detached() || request.detach(), blueprint);
    boolean same =
        now.wanted() == next.wanted()
            && now.detached() == next.detached()
            && now.blueprint().equals(blueprint);
    return same ? new None() : new Describe(next, Reliance.DESCRIPTION);
  }

  private Change boot(Blueprint old, boolean detached) {
    boolean saved =
        machine.holder() instanceof Holder.Saved
            || here.hasMemoryOf(machine)
            || !machine.currentStores().isEmpty();
    if (saved && !request.discardsMemory()) {
      return new Refuse(Advice.savedMemory(machine));
    }
    // At a new arbiter, a replica with a volume may have ended before it restored its description.
    if (old.storage() != Storage.COPIES
        && machine.currentCopies().stream()
            .filter(it -> !it.id().equals(Copy.UNNAMED))
            .anyMatch(it -> !request.discardedDisks().contains(it.host()))) {
      return new Refuse(Advice.undescribedDisk(machine));
    }
    List<Copy> current = old.storage() == Storage.COPIES ? machine.currentCopies() : List.of();
    // The keepers of a stopped machine have the same volume, so a restore need name only one.
    boolean replacesAll =
        request.restores()
            && machine.backup().isPresent()
            && machine.keepers().stream().anyMatch(request.discardedDisks()::contains);
    List<Copy> kept =
        current.stream()
            .filter(it -> !replacesAll && !request.discardedDisks().contains(it.host()))
            .toList();
    boolean hasRun = machine.term() > 0 || machine.state() == MachineState.UNCLAIMED;
    boolean unknown = old.storage() == Storage.COPIES && current.isEmpty() && hasRun;
    if (unknown && request.discardedDisks().isEmpty()) {
      return new Refuse(Advice.noCurrentCopy(machine));
    }
    // A guest that boots from its volume needs the kernel that belongs to it.
    boolean keepsRoot = old.volume().filter(VolumeSetting::isRoot).isPresent() && !kept.isEmpty();
    // The name of a machine means a guest only if no other guest was chosen for it.
    boolean keepsGuest = keepsRoot || old.chosen().contains(Setting.GUEST);
    boolean takesGuest = !keepsGuest || request.given().containsKey(Setting.GUEST);
    Blueprint next = request.applyTo(old, takesGuest);
    if (changesArchitecture(old, takesGuest)) {
      return otherArchitecture(old);
    }
    boolean sameDisk =
        next.storage() == Storage.COPIES && next.hasSeparateDisks() == old.hasSeparateDisks();
    if (!kept.isEmpty() && (!sameDisk || request.restores())) {
      return new Refuse(Advice.replacedDisk(machine));
    }
    boolean newGuest = !next.get(Setting.GUEST).equals(old.get(Setting.GUEST));
    List<Copy> furthest = kept.stream().filter(machine.copies().furthest()::contains).toList();
    List<Copy> able = furthest.isEmpty() ? kept : furthest;
    if (newGuest
        && !able.isEmpty()
        && able.stream().map(Copy::host).noneMatch(request.stocked()::contains)
        && here.currentCopy(machine).filter(able::contains).isEmpty()) {
      if (kept.stream().allMatch(it -> !fleet.isUp(it.host()))) {
        return new Refuse(Advice.noCurrentCopy(machine));
      }
      return new Refuse(
          "this host has another guest than %s, and not its newest disk; type this command on %s%s"
              .formatted(
                  name(),
                  hostsOf(able),
                  old.hasServices() && detached
                      ? Program.named(", or here after ./vmft start ") + name()
                      : ""));
    }
    // The guest of a boot that has not happened yet may be only on a host whose copy is given up.
    if (machine.state() == MachineState.BOOTING
        && !kept.isEmpty()
        && kept.stream().noneMatch(it -> it.host().equals(here.host()))
        && current.stream().anyMatch(it -> !kept.contains(it) && fleet.isUp(it.host()))) {
      return new Refuse(
          "%s is about to boot, and the other hosts may lack its guest; type this command on %s"
              .formatted(name(), hostsOf(able)));
    }
    Seed seed = Seed.NONE;
    if (next.storage() == Storage.COPIES && kept.isEmpty()) {
      boolean own =
          sameDisk
              && !request.restores()
              && !here.copies().isEmpty()
              && !request.discardedDisks().contains(here.host());
      seed = own ? Seed.OWN_COPY : Seed.FRESH;
      List<String> better =
          sameDisk && !request.restores() ? hostsWithBetterCopies(own) : List.of();
      if (!better.isEmpty()) {
        return new Refuse(Advice.betterCopy(machine, better, request));
      }
      if (!here.hasGuest()
          && !request
              .guest()
              .map(it -> it.get(Setting.GUEST))
              .equals(Optional.of(next.get(Setting.GUEST)))) {
        return new Refuse(
            Program.named(
                    "this host lacks the guest of %s, so it could not boot it. Type this on a host that has run it, or name the guest: ./vmft up GUEST --name %1$s")
                .formatted(name()));
      }
    }
    if (seed != Seed.FRESH && sameDisk && bytes(next) < bytes(old)) {
      return new Refuse(
          "%s has the volume %s, which can only grow"
              .formatted(name(), old.volume().orElseThrow()));
    }
    return new Boot(
        new Description(machine.version() + 1, Wanted.RUNNING, detached, next),
        kept,
        seed,
        machine.hasReplica() ? Reliance.DESCRIPTION_AND_SILENCE : Reliance.DESCRIPTION);
  }

  private static String hostsOf(List<Copy> copies) {
    return copies.stream().map(Copy::host).collect(Collectors.joining(" or "));
  }

  /**
   * Returns the hosts whose copies a boot on this host would overwrite, and that the operator has
   * not named.
   *
   * @param own whether this host's copy would count; otherwise a blank one does
   */
  private List<String> hostsWithBetterCopies(boolean own) {
    long ownTerm =
        machine.olderCopies().stream()
            .filter(it ->
                own
                    && it.copy().host().equals(here.host())
                    && here.copies().contains(it.copy().id()))
            .mapToLong(KnownCopy::term)
            .findFirst()
            .orElse(0);
    return machine.olderCopies().stream()
        .filter(it -> it.term() > ownTerm)
        .map(it -> it.copy().host())
        .filter(host -> !host.equals(here.host()) && !request.discardedDisks().contains(host))
        .toList();
  }

  private static long bytes(Blueprint blueprint) {
    return blueprint.volume().map(VolumeSetting::bytes).orElse(0L);
  }

  /** Refuses a description that the hosts could not honour. */
  private Change checked(Change change) {
    Description next;
    if (change instanceof Boot boot) {
      next = boot.next();
    } else if (change instanceof Describe describe && machine.description().isPresent()) {
      next = describe.next();
    } else {
      return change;
    }
    if (next.detached() && next.blueprint().hasSeparateDisks()) {
      return new Refuse(
          "--detach cannot be combined with mode=separate, because each host names its own disk;"
              + " use --volume instead");
    }
    Blueprint parts = next.blueprint();
    if (parts.isDurable() && (parts.hasSeparateDisks() || parts.sharedDisk().isPresent())) {
      return new Refuse(
          "--durable cannot be combined with a disk on a server, which a recovery could not take"
              + " back; use --volume instead");
    }
    if (!parts.usesGateways()
        && request.hostPorts().filter(it -> !it.ranges().isEmpty()).isPresent()) {
      return new Refuse(
          "--host-port needs a machine with published ports; add --publish, or give the option to the machine's switch");
    }
    if (!parts.isDurable() && request.given().containsKey(Setting.KEEP)) {
      return new Refuse("--keep needs --durable");
    }
    boolean witness =
        fleet.host(here.host()).flatMap(HostRecord::facts).filter(HostFacts::witness).isPresent();
    // What an operator has given to a witness must not be stranded there.
    if (change instanceof Boot boot && boot.seed() != Seed.OWN_COPY && next.detached() && witness) {
      return new Refuse(
          "%s is a witness, which runs no machine; type this command on another host"
              .formatted(here.host()));
    }
    if (change instanceof Boot && fleet.isDraining(here.host())) {
      return new Refuse(
          Program.named(
                  "%s is drained; type this command on another host, or first: ./vmft host drain --cancel")
              .formatted(here.host()));
    }
    return fleet
        .conflict(name(), next.blueprint())
        .<Change>map(it -> new Refuse(Advice.takenPort(it)))
        .orElse(change);
  }
}
