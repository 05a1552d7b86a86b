package vmft.host.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import vmft.core.DurableFile;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.records.ArchivePlan;
import vmft.host.records.HostRecord;
import vmft.json.Json;

/**
 * A machine's plan with the secrets of its repository. Each host that may run the machine keeps
 * them in a private file, and fetches them from another one; the arbiter has only the plan.
 */
public record ArchiveSettings(ArchivePlan plan, Repository repository) {
  public static Optional<ArchiveSettings> read(Path file) throws IOException {
    try {
      return parse(Files.readAllBytes(file));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  private static Optional<ArchiveSettings> parse(byte[] json) {
    return Json.read(new String(json, UTF_8), ArchiveSettings.class)
        .filter(it -> it.plan != null && it.repository != null);
  }

  /** Returns the settings of a plan from this host, or else from the first one that has them. */
  public static Optional<ArchiveSettings> find(
      Neighbours neighbours, String machine, ArchivePlan plan) throws IOException {
    return read(MachineFolder.archiveSettings(neighbours.hosts(), machine))
        .filter(it -> it.plan.id().equals(plan.id()))
        .or(() ->
            neighbours.fleet().get().hosts().stream()
                .map(HostRecord::name)
                .flatMap(host -> ask(neighbours, host, machine, plan).stream())
                .findFirst());
  }

  /** Returns a host's settings, if it answers and they are those of the plan. */
  public static Optional<ArchiveSettings> ask(
      Neighbours neighbours, String host, String machine, ArchivePlan plan) {
    try {
      return neighbours.fleet().get().isUp(host)
          ? parse(neighbours.archiveSettings(host, machine))
              .filter(it -> it.plan.id().equals(plan.id()))
          : Optional.empty();
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  public void write(Path file) throws IOException {
    DurableFile.createFolders(file.getParent(), DurableFile.PRIVATE_FOLDER);
    DurableFile.replace(file, Json.pretty(this).getBytes(UTF_8), DurableFile.PRIVATE);
  }
}
