package vmft.host.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import vmft.core.DurableFile;
import vmft.host.loops.MachineFiles;

/** The right of one process to use a folder. The kernel takes it back when the process dies. */
public final class FolderLock implements MachineFiles.Lock {
  /** Closing any channel of a file would release this process's lock on it. */
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private static final long RETRY_MILLIS = 20;

  private final Path file;
  private final FileChannel channel;

  private FolderLock(Path file, FileChannel channel) {
    this.file = file;
    this.channel = channel;
  }

  /** Creates the folder, for this user only, if it is missing. Empty if the lock is taken. */
  public static Optional<FolderLock> take(Path folder) throws IOException {
    Path file = folder.resolve("lock").toAbsolutePath();
    DurableFile.createFolders(folder, DurableFile.PRIVATE_FOLDER);
    if (!HELD.add(file)) {
      return Optional.empty();
    }
    FileChannel channel = null;
    boolean locked = false;
    try {
      channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      locked = channel.tryLock() != null;
      return locked ? Optional.of(new FolderLock(file, channel)) : Optional.empty();
    } finally {
      if (!locked) {
        new FolderLock(file, channel).close();
      }
    }
  }

  /** Takes the lock with several attempts, because {@link #isTaken} holds it for a moment. */
  public static Optional<FolderLock> take(Path folder, Duration patience)
      throws IOException, InterruptedException {
    Optional<FolderLock> lock = take(folder);
    for (long waited = 0; lock.isEmpty() && waited < patience.toMillis(); waited += RETRY_MILLIS) {
      TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      lock = take(folder);
    }
    return lock;
  }

  /** Whether any process has the lock now. */
  public static boolean isTaken(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      return false;
    }
    Optional<FolderLock> free = take(folder);
    if (free.isPresent()) {
      free.get().close();
    }
    return free.isEmpty();
  }

  @Override
  public void close() throws IOException {
    try {
      if (channel != null) {
        channel.close();
      }
    } finally {
      HELD.remove(file);
    }
  }
}
