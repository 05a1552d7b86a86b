package vmft.core;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The SHA-256 of files. A file that no user may write to is read only once by each process. */
public final class FileDigest {
  private static final int CHUNK_BYTES = 256 << 10;

  /**
   * The most digests that are cached, which is more than the files of the guests that one process
   * uses.
   */
  private static final int MAX_KNOWN = 64;

  private static final Map<Identity, String> KNOWN = new ConcurrentHashMap<>();

  private record Identity(Object file, long bytes, FileTime modified) {}

  private FileDigest() {}

  /** Returns 64 hexadecimal digits. */
  public static String of(Path path) throws IOException {
    try (FileChannel file = FileChannel.open(path)) {
      return of(path, file);
    }
  }

  /** Returns the digest of a file that has just been opened, as 64 hexadecimal digits. */
  public static String of(Path path, FileChannel file) throws IOException {
    if (!isFrozen(path)) {
      return compute(file);
    }
    BasicFileAttributes is = Files.readAttributes(path, BasicFileAttributes.class);
    Identity identity = new Identity(is.fileKey(), is.size(), is.lastModifiedTime());
    String digest = KNOWN.get(identity);
    if (digest == null) {
      digest = compute(file);
      if (KNOWN.size() >= MAX_KNOWN) {
        KNOWN.clear();
      }
      KNOWN.put(identity, digest);
    }
    return digest;
  }

  /** Whether the file's owner has promised, by its mode, not to change it. */
  public static boolean isFrozen(Path path) throws IOException {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix")
        && !PosixFilePermissions.toString(Files.getPosixFilePermissions(path)).contains("w");
  }

  private static String compute(FileChannel file) throws IOException {
    MessageDigest digest = Sha256.create();
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    for (long done = 0; file.read(chunk.clear(), done) >= 0; done += chunk.position()) {
      digest.update(chunk.array(), 0, chunk.position());
    }
    return HexFormat.of().formatHex(digest.digest());
  }
}
