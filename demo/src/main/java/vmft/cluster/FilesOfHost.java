package vmft.cluster;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import vmft.host.files.MachineFolder;
import vmft.host.records.Copy;
import vmft.host.records.Finding;
import vmft.host.records.MachineRecord;
import vmft.host.volume.DamageLog;

/** The files that one host of a {@link HostGroup} keeps of its machines. */
public record FilesOfHost(HostGroup hosts, String host) {
  private Path folder() throws IOException {
    try (Stream<Path> folders = Files.list(hosts.home(host).resolve(".local/share/vmft/hosts"))) {
      return folders.findFirst().orElseThrow(() -> new IOException(host + " has no files"));
    }
  }

  public MachineFolder of(MachineRecord machine) throws IOException {
    return new MachineFolder(host, folder().resolve("machine-" + machine.name()));
  }

  /** The host's copy, which must be current. */
  public Path volume(MachineRecord machine) throws IOException {
    Copy copy = Copy.on(host, machine.currentCopies()).orElseThrow();
    return of(machine).volume(machine.blueprint().orElseThrow(), copy.id());
  }

  public List<Finding> findings() throws IOException {
    return new DamageLog(folder()).read();
  }

  /** Flips a bit as a bad disk does, so the file's time stays. */
  public static void flipBit(Path file, long offset) throws IOException {
    FileTime modified = Files.getLastModifiedTime(file);
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.seek(offset);
      int value = open.read();
      open.seek(offset);
      open.write(value ^ 1);
    }
    Files.setLastModifiedTime(file, modified);
  }
}
