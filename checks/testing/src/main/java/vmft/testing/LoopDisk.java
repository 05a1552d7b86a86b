package vmft.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** An ext4 file system on a loop device, whose blocks a test changes behind the page cache. */
public final class LoopDisk implements AutoCloseable {
  private final Path blocks;
  private final Path folder;

  private LoopDisk(Path parent) {
    blocks = parent.resolve("blocks");
    folder = parent.resolve("mounted");
  }

  /** Creates one of 48 MiB in a folder; empty without root or loop devices. */
  public static Optional<LoopDisk> mountIn(Path parent) throws IOException {
    LoopDisk disk = new LoopDisk(parent);
    Files.createDirectory(disk.folder);
    return Optional.of(disk)
        .filter(it -> it.run("mkfs.ext4 -q -b 4096 \"$1\" 48M && mount -o loop \"$1\" \"$2\""));
  }

  public Path folder() {
    return folder;
  }

  /**
   * Replaces some data with zeros, but only on the disk. A failed write-back leaves the same state.
   *
   * @param data lies within one block of a file
   */
  public void lose(byte[] data) throws IOException {
    require("sync -f \"$2\"");
    String disk = new String(Files.readAllBytes(blocks), ISO_8859_1);
    String wanted = new String(data, ISO_8859_1);
    if (!disk.contains(wanted)) {
      throw new IOException("the disk does not have that data");
    }
    try (RandomAccessFile file = new RandomAccessFile(blocks.toFile(), "rw")) {
      for (int at = disk.indexOf(wanted); at >= 0; at = disk.indexOf(wanted, at + data.length)) {
        file.seek(at);
        file.write(new byte[data.length]);
      }
    }
  }

  /**
   * What a file would have after a reboot. It reads past the page cache, because any process can
   * make an unmount fail.
   */
  public static byte[] readFromDisk(Path file) throws IOException {
    Process dd =
        new ProcessBuilder("dd", "if=" + file, "iflag=direct", "bs=1M", "status=none").start();
    byte[] bytes = dd.getInputStream().readAllBytes();
    if (dd.onExit().join().exitValue() != 0) {
      throw new IOException(new String(dd.getErrorStream().readAllBytes(), ISO_8859_1));
    }
    return bytes;
  }

  @Override
  public void close() throws IOException {
    require("umount --lazy \"$2\"");
  }

  private void require(String script) throws IOException {
    if (!run(script)) {
      throw new IOException("failed in %s: %s".formatted(folder, script));
    }
  }

  private boolean run(String script) {
    try {
      return new ProcessBuilder("sh", "-c", script, "sh", blocks.toString(), folder.toString())
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
