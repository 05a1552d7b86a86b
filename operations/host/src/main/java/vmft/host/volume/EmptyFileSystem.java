package vmft.host.volume;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.core.Subprocess;

/**
 * Gives the new volume of a guest with services its file system, so that the first boot need not.
 * Where the host cannot, the volume stays blank, and the guest does it.
 */
public final class EmptyFileSystem {
  /**
   * The file system's features. They are those that the guest's kernel and tools know, whatever the
   * host's version prefers.
   */
  private static final String FEATURES =
      "none,has_journal,ext_attr,resize_inode,dir_index,filetype,extent,64bit,flex_bg,sparse_super,"
          + "large_file,huge_file,dir_nlink,extra_isize,metadata_csum";

  private EmptyFileSystem() {}

  /**
   * Creates the file system in a blank image, if the host has mke2fs. Nothing may use the image
   * before this returns, not even after a crash.
   */
  public static void createIn(Path blank) throws IOException {
    Optional<Path> mke2fs =
        Stream.of((System.getenv().getOrDefault("PATH", "") + ":/usr/sbin:/sbin").split(":"))
            .map(folder -> Path.of(folder, "mke2fs"))
            .filter(it -> it.isAbsolute() && Files.isExecutable(it))
            .findFirst();
    if (mke2fs.isPresent()) {
      createIn(blank, mke2fs.get());
    }
  }

  static void createIn(Path blank, Path mke2fs) throws IOException {
    long bytes = Files.size(blank);
    List<String> command =
        List.of(
            mke2fs.toString(),
            "-qF",
            "-text4",
            "-Tdefault", // the layout for small disks would not suit a disk that grows
            "-b4096",
            "-I256",
            "-m0",
            "-O" + FEATURES,
            "-Elazy_journal_init=1,root_owner=0:0",
            blank.toAbsolutePath().toString());
    ProcessBuilder program =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(Redirect.DISCARD);
    try {
      if (!new Subprocess(program).run().succeeded()) {
        DurableFile.resize(blank, 0);
        DurableFile.resize(blank, bytes);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while creating a file system");
    }
  }
}
