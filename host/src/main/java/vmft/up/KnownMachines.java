package vmft.up;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import vmft.core.DurableFile;
import vmft.core.MachineId;
import vmft.core.UserFolders;
import vmft.json.Json;
import vmft.run.MachineOffer;

/**
 * The machines that this host has run or protected, so that it can start them again after a power
 * cut without being told how.
 */
public record KnownMachines(Path folder) {
  static KnownMachines ofUser(Map<String, String> environment) {
    return new KnownMachines(UserFolders.data(environment).resolve("machines"));
  }

  Optional<MachineOffer> find(MachineId id) {
    try {
      return Optional.of(MachineOffer.parse(Files.readString(file(id), UTF_8)));
    } catch (IOException | IllegalArgumentException e) { // also of another release
      return Optional.empty();
    }
  }

  void remember(MachineId id, MachineOffer machine) throws IOException {
    DurableFile.createFolders(folder);
    DurableFile.replace(file(id), Json.pretty(machine).getBytes(UTF_8), DurableFile.PRIVATE);
  }

  /** Hosts that belong to other lists now have other machines, even of the same name. */
  private Path file(MachineId id) {
    return folder.resolve(id.name() + ".json");
  }
}
