package vmft.demo.linux;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import vmft.cluster.Programs;
import vmft.core.Folders;
import vmft.core.Subprocess;

/**
 * A raw disk image with an ext4 file system, used through the tools of e2fsprogs. The file system
 * fills the image or, as in an amd64 Debian, the first partition of an MBR.
 */
public record Ext4Image(Path file) {
  /** What e2fsck -n prints about a file system that was not unmounted. */
  private static final String NEEDS_RECOVERY = "skipping journal recovery";

  private static final int SECTOR = 512;
  private static final int MBR_FIRST_START = 454;
  private static final int MBR_SIGNATURE = 510;

  /**
   * The outcome of a check.
   *
   * @param summary the last line of e2fsck
   */
  record Condition(boolean clean, String summary) {}

  /** Creates a file system, with further options for mke2fs. */
  static Ext4Image create(Path file, int mib, String... options)
      throws IOException, InterruptedException {
    List<String> mke2fs = Programs.concat(List.of("mke2fs", "-q", "-F", "-t", "ext4"), options);
    Programs.run(Programs.concat(mke2fs, file.toString(), mib + "M").toArray(String[]::new));
    return new Ext4Image(file);
  }

  /** Creates a file system with the files of an initramfs. */
  static Ext4Image createFrom(Path file, int mib, Path initramfs)
      throws IOException, InterruptedException {
    String tree = Files.createDirectory(Path.of(file + ".tree")).toString();
    Programs.run("cpio", "-i", "--quiet", "-D", tree, "-F", initramfs.toString());
    return create(file, mib, "-E", "root_owner=0:0", "-d", tree);
  }

  /** Copies the image, which no one may write to meanwhile. */
  Ext4Image copyTo(Path copy) throws IOException, InterruptedException {
    Programs.run("cp", "--reflink=auto", "--sparse=always", file.toString(), copy.toString());
    return new Ext4Image(copy);
  }

  /** Recovers the file system as a boot after a crash does, then checks it. */
  Condition recover() throws IOException, InterruptedException {
    Subprocess.Outcome recovery = Programs.attempt("e2fsck", "-p", fileSystem());
    if (recovery.exitCode() > 1) { // 1 means that harmless leftovers of a crash were corrected.
      return new Condition(false, summary(recovery));
    }
    Condition after = check();
    String first = recovery.text().lines().findFirst().orElse("nothing to recover");
    return new Condition(after.clean(), withoutPath(first) + "; " + after.summary());
  }

  /** Checks the file system without changing it. It is not clean unless it was unmounted. */
  Condition check() throws IOException, InterruptedException {
    Subprocess.Outcome result = Programs.attempt("e2fsck", "-fn", fileSystem());
    boolean unmounted = !result.text().contains(NEEDS_RECOVERY);
    return new Condition(
        unmounted && result.exitCode() == 0,
        (unmounted ? "" : "not unmounted; ") + summary(result));
  }

  /** Returns the name under which e2fsprogs finds the file system. */
  private String fileSystem() throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer mbr = ByteBuffer.wrap(Arrays.copyOf(in.readNBytes(SECTOR), SECTOR));
      mbr.order(ByteOrder.LITTLE_ENDIAN);
      return mbr.getShort(MBR_SIGNATURE) == (short) 0xaa55
          ? file + "?offset=" + Integer.toUnsignedLong(mbr.getInt(MBR_FIRST_START)) * SECTOR
          : file.toString();
    }
  }

  private String summary(Subprocess.Outcome result) {
    String last = withoutPath(result.lastLine());
    return result.exitCode() == 0 ? last : last + ", exit code " + result.exitCode();
  }

  private String withoutPath(String line) {
    return line.replace(file + ": ", "");
  }

  /**
   * Writes a file that belongs to root, in the place of an older one. No machine may use the disk.
   */
  public void write(String path, String content, String permissions)
      throws IOException, InterruptedException {
    Path source = Files.createTempFile("vmft-file", "");
    try {
      Files.writeString(source, content);
      Files.setPosixFilePermissions(source, PosixFilePermissions.fromString(permissions));
      Programs.attempt("debugfs", "-w", "-R", "rm " + path, fileSystem());
      Programs.run("debugfs", "-w", "-R", "write " + source + " " + path, fileSystem());
      read(path); // debugfs also succeeds if its request fails
    } finally {
      Files.delete(source);
    }
  }

  /** The content of a file. */
  byte[] read(String path) throws IOException, InterruptedException {
    byte[] content = readAll(path).get(Path.of(path).getFileName().toString());
    if (content == null) {
      throw new IOException("the disk has no file " + path);
    }
    return content;
  }

  /** A file, or the files of a folder, by name. Empty if the disk has no such path. */
  Map<String, byte[]> readAll(String path) throws IOException, InterruptedException {
    Path copy = Files.createTempDirectory("vmft-files");
    try {
      Programs.run("debugfs", "-R", "rdump " + path + " " + copy, fileSystem());
      Map<String, byte[]> files = new TreeMap<>();
      try (Stream<Path> entries = Files.walk(copy)) {
        for (Path entry : entries.filter(Files::isRegularFile).toList()) {
          files.put(entry.getFileName().toString(), Files.readAllBytes(entry));
        }
      }
      return files;
    } finally {
      Folders.delete(copy);
    }
  }
}
