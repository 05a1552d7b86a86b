package vmft.host.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.adapters.RemoteCluster;
import vmft.host.decisions.Change;
import vmft.host.decisions.Up;
import vmft.host.decisions.UpRequest;
import vmft.host.files.Blueprints;
import vmft.host.files.Delivery;
import vmft.host.files.MachineFolder;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.MachineCommand;
import vmft.host.loops.Notes;
import vmft.host.loops.Observation;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.Setting;
import vmft.host.records.VolumeSetting;
import vmft.mail.GuestCommand;
import vmft.mail.ServicesReport;
import vmft.mail.ServicesReport.Service;
import vmft.run.GuestFile;

/**
 * What {@code up}, {@code start} and {@code stop} do in addition for a machine with services. To
 * the hosts, each step is a guest that powers off, or an {@code up --new}. So a command that is
 * killed can be repeated. Otherwise the hosts undo it.
 *
 * @param progress receives lines for the operator
 */
public record ServiceOperator(Registry registry, String name, Consumer<String> progress) {
  private static final long POLL_MILLIS = 250;

  /** A guest that boots on a busy host reports its services within this time. */
  private static final Duration BOOT = Duration.ofSeconds(60);

  /** For the services to start or to end. The first start of a database can take minutes. */
  private static final Duration SERVICES = Duration.ofMinutes(10);

  /** A service that fails at once does so within this time. */
  private static final Duration SETTLED = Duration.ofSeconds(2);

  /** The same for one that loads an interpreter first. */
  private static final Duration UPDATE_SETTLED = Duration.ofSeconds(10);

  /**
   * Ends the run of a machine with services if a request would change it.
   *
   * @return the request that boots it; for other machines, the same one
   * @throws VmftException if that boot would be refused; the machine then runs on
   */
  public UpRequest makeWayFor(UpRequest request, Operator.Sources sources)
      throws InterruptedException {
    Observation seen;
    try {
      seen = observeFor(request);
    } catch (IOException e) {
      return request; // the operator waits for a majority
    }
    MachineRecord machine = seen.machine();
    Optional<Blueprint> old =
        machine.described().map(Description::blueprint).filter(Blueprint::hasServices);
    if (old.isEmpty()
        || (request.given().containsKey(Setting.GUEST)
            && !request.guest().orElseThrow().hasServices())) {
      return request;
    }
    String services =
        (request.given().containsKey(Setting.GUEST) ? request.guest().orElseThrow() : old.get())
            .get(Setting.SERVICES)
            .orElseThrow();
    if (services.startsWith(ServicesReport.ONLY + "=")
        && request.given().containsKey(Setting.VOLUME)) {
      old.get()
          .volume()
          .ifPresent(
              it ->
                  it.requireSameFolder(
                      VolumeSetting.parse(request.given().get(Setting.VOLUME)), name));
    }
    if (machine.isOff()) {
      return request.booting(Set.of());
    }
    if (seen.holder().isEmpty() || request.differences(old.get()).isEmpty()) {
      return request;
    }
    try {
      return replace(seen, old.get(), request, sources);
    } catch (IOException e) {
      throw new VmftException(
          Failure.UNREACHABLE, "%s was not replaced: %s".formatted(name, e.getMessage()), e);
    }
  }

  /**
   * Waits for a live replica that is only slow, or is taking over. Otherwise a request that would
   * replace its services would be refused with the advice {@code --new}.
   */
  private Observation observeFor(UpRequest request) throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    long deadline = System.nanoTime() + BOOT.toNanos();
    while (true) {
      Observation seen = RemoteCluster.observe(registry, name, true, ClusterClient.PATIENCE);
      MachineRecord machine = seen.machine();
      boolean replaces =
          machine
              .described()
              .map(Description::blueprint)
              .filter(it -> it.hasServices() && !request.differences(it).isEmpty())
              .isPresent();
      if (!replaces
          || request.anew()
          || !machine.hasReplica()
          || seen.holder().isPresent()
          || System.nanoTime() > deadline) {
        return seen;
      }
      notes.onceItLasts("WAITING for %s: its live replica does not answer".formatted(name));
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  private UpRequest replace(
      Observation seen, Blueprint old, UpRequest request, Operator.Sources sources)
      throws IOException, InterruptedException {
    MachineRecord machine = seen.machine();
    MachineFolder folder = MachineFolder.of(registry.hosts(), name);
    if (!request.detach()
        && !machine.described().orElseThrow().detached()
        && !machine.holder().host().equals(folder.host())) {
      throw VmftException.badInput(
          "%s runs on %s, and this command would change it; type it there, or add --detach",
          name, machine.holder().host());
    }
    MachineRecord off =
        machine.claimed(machine.term() + 1, new Holder.Off(machine.holder().copies()));
    UpRequest booting = request.booting(Set.of(machine.holder().host()));
    Change change =
        new Up(
                seen.fleet(),
                off,
                seen.watched(),
                false,
                Optional.empty(),
                folder.inventory(old, Optional.empty()),
                false,
                booting)
            .change();
    if (!(change instanceof Change.Boot boot)) {
      throw VmftException.badInput(
          change instanceof Change.Refuse refusal
              ? refusal.why()
              : name + " cannot be replaced now; repeat the command");
    }
    Blueprint next = boot.next().blueprint();
    var unused =
        new Seeding(folder, registry.tls(), next, sources)
            .prepare(Change.Seed.NONE, Inventory.empty(folder.host()));
    String what =
        request.differences(old).stream()
            .map(it -> it == Setting.GUEST ? "its program" : it.option())
            .collect(Collectors.joining(", "));
    progress.accept(
        "%s boots again to change %s. Its connections will close; its volume stays."
            .formatted(name, what));
    Set<String> stocked =
        request.hasOtherGuestThan(old) ? deliver(machine, next, sources) : Set.of();
    // The hosts of one computer end with their machine.
    boolean hostsUndo = seen.description().detached() && registry.hosts().localFolder().isEmpty();
    if (hostsUndo) {
      new Operator(registry, name, progress).change(it -> Change.beginReplacement(it.machine()));
    }
    progress.accept(
        "Stopping its services. If this command is interrupted now, %s %s."
            .formatted(
                name,
                hostsUndo ? "boots as it was after a minute" : "stays off until you repeat it"));
    if (!powerOff()) {
      throw new IOException(
          "its guest does not answer. To boot it anyway: ./vmft stop %s, then repeat this command with --new --discard-memory"
              .formatted(name));
    }
    return request.booting(stocked);
  }

  /** The backup gets the guest too, because it may take over before the machine is off. */
  private Set<String> deliver(MachineRecord machine, Blueprint next, Operator.Sources sources)
      throws IOException, InterruptedException {
    List<GuestFile> files = new ArrayList<>();
    for (GuestFile file : Blueprints.guestFiles(next)) {
      sources.guest().parts().stream()
          .filter(file::equalsContentOf)
          .findFirst()
          .ifPresent(
              path ->
                  files.add(new GuestFile(path, file.sha256(), file.minBytes(), file.maxBytes())));
    }
    Map<String, HostAndPort> replicas = new LinkedHashMap<>();
    replicas.put(machine.holder().host(), machine.holder().address().orElseThrow());
    machine
        .backup()
        .ifPresent(backup -> backup.address().ifPresent(at -> replicas.put(backup.host(), at)));
    Set<String> stocked = new TreeSet<>();
    for (Map.Entry<String, HostAndPort> replica : replicas.entrySet()) {
      if (!replica.getKey().equals(registry.hosts().self())) {
        progress.accept("Copying the new guest to " + replica.getKey());
        try {
          Delivery.send(
              files,
              replica.getValue(),
              registry.hosts().machine(name),
              ThisHost.address(registry.hosts()),
              registry.tls());
          stocked.add(replica.getKey());
        } catch (IOException e) {
          if (replica.getKey().equals(machine.holder().host())) {
            throw e;
          }
          progress.accept("%s will fetch it later: %s".formatted(replica.getKey(), e.getMessage()));
        }
      }
    }
    return stocked;
  }

  /**
   * Lets the services of a running machine end, and waits until it is off.
   *
   * @return false if it has services and still runs
   */
  public boolean powerOff() throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    ListedRoute route = new ListedRoute(registry, name);
    long deadline = System.nanoTime() + BOOT.toNanos();
    boolean obeys = false;
    while (true) {
      MachineRecord machine = registry.read(name).machine(name);
      if (!machine.hasReplica()
          || machine.described().filter(it -> it.blueprint().hasServices()).isEmpty()) {
        return true;
      }
      if (System.nanoTime() > deadline || machine.isLost()) {
        return false;
      }
      if (!obeys) {
        try {
          GuestCommand.stopServices(route);
          obeys = true;
          deadline = System.nanoTime() + SERVICES.toNanos();
        } catch (IOException | VmftException e) {
          // it is booting, being taken over, or off already
        }
      }
      notes.onceItLasts(
          "WAITING for %s: %s"
              .formatted(name, obeys ? "its services are ending" : "its guest does not answer"));
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /**
   * Waits until the services of the machine have started, if it has any.
   *
   * @param isUpdate whether they replace others. They are then watched for longer.
   * @throws VmftException if one of them fails
   */
  public void awaitServices(boolean isUpdate) throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    long began = System.nanoTime();
    long pendingAt = began;
    while (System.nanoTime() - pendingAt < (isUpdate ? UPDATE_SETTLED : SETTLED).toNanos()) {
      Observation seen = RemoteCluster.observe(registry, name, false, ClusterClient.PATIENCE);
      if (seen.machine().described().filter(it -> it.blueprint().hasServices()).isEmpty()) {
        return;
      }
      Optional<ServicesReport> report =
          seen.holder().map(ReplicaReport::services).filter(it -> !it.isStale());
      Optional<String> problem = report.flatMap(ServiceOperator::problemOf);
      if (problem.isPresent()) {
        throw failure(problem.get(), seen, isUpdate);
      }
      Optional<String> pending =
          report.isEmpty()
              ? Optional.of("its guest is booting")
              : report.get().services().stream()
                  .filter(Service::isPending)
                  .findFirst()
                  .map(Service::sentence);
      if (pending.isPresent()) {
        pendingAt = System.nanoTime();
        if (pendingAt - began > (report.isEmpty() ? BOOT : SERVICES).toNanos()
            || !seen.machine().hasReplica()) {
          throw failure(
              report.isEmpty() ? "its guest reports no services" : pending.get(), seen, isUpdate);
        }
        notes.onceItLasts("WAITING for %s: %s".formatted(name, pending.get()));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  private static Optional<String> problemOf(ServicesReport report) {
    return report.services().stream()
        .filter(Service::hasProblem)
        .findFirst()
        .map(
            it ->
                it.sentence() + (report.isVolumeFull() ? ", and " + report.volumeSentence() : ""));
  }

  private VmftException failure(String why, Observation seen, boolean isUpdate) throws IOException {
    ServiceVersions versions = versions(seen.blueprint());
    String back = "";
    if (isUpdate && versions.previous().isPresent()) {
      try {
        versions.forgetPresent();
      } catch (IOException e) {
        progress.accept(
            "WARNING: a second ./vmft rollback would return to this version: " + e.getMessage());
      }
      back = ". To return to the previous version: ./vmft rollback " + name;
    }
    return new VmftException(
        Failure.FAILED,
        "%s has started, but %s. To see why: ./vmft logs %1$s%s".formatted(name, why, back));
  }

  private ServiceVersions versions(Blueprint present) {
    return new ServiceVersions(MachineFolder.of(registry.hosts(), name), present);
  }

  /**
   * Makes the machine's description fit a request, and keeps a guest with services for {@link
   * #rollBack}.
   *
   * @return whether that guest replaces another one that this host has kept
   */
  public boolean up(UpRequest request, Operator.Sources sources) throws InterruptedException {
    new Operator(registry, name, progress).up(request, sources, !request.detach());
    if (request.guest().filter(Blueprint::hasServices).isEmpty()) {
      return false;
    }
    try {
      Optional<Blueprint> present =
          registry
              .read(name)
              .machine(name)
              .described()
              .map(Description::blueprint)
              .filter(it -> !request.hasOtherGuestThan(it));
      return present.isPresent() && versions(present.get()).addPresent(sources.guest());
    } catch (IOException e) {
      progress.accept("WARNING: ./vmft rollback will not know this version: " + e.getMessage());
      return false;
    }
  }

  /** Boots the previous version of the services, with the present volume. */
  public void rollBack() throws IOException, InterruptedException {
    Fleet fleet = registry.read();
    MachineRecord machine = fleet.machine(name);
    ServiceVersions versions =
        versions(
            machine
                .described()
                .orElseThrow(() -> MachineCommand.noSuchMachine(name, fleet.names()))
                .blueprint());
    Blueprint previous =
        versions
            .previous()
            .orElseThrow(
                () ->
                    VmftException.badInput(
                        "this host has no other version of the services of %s; type this where ./vmft up %1$s has started one, or repeat that command",
                        name));
    Operator.Sources sources =
        new Operator.Sources(versions.guestOf(previous), null, Optional.empty());
    UpRequest request = makeWayFor(versions.requestFor(previous), sources);
    if (!request.anew()) {
      throw VmftException.badInput(
          "%s is saved or does not answer, so its services cannot end; first: ./vmft start %1$s",
          name);
    }
    var unused = up(request, sources);
  }
}
