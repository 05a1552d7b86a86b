package vmft.cli;

import java.util.Optional;
import java.util.function.Function;
import vmft.control.ThisHost;
import vmft.find.FoundMachine;
import vmft.find.Machines;
import vmft.host.commands.FlightRecorder;
import vmft.host.records.MachineRecord;
import vmft.tls.TlsSettings;

/** Opens this host's store of a durable machine, or says where the store is instead. */
final class MachinePast {
  private MachinePast() {}

  /** The recorded past of a machine. For a whole name, this host's store answers alone. */
  static FlightRecorder of(Machines machines, String name) throws InterruptedException {
    Function<String, Optional<MachineRecord>> arbiter =
        it -> machines.list().fleet().map(fleet -> fleet.machine(it));
    Optional<FlightRecorder> store =
        ThisHost.list(machines.tls())
            .flatMap(it -> FlightRecorder.find(it, machines.listedName(name), arbiter))
            .filter(it -> machines.folder(name).isEmpty());
    if (store.isPresent()) {
      return store.get();
    }
    FoundMachine machine = machines.find(name);
    if (machine instanceof FoundMachine.Local local) {
      MachineRecord record = LocalHostOptions.recordOf(local.folder());
      return of(LocalHostOptions.tlsAtData(record, local.folder()), record);
    }
    return of(machines.tls(), machine.requireCheckup().machine());
  }

  private static FlightRecorder of(TlsSettings tls, MachineRecord machine) {
    return FlightRecorder.find(ThisHost.hosts(tls), machine.name(), it -> Optional.of(machine))
        .orElseThrow(() -> FlightRecorder.missing(machine));
  }
}
