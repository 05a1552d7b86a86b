package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.commands.RunningServices;
import vmft.host.commands.RunningServices.Looks;
import vmft.host.commands.ServiceOperator;
import vmft.host.commands.UpdateWatch;
import vmft.host.decisions.UpRequest;
import vmft.host.decisions.UpdatePlan;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Setting;
import vmft.mail.GuestCommand;
import vmft.mail.GuestReleases;
import vmft.net.Publication;
import vmft.service.Application;
import vmft.service.ArchitectureChoice;
import vmft.service.Names;
import vmft.service.guest.DebianParts;
import vmft.service.guest.Draft;
import vmft.service.guest.GuestBuilder;
import vmft.service.guest.Release;
import vmft.service.guest.Version;

/**
 * The first half of {@code vmft up}. It gives a machine with services its next release as the
 * {@link UpdatePlan} says, or else builds the guest that the second half boots.
 */
final class ServiceUpdate {
  /** What is left for the second half. */
  sealed interface Result {
    /** All of it. The machine has a guest, if the options describe one. */
    record Built() implements Result {}

    /** The services have the release of the options. */
    record Unchanged() implements Result {}

    /** They have it now, and work. */
    record Updated() implements Result {}

    /** Nothing: the guest is moving to the release, and the command shows its console. */
    record Begun() implements Result {}

    /** All of it, and the first half too: the machine's hosts will run in this command. */
    record Postponed() implements Result {}

    /** The release waits on the volume for a boot with this wish. */
    record Staged(BootWish wish, long number, Looks looks, Looks before) implements Result {}

    /** Nothing, after --dry-run. */
    record Shown() implements Result {}
  }

  /**
   * The end of the first half.
   *
   * @param up with the guest, or with what is known of the machine instead
   */
  record Done(UpArguments up, Result result) {}

  /** Where the machine's hosts run. */
  enum Place {
    LIST,
    /** The hosts are another process of this computer. */
    LOCAL,
    /** The hosts are threads of this command. */
    FOREGROUND
  }

  private UpArguments up;
  private final ReleaseOptions options;
  private final String name;

  /** The machine's arbiter, or empty if it has no hosts that run. */
  private final Optional<Registry> registry;

  private final Place place;
  private final boolean local;
  private Optional<RunningServices> running = Optional.empty();
  private boolean hasLooked;

  /** Whether this command has booted the machine, and has not given it a release yet. */
  private boolean holdsMachine;

  private boolean hasStoppedAgain;

  /** What an update changes in the description. */
  private Looks looks;

  ServiceUpdate(UpArguments up, Optional<Registry> registry, Place place) {
    this.up = up;
    this.options = up.upOptions().release();
    this.name = up.name();
    this.registry = registry;
    this.place = place;
    this.local = place != Place.LIST;
  }

  Done run(ArchitectureFacts.Inquiry facts) throws InterruptedException {
    Result result = update(facts);
    return new Done(up, result);
  }

  private Result update(ArchitectureFacts.Inquiry facts) throws InterruptedException {
    if (!up.service().areGiven()) {
      return up.upOptions().isDry() ? showBoot(List.of()) : new Result.Built();
    }
    try {
      Optional<ServiceOptions.Amended> amended = Optional.empty();
      if (!up.service().hasFiles() && !options.replaces()) {
        up.service().checkAmendment();
        var _ = facts.ask(); // waits for the hosts
        findRunning();
        if (running.isEmpty() && up.upOptions().isDry() && !up.service().areWhole()) {
          return showBoot(List.of("its services"));
        }
        amended = amended();
      }
      boolean isAmendment = amended.isPresent();
      Result result =
          up.service()
              .draft(
                  up.machine().guest(),
                  up.machine().wanted(),
                  facts,
                  amended,
                  (builder, draft) -> use(builder, draft, isAmendment));
      if (result instanceof Result.Updated) {
        withGuest(() ->
            new UpdateWatch(registry.orElseThrow(), name, up.notes())
                .finish(running.orElseThrow().nextNumber(), looks));
      }
      return result;
    } catch (VmftException | DebianParts.Explained e) {
      if (holdsMachine) {
        withGuest(() -> hasStoppedAgain = operator().stopAgain());
      }
      throw e;
    }
  }

  /** Whether it has failed, and has stopped the machine that it had booted. */
  boolean hasStoppedAgain() {
    return hasStoppedAgain;
  }

  private ServiceOperator operator() {
    return new ServiceOperator(registry.orElseThrow(), name, up.notes());
  }

  private void findRunning() throws InterruptedException {
    if (hasLooked || registry.isEmpty() || up.upOptions().discardsVolume()) {
      return;
    }
    hasLooked = true;
    withGuest(() -> {
      boolean anew = up.command().isGiven(UpOptions.NEW);
      // The record comes first, so that a start between both looks leads to a further one.
      MachineRecord machine = registry.get().readMachine(name);
      running = RunningServices.of(registry.get(), name, !anew, up.notes());
      if (running.isEmpty() && !machine.staysOff()) {
        machine = registry.get().readMachine(name); // it may have stopped meanwhile
      }
      if (running.isEmpty() && mayWake(machine, anew)) {
        UpRequest settings =
            with(ServiceGuest.withoutPorts(isRouted(machine))).order(local).request();
        Blueprint present = machine.blueprint().orElseThrow();
        PortCheck.requireFree(
            registry.get(),
            present,
            new Looks(Optional.ofNullable(settings.given().get(Setting.PUBLISH)), Optional.empty())
                .of(present));
        if (!local) {
          up.checkAtHosts(registry.get(), settings);
        }
        holdsMachine = operator().wake(settings, anew);
        running = RunningServices.of(registry.get(), name, true, up.notes());
      }
    });
  }

  private UpArguments with(ServiceGuest unbuilt) {
    return up.with(up.machine().withUnbuilt(unbuilt));
  }

  private static boolean isRouted(MachineRecord machine) {
    return !machine.has(it -> it.serviceNames().equals(List.of(Application.ONLY)));
  }

  /** A guest that may not boot at all gives way to a new one with --new and --replace. */
  private boolean mayWake(MachineRecord machine, boolean anew) {
    boolean keepsGuest =
        !up.command().isGiven(ArchitectureChoice.CHANGE_OPTION)
            && !(anew && options.replaces())
            && (isRouted(machine)
                ? !options.replaces() || up.service().hasFiles()
                : !up.service().hasFiles());
    return machine.described().filter(it -> it.blueprint().hasServices()).isPresent()
        && (machine.staysOff() || machine.state() == MachineState.SAVED || anew)
        && (up.upOptions().detaches() || place == Place.FOREGROUND)
        && !up.upOptions().isDry()
        && keepsGuest;
  }

  private Optional<ServiceOptions.Amended> amended() {
    Optional<Release> release = running.flatMap(it -> it.state().recipe()).flatMap(Release::parse);
    if (release.isEmpty() && running.isPresent()) {
      throw VmftException.badInput(
          "%s does not know what its release was made of; repeat up with --file, or with all options and --replace",
          name);
    } else if (release.isEmpty()) {
      if (options.service().isPresent()) {
        throw VmftException.badInput(
            "--service needs a machine with a Compose file; if that is stopped, add --detach");
      }
      return Optional.empty();
    }
    Application application = release.get().application();
    List<String> names = application.names();
    String service = options.service().orElse(names.size() == 1 ? names.getFirst() : "");
    if (!names.contains(service)) {
      throw VmftException.badInput(
          "choose a service of %s with --service: %s. To replace them all, use --file or --replace",
          name, String.join(", ", names));
    }
    String described = running.get().blueprint().get(Setting.SERVICES).orElseThrow();
    return Optional.of(new ServiceOptions.Amended(release.get(), service, described));
  }

  private Result use(GuestBuilder builder, Draft draft, boolean isAmendment)
      throws IOException, InterruptedException {
    findRunning();
    if (running.isEmpty()) {
      return up.upOptions().isDry() ? showBoot(List.of()) : build(builder, draft, isAmendment);
    }
    RunningServices services = running.get();
    GuestReleases.State state = services.state();
    Version version = draft.version(state.numbers());
    // The ports of an amended release come from the guest, so they must open nothing on the hosts.
    UpRequest request =
        request(
            isAmendment
                ? ServiceGuest.withoutPorts(draft.application().routed())
                : ServiceGuest.of(draft.application()),
            services.blueprint());
    List<String> bootReasons = reasonsToBoot(draft, request, services);
    List<String> guestReasons =
        new ArrayList<>(draft.reasonsForNewGuest(state.bootFacts(), up.service().refreshes()));
    if (up.machine().wanted().filter(it -> it != services.blueprint().architecture()).isPresent()) {
      guestReasons.add("--arch");
    }
    Map<String, Path> missing = new LinkedHashMap<>();
    long bytes = 0;
    for (String key : guestReasons.isEmpty() ? version.parts() : List.<String>of()) {
      if (!state.parts().contains(key)) {
        missing.put(key, builder.pack(draft, key));
        bytes += Files.size(missing.get(key));
      }
    }
    UpdatePlan.Wish wish =
        new UpdatePlan.Wish(
            version.digest(),
            Set.copyOf(version.parts()),
            bytes,
            bootReasons,
            guestReasons,
            request.differences(services.blueprint()).contains(Setting.VOLUME));
    ReleaseDelivery delivery =
        new ReleaseDelivery(builder, draft, version, missing, bytes, services);
    UpdatePlan plan = UpdatePlan.of(name, wish, state);
    return up.upOptions().isDry()
        ? show(plan, delivery, bootReasons)
        : carryOut(plan, delivery, isAmendment);
  }

  private Result build(GuestBuilder builder, Draft draft, boolean isAmendment)
      throws IOException, InterruptedException {
    Path guest = builder.build(draft, GuestBuilder.Defaults.USUAL, !isAmendment);
    up = up.with(up.machine().withGuest(guest));
    return new Result.Built();
  }

  private UpRequest request(ServiceGuest guest, Blueprint present) {
    up = with(guest).keepingAddressOf(present);
    return up.order(local).request();
  }

  /** Returns the reasons for which the same guest has to boot. It also sets {@link #looks}. */
  private List<String> reasonsToBoot(Draft draft, UpRequest request, RunningServices services) {
    Blueprint present = services.blueprint();
    List<Setting> differences = new ArrayList<>(request.differences(present));
    Optional<String> ports = Optional.empty();
    if (present.usesGateways() && differences.remove(Setting.PUBLISH)) {
      PortCheck.refusePortsOf(services.registry().hosts(), request);
      ports = Optional.of(request.given().get(Setting.PUBLISH));
    }
    looks = new Looks(ports, Optional.of(draft.imageNames()));
    PortCheck.requireFree(services.registry(), present, looks.of(present));
    if (!draft.application().routed()
        && draft.application().needsRoutes()
        && looks.of(present).ports().stream()
            .anyMatch(it -> it.protocol() == Publication.Protocol.UDP)) {
      throw VmftException.badInput(
          "--update-order: the clients of a UDP port would stay with the old container; use stop-first");
    }
    List<String> reasons = new ArrayList<>(differences.stream().map(Setting::option).toList());
    if (draft.hasOtherSysctlsThan(services.state().bootFacts())) {
      reasons.add("--sysctl");
    }
    return reasons;
  }

  private Result show(UpdatePlan plan, ReleaseDelivery delivery, List<String> bootReasons)
      throws InterruptedException {
    switch (plan) {
      case UpdatePlan.Refuse refusal -> throw new VmftException(Failure.FAILED, refusal.why());
      case UpdatePlan.Nothing _ when bootReasons.isEmpty() ->
          up.command().println(name + " would not boot: its services stay as they are.");
      case UpdatePlan.Nothing _ -> {
        return showBoot(bootReasons);
      }
      case UpdatePlan.Update _ -> {
        delivery.requireSafeOrder();
        up.command().println("%s would not boot: %s.".formatted(name, delivery.containers()));
        delivery.changes().forEach(it -> up.command().println("  " + it));
      }
      case UpdatePlan.Boot boot -> {
        delivery.requireImages(boot);
        return showBoot(boot.reasons());
      }
    }
    return new Result.Shown();
  }

  private Result carryOut(UpdatePlan plan, ReleaseDelivery delivery, boolean isAmendment)
      throws IOException, InterruptedException {
    RunningServices services = delivery.services();
    GuestReleases.Next next = delivery.release(options.discards());
    switch (plan) {
      case UpdatePlan.Refuse refusal -> throw new VmftException(Failure.FAILED, refusal.why());
      case UpdatePlan.Nothing _ -> {
        up.notes().accept(name + " needs no update: its services stay as they are.");
        withGuest(() -> delivery.sendRuntime(0));
        services.describe(looks);
        return new Result.Unchanged();
      }
      case UpdatePlan.Update update -> {
        withGuest(() -> {
          delivery.sendRuntime(delivery.bytes());
          delivery.requireSafeOrder();
          up.notes()
              .accept(
                  "Updating %s with %,d kB of new files: %s."
                      .formatted(name, delivery.bytes() / 1000, delivery.containers()));
          delivery.sendParts(update.dropped());
          services.begin(next, looks);
        });
        boolean watches = holdsMachine && place == Place.FOREGROUND;
        holdsMachine = false;
        return watches ? new Result.Begun() : new Result.Updated();
      }
      case UpdatePlan.Boot boot -> {
        if (boot.withNewGuest()) {
          Result built = build(delivery.builder(), delivery.draft(), isAmendment);
          if (!services.state().hasHistory()) {
            return built;
          }
        }
        BootWish wish = BootWish.staged(MachineFolder.newId());
        withGuest(() -> {
          if (!boot.withNewGuest()) {
            delivery.sendRuntime(delivery.bytes());
            delivery.sendParts(boot.dropped());
          }
          services.stage(next, looks, wish);
        });
        Blueprint present = services.blueprint();
        Looks before =
            new Looks(
                looks.ports().flatMap(_ -> present.get(Setting.PUBLISH)),
                present.get(Setting.SERVICES));
        return new Result.Staged(wish, services.nextNumber(), looks, before);
      }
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
    return new Result.Shown();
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
