package vmft.host.agent;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import vmft.core.DurableFile;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.device.disk.RemoteDisk;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.volume.VolumeFiles;
import vmft.host.volume.VolumeQuestion;
import vmft.image.GuestFiles;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.nbd.NbdUri;
import vmft.run.Clearance;
import vmft.run.DiskAttachment;
import vmft.run.DiskConnection;
import vmft.run.Disks;
import vmft.run.MachineOffer;
import vmft.run.MachineOffer.Services;
import vmft.run.OfferedMachine;
import vmft.run.Orders;
import vmft.run.Ports;
import vmft.run.PreparedMachine;
import vmft.run.RemoteDiskArgument;
import vmft.run.Volume;
import vmft.snapshot.Checkpoint;
import vmft.store.ImageIdentity;
import vmft.store.SnapshotFile;
import vmft.tls.TlsSettings;
import vmft.trace.TraceHeader;

/**
 * Creates a machine from its blueprint, from its saved memory or from a live replica's offer, and
 * connects it to its disk.
 *
 * @param id with its key
 * @param term that a start claims
 * @param address of this host
 * @param ownDisk this host's separate disk
 */
record MachineAssembly(
    MachineFolder folder,
    Blueprint blueprint,
    MachineId id,
    long term,
    String address,
    Optional<RemoteDiskArgument> ownDisk,
    Neighbours neighbours) {
  private TlsSettings tls() {
    return neighbours.tls();
  }

  /**
   * A disk that is open.
   *
   * @param kind empty if the machine has no disk outside itself
   * @param uri where other hosts find it; null without one
   */
  private record Disk(DiskAttachment attachment, Optional<RemoteDisk> kind, String uri) {}

  /** A machine that is about to boot. */
  PreparedMachine booting(Optional<Copy> copy) throws IOException {
    Disk disk = open(copy);
    return closingOnFailure(
        disk,
        () -> {
          OfferedMachine offered = inFolder(Blueprints.offer(blueprint, id, disk.kind));
          return prepare(offered, offered.create(), disk);
        });
  }

  /** A machine that continues from a snapshot. */
  PreparedMachine resuming(Optional<Copy> copy, SnapshotFile saved) throws IOException {
    TraceHeader description = saved.description();
    OfferedMachine offered = inFolder(offerOf(description.identity(), description.guestFiles()));
    return continuing(
        copy,
        offered,
        offered.toRestore(),
        machine -> {
          saved.restore(machine.machine());
          return saved.at();
        });
  }

  /** Describes a machine that has been saved or stored. */
  static MachineOffer offerOf(MachineIdentity saved, String guestFiles) {
    return new MachineOffer(
        ImageIdentity.startingFrom(null, saved),
        GuestFiles.parse(guestFiles).withSnapshot(null).text(),
        Services.NONE,
        "");
  }

  /**
   * Gives such a machine its disk.
   *
   * @param machine closed after a failure
   * @param restore completes its state, and says where it stands
   */
  PreparedMachine continuing(
      Optional<Copy> copy,
      OfferedMachine offered,
      Machine machine,
      Function<PreparedMachine, Checkpoint> restore)
      throws IOException {
    try {
      Disk disk = open(copy);
      return closingOnFailure(
          disk,
          () -> {
            requireSameSize(offered.offer(), disk);
            PreparedMachine prepared = prepare(offered, machine, disk);
            return prepared.at(restore.apply(prepared));
          });
    } catch (IOException | RuntimeException e) {
      machine.close();
      throw e;
    }
  }

  private static void requireSameSize(MachineOffer saved, Disk disk) throws IOException {
    if (saved.config().disk().orElse(null) instanceof RemoteDisk before
        && before.bytes() != disk.kind.orElseThrow().bytes()) {
      throw new IOException(
          "the machine was saved with a disk of %d bytes, which now has %d; undo that, or boot it with --new"
              .formatted(before.bytes(), disk.kind.get().bytes()));
    }
  }

  private OfferedMachine inFolder(MachineOffer offer) throws IOException {
    return OfferedMachine.inFolder(offer, folder.guest(blueprint), tls());
  }

  private PreparedMachine prepare(OfferedMachine offered, Machine machine, Disk disk) {
    return offered
        .prepare(machine, Blueprints.services(blueprint, disk.uri), disk.attachment)
        .in(new Term(id, 1));
  }

  private Disk open(Optional<Copy> copy) throws IOException {
    if (blueprint.volume().isPresent()) {
      Path image = folder.volume(blueprint, copy.orElseThrow().id());
      if (Files.size(image) < blueprint.volume().get().bytes()) {
        DurableFile.resize(image, blueprint.volume().get().bytes());
      }
      Volume volume = Volume.open(filesOf(copy.get()), term, Ports.forService(address), tls());
      try {
        RemoteDisk kind = volume.kind().with(blueprint.drives());
        return new Disk(volume, Optional.of(kind), volume.uri().toString());
      } catch (IllegalArgumentException e) {
        volume.close();
        throw new IOException(
            "%s is no volume of this machine: %s".formatted(image, e.getMessage()), e);
      }
    }
    if (blueprint.hasSeparateDisks()) {
      NbdUri server = ownServer().uri();
      folder.useServer(blueprint, copy.orElseThrow().id(), server.toString());
      DiskConnection own = DiskConnection.toSeparate(server, tls());
      return new Disk(own, Optional.of(own.kind(RemoteDisk.Use.SEPARATE, true)), server.toString());
    }
    return shared();
  }

  private Disk shared() {
    if (blueprint.sharedDisk().isEmpty()) {
      return new Disk(DiskAttachment.NONE, Optional.empty(), null);
    }
    RemoteDiskArgument argument = RemoteDiskArgument.parse(blueprint.sharedDisk().get());
    DiskConnection connection = DiskConnection.toShared(argument.uri(), tls());
    RemoteDisk kind = connection.kind(Blueprints.sharedUse(blueprint), argument.writable());
    return new Disk(connection, Optional.of(kind), blueprint.sharedDisk().get());
  }

  /**
   * A machine that is about to get the state of a live replica.
   *
   * @param copy that is overwritten, and exists after the clearance
   */
  PreparedMachine joining(OfferedMachine offered, Optional<Copy> copy, Clearance clearance)
      throws IOException {
    Disk disk = copyOf(offered, copy, clearance);
    return closingOnFailure(disk, () -> prepare(offered, offered.toRestore(), disk));
  }

  private Disk copyOf(OfferedMachine offered, Optional<Copy> copy, Clearance clearance)
      throws IOException {
    MachineOffer offer = offered.offer();
    if (offer.separateDisk().isPresent() != copy.isPresent()) {
      throw new IOException("the machine has just been replaced by one with another disk");
    }
    if (copy.isEmpty()) {
      return shared();
    }
    if (blueprint.hasSeparateDisks()) {
      String server = ownServer().uri().toString();
      clearance.beforeWrite();
      folder.useServer(blueprint, copy.get().id(), server);
      return new Disk(
          offer.copyOfDisk(offered.live(), ownServer(), tls()), offer.separateDisk(), server);
    }
    Volume volume =
        Volume.join(
                filesOf(copy.get()),
                volumeOf(offered),
                offer.separateDisk().get(),
                Ports.forService(address),
                tls())
            .after(clearance);
    return new Disk(volume, offer.separateDisk(), volume.uri().toString());
  }

  private VolumeFiles filesOf(Copy copy) {
    return neighbours.volume(MachineId.displayName(id.name()), folder.volume(blueprint, copy.id()));
  }

  private VolumeQuestion.Asker volumeOf(OfferedMachine offered) {
    return Orders.aboutVolume(offered.live(), tls(), id, MachineOffer.SILENCE);
  }

  RemoteDiskArgument ownServer() {
    return ownDisk.orElseThrow(() ->
        VmftException.badInput(
            "the machine has a separate disk on each host; name this one's with --disk"));
  }

  private static PreparedMachine closingOnFailure(Disk disk, Disks.Opening<PreparedMachine> step)
      throws IOException {
    try {
      return step.open();
    } catch (IOException | RuntimeException e) {
      disk.attachment.close();
      throw e;
    }
  }
}
