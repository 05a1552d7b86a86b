package vmft.host.agent;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.VmftException;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.json.Json;
import vmft.machine.Architecture;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.protocol.ProtocolSettings;
import vmft.run.MachineOffer;
import vmft.run.Rehearsal;
import vmft.run.TakeoverRehearsal;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** What a standby process does before it knows its machine. */
public final class WarmUp {
  private static final Duration READ = Duration.ofSeconds(3);

  /** The guest has no disk and no network, so its own first process would only wait for them. */
  private static final MachineConfig LINUX =
      MachineConfig.DEFAULT
          .withMemoryMiB(256)
          .withBootArguments("console=ttyS0 no4lvl nokaslr cryptomgr.notests=1 rdinit=/bin/sh");

  private WarmUp() {}

  /** Does what any replica of such a machine would begin with, and nothing more. */
  public static void prepareFor(Architecture architecture) {
    var _ = Engine.obstacleTo(architecture);
    var _ = Json.MAPPER.readerFor(ReplicaReport.class);
    var _ = Json.MAPPER.writerFor(ReplicaReport.class);
    var _ = Json.MAPPER.readerFor(MachineOffer.class);
  }

  public static void run(Registry registry, ProtocolSettings settings)
      throws IOException, InterruptedException {
    TakeoverRehearsal.run(registry, settings);
    if (Engine.DEFAULT == Engine.JIT) {
      Stream.concat(ofMachines(registry), built())
          .flatMap(WarmUp::load)
          .findFirst()
          .ifPresent(WarmUp::boot);
    }
  }

  /** Where this host keeps the kernels of the machines, if it has run them. */
  private static Stream<GuestFiles> ofMachines(Registry registry) {
    try {
      return registry.read(READ).machines().values().stream()
          .flatMap(machine ->
              machine.blueprint().stream()
                  .filter(it -> GuestFiles.parse(it.files()).initrd() != null)
                  .map(it -> kept(MachineFolder.of(registry.hosts(), machine.name()), it)));
    } catch (IOException e) {
      return Stream.empty(); // the host reports a missing majority
    }
  }

  private static GuestFiles kept(MachineFolder folder, Blueprint blueprint) {
    List<Path> files =
        Blueprints.guestFiles(blueprint).stream()
            .map(it -> folder.guest(blueprint).resolve(it.sha256()))
            .toList();
    return new GuestFiles(files.get(0), files.get(1), null, null, null, null);
  }

  private static Stream<GuestFiles> built() {
    return Stream.of(Guests.resolve("linux"))
        .filter(GuestFolder::isOne)
        .map(it -> GuestFolder.read(it).files());
  }

  private static Stream<GuestImage> load(GuestFiles files) {
    try {
      return Stream.of(Guests.load(files, LINUX));
    } catch (VmftException e) {
      return Stream.empty(); // it is missing, or too large
    }
  }

  /**
   * Boots a Linux, so that Java compiles the engine. Half of a first boot's CPU time goes to Java's
   * compilers, and to code that waits for them.
   */
  private static void boot(GuestImage linux) {
    try (Machine machine = Engine.JIT.machine(LINUX, linux, null)) {
      Rehearsal.run(machine);
    }
  }
}
