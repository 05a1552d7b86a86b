package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.Folders;
import vmft.core.UserFolders;
import vmft.host.loops.MachineFiles;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Inventory;
import vmft.host.records.Progress;
import vmft.host.records.Records;
import vmft.host.volume.ProgressFile;
import vmft.host.volume.VolumeFiles;
import vmft.json.Json;
import vmft.store.StoreEnd;
import vmft.store.StoreException;
import vmft.store.StoreFolder;
import vmft.store.linux.FileSpace;
import vmft.tls.Hosts;

/**
 * What this host keeps of one machine. Nothing here decides. Files of another life than the
 * machine's present one are set aside.
 *
 * <pre>
 * lock                    held by the process that runs the replica, or is about to
 * blueprint.json          for the case that the arbiter loses its folders
 * replica.log             of the processes that vmft host starts
 * crash-report-HOST       where the JVM of the last process reports a crash
 * archive.json            see {@link vmft.host.archive.ArchiveSettings}
 * restoring/              while a restore fetches an archive
 * no-windows              since windows may have crashed a process
 * LIFE/blueprint.json     lets an operator continue a life that is set aside
 * LIFE/term               the last one that the arbiter has heard of from this host
 * LIFE/scrubbed           empty; its time is that of the last scrub of guest and memory
 * LIFE/guest/SHA256       the guest's files
 * LIFE/copy-ID/disk.img   the volume; for a separate disk, the file "server" has its address
 * LIFE/copy-ID/progress   how far the volume has come; {@link VolumeFiles} lists the files beside it
 * LIFE/copy-ID/memory     the id of the store or saved memory that fits the volume
 * LIFE/copy-ID/incomplete while a new backup overwrites the copy
 * LIFE/store-ID/          the store of a durable machine
 * LIFE/saved-REPLICA.vm   the memory of a stopped machine
 * LIFE/incoming/          while this host fetches a copy of such a machine
 * LIFE/console*, logs/    see {@link ConsoleRooms}
 * LIFE/versions/          earlier guests, which only vmft 1.3 has kept and read
 * </pre>
 */
public record MachineFolder(String host, Path path) implements MachineFiles {
  public static final String ARCHIVE_SETTINGS = "archive.json";

  private static final String MACHINE = "machine-";
  private static final String COPY = "copy-";
  private static final String STORE = "store-";
  private static final String SAVED = "saved-";
  private static final String SNAPSHOT = ".vm";
  private static final String SERVER = "server";
  private static final String INCOMPLETE = "incomplete";
  private static final String MEMORY = "memory";
  private static final String BLUEPRINT = "blueprint.json";
  private static final long MAX_LOG_BYTES = 1 << 20;

  /** Several hosts may share a user's folder, as on one computer. */
  public static Path ofHost(Hosts hosts) {
    return hosts
        .localFolder()
        .orElseGet(() ->
            UserFolders.data(System.getenv())
                .resolve("hosts")
                .resolve(hosts.machine(hosts.self()).name()));
  }

  public static MachineFolder of(Hosts hosts, String machine) {
    return new MachineFolder(hosts.self(), ofHost(hosts).resolve(MACHINE + machine));
  }

  /**
   * Returns the file with the secrets of a machine's archives. The hosts of one computer share it,
   * and it outlives them in a restore.
   */
  public static Path archiveSettings(Hosts hosts, String machine) {
    return hosts
        .localFolder()
        .map(it -> it.getParent().getParent())
        .orElseGet(() -> of(hosts, machine).path())
        .resolve(ARCHIVE_SETTINGS);
  }

  /** Names of the machines that have a store here, and whose replicas {@code vmft host} starts. */
  public static List<String> withStores(Hosts hosts) throws IOException {
    return withStores(hosts.self(), ofHost(hosts));
  }

  static List<String> withStores(String host, Path folderOfHost) throws IOException {
    List<String> found = new ArrayList<>();
    for (String name : names(folderOfHost)) {
      MachineFolder folder = new MachineFolder(host, folderOfHost.resolve(MACHINE + name));
      Optional<Blueprint> last =
          Files.exists(folder.log()) ? folder.remembered() : Optional.empty();
      if (last.isPresent() && folder.lastStore(last.get()).isPresent()) {
        found.add(name);
      }
    }
    return found;
  }

  /** Returns the names of all machines that have a folder here. */
  static List<String> names(Hosts hosts) throws IOException {
    return names(ofHost(hosts));
  }

  private static List<String> names(Path folderOfHost) throws IOException {
    return names(folderOfHost, MACHINE, "").stream()
        .filter(Records.MACHINE_NAME.asMatchPredicate())
        .sorted()
        .toList();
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

  /** Takes the lock for a repair. The supervisor holds it for a moment in each turn. */
  FolderLock lockIdle() throws IOException {
    try {
      return FolderLock.take(path, Duration.ofSeconds(2))
          .orElseThrow(() -> new IOException("a replica uses the files; try again"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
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

  /** The last line of the log that has a word, without the program's name; else empty. */
  public String lastWords() {
    return lastWordsIn(log());
  }

  /** Returns the {@link #lastWords} in any replica's log. */
  public static String lastWordsIn(Path log) {
    try {
      return new String(Files.readAllBytes(log), UTF_8)
          .lines()
          .filter(line -> line.chars().anyMatch(Character::isLetter))
          .reduce("", (earlier, later) -> later)
          .replaceFirst("^vmft: (WARNING: )?", "");
    } catch (IOException e) {
      return "";
    }
  }

  @Override
  public long freeBytes() {
    return (exists() ? path : path.getParent()).toFile().getUsableSpace();
  }

  @Override
  public long occupiedBytes(Blueprint blueprint, Item item, String id) throws IOException {
    Path top = path(blueprint, item, id);
    long bytes = FileSpace.bytesOf(top);
    for (String file : Files.isDirectory(top) ? names(top, "", "") : List.<String>of()) {
      bytes += FileSpace.bytesOf(top.resolve(file));
    }
    return bytes;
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

  private List<String> names(Blueprint blueprint, String prefix, String suffix) throws IOException {
    return names(life(blueprint), prefix, suffix);
  }

  /** What stands between a prefix and a suffix in the names of files, the newest first. */
  private static List<String> names(Path folder, String prefix, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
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

  Path life(Blueprint blueprint) {
    return path.resolve(blueprint.life());
  }

  public Path guest(Blueprint blueprint) {
    return life(blueprint).resolve("guest");
  }

  public ConsoleRooms consoleRooms(Blueprint blueprint) {
    return new ConsoleRooms(life(blueprint));
  }

  /**
   * Answers "LIFE QUESTION"; see {@link ConsoleRooms#answer}. The answer is empty if this host has
   * no files of that life.
   */
  public byte[] consoleRecords(String page) throws IOException {
    String[] words = page.split(" ", 2);
    Optional<Blueprint> known =
        lives().stream().filter(it -> it.life().equals(words[0])).findFirst();
    return known.isPresent()
        ? consoleRooms(known.get()).answer(words.length == 1 ? "" : words[1])
        : new byte[0];
  }

  // ---- copies of the disk ----------------------------------------------------------------------

  private Path copy(Blueprint blueprint, String id) {
    return life(blueprint).resolve(COPY + id);
  }

  public Path volume(Blueprint blueprint, String copy) {
    return copy(blueprint, copy).resolve("disk.img");
  }

  public Path progress(Blueprint blueprint, String copy) {
    return new VolumeFiles(volume(blueprint, copy)).progress();
  }

  Optional<String> server(Blueprint blueprint, String copy) throws IOException {
    try {
      return Optional.of(Files.readString(copy(blueprint, copy).resolve(SERVER)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** The address of the separate disk that this host has used last. */
  public Optional<String> lastServer(Blueprint blueprint) throws IOException {
    List<String> copies = names(blueprint, COPY, "");
    return copies.isEmpty() ? Optional.empty() : server(blueprint, copies.get(0));
  }

  public void useServer(Blueprint blueprint, String copy, String address) throws IOException {
    DurableFile.createFolders(copy(blueprint, copy), DurableFile.PRIVATE_FOLDER);
    DurableFile.replace(copy(blueprint, copy).resolve(SERVER), address.getBytes(UTF_8));
  }

  /** Creates the folder of a copy that nothing refers to yet. */
  public Copy newCopy(Blueprint blueprint) throws IOException {
    Copy copy = new Copy(host, newId());
    DurableFile.createFolders(copy(blueprint, copy.id()), DurableFile.PRIVATE_FOLDER);
    setMemoryOf(blueprint, copy.id(), "");
    return copy;
  }

  @Override
  public void recycleCopy(Blueprint blueprint, Optional<String> old, String id) throws IOException {
    if (old.filter(it -> Files.exists(copy(blueprint, it))).isPresent()) {
      DurableFile.rename(copy(blueprint, old.get()), copy(blueprint, id));
    }
    DurableFile.createFolders(copy(blueprint, id), DurableFile.PRIVATE_FOLDER);
    DurableFile.replace(copy(blueprint, id).resolve(INCOMPLETE), new byte[0]);
    ProgressFile.reset(progress(blueprint, id));
    setMemoryOf(blueprint, id, "");
  }

  @Override
  public boolean isIncomplete(Blueprint blueprint, Copy copy) throws IOException {
    return Files.exists(copy(blueprint, copy.id()).resolve(INCOMPLETE))
        || isHalfRestored(blueprint, copy.id());
  }

  /** The restore was interrupted, or has brought back only some of the files. */
  private boolean isHalfRestored(Blueprint blueprint, String copy) throws IOException {
    Path image = volume(blueprint, copy);
    return image.toFile().length() < ProgressFile.imageBytes(progress(blueprint, copy))
        || new VolumeFiles(image).hasTableFromThePast();
  }

  @Override
  public void markComplete(Blueprint blueprint, Copy copy) throws IOException {
    Files.deleteIfExists(copy(blueprint, copy.id()).resolve(INCOMPLETE));
  }

  @Override
  public Optional<String> memoryOf(Blueprint blueprint, String copy) throws IOException {
    try {
      return Optional.of(
          new String(Files.readAllBytes(copy(blueprint, copy).resolve(MEMORY)), UTF_8));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  @Override
  public void setMemoryOf(Blueprint blueprint, String copy, String memory) throws IOException {
    if (memoryOf(blueprint, copy).equals(Optional.of(memory))) {
      return;
    }
    Path file = copy(blueprint, copy).resolve(MEMORY);
    try {
      DurableFile.replace(file, memory.getBytes(UTF_8));
    } catch (IOException e) {
      DurableFile.resize(file, 0); // needs no room
      throw e;
    }
  }

  // ---- saved memory ----------------------------------------------------------------------------

  public Path saved(Blueprint blueprint, String replica) {
    return life(blueprint).resolve(SAVED + replica + SNAPSHOT);
  }

  /** Where the memory is until the disk is durable, too. */
  public Path unfinished(Blueprint blueprint) {
    return life(blueprint).resolve("saving" + SNAPSHOT);
  }

  /** Where fetched files are until all have arrived. */
  Path incoming(Blueprint blueprint) {
    return life(blueprint).resolve("incoming");
  }

  @Override
  public void commitSave(Blueprint blueprint, String replica) throws IOException {
    DurableFile.rename(unfinished(blueprint), saved(blueprint, replica));
  }

  // ---- stores ----------------------------------------------------------------------------------

  public StoreFolder store(Blueprint blueprint, String id) {
    return new StoreFolder(life(blueprint).resolve(STORE + id));
  }

  /** The one that was written last, whether or not it is current. */
  public Optional<StoreFolder> lastStore(Blueprint blueprint) throws IOException {
    return names(blueprint, STORE, "").stream().findFirst().map(id -> store(blueprint, id));
  }

  /** The volume that was used last. */
  public Optional<Path> lastVolume(Blueprint blueprint) throws IOException {
    return names(blueprint, COPY, "").stream().findFirst().map(id -> volume(blueprint, id));
  }

  // ---- how far the files have come -------------------------------------------------------------

  @Override
  public Progress progress(Blueprint blueprint, Item item, String id) throws IOException {
    if (item == Item.COPY) {
      return isHalfRestored(blueprint, id)
          ? Progress.NONE
          : ProgressFile.read(progress(blueprint, id));
    }
    try {
      return new Progress(0, StoreEnd.count(store(blueprint, id)));
    } catch (StoreException e) {
      return Progress.NONE; // a recovery says what is wrong with it
    }
  }

  @Override
  public long recordedTerm(Blueprint blueprint) throws IOException {
    try {
      return Long.parseLong(Files.readString(life(blueprint).resolve("term")).strip());
    } catch (NoSuchFileException e) {
      return 0;
    } catch (NumberFormatException | CharacterCodingException e) {
      return Long.MAX_VALUE; // proves nothing
    }
  }

  @Override
  public void setRecordedTerm(Blueprint blueprint, long term) throws IOException {
    DurableFile.replace(life(blueprint).resolve("term"), (term + "\n").getBytes(UTF_8));
  }

  // ---- setting aside ---------------------------------------------------------------------------

  @Override
  public List<Blueprint> lives() throws IOException {
    List<Blueprint> lives = new ArrayList<>();
    Optional<Blueprint> last = remembered();
    for (String life : names(path, "", "")) {
      if (Files.isDirectory(path.resolve(life))) {
        read(path.resolve(life).resolve(BLUEPRINT))
            .or(() -> last)
            .filter(it -> it.life().equals(life))
            .ifPresent(lives::add);
      }
    }
    return lives;
  }

  @Override
  public void move(Blueprint from, Blueprint to, Map<Item, List<String>> moved) throws IOException {
    DurableFile.createFolders(guest(to), DurableFile.PRIVATE_FOLDER);
    for (String file : names(guest(from), "", "")) {
      DurableFile.share(guest(from).resolve(file), guest(to).resolve(file));
    }
    write(life(to).resolve(BLUEPRINT), to);
    for (Item item : Item.values()) {
      for (String id : moved.getOrDefault(item, List.of())) {
        DurableFile.rename(path(from, item, id), path(to, item, id));
      }
    }
    DurableFile.syncName(guest(from));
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
    return path.resolve(BLUEPRINT);
  }

  @Override
  public Optional<Blueprint> remembered() throws IOException {
    return read(blueprintFile());
  }

  @Override
  public void remember(Blueprint blueprint) throws IOException {
    // Older releases keep no blueprint in the folder of a life.
    Optional<Blueprint> former = remembered().filter(it -> Files.isDirectory(life(it)));
    if (former.isPresent() && !former.get().life().equals(blueprint.life())) {
      write(life(former.get()).resolve(BLUEPRINT), former.get());
    }
    DurableFile.createFolders(life(blueprint), DurableFile.PRIVATE_FOLDER);
    write(life(blueprint).resolve(BLUEPRINT), blueprint);
    write(blueprintFile(), blueprint);
  }

  private static Optional<Blueprint> read(Path file) throws IOException {
    try {
      return Blueprint.parse(Files.readString(file));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  private static void write(Path file, Blueprint blueprint) throws IOException {
    if (!read(file).equals(Optional.of(blueprint))) {
      DurableFile.replace(file, Json.pretty(blueprint).getBytes(UTF_8), DurableFile.PRIVATE);
    }
  }
}
