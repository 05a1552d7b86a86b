package vmft.host.archive;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.FileProblem;
import vmft.core.Folders;
import vmft.core.VmftException;
import vmft.host.commands.Operator;
import vmft.host.decisions.Adoption;
import vmft.host.decisions.UpRequest;
import vmft.host.files.Blueprints;
import vmft.host.files.FolderLock;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.host.records.Setting;
import vmft.net.LoopbackPorts;
import vmft.setup.Engine;

/**
 * An archive on this host's disk, from which a machine can boot. Closing it deletes what has not
 * been used.
 *
 * @param folder has it as its only life
 * @param lock keeps a second restore of the machine away
 */
public record FetchedArchive(ArchiveTar.Head head, MachineFolder folder, FolderLock lock)
    implements AutoCloseable {
  private static final List<Setting> NETWORK =
      List.of(
          Setting.PUBLISH,
          Setting.SWITCH,
          Setting.BRIDGE,
          Setting.ADDRESS,
          Setting.GATEWAY,
          Setting.DNS,
          Setting.LAN);

  /**
   * Fetches and checks an archive.
   *
   * @param home the machine's folder
   * @param isBeside whether it becomes a further machine, which must not pass for the first one
   * @param check may refuse the machine's settings
   */
  public static FetchedArchive of(
      Repository repository,
      Repository.Archive archive,
      Path home,
      boolean isBeside,
      Consumer<Blueprint> check) {
    Path place = home.resolve("restoring");
    MachineFolder folder = new MachineFolder("", place.resolve("files"));
    try {
      FolderLock lock =
          FolderLock.take(place).orElseThrow(() -> new IOException("another restore is under way"));
      try {
        Folders.delete(folder.path()); // of a command that was killed
        ArchiveTar.Head head =
            repository.read(
                archive, in -> ArchiveTar.read(in, folder, it -> adapted(it, isBeside, check)));
        return new FetchedArchive(head, folder, lock);
      } catch (IOException | VmftException e) {
        new FetchedArchive(null, folder, lock).close();
        throw e;
      }
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED,
          "nothing has changed, because the archive %s cannot be fetched: %s"
              .formatted(archive.id(), FileProblem.of(e)),
          e);
    }
  }

  private static Blueprint adapted(Blueprint stored, boolean isBeside, Consumer<Blueprint> check) {
    Blueprint blueprint = BootWish.fulfilled(stored);
    for (Setting setting : isBeside ? NETWORK : List.<Setting>of()) {
      blueprint = blueprint.with(setting, null);
    }
    Blueprints.processorObstacle(blueprint, Engine::obstacleTo)
        .ifPresent(it -> {
          throw VmftException.badInput("this host cannot run the machine: %s", it.text());
        });
    check.accept(blueprint);
    return blueprint;
  }

  public Blueprint blueprint() {
    return head.blueprint();
  }

  /**
   * Makes the files the current ones of a machine that does not run. As after {@code recover}, the
   * hosts set all others aside.
   */
  public void boot(Registry registry, String name, Consumer<String> notes)
      throws IOException, InterruptedException {
    String life = blueprint().life();
    Path home = MachineFolder.of(registry.hosts(), name).path();
    DurableFile.createFolders(home, DurableFile.PRIVATE_FOLDER);
    DurableFile.rename(folder.path().resolve(life), home.resolve(life));
    Operator operator = new Operator(registry, name, notes);
    operator.recover(new Adoption.Request(Optional.of(life), true, true));
    boolean isLocal = registry.hosts().localFolder().isPresent();
    LoopbackPorts ports =
        head.hostPorts().isEmpty() || !blueprint().usesGateways()
            ? LoopbackPorts.NONE
            : LoopbackPorts.parse(head.hostPorts());
    operator.up(
        UpRequest.DETACHED
            .withBackups(isLocal ? 0 : head.backups())
            .withHostPorts(Optional.of(ports)),
        Operator.Sources.NONE,
        false);
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      Folders.delete(folder.path());
    }
  }
}
