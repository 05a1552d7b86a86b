package vmft.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.Folders;
import vmft.core.FreePorts;
import vmft.core.Program;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.host.HostService;
import vmft.host.files.FolderLock;
import vmft.host.files.MachineFolder;
import vmft.machine.Architecture;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.trace.TraceException;

/**
 * The folder of a machine on a computer without a list of hosts. Each such machine has three hosts
 * of its own, which run only while it does.
 *
 * <pre>
 * lock         held by the owner: the process that runs the hosts, or vmft run
 * command      the owner's process number and kind
 * clients      locked by commands that need the hosts, so that these do not end meanwhile
 * volume.img   see LocalVolume
 * architecture of the guest that has last used the volume; without it, riscv64
 * archive.json see ArchiveSettings
 * before-TIME/ the volume and the hosts that a restore has set aside
 * unrestored   the archive of a restore that has set those aside, and has not booted yet
 * logs/
 * hosts/a/     list, arbiter and machine folder of one host; also b and c
 * hosts/options, hosts/state, and the files of CrashWatch
 * </pre>
 */
public record LocalMachine(String name, Path path) {
  static final List<String> HOSTS = List.of(HostService.FIRST_LOCAL, "b", "c");
  private static final String PREFIX = "machine-";

  /** The process that has the folder. */
  public record Owner(long process, Kind kind) {
    /** What that process does. */
    public enum Kind {
      /** {@code vmft up} runs the hosts, and the machine ends with it. */
      FOREGROUND,
      /** A process in the background runs the hosts. */
      DETACHED,
      /**
       * The process runs the machine without these hosts: {@code vmft run}, or an older release.
       */
      OTHER
    }
  }

  /** What the hosts' folders hold. */
  public enum State {
    /** A machine that keeps nothing after its command, so the folders may be deleted then. */
    TEMPORARY,
    /** A temporary machine that changes the disk image of its guest. */
    TEMPORARY_ON_IMAGE,
    /** A machine that runs, or did until its hosts were killed. */
    STARTED,
    /** A stopped machine with its memory. */
    SAVED,
    /** A stopped machine that boots at its next start. */
    OFF;

    public boolean isTemporary() {
      return this == TEMPORARY || this == TEMPORARY_ON_IMAGE;
    }
  }

  public static LocalMachine named(String name) {
    return new LocalMachine(name, root().resolve(PREFIX + name));
  }

  private static Path root() {
    return UserFolders.data(System.getenv()).resolve("local").toAbsolutePath();
  }

  /** Returns this user's machines that have hosts, sorted by name. */
  public static List<LocalMachine> all() {
    try (Stream<Path> folders = Files.list(root())) {
      return folders
          .map(it -> it.getFileName().toString())
          .filter(it -> it.startsWith(PREFIX))
          .sorted()
          .map(it -> named(it.substring(PREFIX.length())))
          .filter(it -> it.state().isPresent())
          .toList();
    } catch (IOException e) {
      return List.of(); // this user has never had one
    }
  }

  /** Whether it runs, or has left anything that a later command could use. */
  public boolean exists() {
    return volume().exists() || keepsHosts() || owner().isPresent();
  }

  /** Returns the machine's architecture, or empty unless the machine exists. */
  public Optional<Architecture> architecture() {
    return Optional.of(lastArchitecture()).filter(it -> exists());
  }

  private Architecture lastArchitecture() {
    return read(path.resolve("architecture"))
        .flatMap(it -> constant(Architecture.values(), it))
        .orElse(Architecture.RISCV64);
  }

  /** Refuses a guest that would find the data of the other architecture on the volume. */
  public void requireArchitecture(Architecture ofGuest) {
    if (volume().exists() && lastArchitecture() != ofGuest) {
      throw VmftException.badInput(
          Program.named(
              "%s keeps its architecture, and this guest is %s; choose another name, or move its volume with ./vmft up --change-arch"),
          name,
          ofGuest);
    }
  }

  public void setArchitecture(Architecture architecture) throws IOException {
    if (architecture != lastArchitecture()) {
      write(path.resolve("architecture"), architecture.name());
    }
  }

  public LocalVolume volume() {
    return new LocalVolume(this);
  }

  /**
   * Returns the folder of the logs. It is not in the current folder, which the next guest might
   * copy.
   */
  public Path logs() {
    return path.resolve("logs");
  }

  // ---- the owner -------------------------------------------------------------------------------

  /**
   * Takes the machine's lock, and deletes what a killed temporary machine has left. Returns empty
   * if another process is the owner.
   */
  public Optional<FolderLock> lock() throws IOException, InterruptedException {
    Optional<FolderLock> lock = FolderLock.take(path, Duration.ofMillis(100));
    if (lock.isPresent()) {
      Files.deleteIfExists(path.resolve("command"));
      if (state().filter(State::isTemporary).isPresent()) {
        deleteHosts();
      }
    }
    return lock;
  }

  /** Tells other commands that this process has the lock and is ready. */
  public void announce(Owner.Kind kind) throws IOException {
    write(path.resolve("command"), ProcessHandle.current().pid() + " " + kind);
  }

  /** Whether a process has the lock. It may not have announced itself yet. */
  public boolean isLocked() {
    try {
      return FolderLock.isTaken(path);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  public Optional<Owner> owner() {
    return read(path.resolve("command"))
        .filter(it -> it.matches("\\d{1,18} \\w+"))
        .map(it -> it.split(" ", 2))
        .map(it ->
            new Owner(
                Long.parseLong(it[0]),
                constant(Owner.Kind.values(), it[1]).orElse(Owner.Kind.OTHER)))
        .filter(it -> ProcessHandle.of(it.process()).isPresent() && isLocked());
  }

  public boolean hasRunningHosts() {
    return owner().filter(it -> it.kind() != Owner.Kind.OTHER).isPresent();
  }

  /** Returns the error for a command that needs the machine to itself while it runs. */
  public VmftException isRunning() {
    return VmftException.badInput(
        Program.named("%s is running%s. To end it: ./vmft stop %1$s"),
        name,
        owner().map(it -> ", in process " + it.process()).orElse(""));
  }

  /** Keeps the hosts from ending until the result is closed. Waits if they are ending now. */
  public FileChannel keepHosts() throws IOException {
    FileChannel clients = openClients();
    var _ = clients.lock(0, Long.MAX_VALUE, true);
    return clients;
  }

  FileChannel openClients() throws IOException {
    DurableFile.createFolders(path, DurableFile.PRIVATE_FOLDER);
    return FileChannel.open(path.resolve("clients"), CREATE, READ, WRITE);
  }

  // ---- the hosts -------------------------------------------------------------------------------

  private Path hostsFolder() {
    return path.resolve("hosts");
  }

  /** The folder with the list of one host, or of the first one if there is no such host. */
  public Path folderOf(String host) {
    return hostsFolder().resolve(HOSTS.contains(host) ? host : HostService.FIRST_LOCAL);
  }

  /** Returns the machine's hosts, or empty if it has none. */
  public Optional<Hosts> hosts() {
    return Hosts.read(folderOf(HostService.FIRST_LOCAL));
  }

  /** What each host keeps of the machine. */
  public List<MachineFolder> replicaFolders() {
    return HOSTS.stream()
        .flatMap(host -> Hosts.read(folderOf(host)).stream())
        .map(hosts -> MachineFolder.of(hosts, name))
        .toList();
  }

  /** Replicas outlive the hosts of a detached machine. */
  public boolean hasReplicas() throws IOException {
    for (MachineFolder folder : replicaFolders()) {
      if (FolderLock.isTaken(folder.path())) {
        return true;
      }
    }
    return false;
  }

  /** The ports stay for life, so they avoid those of machines that are stopped now. */
  void createHosts() throws IOException {
    Set<String> taken =
        all().stream()
            .flatMap(it -> it.hosts().stream())
            .flatMap(it -> it.members().stream())
            .map(Host::address)
            .collect(Collectors.toSet());
    List<Host> members = new ArrayList<>();
    while (members.size() < HOSTS.size()) {
      String address = "127.0.0.1:" + FreePorts.next();
      if (!taken.contains(address)) {
        members.add(new Host(HOSTS.get(members.size()), address));
      }
    }
    Hosts list = Hosts.create(HostService.FIRST_LOCAL, members);
    for (String host : HOSTS) {
      Path folder = DurableFile.createFolders(folderOf(host), DurableFile.PRIVATE_FOLDER);
      list.with(host, members).localIn(folder).write(folder);
    }
  }

  /** The new name comes first, so that a crash leaves all hosts or none. */
  void deleteHosts() throws IOException {
    Path garbage = path.resolve("hosts.deleted");
    Folders.delete(garbage);
    if (Files.exists(hostsFolder())) {
      DurableFile.rename(hostsFolder(), garbage);
      Folders.delete(garbage);
    }
  }

  /**
   * Moves the volume and the hosts of a stopped machine into a new folder, and returns that. The
   * hosts go first, because {@code volume.img} is a whole machine's data without them.
   */
  public Path setAside(Instant now) throws IOException, InterruptedException {
    try (FolderLock _ = lock().orElseThrow(this::isRunning)) {
      if (hasReplicas()) {
        throw isRunning();
      }
      Path aside = path.resolve("before-" + now.truncatedTo(ChronoUnit.SECONDS));
      Files.createDirectory(aside, DurableFile.PRIVATE_FOLDER);
      for (Path file : List.of(hostsFolder(), volume().image(), path.resolve("volume"))) {
        if (Files.exists(file)) {
          DurableFile.rename(file, aside.resolve(file.getFileName()));
        }
      }
      return aside;
    }
  }

  /** Precedes {@link #setAside}, so that no command takes the empty folder for a new machine. */
  public void beginRestore(String archive) throws IOException {
    write(path.resolve("unrestored"), archive);
  }

  public void endRestore() throws IOException {
    Files.deleteIfExists(path.resolve("unrestored"));
  }

  /**
   * @throws VmftException if a restore has begun, and not ended
   */
  public void requireNoRestore() {
    Optional<String> archive = read(path.resolve("unrestored"));
    if (archive.isPresent()) {
      throw VmftException.badInput(
          Program.named(
              "the restore of %s has not ended. If it was interrupted, repeat it: ./vmft restore %1$s --at %s. To give it up, delete %s"),
          name,
          archive.get(),
          path.resolve("unrestored"));
    }
  }

  /** Returns the machine's state, or empty if it has no hosts. */
  public Optional<State> state() {
    return read(hostsFolder().resolve("state"))
        .map(it -> constant(State.values(), it).orElse(State.STARTED));
  }

  /** Whether it has hosts that outlive their process. */
  public boolean keepsHosts() {
    return state().filter(it -> !it.isTemporary()).isPresent();
  }

  void setState(State state) throws IOException {
    write(hostsFolder().resolve("state"), state.name());
  }

  /** The options that {@code vmft host} would get. Later starts use them again. */
  public List<String> options() {
    return read(hostsFolder().resolve("options")).stream().flatMap(String::lines).toList();
  }

  void setOptions(List<String> options) throws IOException {
    write(hostsFolder().resolve("options"), String.join("\n", options));
  }

  /**
   * Deletes everything but the locks, which other commands may have open.
   *
   * @param discards whether the operator accepts the loss of its volume and its memory
   */
  public void remove(boolean discards) throws IOException, InterruptedException {
    try (FolderLock lock = lock().orElseThrow(this::isRunning)) {
      if (hasReplicas()) {
        throw isRunning();
      }
      if (!discards && (volume().exists() || state().filter(it -> it != State.OFF).isPresent())) {
        throw VmftException.badInput(
            Program.named("removing %s deletes %s; if you want that: ./vmft remove %1$s --discard"),
            name,
            volume().exists()
                ? "its volume %s, and any that a restore has set aside".formatted(volume().image())
                : "its memory and disk in " + path);
      }
      deleteHosts();
      try (Stream<Path> files = Files.list(path)) {
        for (Path file :
            files.filter(it -> !it.endsWith("lock") && !it.endsWith("clients")).toList()) {
          Folders.delete(file);
        }
      }
    }
  }

  // ---- files -----------------------------------------------------------------------------------

  Optional<String> read(Path file) {
    try {
      return Optional.of(new String(Files.readAllBytes(file), UTF_8));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Writes nothing that is there already, so that a full disk prevents as little as possible. */
  void write(Path file, String text) throws IOException {
    if (!read(file).equals(Optional.of(text))) {
      DurableFile.replace(file, text.getBytes(UTF_8));
    }
  }

  private static <T extends Enum<T>> Optional<T> constant(T[] constants, String name) {
    return Stream.of(constants).filter(it -> it.name().equals(name)).findFirst();
  }

  public VmftException failure(IOException e) {
    return new VmftException(
        Failure.FAILED, "cannot use %s: %s".formatted(path, TraceException.reason(e)), e);
  }
}
