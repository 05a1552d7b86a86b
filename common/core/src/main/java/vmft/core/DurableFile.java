package vmft.core;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Writes files that are needed after a power failure. A file is durable once its content and its
 * name, which belongs to the folder, have been forced to the disk.
 *
 * <p>Many files have a guest's data or a key. So each file and folder that this class creates is
 * private from the start, whatever the umask is.
 *
 * <p>Forcing can take seconds, so do not call this class on a thread that clients wait for.
 */
public final class DurableFile {
  /** The permissions of a file that only this user may read and change. */
  public static final FileAttribute<?> PRIVATE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  /** The permissions of a file that only this user may read, and whose content is final. */
  public static final FileAttribute<?> FROZEN =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("r--------"));

  /** The permissions of a folder that only this user may enter. */
  public static final FileAttribute<?> PRIVATE_FOLDER =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  /**
   * Ends the name of a file that {@link #replace} is writing, or was writing when it was killed.
   */
  public static final String UNFINISHED = ".unfinished";

  /** Writes the content of a file. */
  @FunctionalInterface
  public interface Content {
    /**
     * @param file not buffered; leave it open
     */
    void writeTo(OutputStream file) throws IOException;
  }

  private DurableFile() {}

  /** See {@link #replace(Path, Content, FileAttribute...)}. */
  public static void replace(Path file, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    replace(file, out -> out.write(content), attributes);
  }

  /**
   * Replaces a file, or creates it. A reader finds the old content or the new one, even after a
   * power failure. The new one is durable when this method returns. If writing fails, the old file
   * stays and nothing else is left. Of several writers at once, the last to finish wins.
   *
   * @param attributes such as {@link #FROZEN}; the default is {@link #PRIVATE}
   * @return the size in bytes
   */
  public static long replace(Path file, Content content, FileAttribute<?>... attributes)
      throws IOException {
    String writer = Long.toHexString(ThreadLocalRandom.current().nextLong());
    Path unfinished = file.resolveSibling(file.getFileName() + "." + writer + UNFINISHED);
    FileChannel out =
        FileChannel.open(
            unfinished,
            Set.of(CREATE_NEW, WRITE),
            attributes.length == 0 ? new FileAttribute<?>[] {PRIVATE} : attributes);
    long bytes;
    try {
      try (out) {
        content.writeTo(Channels.newOutputStream(out));
        out.force(true);
        bytes = out.size();
      }
      Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException | RuntimeException | Error failure) {
      deleteAfter(failure, unfinished);
      throw failure;
    }
    syncName(file);
    return bytes;
  }

  private static void deleteAfter(Throwable failure, Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /**
   * Starts a file that others may read while it grows, and empties an existing one. This method
   * forces nothing.
   */
  public static Growing start(Path file) throws IOException {
    return new Growing(file, overwrite(file));
  }

  /** Opens a file for writing from its start. It is then empty and private. */
  public static FileChannel overwrite(Path file) throws IOException {
    makePrivate(file);
    return FileChannel.open(file, Set.of(CREATE, TRUNCATE_EXISTING, WRITE), PRIVATE);
  }

  /** Takes all rights from other users, if this is a regular file. Devices and pipes stay. */
  public static void makePrivate(Path file) throws IOException {
    if (Files.isRegularFile(file)) {
      Set<PosixFilePermission> rights = new HashSet<>(Files.getPosixFilePermissions(file));
      if (rights.retainAll(PosixFilePermissions.fromString("rwx------"))) {
        Files.setPosixFilePermissions(file, rights);
      }
    }
  }

  /** Creates a file that consists of a hole, or resizes an existing one. */
  public static void resize(Path file, long bytes) throws IOException {
    FileChannel.open(file, Set.of(CREATE, WRITE), PRIVATE).close();
    try (RandomAccessFile resized = new RandomAccessFile(file.toFile(), "rw")) {
      resized.setLength(bytes);
    }
    adopt(file);
  }

  /**
   * Makes a file durable that another program has written. Releases the locks that this process
   * holds on the file.
   */
  public static void adopt(Path file) throws IOException {
    force(file);
    syncName(file.toRealPath());
  }

  /**
   * Creates a folder and its missing parents.
   *
   * @param attributes of each new folder; the default is {@link #PRIVATE_FOLDER}
   * @return the folder
   */
  public static Path createFolders(Path folder, FileAttribute<?>... attributes) throws IOException {
    if (!Files.isDirectory(folder)) {
      createFolders(folder.toAbsolutePath().getParent(), attributes);
      try {
        Files.createDirectory(
            folder, attributes.length == 0 ? new FileAttribute<?>[] {PRIVATE_FOLDER} : attributes);
      } catch (FileAlreadyExistsException e) {
        if (!Files.isDirectory(folder)) { // otherwise another writer was faster
          throw e;
        }
      }
      syncName(folder);
    }
    return folder;
  }

  /**
   * Gives a file that never changes a second name: a hard link where that is possible, else a copy.
   */
  public static void share(Path frozen, Path name) throws IOException {
    if (!tryLink(frozen, name)) {
      replace(name, copy -> Files.copy(frozen, copy), FROZEN);
    }
  }

  /** Links a frozen file as {@link #share} does, but returns false instead of copying it. */
  public static boolean tryLink(Path frozen, Path name) throws IOException {
    try {
      // Under sudo, this process could link a file that the folder's owner may not read.
      if (!Files.getOwner(frozen).equals(Files.getOwner(name.toAbsolutePath().getParent()))) {
        throw new AccessDeniedException(frozen.toString());
      }
      adopt(Files.createLink(name, frozen.toRealPath()));
      return true;
    } catch (FileSystemException e) { // another file system, another owner, or the name exists
      return false;
    }
  }

  /** Gives a durable file or folder another name in the same file system, durably. */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    syncName(to);
  }

  /** Makes the name of a new file durable, for a file whose content is forced in another way. */
  public static void syncName(Path file) throws IOException {
    force(file.toAbsolutePath().getParent());
  }

  private static void force(Path fileOrFolder) throws IOException {
    try (FileChannel channel = FileChannel.open(fileOrFolder, READ)) {
      channel.force(true);
    }
  }

  /** A file that is written in place. Closing makes it durable. Not thread-safe. */
  public static final class Growing implements WritableByteChannel {
    private final Path path;
    private final FileChannel channel;

    /** Pipes and devices such as /dev/null cannot be forced. */
    private final boolean regular;

    private boolean named;

    private Growing(Path path, FileChannel channel) {
      this.path = path;
      this.channel = channel;
      this.regular = Files.isRegularFile(path);
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
      return channel.write(bytes);
    }

    /** Makes durable what has been written so far. */
    public void force() throws IOException {
      if (regular) {
        channel.force(true);
        if (!named && Files.exists(path)) { // the user may have moved or deleted it
          syncName(path.toRealPath());
          named = true;
        }
      }
    }

    @Override
    public boolean isOpen() {
      return channel.isOpen();
    }

    @Override
    public void close() throws IOException {
      if (channel.isOpen()) {
        try (channel) {
          force();
        }
      }
    }
  }
}
