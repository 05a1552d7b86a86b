package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import vmft.core.DurableFile;

/**
 * The directory of one replica, used by one process at a time.
 *
 * <pre>
 * replica.txt   which replica of which group the directory belongs to
 * lock          locked by the running process
 * raft/         log, votes and snapshots, managed by Ratis
 * </pre>
 *
 * A replica that used another replica's log could vote twice or forget a winner, so the owner is
 * checked first.
 */
final class StorageDirectory implements AutoCloseable {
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
    Path lockFile = directory.resolve("lock");
    if (!Files.exists(lockFile)) {
      requireEmpty(directory);
    }
    StorageDirectory opened =
        new StorageDirectory(
            directory,
            FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE));
    try {
      opened.lock();
      opened.checkOwner("replica " + member.id(), "group " + group);
      return opened;
    } catch (IOException e) {
      opened.close();
      throw e;
    }
  }

  Path raft() {
    return directory.resolve("raft");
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

  private void lock() throws IOException {
    boolean locked;
    try {
      locked = lock.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      locked = false;
    }
    if (!locked) {
      throw new ArbiterServer.StartException(
          directory
              + " is in use by another replica process; stop that one or choose another directory");
    }
  }

  private void checkOwner(String replica, String group) throws IOException {
    List<String> expected = List.of("vmft test-and-set replica, format 1", replica, group);
    Path file = directory.resolve("replica.txt");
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
              replica,
              group));
    }
  }
}
