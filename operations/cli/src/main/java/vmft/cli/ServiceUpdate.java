package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.commands.RunningServices;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Blueprint;
import vmft.host.records.MachineRecord;
import vmft.host.records.Setting;
import vmft.mail.GuestCommand;
import vmft.net.Publication;
import vmft.service.Application;
import vmft.service.Names;
import vmft.service.Service;
import vmft.service.guest.Draft;
import vmft.service.guest.GuestBuilder;
import vmft.service.guest.Recipe;
import vmft.service.guest.Version;

/**
 * The first half of {@code vmft up}. It updates the services of a running machine, or else builds
 * the guest that the second half boots.
 */
final class ServiceUpdate {
  /** What an update leaves free for the services that run, unless that is a tenth of the volume. */
  private static final long RESERVE_BYTES = 64 << 20;

  /** What is left for the second half. */
  enum Result {
    /** All of it. The machine has a guest, if the options describe one. */
    BUILT,
    /** The running services are as the options say. */
    UNCHANGED,
    /** They are so now, and work. */
    UPDATED,
    /** Nothing, after --dry-run. */
    SHOWN
  }

  private final UpArguments up;
  private final String name;

  /** The machine's arbiter, or empty if it has no hosts that run. */
  private final Optional<Registry> registry;

  private final boolean local;
  private Optional<RunningServices> running = Optional.empty();

  /** The machine after an update that has begun. */
  private Blueprint next;

  ServiceUpdate(UpArguments up, Optional<Registry> registry, boolean local) {
    this.up = up;
    this.name = up.name();
    this.registry = registry;
    this.local = local;
  }

  Result run(ArchitectureFacts.Inquiry facts) throws InterruptedException {
    if (!up.service().areGiven()) {
      return up.upOptions().isDry() ? showBoot(List.of()) : Result.BUILT;
    }
    Optional<Recipe> recipe = Optional.empty();
    if (up.service().isAmendment()) {
      var unused = facts.ask(); // waits for the hosts
      findRunning();
      recipe = running.flatMap(this::recipe);
    }
    Result result =
        up.service().draft(up.machine().guest(), up.machine().wanted(), facts, recipe, this::use);
    if (result == Result.UPDATED) {
      withGuest(() -> running.orElseThrow().finish(next));
    }
    return result;
  }

  private void findRunning() throws InterruptedException {
    if (running.isEmpty() && registry.isPresent() && !up.upOptions().discards()) {
      boolean waits = !up.command().isGiven(UpOptions.NEW);
      withGuest(() -> running = RunningServices.of(registry.get(), name, waits, up.notes()));
    }
  }

  /** The guest keeps it, so this host fetches only an image that the description names, too. */
  private Optional<Recipe> recipe(RunningServices services) {
    String described = services.blueprint().get(Setting.SERVICES).orElseThrow();
    Optional<Recipe> recipe = services.state().recipe().flatMap(Recipe::parse);
    if (up.service().refreshes()
        && recipe
            .filter(it -> !described.startsWith(Application.ONLY + "=" + it.source() + "@"))
            .isPresent()) {
      throw VmftException.badInput(
          "the last update of %s is incomplete; repeat all options of the service", name);
    }
    return recipe;
  }

  private Result use(GuestBuilder builder, Draft draft) throws IOException, InterruptedException {
    findRunning();
    List<String> reasons = running.isPresent() ? reasonsToBoot(draft, running.get()) : List.of();
    running.ifPresent(it -> nameDroppedOptions(draft, it));
    if (running.isPresent() && reasons.isEmpty()) {
      return update(builder, draft, running.get());
    } else if (up.upOptions().isDry()) {
      draft.requireImage();
      return showBoot(running.isPresent() ? reasons : List.of("its services"));
    }
    up.machine().useGuest(builder.build(draft, GuestBuilder.Defaults.USUAL));
    return Result.BUILT;
  }

  private void nameDroppedOptions(Draft draft, RunningServices services) {
    if (!draft.application().routed() && !up.service().isAmendment()) {
      services
          .state()
          .recipe()
          .flatMap(Recipe::parse)
          .map(it -> String.join(", ", it.missingIn(draft.application().service(Application.ONLY))))
          .filter(it -> !it.isEmpty())
          .ifPresent(it ->
              up.notes()
                  .accept(
                      "WARNING: these options describe the whole service, so %s loses %s."
                          .formatted(name, Names.printable(it))));
    }
  }

  /** Returns the reasons for which the update needs a boot. It also sets {@link #next}. */
  private List<String> reasonsToBoot(Draft draft, RunningServices services) throws IOException {
    Blueprint present = services.blueprint();
    ServiceGuest guest = ServiceGuest.of(draft.application());
    up.machine().useNoGuest(guest);
    if (up.upOptions().takesPortsOf(guest, up.network())) {
      up.upOptions().keepAddressOf(present);
    }
    UpRequest request = up.order(local).request();
    List<Setting> differences = new ArrayList<>(request.differences(present));
    next = present;
    if (present.usesGateways() && differences.remove(Setting.PUBLISH)) {
      up.upOptions().refusePortsOf(services.registry().hosts());
      next = present.with(Setting.PUBLISH, request.given().get(Setting.PUBLISH));
    }
    if (!draft.application().routed()
        && draft.application().needsRoutes()
        && next.ports().stream().anyMatch(it -> it.protocol() == Publication.Protocol.UDP)) {
      throw VmftException.badInput(
          "--update-order: the clients of a UDP port would stay with the old container; use stop-first");
    }
    List<String> reasons =
        new ArrayList<>(
            draft.reasonsToBoot(services.state().bootFacts(), up.service().refreshes()));
    differences.forEach(it -> reasons.add(it.option()));
    if (up.machine().wanted().filter(it -> it != present.architecture()).isPresent()) {
      reasons.add("--arch");
    }
    return reasons;
  }

  private Result update(GuestBuilder builder, Draft draft, RunningServices services)
      throws IOException, InterruptedException {
    Version version = draft.version(services.state().numbers());
    boolean isSame = services.state().digest().equals(Optional.of(version.digest()));
    String changes = isSame ? "its services stay as they are" : changes(draft, version, services);
    if (draft.hasOtherKernelThan(services.state().bootFacts())) {
      up.notes()
          .accept(
              "%s keeps its kernel and runtime. To boot it with new ones, add --refresh."
                  .formatted(name));
    }
    Map<String, Path> missing = new LinkedHashMap<>();
    long bytes = 0;
    for (String key : version.parts()) {
      if (!services.state().parts().contains(key)) {
        missing.put(key, builder.pack(draft, key));
        bytes += Files.size(missing.get(key));
      }
    }
    requireRoom(services, bytes);
    if (up.upOptions().isDry()) {
      requireSafeOrder(draft, version, services);
      up.command().println("%s would not boot: %s.".formatted(name, changes));
      return Result.SHOWN;
    } else if (isSame) {
      up.notes().accept("%s needs no update: %s.".formatted(name, changes));
      sendRuntime(builder, draft, services, 0);
      services.describe(next.with(Setting.SERVICES, draft.imageNames()));
      return Result.UNCHANGED;
    }
    sendRuntime(builder, draft, services, bytes);
    requireSafeOrder(draft, version, services);
    up.notes()
        .accept("Updating %s with %,d kB of new files: %s.".formatted(name, bytes / 1000, changes));
    byte[] tar = version.tar();
    withGuest(() -> {
      services.guest().guardFiles(services.state(), false).forEach(up.notes());
      services.guest().expect(version.parts());
      for (Map.Entry<String, Path> part : missing.entrySet()) {
        services.guest().sendPart(part.getKey(), part.getValue());
      }
      services.begin(Optional.of(tar), next);
    });
    return Result.UPDATED;
  }

  /** The runtime of release 1.3 copies a container's files while that container writes them. */
  private void requireSafeOrder(Draft draft, Version version, RunningServices services) {
    Map<String, String> containers = services.state().containers();
    for (Service service : draft.application().services()) {
      String next = version.digestOf(service.name());
      if (!services.state().keepsChanges()
          && service.lifecycle().startsFirst()
          && !containers.getOrDefault(service.name(), next).equals(next)) {
        throw new VmftException(
            Failure.FAILED,
            Program.named(
                    "%s keeps its services: its runtime is of release 1.3, and can lose files with the order start-first. Use stop-first, or boot a new runtime: ./vmft up with all options and --refresh, then ./vmft stop %1$s --power-off && ./vmft start %1$s")
                .formatted(name));
      }
    }
  }

  /**
   * @param otherBytes that the update needs on the volume; they come first
   */
  private void sendRuntime(
      GuestBuilder builder, Draft draft, RunningServices services, long otherBytes)
      throws IOException, InterruptedException {
    Optional<Draft.NextRuntime> runtime = draft.runtimeFor(services.state().bootFacts());
    if (runtime.isEmpty()) {
      return;
    }
    String key = runtime.get().key();
    Path part = builder.packRuntime(draft);
    long bytes = otherBytes + Files.size(part) + Files.size(runtime.get().initramfs());
    if (withReserve(services, bytes) > services.state().freeBytes()) {
      up.notes().accept("WARNING: the volume of %s has no room for a new runtime.".formatted(name));
      return;
    }
    withGuest(() -> {
      services.guest().expect(List.of(key));
      services.guest().sendPart(key, part);
      services.guest().sendRuntime(key, runtime.get().digest(), runtime.get().initramfs());
    });
  }

  private static long withReserve(RunningServices services, long bytes) {
    return bytes + (bytes == 0 ? 0 : Math.min(RESERVE_BYTES, services.state().volumeBytes() / 10));
  }

  private static String changes(Draft draft, Version version, RunningServices services) {
    Map<String, String> containers = new LinkedHashMap<>(services.state().containers());
    List<String> changes = new ArrayList<>();
    for (Service service : draft.application().services()) {
      String old = containers.remove(service.name());
      String title = draft.application().routed() ? service.name() : "its service";
      if (old == null) {
        changes.add(title + " is added");
      } else if (!old.equals(version.digestOf(service.name()))) {
        changes.add(
            title
                + (service.lifecycle().startsFirst()
                    ? " gets a new container beside the old one"
                    : " restarts"));
      }
    }
    containers.keySet().forEach(it -> changes.add(it + " is removed"));
    return changes.isEmpty() ? "no service restarts" : String.join(", ", changes);
  }

  private void requireRoom(RunningServices services, long bytes) {
    long needed = withReserve(services, bytes);
    if (needed > services.state().freeBytes()) {
      throw new VmftException(
          Failure.FAILED,
          Program.named(
                  "%s is unchanged: the update needs %,d MiB on its volume, which has %,d free. Make room with ./vmft exec, or add a larger --volume, which boots it")
              .formatted(name, (needed >> 20) + 1, services.state().freeBytes() >> 20));
    }
  }

  /**
   * @param known reasons; the options may add more
   */
  private Result showBoot(List<String> known) throws InterruptedException {
    withGuest(() -> {
      Optional<MachineRecord> machine =
          registry.isEmpty() ? Optional.empty() : Optional.of(registry.get().readMachine(name));
      if (machine.filter(MachineRecord::hasReplica).flatMap(MachineRecord::blueprint).isEmpty()) {
        up.command().println(name + " does not run, so it would start.");
        return;
      }
      String reasons =
          known.isEmpty()
              ? up
                  .order(local)
                  .request()
                  .differences(machine.get().blueprint().orElseThrow())
                  .stream()
                  .map(Setting::option)
                  .collect(Collectors.joining(", "))
              : String.join(", ", known);
      up.command()
          .println(
              reasons.isEmpty()
                  ? name
                      + (hasLiveSettings(machine.get())
                          ? " would stay as it is."
                          : " would change without a boot.")
                  : "%s would have to boot again to change %s. Its connections would close."
                      .formatted(name, reasons));
    });
    return Result.SHOWN;
  }

  /** Whether the machine has those of the options that never need a boot. */
  private boolean hasLiveSettings(MachineRecord machine) {
    UpRequest request = up.order(local).request();
    return request.hostPorts().orElse(machine.hostPorts()).equals(machine.hostPorts())
        && (request.backups() == 0 || request.backups() == machine.wantedBackups());
  }

  @FunctionalInterface
  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  private void withGuest(Step step) throws InterruptedException {
    try {
      step.run();
    } catch (IOException e) {
      throw new VmftException(
          e instanceof GuestCommand.Refused ? Failure.FAILED : Failure.UNREACHABLE,
          "cannot update %s: %s".formatted(name, Names.printable(e.getMessage())),
          e);
    }
  }
}
