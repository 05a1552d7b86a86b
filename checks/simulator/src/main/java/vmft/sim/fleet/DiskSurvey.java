package vmft.sim.fleet;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Holder;
import vmft.host.records.Progress;
import vmft.host.records.StoreRecord;
import vmft.sim.Waiver;

/**
 * Looks at the disks after all faults have ended, and says whether the hosts have what a machine
 * needs. Missing files excuse vmft only if a fault or an operator has taken them.
 */
record DiskSurvey(World world, Truth truth, Blueprint blueprint, Claims claims) {
  DiskSurvey(World world, Truth truth) {
    this(world, truth, truth.description.blueprint(), world.arbiter.claimsOf(truth.name));
  }

  /** Why a machine that should run may wait for an operator; empty if the hosts must start it. */
  Optional<Waiver> excuseForStandstill() {
    Holder holder = claims.holder();
    if (claims.term() == 0) {
      return Optional.of(Waiver.NEW_ARBITER);
    }
    // The hosts end a replacement by themselves.
    if (!truth.description.replacing() && holder instanceof Holder.Off) {
      return Optional.of(Waiver.POWERED_OFF);
    }
    if (!truth.survivors().isEmpty() || hasNewestFiles()) {
      return Optional.empty();
    }
    if (livesInMemory() && claims.stores().isEmpty()) {
      return Optional.of(Waiver.ONLY_IN_MEMORY);
    }
    boolean lacksGuest =
        !completeHosts().isEmpty()
            && copies().stream()
                .flatMap(it -> world.node(it.host()).stream())
                .anyMatch(it -> !hasGuest(it));
    return damage()
        .or(truth::setback)
        .or(() -> Optional.of(Waiver.GUEST_ELSEWHERE).filter(it -> lacksGuest));
  }

  /** Whether a machine that is saved or off depends on one host. */
  boolean hasOnlyOneCopy() {
    boolean hasData =
        claims.holder() instanceof Holder.Saved
            || (claims.holder() instanceof Holder.Off && blueprint.storage() == Storage.COPIES);
    return hasData && completeHosts().size() == 1;
  }

  Optional<Waiver> excuseForOneCopy() {
    if (!truth.description.detached()) {
      return Optional.of(Waiver.NOT_DETACHED);
    }
    if (completeHosts().get(0).witness) {
      return Optional.of(Waiver.WITNESS);
    }
    return damage().or(truth::setback);
  }

  private Optional<Waiver> damage() {
    return Optional.of(Waiver.DAMAGED_STORE)
        .filter(it -> world.nodes.stream().anyMatch(truth::isDamaged));
  }

  private boolean livesInMemory() {
    return claims.holder() instanceof Holder.Running && blueprint.storage() == Storage.MEMORY;
  }

  // ---- which hosts have all files --------------------------------------------------------------

  private List<Node> completeHosts() {
    return world.nodes.stream()
        .filter(it -> hasGuest(it) && hasVolume(it) && hasMemory(it))
        .toList();
  }

  private Folder.Life files(Node node) {
    return world.folder(node, truth.name).life(blueprint);
  }

  private boolean hasGuest(Node node) {
    return files(node).guests.contains(Folder.guestOf(blueprint));
  }

  private boolean hasVolume(Node node) {
    return blueprint.storage() != Storage.COPIES
        || Copy.on(node.name, claims.volumes())
            .map(it -> files(node).copies.get(it.id()))
            .filter(it -> !it.markedIncomplete)
            .isPresent();
  }

  /**
   * Whether a host has the machine's memory. That also counts as true if the machine is to boot,
   * and this host may boot it.
   */
  private boolean hasMemory(Node node) {
    if (files(node).saved.containsKey(claims.holder().replica())) {
      return true;
    }
    if (!claims.stores().isEmpty()) {
      return hasStore(node);
    }
    boolean boots = !(claims.holder() instanceof Holder.Saved) && !livesInMemory();
    return boots && (!node.witness || blueprint.storage() == Storage.COPIES);
  }

  private boolean hasStore(Node node) {
    // A backup or an operator may have taken a store that was still being created.
    boolean mayBePartial = node.wasRestored || truth.wasChosen;
    return Copy.on(node.name, claims.stores())
        .filter(it -> !(mayBePartial && claims.says(it, StoreRecord.State.UNUSABLE)))
        .map(it -> files(node).stores.get(it.id()))
        .filter(it -> !it.files().damaged)
        .isPresent();
  }

  // ---- which files are the newest --------------------------------------------------------------

  /** Whether a host has all files, and they are behind neither their own past nor another copy. */
  private boolean hasNewestFiles() {
    if (copies().isEmpty()) {
      return !completeHosts().isEmpty();
    }
    Progress most = Collections.max(copies().stream().map(this::progress).toList());
    return completeHosts().stream()
        .flatMap(it -> Copy.on(it.name, copies()).stream())
        .anyMatch(it -> progress(it).equals(most) && !most.isBehind(highWater(it)));
  }

  private List<Copy> copies() {
    return blueprint.storage() == Storage.COPIES ? claims.storesOrVolumes() : claims.stores();
  }

  /** A copy on a removed host counts with the most that it has shown. */
  private Progress progress(Copy copy) {
    Optional<Node> host = world.node(copy.host());
    if (host.isEmpty()) {
      return highWater(copy);
    }
    Item item = claims.stores().isEmpty() ? Item.COPY : Item.STORE;
    boolean intact = hasVolume(host.get()) && (item == Item.COPY || hasStore(host.get()));
    return intact
        ? world.folder(host.get(), truth.name).progress(blueprint, item, copy.id())
        : Progress.NONE;
  }

  private Progress highWater(Copy copy) {
    return world.highWater.getOrDefault(copy.id(), Progress.NONE);
  }
}
