package vmft.playback;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import vmft.core.DurableFile;
import vmft.image.GuestFiles;

/**
 * The guest of a trace, in the folder {@code FILE.guest}. With it, the trace still replays after
 * its guest has been rebuilt or deleted. A replay checks these files like any others.
 */
public final class KeptGuest {
  /** A larger file gets a hard link, which outlasts a replacement, but not a change in place. */
  private static final long MAX_COPY_BYTES = 256L << 20;

  private KeptGuest() {}

  public static Path folderOf(Path trace) {
    return Path.of(trace.toAbsolutePath() + ".guest");
  }

  /** Where these files are kept. Each is named for its role, and replaces an earlier trace's. */
  static GuestFiles of(Path trace, GuestFiles files) {
    Map<Path, String> roles = new HashMap<>();
    roles.put(files.containerDisk(), GuestFiles.CONTAINER_DISK);
    roles.put(files.disk(), "disk");
    roles.put(files.deviceTree(), "dtb");
    roles.put(files.biosFile(), "bios");
    roles.put(files.initrd(), "initrd");
    roles.put(files.kernel(), "kernel");
    return files
        .withSnapshot(null)
        .map(file -> folderOf(trace).resolve(roles.get(file)))
        .withSnapshot(files.snapshot());
  }

  /** Keeps the files durably, which may take seconds. */
  public static void keep(Path trace, GuestFiles files) throws IOException {
    DurableFile.createFolders(folderOf(trace), DurableFile.PRIVATE_FOLDER);
    var kept = of(trace, files).parts().iterator();
    for (Path file : files.parts()) {
      keep(file.toRealPath(), kept.next());
    }
  }

  private static void keep(Path file, Path name) throws IOException {
    if (Files.size(file) <= MAX_COPY_BYTES) {
      var _ = DurableFile.replace(name, copy -> Files.copy(file, copy), DurableFile.PRIVATE);
    } else if (!Files.exists(name) || !Files.isSameFile(file, name)) {
      Files.deleteIfExists(name);
      DurableFile.syncName(Files.createLink(name, file));
    }
  }
}
