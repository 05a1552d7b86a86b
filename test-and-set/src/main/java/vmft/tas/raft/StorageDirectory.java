package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import vmft.core.DurableFile;
import vmft.core.UncachedFile;

/**
 * The directory of one replica, used by one process at a time.
 *
 * <pre>
 * replica.txt   which replica of which group the directory belongs to
 * lock          locked by the running process
 * raft/         log, votes and snapshots, managed by Ratis
 * last-vote     see {@link LastVote}
 * damaged-TIME/ a former raft/
 * set-aside-TIME/ a former raft/, of a group that the host has left for another one
 * rewritten     exists for a moment; see {@link #makeDurable}
 * probe         exists for a moment while the disk is tested
 * </pre>
 *
 * A replica that used another replica's log could vote twice or forget a winner, so the owner is
 * checked first.
 */
final class StorageDirectory implements AutoCloseable {
  private static final String OWNER = "replica.txt";
  private static final String LOCK = "lock";
  private static final String SET_ASIDE = "set-aside-";
  private static final String GROUP = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";

  private final Path directory;
  private final FileChannel lock;

  private StorageDirectory(Path directory, FileChannel lock) {
    this.directory = directory;
    this.lock = lock;
  }

  /** Creates the directory if necessary and locks it. */
  static StorageDirectory open(Path directory, ArbiterGroup.Member member, ArbiterGroup group)
      throws IOException {
    DurableFile.createFolders(directory);
    if (!Files.exists(directory.resolve(LOCK))) {
      requireEmpty(directory);
    }
    StorageDirectory opened = unlocked(directory);
    try {
      if (!opened.tryLock()) {
        throw new ArbiterServer.StartException(
            directory
                + " is in use by another replica process; stop that one or choose another directory");
      }
      opened.checkOwner(member.id(), group);
      return opened;
    } catch (IOException e) {
      opened.close();
      throw e;
    }
  }

  private static StorageDirectory unlocked(Path directory) throws IOException {
    return new StorageDirectory(
        directory,
        FileChannel.open(
            directory.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE));
  }

  Path raft() {
    return directory.resolve("raft");
  }

  LastVote lastVote() {
    return new LastVote(directory.resolve("last-vote"));
  }

  /**
   * Makes the disk have all that Ratis is about to read. After a failed sync, the page cache has
   * entries that the disk lacks, and this replica would acknowledge them. Such a file is replaced,
   * because another sync would succeed without writing them.
   */
  void makeDurable() throws IOException {
    List<Path> files;
    try (Stream<Path> found = Files.find(raft(), 3, (file, is) -> is.isRegularFile())) {
      files = found.toList();
    }
    for (Path file : files) {
      if (UncachedFile.matchesCache(file, StorageDirectory::refuseEviction)) {
        DurableFile.adopt(file);
      } else {
        // Ratis would take an unfinished file in its own folder for a part of the log.
        Path rewritten = directory.resolve("rewritten");
        DurableFile.replace(rewritten, out -> Files.copy(file, out));
        DurableFile.rename(rewritten, file);
      }
    }
  }

  /**
   * Refuses the fallback for a file system without O_DIRECT, so that every file is replaced there.
   * The files are small.
   */
  private static void refuseEviction(long offset, long length) throws IOException {
    throw new IOException("the file system has no direct reads");
  }

  /**
   * Starts without data if the last vote is lost, or the newest snapshot is damaged. A power
   * failure can do that to one that the leader has just sent.
   *
   * @return where the old data is now; empty if it is intact
   */
  Optional<Path> setAsideIfDamaged() throws IOException {
    if (LastVote.lostIn(raft()).isEmpty() && isSnapshotIntact()) {
      return Optional.empty();
    }
    Path aside = directory.resolve("damaged-" + System.currentTimeMillis());
    DurableFile.rename(raft(), aside);
    DurableFile.createFolders(raft());
    return Optional.of(aside);
  }

  private boolean isSnapshotIntact() throws IOException {
    Optional<Path> newest;
    try (Stream<Path> files = Files.find(raft(), 3, (file, is) -> indexOf(file) >= 0)) {
      newest = files.max(Comparator.comparingLong(StorageDirectory::indexOf));
    }
    try {
      if (newest.isPresent()) {
        var _ = TermTable.decode(ByteBuffer.wrap(Files.readAllBytes(newest.get())));
      }
      return true;
    } catch (Command.MalformedCommandException e) {
      return false;
    }
  }

  /**
   * Makes room for a Raft group: a replica has the data of only one. Ratis must have closed the
   * others.
   *
   * @return where they are now; empty if there were none
   */
  Optional<Path> setAsideAllBut(UUID group) throws IOException {
    List<UUID> others = groupsIn(raft()).stream().filter(it -> !it.equals(group)).toList();
    if (others.isEmpty()) {
      return Optional.empty();
    }
    Path aside =
        DurableFile.createFolders(directory.resolve(SET_ASIDE + System.currentTimeMillis()));
    for (UUID other : others) {
      Path data = raft().resolve(other.toString());
      DurableFile.rename(data, aside.resolve(other.toString()));
      DurableFile.syncName(data);
    }
    return Optional.of(aside);
  }

  /** The groups that {@link #setAsideAllBut} has moved, unless an operator has deleted them. */
  List<UUID> setAside() throws IOException {
    List<UUID> groups = new ArrayList<>();
    try (DirectoryStream<Path> folders = Files.newDirectoryStream(directory, SET_ASIDE + "*")) {
      for (Path folder : folders) {
        if (Files.isDirectory(folder)) {
          groups.addAll(groupsIn(folder));
        }
      }
    }
    return groups;
  }

  private static List<UUID> groupsIn(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.matches(GROUP))
          .map(UUID::fromString)
          .toList();
    }
  }

  /** Writes and syncs so many bytes, to find out whether the disk takes them. */
  static void probe(Path directory, int bytes) throws IOException {
    Path file = directory.resolve("probe");
    try (FileOutputStream out = new FileOutputStream(file.toFile())) {
      try {
        out.write(new byte[bytes]);
        out.getChannel().force(true);
      } finally {
        Files.deleteIfExists(file);
      }
    }
  }

  /** Why a file cannot be written, in a few words. */
  static String reason(Throwable failure) {
    if (failure instanceof AccessDeniedException) {
      return "permission denied";
    }
    return failure instanceof FileSystemException file && file.getReason() != null
        ? file.getReason()
        : RaftSettings.describe(failure);
  }

  /** Returns the index of the last entry in a snapshot, or -1 for other files. */
  private static long indexOf(Path file) {
    Matcher name = SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(file.getFileName().toString());
    return name.matches() ? Long.parseLong(name.group(2)) : -1;
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      // The operating system releases the lock when the process ends.
    }
  }

  private static void requireEmpty(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      if (files.findAny().isPresent()) {
        throw new ArbiterServer.StartException(
            directory + " contains other files; choose an empty or new directory");
      }
    }
  }

  private boolean tryLock() throws IOException {
    try {
      return lock.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      return false;
    }
  }

  private static List<String> ownerLines(String id, ArbiterGroup group) {
    return List.of("vmft test-and-set replica, format 1", "replica " + id, "group " + group);
  }

  /** See {@link ArbiterServer#setAsideIfForeign}. */
  static Optional<Path> setAsideIfForeign(Path directory, String id, ArbiterGroup group)
      throws IOException {
    Path file = directory.resolve(OWNER);
    if (!Files.exists(file) || Files.readAllLines(file).equals(ownerLines(id, group))) {
      return Optional.empty();
    }
    Path aside =
        directory.resolveSibling(
            directory.getFileName() + "." + SET_ASIDE + System.currentTimeMillis());
    // A running replica would not notice, until it has to vote.
    try (StorageDirectory foreign = unlocked(directory)) {
      if (!foreign.tryLock()) {
        throw new ArbiterServer.StartException(
            directory
                + " is in use by another host; stop that one, or give each host its own XDG_DATA_HOME");
      }
      DurableFile.rename(directory, aside);
    }
    return Optional.of(aside);
  }

  private void checkOwner(String id, ArbiterGroup group) throws IOException {
    List<String> expected = ownerLines(id, group);
    Path file = directory.resolve(OWNER);
    if (!Files.exists(file)) {
      DurableFile.createFolders(raft());
      DurableFile.replace(file, (String.join("\n", expected) + "\n").getBytes(UTF_8));
      return;
    }
    List<String> found = Files.readAllLines(file);
    if (!found.equals(expected)) {
      throw new ArbiterServer.StartException(
          String.format(
              "%s belongs to %s, not to %s, %s; choose a new directory",
              directory,
              String.join(", ", found.subList(Math.min(1, found.size()), found.size())),
              expected.get(1),
              expected.get(2)));
    }
  }
}
