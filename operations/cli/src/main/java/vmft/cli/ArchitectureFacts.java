package vmft.cli;

import java.nio.file.Path;
import java.util.Optional;
import vmft.find.ListedMachines;
import vmft.host.records.Fleet;
import vmft.local.LocalMachine;
import vmft.machine.Architecture;
import vmft.service.Processor;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;
import vmft.tls.TlsSettings;

/**
 * What the hosts say about the architecture of a machine with services.
 *
 * @param existing that of the machine, if it exists
 * @param obstacle why not all hosts can run amd64
 */
record ArchitectureFacts(Optional<Processor> existing, Optional<String> obstacle) {
  /** Asks the hosts, which is worth it only for a service without mistakes. */
  @FunctionalInterface
  interface Inquiry {
    ArchitectureFacts ask() throws InterruptedException;
  }

  static ArchitectureFacts of(Fleet fleet, String name) {
    return new ArchitectureFacts(
        fleet.machine(name).blueprint().map(it -> processor(it.architecture())),
        fleet.obstacleToAmd64().or(ArchitectureFacts::obstacleHere));
  }

  static ArchitectureFacts of(LocalMachine machine) {
    return new ArchitectureFacts(
        machine.architecture().map(ArchitectureFacts::processor), obstacleHere());
  }

  static ArchitectureFacts of(ListedMachines list, String name) {
    return list.fleet().map(it -> of(it, name)).orElseGet(() -> of(LocalMachine.named(name)));
  }

  /**
   * Returns the facts for a guest that a later command starts. It replaces a guest of that name as
   * it would a machine.
   */
  static ArchitectureFacts ofGuest(Path place, TlsSettings tls, String name) {
    ArchitectureFacts machine = of(ListedHosts.machines(tls, note -> {}).list(), name);
    return new ArchitectureFacts(
        machine.existing.or(() ->
            ServiceGuest.in(place)
                .map(it -> processor(Guests.architectureOf(GuestFolder.read(place).files())))),
        machine.obstacle);
  }

  static Processor processor(Architecture architecture) {
    return Processor.valueOf(architecture.name());
  }

  private static Optional<String> obstacleHere() {
    return Optional.of("this host cannot run amd64").filter(it -> !Engine.mayRunAmd64());
  }
}
