package vmft.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import vmft.core.DurableFile;
import vmft.core.Program;
import vmft.core.RawImage;
import vmft.core.VmftException;
import vmft.device.disk.Drives;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.VolumeSetting;
import vmft.host.volume.EmptyFileSystem;
import vmft.host.volume.ProvidedImage;
import vmft.host.volume.VolumeFiles;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;

/**
 * The file {@code volume.img} of a local machine, which {@code vmft run} and backups use.
 *
 * <p>While the machine is off, that file is its volume: a second name of the current copy. The name
 * goes before a replica starts, because another copy may become the current one then. So it never
 * names old data. If it is a file of its own, it replaces the current copy. A changed image gets
 * new checksums. The file {@code volume} beside it has the path and size.
 */
public record LocalVolume(LocalMachine machine) {
  public Path image() {
    return machine.path().resolve("volume.img");
  }

  public boolean exists() {
    return Files.exists(image());
  }

  /** The last one that a command has used. */
  public Optional<VolumeSetting> setting() {
    return machine.read(machine.path().resolve("volume")).map(VolumeSetting::parse);
  }

  /**
   * Refuses a setting that would cut the volume off, or hide its data.
   *
   * @param keepsPath whether the services' data depend on the setting's path
   */
  public void check(VolumeSetting given, boolean keepsPath) {
    long bytes = image().toFile().length();
    if (given.bytes() < bytes) {
      throw VmftException.badInput(
          "%s has a volume of %d MiB, which can only grow", machine.name(), bytes >> 20);
    }
    if (keepsPath) {
      setting().ifPresent(it -> it.requireSameFolder(given, machine.name()));
    }
  }

  /** Opens the file for reading, with the checksums that it had when the machine powered off. */
  public BlockStore openChecked() throws IOException {
    Optional<VolumeFiles> linked = linkedCopy();
    return linked.isPresent() ? linked.get().openToRead() : FileStore.open(image(), true);
  }

  /** Returns the copy that a host has written to last, without asking the arbiter. */
  public Optional<Path> lastCopy() throws IOException {
    List<Path> copies = new ArrayList<>();
    for (MachineFolder folder : machine.replicaFolders()) {
      Optional<Blueprint> last = folder.remembered();
      if (last.isPresent()) {
        folder.lastVolume(last.get()).ifPresent(copies::add);
      }
    }
    return copies.stream().max(Comparator.comparingLong(it -> it.toFile().lastModified()));
  }

  /** Returns the disks that the file consists of; none if it is one disk. */
  public Drives drives() throws IOException {
    Drives largest = Drives.NONE; // a host may have missed an enlargement
    for (MachineFolder folder : machine.replicaFolders()) {
      Drives known = folder.remembered().map(Blueprint::drives).orElse(Drives.NONE);
      largest = known.bytes() > largest.bytes() ? known : largest;
    }
    return largest;
  }

  /** One line if the file is not the one that the hosts have left here. */
  public Optional<String> noteOnChange() throws IOException {
    if (!exists() || !machine.state().equals(Optional.of(LocalMachine.State.OFF))) {
      return Optional.empty();
    }
    Optional<VolumeFiles> linked = linkedCopy();
    return linked.isPresent() && linked.get().isLentAndUnchanged()
        ? Optional.empty()
        : Optional.of(
            "%s was changed or has no checksums, so its content cannot be verified."
                .formatted(image()));
  }

  private Optional<VolumeFiles> linkedCopy() throws IOException {
    for (MachineFolder folder : machine.replicaFolders()) {
      Optional<Blueprint> last = folder.remembered();
      Optional<Path> linked = last.isEmpty() ? Optional.empty() : copyOfHost(last.get());
      if (linked.isPresent()) {
        return linked.map(VolumeFiles::new);
      }
    }
    return Optional.empty();
  }

  /** Creates or enlarges the file, for a machine without hosts. */
  public void prepare(VolumeSetting volume) throws IOException {
    if (!exists()) {
      Path unfinished = machine.path().resolve("volume.new");
      Files.deleteIfExists(unfinished);
      DurableFile.resize(unfinished, volume.bytes());
      EmptyFileSystem.createIn(unfinished);
      RawImage.rename(unfinished, image());
    } else {
      enlarge(setting().orElse(volume).bytes(), volume.bytes());
    }
    // Older releases served the file. None of their replicas is left if its lock is free.
    try (FileStore locked = FileStore.open(image(), false)) {
      Files.deleteIfExists(machine.path().resolve("volume.img.fence"));
    }
    remember(volume);
  }

  private void remember(VolumeSetting volume) throws IOException {
    machine.write(machine.path().resolve("volume"), volume.toString());
  }

  /** Gives the volume of a machine that is off its name. */
  void takeFromHosts(MachineRecord record) throws IOException {
    Optional<Path> current = onlyCopy(record);
    if (current.isPresent() && !exists()) {
      remember(blueprint(record).volume().orElseThrow());
      new VolumeFiles(current.get()).lend();
      DurableFile.adopt(Files.createLink(image(), current.get()));
    }
  }

  /** Precedes each start of a replica. */
  void giveToHosts(MachineRecord record) throws IOException {
    if (!exists() || blueprint(record).volume().isEmpty()) {
      return;
    }
    Optional<Path> linked = copyOfHost(blueprint(record));
    if (linked.isPresent()) {
      new VolumeFiles(linked.get()).takeBack();
      Files.delete(image());
      DurableFile.syncName(image());
      return;
    }
    Path current = onlyCopy(record).orElseThrow(this::conflict);
    try (FileStore locked = FileStore.open(image(), false)) {
      new VolumeFiles(current).trust();
      RawImage.rename(image(), current);
      DurableFile.syncName(image());
    }
    Files.deleteIfExists(machine.path().resolve("volume.img.fence"));
  }

  /** Refuses a file that was put here while the machine had memory, which needs its own disk. */
  void requireNoConflict(MachineRecord record) throws IOException {
    if (exists()
        && record.blueprint().flatMap(Blueprint::volume).isPresent()
        && onlyCopy(record).isEmpty()
        && copyOfHost(blueprint(record)).isEmpty()) {
      throw conflict();
    }
  }

  /** An operator may have put a smaller image here, which hosts would take for a damaged copy. */
  void fit(MachineRecord record) throws IOException {
    if (exists() && onlyCopy(record).isPresent()) {
      long bytes = blueprint(record).volume().orElseThrow().bytes();
      if (!blueprint(record).drives().canBe(Files.size(image()))) {
        throw VmftException.badInput(
            Program.named(
                "%s has only one of the disks of %s; type ./vmft remove %2$s --discard, and name each disk with --disk-file"),
            image(),
            machine.name());
      }
      enlarge(bytes, bytes);
      // A refused image may have been written over the copy, and then have been replaced.
      Path current = onlyCopy(record).orElseThrow();
      if (current.toFile().length() < bytes) {
        giveToHosts(record);
        takeFromHosts(record);
      }
    }
  }

  /**
   * @param lastBytes the size of the volume so far
   */
  private void enlarge(long lastBytes, long bytes) throws IOException {
    if (Files.size(image()) < lastBytes) {
      try (BlockStore file = FileStore.peek(image())) {
        ProvidedImage.requireWhole(image(), file, lastBytes);
      }
    }
    if (Files.size(image()) < bytes) {
      DurableFile.resize(image(), bytes);
    }
  }

  private VmftException conflict() {
    return VmftException.badInput(
        Program.named(
            "%s was put there while %s was not off, so there are two volumes. Move that file away. Then continue the machine with ./vmft start %2$s, or give it up with ./vmft remove %2$s --discard and put the file back"),
        image(),
        machine.name());
  }

  /** The copy of which the file is a second name. */
  private Optional<Path> copyOfHost(Blueprint blueprint) throws IOException {
    for (MachineFolder folder : machine.replicaFolders()) {
      for (String id : folder.inventory(blueprint, Optional.empty()).copies()) {
        if (Files.isSameFile(image(), folder.volume(blueprint, id))) {
          return Optional.of(folder.volume(blueprint, id));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the one current copy of a machine that has a volume and no memory, or else empty. */
  private Optional<Path> onlyCopy(MachineRecord record) {
    List<Copy> copies = record.currentCopies();
    if ((!record.isOff() && record.state() != MachineState.BOOTING)
        || copies.size() != 1
        || record.blueprint().flatMap(Blueprint::volume).isEmpty()) {
      return Optional.empty();
    }
    return machine.replicaFolders().stream()
        .filter(it -> it.host().equals(copies.get(0).host()))
        .findFirst()
        .map(it -> it.volume(blueprint(record), copies.get(0).id()));
  }

  private static Blueprint blueprint(MachineRecord record) {
    return record.description().orElseThrow().blueprint();
  }
}
