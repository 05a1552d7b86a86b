package vmft.host.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.host.adapters.RemoteCluster;
import vmft.host.decisions.Adoption;
import vmft.host.decisions.Change;
import vmft.host.decisions.UpRequest;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.loops.LoopContext;
import vmft.host.loops.MachineCommand;
import vmft.host.loops.Observation;
import vmft.host.loops.Promise;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Inventory;
import vmft.host.records.Records;
import vmft.image.GuestFiles;
import vmft.run.MachineOffer;
import vmft.run.RemoteDiskArgument;
import vmft.tls.Hosts;

/**
 * Runs a {@link MachineCommand} on this host.
 *
 * @param log receives one line when the command has to wait
 */
public record Operator(Registry registry, String name, Consumer<String> log) {
  /**
   * The files on this host that a request names.
   *
   * @param guest those files of the guest that this host has
   * @param volumeContent image for a new volume; null for zeros
   * @param ownDisk this host's separate disk
   * @param isDisposable whether the image is a copy that the volume may take
   */
  public record Sources(
      GuestFiles guest,
      Path volumeContent,
      Optional<RemoteDiskArgument> ownDisk,
      boolean isDisposable) {
    public Sources(GuestFiles guest, Path volumeContent, Optional<RemoteDiskArgument> ownDisk) {
      this(guest, volumeContent, ownDisk, false);
    }

    public static final Sources NONE = new Sources(GuestFiles.NONE, null, Optional.empty());
  }

  /** See {@link MachineCommand#up}. */
  public void up(UpRequest request, Sources sources, boolean waitsForGuest)
      throws InterruptedException {
    run(sources, command -> command.up(request, waitsForGuest));
  }

  /** See {@link MachineCommand#change}. */
  public void change(Function<Observation, Change> decision) throws InterruptedException {
    run(Sources.NONE, command -> command.change(decision));
  }

  /** See {@link MachineCommand#recover}. */
  public void recover(Adoption.Request request) throws InterruptedException {
    run(Sources.NONE, command -> command.recover(request));
  }

  private void run(Sources sources, Function<MachineCommand, Promise<Change>> verb)
      throws InterruptedException {
    try {
      RemoteCluster.run(registry, log, context -> verb.apply(command(context, sources)));
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  MachineCommand command(LoopContext context, Sources sources) {
    MachineFolder folder = MachineFolder.of(registry.hosts(), name);
    return new MachineCommand(context, name, folder, new LocalInputs(folder, sources));
  }

  /** The separate disk that an older release has used on this host. */
  public static Optional<String> formerDisk(Hosts hosts, String name) {
    return formerOffer(hosts.machine(name))
        .filter(offer -> offer.separateDisk().isPresent())
        .map(offer -> offer.services().disk())
        .map(disk -> RemoteDiskArgument.parse(disk).uri().toString());
  }

  /** Older releases kept a file with the settings of each machine that this host had run. */
  private static Optional<MachineOffer> formerOffer(MachineId id) {
    Path folder = UserFolders.data(System.getenv()).resolve("machines");
    try {
      return Optional.of(MachineOffer.parse(Files.readString(folder.resolve(id.name() + ".json"))));
    } catch (IOException | IllegalArgumentException e) { // also of a newer release
      return Optional.empty();
    }
  }

  private final class LocalInputs implements MachineCommand.Inputs {
    private final MachineFolder folder;
    private final Sources sources;

    LocalInputs(MachineFolder folder, Sources sources) {
      this.folder = folder;
      this.sources = sources;
    }

    @Override
    public Optional<String> ownDisk() {
      return sources
          .ownDisk()
          .map(it -> it.uri().toString())
          .or(() -> formerDisk(registry.hosts(), name));
    }

    @Override
    public Optional<Blueprint> ofOlderRelease() throws IOException {
      Optional<MachineOffer> offer = formerOffer(registry.hosts().machine(name));
      try {
        return offer.isEmpty()
            ? Optional.empty()
            : Optional.of(Blueprints.of(offer.get(), formerPorts()));
      } catch (IllegalArgumentException e) {
        throw new IOException("cannot register %s: %s".formatted(name, e.getMessage()), e);
      }
    }

    /** The ports that the machine's former switch has published, separated by blanks. */
    private String formerPorts() throws IOException {
      String key = registry.hosts().machine("publish/" + name).name();
      return registry.read(new Records.Range(key, key + "~")).stream()
          .map(it -> it.claim().claimant().replaceFirst("\\S* ?", "")) // the author comes first
          .findFirst()
          .orElse("");
    }

    @Override
    public Optional<Copy> seed(Change.Boot boot, Inventory local) {
      return new Seeding(folder, registry.tls(), boot.next().blueprint(), sources)
          .prepare(boot.seed(), local);
    }

    @Override
    public long epochSeconds() {
      return Instant.now().getEpochSecond();
    }
  }
}
