package vmft.host.commands;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.device.disk.RemoteDisk;
import vmft.host.commands.Operator.Sources;
import vmft.host.decisions.Change;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.loops.Disposal;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Inventory;
import vmft.host.records.VolumeSetting;
import vmft.host.volume.EmptyFileSystem;
import vmft.host.volume.ProvidedImage;
import vmft.host.volume.Reserve;
import vmft.host.volume.VolumeFiles;
import vmft.machine.MachineConfig;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;
import vmft.run.DiskConnection;
import vmft.run.Disks;
import vmft.run.GuestCache;
import vmft.run.GuestFile;
import vmft.run.RemoteDiskArgument;
import vmft.tls.TlsSettings;
import vmft.trace.TraceException;

/** Puts on this host what a boot needs: the guest's files and the first copy of the disk. */
record Seeding(MachineFolder folder, TlsSettings tls, Blueprint blueprint, Sources sources) {

  /**
   * @return the copy that becomes current; empty if the current ones stay
   * @throws VmftException if the machine could not start
   */
  Optional<Copy> prepare(Change.Seed seed, Inventory here) {
    try {
      checkSettings();
      DurableFile.createFolders(folder.path(), DurableFile.PRIVATE_FOLDER);
      stock(folder.guest(blueprint), blueprint, sources.guest().parts());
      return switch (seed) {
        case NONE -> Optional.empty();
        case OWN_COPY -> Optional.of(folder.ownCopy(blueprint, here));
        case FRESH -> Optional.of(fresh());
      };
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED,
          "cannot store the machine in %s: %s".formatted(folder.path(), TraceException.reason(e)),
          e);
    }
  }

  private void checkSettings() {
    if (sources.volumeContent() != null && blueprint.storage() != Blueprint.Storage.COPIES) {
      throw VmftException.badInput("--volume-from needs a --volume");
    }
    AddressCheck.requireComplete(blueprint);
    try {
      MachineConfig config = Blueprints.config(blueprint);
      if (blueprint.volume().isPresent()) {
        var _ =
            config.withDisk(
                new RemoteDisk(
                    RemoteDisk.Use.SEPARATE,
                    blueprint.volume().get().bytes(),
                    true,
                    "volume",
                    blueprint.drives()));
      }
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
    blueprint
        .sharedDisk()
        .ifPresent(disk -> DiskConnection.requireSafeToShare(RemoteDiskArgument.parse(disk), tls));
  }

  /** Copies, because the originals change when a guest is built again. */
  static void stock(Path into, Blueprint blueprint, List<Path> originals) throws IOException {
    GuestCache shelf = new GuestCache(into, Long.MAX_VALUE);
    for (GuestFile file : Blueprints.guestFiles(blueprint)) {
      Optional<Path> original = originals.stream().filter(file::equalsContentOf).findFirst();
      if (original.isPresent()) {
        shelf.add(file, original.get());
      }
    }
  }

  private Copy fresh() throws IOException {
    if (blueprint.hasSeparateDisks() && sources.ownDisk().isEmpty()) {
      throw VmftException.badInput(
          "the machine has a separate disk on each host; name this one's with --disk");
    }
    Copy copy = folder.newCopy(blueprint);
    try {
      if (blueprint.hasSeparateDisks()) {
        useServer(copy, sources.ownDisk().get());
      } else {
        Path image = folder.volume(blueprint, copy.id());
        createVolume(image, blueprint.volume().orElseThrow());
        new VolumeFiles(image).trust();
      }
      return copy;
    } catch (IOException | VmftException e) {
      Disposal.deleteSeed(folder, blueprint, copy, List.of());
      throw e;
    }
  }

  private void useServer(Copy copy, RemoteDiskArgument own) throws IOException {
    if (own.levelWith().isPresent()) {
      try (DiskConnection disk = DiskConnection.toSeparate(own.uri(), tls)) {
        var _ = disk.levelWith(own.levelWith().get(), DiskCopy.Progress.NONE);
      }
    }
    folder.useServer(blueprint, copy.id(), own.uri().toString());
  }

  /** Creates the first copy of a volume. It gets its full size when the machine starts. */
  private void createVolume(Path image, VolumeSetting volume) throws IOException {
    if (sources.volumeContent() == null) {
      if (volume.isRoot()) {
        throw VmftException.badInput(
            "the guest boots from its volume, and this host has no image for it; name one with --volume-from");
      }
      FileStore.create(image, volume.bytes()).close();
      if (blueprint.hasServices()) {
        EmptyFileSystem.createIn(image);
      }
      return;
    }
    try (BlockStore content = Disks.open(() -> FileStore.open(sources.volumeContent(), true))) {
      if (!sources.isDisposable() && !blueprint.drives().canBe(content.bytes())) {
        throw VmftException.badInput(
            "%s is only one of the machine's disks; name its description, and each file with --disk-file",
            sources.volumeContent());
      }
      if (content.bytes() > volume.bytes()) {
        throw VmftException.badInput(
            "%s has %d bytes, more than the volume %s; give --volume a larger size",
            sources.volumeContent(), content.bytes(), volume);
      }
      ProvidedImage.requireWhole(
          sources.volumeContent(), content, volume.isRoot() ? 0 : volume.bytes());
      if (sources.isDisposable() && link(image, sources.volumeContent())) {
        return;
      }
      try (BlockStore copy = FileStore.create(image, content.bytes())) {
        DiskCopy.copy(content, Reserve.guard(copy, image.getParent()), DiskCopy.Progress.NONE);
      }
    }
  }

  /** Returns false if the files would lie in different file systems. */
  private static boolean link(Path image, Path content) throws IOException {
    try {
      Files.createLink(image, content);
    } catch (FileSystemException e) {
      return false;
    }
    DurableFile.adopt(image);
    return true;
  }
}
