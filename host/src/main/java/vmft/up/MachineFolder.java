package vmft.up;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import vmft.controller.MachineFiles;
import vmft.core.DurableFile;
import vmft.core.Folders;
import vmft.core.UserFolders;
import vmft.fleet.Blueprint;
import vmft.fleet.Copy;
import vmft.fleet.Inventory;
import vmft.json.Json;
import vmft.store.StoreFolder;
import vmft.tls.Hosts;

/**
 * What this host keeps of one machine. Nothing here decides: the arbiter says which copy is current
 * and whose saved memory counts.
 *
 * <pre>
 * lock                    held by the process that runs the replica, or is about to
 * blueprint.json          for the case that the arbiter loses its folders
 * replica.log             of the processes that vmft host starts
 * crash-report-HOST       where the JVM of the last process reports a crash
 * no-windows              since windows may have crashed a process
 * LIFE/guest/SHA256       the guest's files
 * LIFE/copy-ID/disk.img   the volume; for a separate disk, the file "server" has its address
 * LIFE/copy-ID/incomplete while a new backup overwrites the copy
 * LIFE/store-ID/          the store of a durable machine
 * LIFE/saved-REPLICA.vm   the memory of a stopped machine
 * </pre>
 */
public record MachineFolder(String host, Path path) implements MachineFiles {
  private static final String MACHINE = "machine-";
  private static final String COPY = "copy-";
  private static final String STORE = "store-";
  private static final String SAVED = "saved-";
  private static final String SNAPSHOT = ".vm";
  private static final String SERVER = "server";
  private static final String INCOMPLETE = "incomplete";
  private static final long MAX_LOG_BYTES = 1 << 20;

  /** Several hosts may share a user's folder, as on one computer. */
  public static Path ofHost(Hosts hosts) {
    return hosts
        .localFolder()
        .orElseGet(
            () ->
                UserFolders.data(System.getenv())
                    .resolve("hosts")
                    .resolve(hosts.machine(hosts.self()).name()));
  }

  public static MachineFolder of(Hosts hosts, String machine) {
    return new MachineFolder(hosts.self(), ofHost(hosts).resolve(MACHINE + machine));
  }

  /** Names of the machines that have a store here, and whose replicas {@code vmft host} starts. */
  public static List<String> withStores(Hosts hosts) throws IOException {
    return withStores(hosts.self(), ofHost(hosts));
  }

  static List<String> withStores(String host, Path folderOfHost) throws IOException {
    List<String> found = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(folderOfHost, MACHINE + "?*")) {
      for (Path path : all) {
        MachineFolder folder = new MachineFolder(host, path);
        Optional<Blueprint> last =
            Files.exists(folder.log()) ? folder.remembered() : Optional.empty();
        if (last.isPresent() && folder.lastStore(last.get()).isPresent()) {
          found.add(path.getFileName().toString().substring(MACHINE.length()));
        }
      }
    }
    return found;
  }

  /** An id for a life, a copy or a replica. */
  public static String newId() {
    return HexFormat.of().toHexDigits(new SecureRandom().nextLong());
  }

  @Override
  public String location() {
    return path.toString();
  }

  @Override
  public String location(Blueprint blueprint, Item item, String id) {
    return path(blueprint, item, id).toString();
  }

  @Override
  public boolean exists() {
    return Files.exists(path);
  }

  @Override
  public boolean isLocked() throws IOException {
    return FolderLock.isTaken(path);
  }

  @Override
  public Optional<FolderLock> lock() throws IOException {
    return FolderLock.take(path);
  }

  public Path log() {
    return path.resolve("replica.log");
  }

  /** The log for a new process; a long one is started anew. */
  public Path startLog() throws IOException {
    DurableFile.createFolders(path, DurableFile.PRIVATE_FOLDER);
    if (log().toFile().length() > MAX_LOG_BYTES) {
      Files.delete(log());
    }
    return log();
  }

  /** The last line of the log; empty if there is none. */
  public String lastWords() {
    try {
      List<String> lines = new String(Files.readAllBytes(log()), UTF_8).lines().toList();
      return lines.isEmpty() ? "" : lines.get(lines.size() - 1);
    } catch (IOException e) {
      return "";
    }
  }

  @Override
  public Inventory inventory(Blueprint blueprint, Optional<String> ownDisk) throws IOException {
    Set<String> copies = new TreeSet<>();
    List<String> all = names(blueprint, COPY, "");
    for (String id : all) {
      boolean usable =
          blueprint.hasSeparateDisks()
              ? server(blueprint, id).filter(it -> ownDisk.orElse(it).equals(it)).isPresent()
              : Files.exists(volume(blueprint, id));
      if (usable) {
        copies.add(id);
      }
    }
    if (blueprint.hasSeparateDisks() && all.isEmpty() && ownDisk.isPresent()) {
      copies.add(Copy.UNNAMED);
    }
    boolean hasGuest =
        Blueprints.guestFiles(blueprint).stream()
            .allMatch(file -> Files.exists(guest(blueprint).resolve(file.sha256())));
    return new Inventory(
        host, copies, names(blueprint, SAVED, SNAPSHOT).stream().findFirst(), hasGuest);
  }

  @Override
  public List<String> list(Blueprint blueprint, Item item) throws IOException {
    return switch (item) {
      case COPY -> names(blueprint, COPY, "");
      case STORE -> names(blueprint, STORE, "");
      case SAVED -> names(blueprint, SAVED, SNAPSHOT);
    };
  }

  private Path path(Blueprint blueprint, Item item, String id) {
    return switch (item) {
      case COPY -> copy(blueprint, id);
      case STORE -> store(blueprint, id).path();
      case SAVED -> saved(blueprint, id);
    };
  }

  /** What stands between a prefix and a suffix in the names of files, the newest first. */
  private List<String> names(Blueprint blueprint, String prefix, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(life(blueprint))) {
      return files
          .sorted(Comparator.comparingLong((Path it) -> it.toFile().lastModified()).reversed())
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith(prefix) && name.endsWith(suffix))
          .map(name -> name.substring(prefix.length(), name.length() - suffix.length()))
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  private Path life(Blueprint blueprint) {
    return path.resolve(blueprint.life());
  }

  Path guest(Blueprint blueprint) {
    return life(blueprint).resolve("guest");
  }

  // ---- copies of the disk ----------------------------------------------------------------------

  private Path copy(Blueprint blueprint, String id) {
    return life(blueprint).resolve(COPY + id);
  }

  public Path volume(Blueprint blueprint, String copy) {
    return copy(blueprint, copy).resolve("disk.img");
  }

  Optional<String> server(Blueprint blueprint, String copy) throws IOException {
    try {
      return Optional.of(Files.readString(copy(blueprint, copy).resolve(SERVER)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** The address of the separate disk that this host has used last. */
  Optional<String> lastServer(Blueprint blueprint) throws IOException {
    List<String> copies = names(blueprint, COPY, "");
    return copies.isEmpty() ? Optional.empty() : server(blueprint, copies.get(0));
  }

  void useServer(Blueprint blueprint, String copy, String address) throws IOException {
    DurableFile.createFolders(copy(blueprint, copy), DurableFile.PRIVATE_FOLDER);
    DurableFile.replace(copy(blueprint, copy).resolve(SERVER), address.getBytes(UTF_8));
  }

  /** Creates the folder of a copy that nothing refers to yet. */
  Copy newCopy(Blueprint blueprint) throws IOException {
    Copy copy = new Copy(host, newId());
    DurableFile.createFolders(copy(blueprint, copy.id()), DurableFile.PRIVATE_FOLDER);
    return copy;
  }

  @Override
  public Copy recycleCopy(Blueprint blueprint) throws IOException {
    List<String> old = names(blueprint, COPY, "");
    String id = old.isEmpty() ? newCopy(blueprint).id() : old.get(0);
    Copy copy = new Copy(host, newId());
    DurableFile.rename(copy(blueprint, id), copy(blueprint, copy.id()));
    DurableFile.replace(copy(blueprint, copy.id()).resolve(INCOMPLETE), new byte[0]);
    return copy;
  }

  @Override
  public boolean isIncomplete(Blueprint blueprint, Copy copy) {
    return Files.exists(copy(blueprint, copy.id()).resolve(INCOMPLETE));
  }

  @Override
  public void markComplete(Blueprint blueprint, Copy copy) throws IOException {
    Files.deleteIfExists(copy(blueprint, copy.id()).resolve(INCOMPLETE));
  }

  // ---- saved memory ----------------------------------------------------------------------------

  Path saved(Blueprint blueprint, String replica) {
    return life(blueprint).resolve(SAVED + replica + SNAPSHOT);
  }

  /** Where the memory is until the disk is durable, too. */
  Path unfinished(Blueprint blueprint) {
    return life(blueprint).resolve("saving" + SNAPSHOT);
  }

  @Override
  public void commitSave(Blueprint blueprint, String replica) throws IOException {
    DurableFile.rename(unfinished(blueprint), saved(blueprint, replica));
  }

  // ---- stores ----------------------------------------------------------------------------------

  StoreFolder store(Blueprint blueprint, String id) {
    return new StoreFolder(life(blueprint).resolve(STORE + id));
  }

  /** The one that was written last, whether or not it is current. */
  Optional<StoreFolder> lastStore(Blueprint blueprint) throws IOException {
    return names(blueprint, STORE, "").stream().findFirst().map(id -> store(blueprint, id));
  }

  /** The volume that was used last. */
  Optional<Path> lastVolume(Blueprint blueprint) throws IOException {
    return names(blueprint, COPY, "").stream().findFirst().map(id -> volume(blueprint, id));
  }

  // ---- cleaning up -----------------------------------------------------------------------------

  @Override
  public void delete(Blueprint blueprint, Item item, String id) throws IOException {
    Folders.delete(path(blueprint, item, id));
  }

  @Override
  public void deleteLife(String life) throws IOException {
    Folders.delete(path.resolve(life));
    if (remembered().filter(it -> it.life().equals(life)).isPresent()) {
      Files.delete(blueprintFile());
    }
  }

  // ---- the blueprint ---------------------------------------------------------------------------

  private Path blueprintFile() {
    return path.resolve("blueprint.json");
  }

  @Override
  public Optional<Blueprint> remembered() throws IOException {
    try {
      return Blueprint.parse(Files.readString(blueprintFile()));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  @Override
  public void remember(Blueprint blueprint) throws IOException {
    if (!remembered().equals(Optional.of(blueprint))) {
      DurableFile.replace(
          blueprintFile(), Json.pretty(blueprint).getBytes(UTF_8), DurableFile.PRIVATE);
    }
  }
}
