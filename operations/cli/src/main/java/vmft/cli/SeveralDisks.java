package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.VmftException;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;
import vmft.device.disk.RemoteDisk;
import vmft.nbd.NbdUri;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.JoinedStore;
import vmft.run.Disks;

/**
 * The image files of a machine with more than one disk. All of them are outside the machine, as one
 * with {@code mode=rw} is, so the log has what the guest reads.
 */
record SeveralDisks(RemoteDisk config, BlockStore store) {
  static final String SYNTAX = "FILE,mode=rw|cow|ro";

  private static final Pattern ARGUMENT = Pattern.compile("([^,]+)(?:,mode=(ro|cow|rw))?");

  static SeveralDisks open(List<String> arguments) {
    List<BlockStore> files = new ArrayList<>();
    try {
      arguments.forEach(argument -> files.add(openOne(argument)));
      BlockStore store = new JoinedStore(files);
      Drives parts = Drives.NONE;
      for (BlockStore file : files) {
        parts =
            parts.plus(
                Drive.UNNAMED, Drive.Bus.VIRTIO, !file.readOnly(), Drive.Labels.NONE, file.bytes());
      }
      return new SeveralDisks(
          new RemoteDisk(RemoteDisk.Use.SHARED, store.bytes(), !store.readOnly(), "files", parts),
          store);
    } catch (RuntimeException e) {
      try {
        new JoinedStore(files).close();
      } catch (IOException also) {
        e.addSuppressed(also);
      }
      throw e;
    }
  }

  private static BlockStore openOne(String argument) {
    Matcher match = ARGUMENT.matcher(argument);
    if (!match.matches() || NbdUri.looksLikeOne(argument)) {
      throw VmftException.badInput(
          "with several disks, expected %s for each, found %s", SYNTAX, argument);
    }
    Path file = Path.of(match.group(1));
    String mode = match.group(2);
    if (mode == null) {
      throw DeviceOptions.lacksMode(argument);
    }
    long bytes = file.toFile().length();
    if (Files.isRegularFile(file) && bytes % DiskConfig.SECTOR_BYTES != 0) {
      throw VmftException.badInput(
          "disk %s: expected a multiple of 512 bytes, found %d; pad it with: truncate --size=%%512 %s",
          file, bytes, file);
    }
    return Disks.open(
        () -> mode.equals("cow") ? copyOf(file) : FileStore.open(file, mode.equals("ro")));
  }

  /** The copy has no name, so it is gone with the process. */
  private static BlockStore copyOf(Path file) throws IOException {
    Path folder = Files.createTempDirectory("vmft-disk");
    Path copy = folder.resolve("copy");
    try (BlockStore original = FileStore.open(file, true)) {
      BlockStore store = FileStore.create(copy, original.bytes());
      DiskCopy.copy(original, store, DiskCopy.Progress.NONE);
      return store;
    } finally {
      Files.deleteIfExists(copy);
      Files.delete(folder);
    }
  }
}
