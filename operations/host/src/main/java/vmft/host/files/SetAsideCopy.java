package vmft.host.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import vmft.host.records.Fleet;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.tls.Hosts;

/** Files on this host that vmft neither uses nor deletes. */
public record SetAsideCopy(String machine, MachineFolder folder, KeptCopy copy) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm").withZone(ZoneId.systemDefault());

  /**
   * Returns all copies that are set aside, including those of machines that the arbiter does not
   * know.
   */
  public static List<SetAsideCopy> all(Hosts hosts, Fleet fleet) throws IOException {
    List<SetAsideCopy> found = new ArrayList<>();
    for (String name : MachineFolder.names(hosts)) {
      MachineFolder folder = MachineFolder.of(hosts, name);
      for (KeptCopy copy : folder.keptCopies()) {
        if (copy.isSetAside(fleet.machine(name)) && !isInUse(folder, copy, fleet.machine(name))) {
          found.add(new SetAsideCopy(name, folder, copy));
        }
      }
    }
    return found;
  }

  /** A replica may run before a new arbiter has its description. */
  private static boolean isInUse(MachineFolder folder, KeptCopy copy, MachineRecord machine)
      throws IOException {
    return machine.description().isEmpty()
        && folder.remembered().filter(it -> it.life().equals(copy.id())).isPresent()
        && folder.isLocked();
  }

  /** One line with its id, its content, its size and its age. */
  public String describe() throws IOException {
    Path life = folder.life(copy.blueprint());
    long bytes = 0;
    long changed = 0;
    try (Stream<Path> files = Files.walk(life)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!file.getParent().equals(life) || file.toString().endsWith(".vm")) {
          bytes += Files.size(file);
          changed = Math.max(changed, file.toFile().lastModified());
        }
      }
    }
    String content =
        copy.disk().isPresent()
            ? copy.hasMemory() ? "volume and memory" : "volume"
            : copy.hasMemory() ? "memory" : "incomplete volume";
    return "%s %s: %s, up to %,d MiB, last written %s"
        .formatted(
            machine,
            copy.id(),
            content,
            (bytes >> 20) + 1,
            TIME.format(Instant.ofEpochMilli(changed)));
  }
}
