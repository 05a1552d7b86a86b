package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import vmft.channel.HostAndPort;
import vmft.control.ThisHost;
import vmft.core.DurableFile;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.device.disk.Drives;
import vmft.device.disk.RemoteDisk;
import vmft.event.EventSink;
import vmft.find.FoundMachine;
import vmft.find.ListedMachines;
import vmft.find.Machines;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.loops.ClusterClient;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.host.volume.ProvidedImage;
import vmft.host.volume.VolumeFiles;
import vmft.local.LocalMachine;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.RemoteStore;
import vmft.run.Disks;
import vmft.run.MachineOffer;
import vmft.tls.Hosts;

/** How commands open disks. */
final class DiskClientOptions {
  @Mixin private TlsOptions tls;

  ClientSettings settings() {
    return ClientSettings.defaults().withTls(tls.settings());
  }

  /** Returns the options that another command has got for its machine. */
  static DiskClientOptions with(DeviceOptions devices) {
    DiskClientOptions options = new DiskClientOptions();
    options.tls = devices.tlsOptions();
    return options;
  }

  /**
   * A disk that is open for reading.
   *
   * @param drives how a machine divides it
   */
  record Source(BlockStore store, Drives drives) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      store.close();
    }
  }

  /** Opens an export, frozen if its server supports that, a file, or a machine's volume. */
  Source openSource(String word, List<String> contexts) {
    boolean isName = Records.MACHINE_NAME.matcher(word).matches();
    if (isName && isFile(word) && isMachine(word)) {
      throw VmftException.badInput(
          "%s names both a machine and a file; write ./%1$s for the file, or type this in another folder for the machine",
          word);
    }
    return isName && !isFile(word)
        ? openMachine(word, contexts)
        : open(source(word, contexts), Drives.NONE);
  }

  private static Source open(Disks.Opening<BlockStore> store, Drives drives) {
    return new Source(Disks.open(store), drives);
  }

  private Disks.Opening<BlockStore> source(String disk, List<String> contexts) {
    return () ->
        NbdUri.looksLikeOne(disk)
            ? RemoteStore.openFrozen(NbdUri.parse(disk), settings().withContexts(contexts))
            : openWhole(Path.of(disk));
  }

  /** The copy of a file that is cut short would pass for a complete one. */
  private static BlockStore openWhole(Path file) throws IOException {
    BlockStore image = FileStore.open(file, true);
    try {
      ProvidedImage.requireRecordedSize(file, image);
      return image;
    } catch (VmftException e) {
      image.close();
      throw e;
    }
  }

  /** Opens a disk to write to. */
  BlockStore openTarget(String disk, List<String> contexts) {
    return Disks.open(() -> {
      if (NbdUri.looksLikeOne(disk)) {
        return RemoteStore.open(
            NbdUri.parse(disk), false, settings().withContexts(contexts), state -> {});
      }
      DurableFile.makePrivate(Path.of(disk));
      return FileStore.open(Path.of(disk), false);
    });
  }

  /** Refuses what looks like a restore, and would only create a file with the machine's name. */
  void refuseCopyIntoMachine(String from, String to) {
    if (isFile(from) && isMachine(to)) {
      throw VmftException.badInput(
          "%s is a machine, whose volume this command only reads; to restore it, see 'Restore a volume' in docs/reference/BACKUP.md. For a file, write ./%1$s",
          to);
    }
  }

  private static boolean isFile(String word) {
    return Files.exists(Path.of(word)) && !Files.isDirectory(Path.of(word));
  }

  /** A word with a dot is taken for a file, so that copying images needs no arbiter. */
  private boolean isMachine(String word) {
    return Records.MACHINE_NAME.matcher(word).matches()
        && !word.contains(".")
        && (LocalMachine.named(word).exists() || machines().list().has(word));
  }

  private Machines machines() {
    return tls.machines(EventSink.human(System.err)::note);
  }

  /** Opens a machine's volume to look at it. It may lack the last writes of a stopped one. */
  Source peekAtMachine(String name) throws IOException {
    Optional<LocalMachine> saved =
        machines().folder(name).filter(it -> !it.hasRunningHosts() && !it.volume().exists());
    Optional<Path> copy = saved.isEmpty() ? Optional.empty() : saved.get().volume().lastCopy();
    return copy.isEmpty()
        ? openMachine(name, List.of())
        : new Source(FileStore.peek(copy.get()), saved.get().volume().drives());
  }

  /** Opens the disk of a machine, or fails like a missing file if none has the name. */
  private Source openMachine(String word, List<String> contexts) {
    LocalMachine local = machines().folder(word).orElse(null);
    if (local != null && !local.hasRunningHosts()) {
      if (local.owner().isPresent()) {
        throw local.isRunning();
      }
      if (!local.volume().exists()) {
        throw VmftException.badInput(
            Program.named(
                "%s does not run, and its guest has not powered off, so its volume cannot be read now; first: ./vmft start %1$s"),
            word);
      }
      return open(local.volume()::openChecked, Disks.open(local.volume()::drives));
    }
    if (local == null
        && ThisHost.list(tls.settings()).isEmpty()
        && machines().all().machines().stream().noneMatch(it -> it.id().startsWith(word))) {
      return open(source(word, contexts), Drives.NONE);
    }
    FoundMachine found = machines().findAfterTakeover(word);
    ListedMachines listed = found.list();
    MachineRecord machine = found.requireCheckup().machine();
    if (!machine.hasReplica() && machine.blueprint().flatMap(Blueprint::volume).isPresent()) {
      Hosts hosts = listed.hosts().orElseThrow();
      VolumeFiles files =
          new Neighbours(hosts, listed.tls(), listed.fleet()::orElseThrow)
              .volume(machine.name(), restingVolume(machine, hosts));
      return open(files::openToRead, machine.blueprint().orElseThrow().drives());
    }
    HostAndPort live = HostAndPort.parse(found.live().address());
    MachineOffer offer =
        Disks.open(() -> MachineOffer.ask(live, listed.tls(), ClusterClient.PATIENCE));
    if (offer.services().disk() == null) {
      throw VmftException.badInput(
          Program.named("%s has no volume; to save its memory: ./vmft snapshot %1$s FILE"), word);
    }
    ClientSettings settings = settings().withTls(listed.tls());
    NbdUri disk = offer.diskFor(live, "its address");
    return open(
        () -> RemoteStore.openFrozen(disk, settings.withContexts(contexts)),
        offer.separateDisk().map(RemoteDisk::drives).orElse(Drives.NONE));
  }

  /** A machine that does not run has no server, so its volume is only a file on its host. */
  private static Path restingVolume(MachineRecord machine, Hosts hosts) {
    if (!machine.isOff() && !machine.isWanted(Description.Wanted.STOPPED)) {
      throw VmftException.badInput(
          Program.named("%s is about to start; try again once it runs, or after ./vmft stop %1$s"),
          machine.name());
    }
    Blueprint blueprint = machine.blueprint().orElseThrow();
    return machine.currentCopies().stream()
        .filter(copy -> copy.host().equals(hosts.self()))
        .map(copy -> MachineFolder.of(hosts, machine.name()).volume(blueprint, copy.id()))
        .findFirst()
        .orElseThrow(() ->
            VmftException.badInput(
                "%s does not run, so its volume is only on %s; type this command there",
                machine.name(), machine.hostsOfCopies(" and ")));
  }
}
