package vmft.up;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import vmft.core.MachineId;
import vmft.core.UserFolders;
import vmft.run.MachineOffer;

/** The files in which older releases kept the settings of the machines that this host has run. */
record KnownMachines(Path folder) {
  static KnownMachines ofUser(Map<String, String> environment) {
    return new KnownMachines(UserFolders.data(environment).resolve("machines"));
  }

  Optional<MachineOffer> find(MachineId id) {
    try {
      return Optional.of(MachineOffer.parse(Files.readString(folder.resolve(id.name() + ".json"))));
    } catch (IOException | IllegalArgumentException e) { // also of a newer release
      return Optional.empty();
    }
  }
}
