package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import vmft.service.Names;
import vmft.service.Progress;

/**
 * A read-only file system with a folder for each layer and each copy. The guest stacks the layers
 * with overlayfs, as Docker does. They pass through a pipe into {@code sqfstar}, so no name from an
 * image ever becomes a file of this host.
 */
public final class ContainerDisk {
  /** The limit for the size of all files together. */
  static final long MAX_BYTES = 24L << 30;

  static final int MAX_ENTRIES = 1_000_000;

  /** Bounds memory: a million names of usual length. */
  private static final long MAX_NAME_BYTES = 128L << 20;

  /** Stays free on this host. */
  static final long RESERVE_BYTES = 256L << 20;

  static final String TOO_LARGE =
      "expected at most %d GiB of files in a guest, found more".formatted(MAX_BYTES >> 30);
  static final String TOO_MANY =
      "expected at most %d files in a guest, with %d MiB of names, found more"
          .formatted(MAX_ENTRIES, MAX_NAME_BYTES >> 20);

  /** Part of the key, so that a release that packs differently packs again. */
  private static final int FORMAT = 6;

  // The layout of squashfs.
  private static final int SUPERBLOCK_BYTES = 96;
  private static final int ROOT_INODE_AT = 32;
  private static final int INODE_TABLE_AT = 64;
  private static final int TABLE_BLOCK_BYTES = 8192;
  private static final int TIME_IN_INODE = 8;

  private final Map<String, Part> parts = new LinkedHashMap<>();

  public ContainerDisk add(String folder, Part part) {
    parts.put(folder, part);
    return this;
  }

  /** Equal for disks with equal content, on this host. */
  public String key() {
    return Names.digest(
        FORMAT + " " + parts.keySet() + parts.values().stream().map(Part::key).toList());
  }

  static String noRoom(Path folder) {
    return "%s is full; make room, or set XDG_CACHE_HOME to a larger file system".formatted(folder);
  }

  /**
   * Equal parts give equal bytes. Nothing is compressed: the guest would spend more time on that
   * than the hosts save.
   *
   * @throws IOException with one line
   */
  public void write(Path file, Progress progress) throws IOException, InterruptedException {
    Path log = file.resolveSibling(file.getFileName() + ".log");
    ProcessBuilder sqfstar =
        new ProcessBuilder(
                "sqfstar",
                "-noI",
                "-noD",
                "-noF",
                "-noX",
                "-no-fragments",
                "-no-duplicates",
                "-exit-on-error",
                "-quiet",
                "-no-progress",
                "-mem",
                "128M",
                "-mkfs-time",
                "0",
                "-root-mode",
                "755",
                "-root-uid",
                "0",
                "-root-gid",
                "0",
                file.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    sqfstar.environment().remove("SOURCE_DATE_EPOCH"); // it would refuse -mkfs-time
    Process packer = Tools.start(sqfstar, "squashfs-tools");
    try {
      OutputStream pipe = new BufferedOutputStream(packer.getOutputStream(), 1 << 16);
      try {
        writeTar(pipe, new Limits(file.getParent()), progress);
        pipe.close();
      } catch (IOException e) {
        if (!packer.waitFor(100, TimeUnit.MILLISECONDS)
            || packer.exitValue() == 0) { // else its end has broken the pipe
          throw e;
        }
      }
      if (packer.waitFor() != 0) {
        throw new IOException("sqfstar says: " + Names.printable(Tools.lastLine(log)));
      }
      clearTimeOfRoot(file);
    } finally {
      packer.destroyForcibly().waitFor();
    }
  }

  /** sqfstar 4.5 gives the root folder the present time, whatever its options say. */
  private static void clearTimeOfRoot(Path file) throws IOException {
    try (FileChannel disk =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer superblock =
          disk.map(FileChannel.MapMode.READ_ONLY, 0, SUPERBLOCK_BYTES)
              .order(ByteOrder.LITTLE_ENDIAN);
      long root = superblock.getLong(ROOT_INODE_AT);
      long block = superblock.getLong(INODE_TABLE_AT) + (root >>> 16);
      long time = (root & 0xffff) + TIME_IN_INODE;
      for (long at = time; at < time + Integer.BYTES; at++) {
        // Each block of the table begins with its length, and an inode may continue in the next
        // one.
        disk.write(ByteBuffer.allocate(1), block + at + Short.BYTES * (1 + at / TABLE_BLOCK_BYTES));
      }
    }
  }

  void writeTar(OutputStream out, DiskFolder.Budget budget, Progress progress) throws IOException {
    TarArchiveOutputStream tar = new TarArchiveOutputStream(out, UTF_8.name());
    // In a POSIX header, sqfstar 4.5 would strip / and ../ from the target of a symbolic link.
    tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_GNU);
    tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
    long total = 1 + parts.values().stream().mapToLong(Part::bytes).sum();
    AtomicLong done = new AtomicLong();
    try {
      for (Map.Entry<String, Part> part : parts.entrySet()) {
        part.getValue()
            .writeTo(
                new DiskFolder(tar, part.getKey(), budget),
                bytes -> progress.packed(done.addAndGet(bytes), total));
      }
    } finally {
      progress.packed(total, total);
    }
    // sqfstar exits after the first of the two closing blocks. A pipe takes both in one write.
    out.flush();
    tar.finish();
  }

  static final class Limits implements DiskFolder.Budget {
    private final Path folder;
    private final long room;
    private long bytes;
    private long nameBytes;
    private int entries;

    Limits(Path folder) {
      this.folder = folder;
      this.room = folder.toFile().getUsableSpace() - RESERVE_BYTES;
    }

    @Override
    public void spend(String path, long size) throws IOException {
      bytes += size;
      nameBytes += path.length();
      if (++entries > MAX_ENTRIES || nameBytes > MAX_NAME_BYTES) {
        throw new IOException(TOO_MANY);
      }
      if (bytes > Math.min(MAX_BYTES, room)) {
        throw new IOException(bytes > MAX_BYTES ? TOO_LARGE : noRoom(folder));
      }
    }
  }
}
