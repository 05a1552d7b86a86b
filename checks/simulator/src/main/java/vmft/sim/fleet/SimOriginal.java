package vmft.sim.fleet;

import java.io.IOException;
import java.util.Optional;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.loops.Original;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.HostDisk;
import vmft.host.records.KeptCopy;
import vmft.host.records.Progress;
import vmft.run.Clearance;
import vmft.sim.SimVolume;
import vmft.sim.fleet.Folder.Disk;
import vmft.sim.fleet.Folder.Life;
import vmft.sim.fleet.Folder.Stored;

/** The files of a machine on another simulated host. */
final class SimOriginal implements Original {
  /** What the host has of the files that are asked for. */
  private record Listing(boolean saved, Progress volume, Progress store) {}

  private final World world;
  private final Node node;
  private final Node source;
  private final String machine;
  private final KeptCopy wanted;
  private final Blueprint blueprint;
  private final Listing listing;

  SimOriginal(Task asker, String host, String machine, KeptCopy wanted) throws IOException {
    this.world = asker.world;
    this.node = asker.node;
    this.source = world.node(host).orElseThrow(() -> world.silence);
    this.machine = machine;
    this.wanted = wanted;
    this.blueprint = wanted.blueprint();
    world.tell(asker, "asks", host, "for the files of", machine);
    this.listing = list();
  }

  private Listing list() throws IOException {
    if (!node.reaches(source)
        || !source.votes()
        || source.disk(world.now()) == HostDisk.State.HANGS) {
      throw world.silence;
    }
    Folder folder = world.folder(source, machine);
    Life life = folder.life(blueprint);
    boolean saved = wanted.savedBy().filter(life.saved::containsKey).isPresent();
    boolean stored = wanted.store().filter(life.stores::containsKey).isPresent();
    Optional<String> disk = wanted.disk().filter(life.copies::containsKey);
    if ((saved || stored) != wanted.savedBy().isPresent()
        || !disk.equals(wanted.disk())
        || (disk.isPresent() && folder.isTorn(blueprint, new Copy(source.name, disk.get())))
        || !life.guests.contains(Folder.guestOf(blueprint))) {
      throw new IOException(source + " lacks files");
    }
    return new Listing(
        saved,
        folder.progress(blueprint, Item.COPY, disk.orElse("")),
        folder.progress(blueprint, Item.STORE, wanted.store().orElse("")));
  }

  @Override
  public boolean hasSavedMemory() {
    return listing.saved;
  }

  @Override
  public Progress progress(Item item) {
    return item == Item.COPY ? listing.volume : listing.store;
  }

  @Override
  public void copyTo(KeptCopy own, Optional<String> recycled, Clearance clearance)
      throws IOException {
    if (!list().equals(listing)) {
      throw new IOException("the files have changed");
    }
    clearance.beforeWrite();
    Folder folder = world.folder(node, machine);
    folder.addGuest(blueprint);
    Optional<Disk> disk = own.disk().map(folder.life(blueprint).copies::get);
    Life into = folder.change(blueprint.life());
    if (node.refusesWrites(world.now())) {
      throw new IOException("the disk is sick");
    }
    if (disk.isPresent()) {
      node.equipment.fill(disk.get());
    }
    // The copy has whatever a restore has done to the original.
    node.wasRestored |= source.wasRestored;
    Life from = world.folder(source, machine).life(blueprint);
    disk.ifPresent(it -> level(from.copies.get(wanted.disk().orElseThrow()), it));
    own.savedBy().ifPresent(it -> into.saved.put(it, from.saved.get(it)));
    if (own.store().isPresent()) {
      Stored store = from.stores.get(wanted.store().orElseThrow());
      world.truth(machine).data.onFetched(wanted.store().get(), own.store().get());
      into.stores.put(
          own.store().get(),
          new Stored(
              store.files().copy(node::onDiskAccess, () -> node.refusesWrites(world.now())),
              store.run()));
    }
  }

  private void level(Disk from, Disk to) {
    to.ledger = from.ledger;
    to.content = from.content;
    to.progress = from.progress;
    to.onLevelled(world.bugs);
    to.blocks = null;
    if (from.blocks != null) {
      to.blocks = new SimVolume(node::onDiskAccess, world.bugs.ofStores());
      to.blocks.copy(from.blocks);
      to.blocks.flush();
    }
    world.truth(machine).data.onFetched(node, to);
  }
}
