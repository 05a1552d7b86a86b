package vmft.host.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ReplicaRequest;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.adapters.RemoteCluster;
import vmft.host.decisions.Change;
import vmft.host.decisions.UpRequest;
import vmft.host.files.Blueprints;
import vmft.host.files.Delivery;
import vmft.host.files.MachineFolder;
import vmft.host.loops.MachineCommand;
import vmft.host.loops.Promise;
import vmft.host.loops.ServiceCommand;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.mail.GuestCommand;
import vmft.mail.ServicesReport;
import vmft.mail.StartWatch;
import vmft.net.Publication;
import vmft.run.GuestFile;
import vmft.run.Orders;
import vmft.tls.Hosts;

/**
 * Runs a {@link ServiceCommand} on this host, and keeps the versions for {@code vmft rollback}.
 *
 * @param progress receives lines for the operator
 */
public record ServiceOperator(Registry registry, String name, Consumer<String> progress) {
  /** How long a service without a health check gets to open its published ports. */
  private static final Duration PORTS_TIMEOUT = Duration.ofSeconds(60);

  /** Timeout for the replicas to end after their power is cut. */
  private static final Duration CUT_TIMEOUT = Duration.ofSeconds(30);

  /** How long a guest gets to obey its power button, as in Proxmox. */
  public static final Duration SHUTDOWN_TIMEOUT = Duration.ofMinutes(3);

  private static final long POLL_MILLIS = 500;

  /** See {@link ServiceCommand#makeWayFor}. */
  public UpRequest makeWayFor(UpRequest request, Operator.Sources sources)
      throws InterruptedException {
    // The hosts of one computer end with their machine.
    boolean hostsStay = registry.hosts().localFolder().isEmpty();
    try {
      long began = System.nanoTime();
      UpRequest next = run(sources, it -> it.makeWayFor(request, hostsStay));
      if (!next.equals(request)) {
        noteTime("is ready to boot again after", began);
      }
      return next;
    } catch (IOException e) {
      throw new VmftException(
          Failure.UNREACHABLE,
          "%s was not started or replaced: %s".formatted(name, e.getMessage()),
          e);
    }
  }

  /** See {@link ServiceCommand#powerOff}. */
  public boolean powerOff() throws IOException, InterruptedException {
    return !RunningServices.hasDeadGuest(registry, name)
        && run(Operator.Sources.NONE, ServiceCommand::powerOff);
  }

  /** Asks a guest that is a disk to shut down. Returns whether the machine is off in time. */
  public boolean pressPowerButton() throws IOException, InterruptedException {
    return !RunningServices.hasDeadGuest(registry, name)
        && orderUntilOff(ReplicaRequest.Kind.POWER_BUTTON, SHUTDOWN_TIMEOUT).isEmpty();
  }

  /** Cuts the power of a machine whose guest does not end, and waits until it is off. */
  public void cutPower() throws IOException, InterruptedException {
    Optional<String> obstacle = orderUntilOff(ReplicaRequest.Kind.POWER_OFF, CUT_TIMEOUT);
    if (obstacle.isPresent()) {
      throw new IOException("%s is not off: %s".formatted(name, obstacle.get()));
    }
  }

  /**
   * Repeats an order, because a backup may take over before it has the entry, and a guest that
   * boots misses its button. Returns why the machine is not off.
   */
  private Optional<String> orderUntilOff(ReplicaRequest.Kind kind, Duration timeout)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    ReplicaRequest order = new ReplicaRequest(kind, null);
    String obstacle = "its replica has not ended";
    for (MachineRecord machine = registry.readMachine(name);
        machine.hasReplica();
        machine = registry.readMachine(name)) {
      if (System.nanoTime() - end > 0) {
        return Optional.of(obstacle);
      }
      try {
        HostAndPort live =
            machine.holder().address().orElseThrow(() -> new IOException("no replica answers"));
        obstacle =
            Objects.requireNonNullElse(
                Orders.give(
                        live, registry.tls(), registry.hosts().machine(name), order, CUT_TIMEOUT)
                    .obstacle(),
                obstacle);
      } catch (IOException e) {
        obstacle = e.getMessage();
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    return Optional.empty();
  }

  /**
   * See {@link ServiceCommand#awaitServices}. Then it waits for their published ports.
   *
   * @throws VmftException if a service fails
   */
  public void awaitServices(boolean isUpdate) throws IOException, InterruptedException {
    long began = System.nanoTime();
    ServiceCommand.Started started = awaitStart(isUpdate);
    List<String> closed = closedPorts(started);
    if (!closed.isEmpty()) {
      progress.accept(
          "WAITING for %s: no service listens at port %s yet"
              .formatted(name, String.join(", ", closed)));
    }
    for (long end = System.nanoTime() + PORTS_TIMEOUT.toNanos();
        !closed.isEmpty() && System.nanoTime() - end < 0; ) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      started = awaitStart(isUpdate); // a service may fail meanwhile
      closed = closedPorts(started);
    }
    List<String> warnings =
        new ArrayList<>(started.report().map(ServicesReport::warnings).orElse(List.of()));
    if (!closed.isEmpty()) {
      warnings.add(
          Program.named(
                  "no service listens at port %s after %d s. It may still be starting, or listen only on 127.0.0.1; see ./vmft logs %s")
              .formatted(String.join(", ", closed), PORTS_TIMEOUT.toSeconds(), name));
    }
    warnings.forEach(it -> progress.accept("WARNING: %s: %s".formatted(name, it)));
    if (started.problem().isPresent()) {
      throw failure(started.problem().get(), started.machine(), isUpdate);
    }
    if (started.machine().has(Blueprint::hasServices)) {
      noteTime("has started its services after another", began);
    }
  }

  private ServiceCommand.Started awaitStart(boolean isUpdate)
      throws IOException, InterruptedException {
    return run(Operator.Sources.NONE, it -> it.awaitServices(isUpdate, this::awaitSteady));
  }

  /**
   * The guest's published TCP ports that refuse connections. The guest tries them itself, because a
   * gateway accepts a client before the guest does. One of release 1.2 or earlier names none.
   */
  private List<String> closedPorts(ServiceCommand.Started started)
      throws IOException, InterruptedException {
    boolean hasUnchecked =
        started.report().stream()
            .flatMap(it -> it.services().stream())
            .anyMatch(it -> it.state().equals("running"));
    List<String> ports =
        started.machine().blueprint().stream()
            .flatMap(it -> it.ports().stream())
            .filter(it -> it.protocol() != Publication.Protocol.UDP)
            .map(it -> Integer.toString(it.guestPort()))
            .distinct()
            .toList();
    if (started.problem().isPresent() || !hasUnchecked || ports.isEmpty()) {
      return List.of();
    }
    return GuestCommand.output(
            new ListedRoute(registry, name),
            Stream.concat(Stream.of("closed"), ports.stream()).toList())
        .lines()
        .filter(ports::contains)
        .toList();
  }

  /**
   * Waits until the services are steady. It returns false after a failure, and the command's own
   * looks at the machine then decide.
   */
  private boolean awaitSteady(Duration time) {
    try {
      return registry.readMachine(name).has(Blueprint::hasServices)
          && new StartWatch(time.toMillis()).await(new ListedRoute(registry, name));
    } catch (IOException | VmftException e) {
      return false;
    }
  }

  private void noteTime(String step, long began) {
    progress.accept(
        String.format(Locale.ROOT, "%s %s %.1f s.", name, step, (System.nanoTime() - began) / 1e9));
  }

  private <T> T run(Operator.Sources sources, Function<ServiceCommand, Promise<T>> verb)
      throws IOException, InterruptedException {
    Operator operator = new Operator(registry, name, progress);
    LocalGuests guests = new LocalGuests(registry, name, sources);
    return RemoteCluster.run(
        registry,
        progress,
        it -> verb.apply(new ServiceCommand(operator.command(it, sources), guests)));
  }

  private VmftException failure(String why, MachineRecord machine, boolean isUpdate)
      throws IOException {
    ServiceVersions versions = versions(machine.blueprint().orElseThrow());
    String back = "";
    if (isUpdate && versions.previous().isPresent()) {
      try {
        versions.forgetPresent();
      } catch (IOException e) {
        progress.accept(
            Program.named("WARNING: a second ./vmft rollback would return to this version: ")
                + e.getMessage());
      }
      back = Program.named(". To return to the previous version: ./vmft rollback ") + name;
    }
    return new VmftException(
        Failure.FAILED,
        Program.named("%s has started, but %s. To see why: ./vmft logs %1$s%s")
            .formatted(name, why, back));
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
              .blueprint()
              .filter(it -> !request.hasOtherGuestThan(it));
      return present.isPresent() && versions(present.get()).addPresent(sources.guest());
    } catch (IOException e) {
      progress.accept(
          Program.named("WARNING: ./vmft rollback will not know this version: ") + e.getMessage());
      return false;
    }
  }

  /**
   * Undoes the last update. If that was a boot, it boots the previous guest with the present
   * volume.
   *
   * @return whether the machine boots
   */
  public boolean rollBack() throws IOException, InterruptedException {
    MachineRecord before = registry.readMachine(name);
    if (before.isOff() && before.isDetached() && before.has(Blueprint::hasServices)) {
      // Only the guest knows its versions.
      new Operator(registry, name, progress)
          .change(seen -> Change.start(seen.machine(), seen.holder().isPresent()));
      var unused = new Outcome(registry, name, progress).protection();
    }
    Optional<RunningServices> running = RunningServices.of(registry, name, true, progress);
    if (running.isPresent() && running.get().rollBack()) {
      return false;
    }
    bootPrevious();
    return true;
  }

  private void bootPrevious() throws IOException, InterruptedException {
    Fleet fleet = registry.read();
    MachineRecord machine = fleet.machine(name);
    ServiceVersions versions =
        versions(
            machine
                .blueprint()
                .orElseThrow(() -> MachineCommand.noSuchMachine(name, fleet.names())));
    Blueprint previous =
        versions
            .previous()
            .orElseThrow(() ->
                VmftException.badInput(
                    Program.named(
                        "this host has no other version of the services of %s. If it has been updated, type this where ./vmft up %1$s has booted that version, or repeat that command. To undo --change-arch, repeat it with the old --arch"),
                    name));
    Operator.Sources sources =
        new Operator.Sources(versions.guestOf(previous), null, Optional.empty());
    UpRequest request = makeWayFor(versions.requestFor(previous), sources);
    if (!request.anew()) {
      throw VmftException.badInput(
          Program.named(
              "%s is saved or does not answer, so its services cannot end; first: ./vmft start %1$s"),
          name);
    }
    var unused = up(request, sources);
  }

  private record LocalGuests(Registry registry, String name, Operator.Sources sources)
      implements ServiceCommand.Guests {
    @Override
    public void install(Blueprint next) {
      MachineFolder folder = MachineFolder.of(registry.hosts(), name);
      var unused =
          new Seeding(folder, registry.tls(), next, sources)
              .prepare(Change.Seed.NONE, Inventory.empty(folder.host()));
    }

    @Override
    public void send(Blueprint next, HostAndPort replica) throws IOException, InterruptedException {
      List<GuestFile> files = new ArrayList<>();
      for (GuestFile file : Blueprints.guestFiles(next)) {
        sources.guest().parts().stream()
            .filter(file::equalsContentOf)
            .findFirst()
            .map(path -> new GuestFile(path, file.sha256(), file.minBytes(), file.maxBytes()))
            .ifPresent(files::add);
      }
      Hosts hosts = registry.hosts();
      Delivery.send(files, replica, hosts.machine(name), ThisHost.address(hosts), registry.tls());
    }

    @Override
    public void stopServices() throws IOException {
      GuestCommand.stopServices(new ListedRoute(registry, name));
    }
  }
}
