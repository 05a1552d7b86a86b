package vmft.core;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Files that a host still needs after a power failure. */
public final class DurableFile {
  /** Only this user may read and change the file. */
  public static final FileAttribute<?> PRIVATE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  private DurableFile() {}

  /**
   * Replaces a file, or creates it. Whoever reads it finds the old content or the new one, also
   * after a power failure. The new one is durable when this method returns.
   *
   * @param attributes such as {@link #PRIVATE}
   */
  public static void replace(Path file, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    Path folder = file.toAbsolutePath().getParent();
    Path partial =
        folder.resolve(
            "%s.%d.partial".formatted(file.getFileName(), ProcessHandle.current().pid()));
    Files.deleteIfExists(partial);
    try (FileChannel out =
        FileChannel.open(
            partial, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), attributes)) {
      ByteBuffer left = ByteBuffer.wrap(content);
      while (left.hasRemaining()) {
        int unused = out.write(left);
      }
      out.force(true);
    }
    Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    syncName(file);
  }

  /** Makes the name of a new file durable. */
  public static void syncName(Path file) throws IOException {
    Path folder = file.toAbsolutePath().getParent();
    try (FileChannel names = FileChannel.open(folder, StandardOpenOption.READ)) {
      names.force(true);
    }
  }
}
