package vmft.host.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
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
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.adapters.RemoteCluster;
import vmft.host.decisions.Change;
import vmft.host.decisions.UpRequest;
import vmft.host.files.Blueprints;
import vmft.host.files.Delivery;
import vmft.host.files.MachineFolder;
import vmft.host.loops.Promise;
import vmft.host.loops.ServiceCommand;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Setting;
import vmft.mail.GuestCommand;
import vmft.mail.GuestReleases;
import vmft.mail.ServicesReport;
import vmft.mail.StartWatch;
import vmft.net.Publication;
import vmft.run.GuestFile;
import vmft.run.Orders;
import vmft.tls.Hosts;

/**
 * Runs a {@link ServiceCommand} on this host.
 *
 * @param progress receives lines for the operator
 */
public record ServiceOperator(Registry registry, String name, Consumer<String> progress) {
  /** How long a service without a health check gets to open its published ports. */
  private static final Duration PORTS_TIMEOUT = TimeLimit.ofSeconds(60);

  /** Timeout for the replicas to end after their power is cut. */
  private static final Duration CUT_TIMEOUT = TimeLimit.ofSeconds(30);

  /** How long a guest gets to obey its power button, as in Proxmox. */
  public static final Duration SHUTDOWN_TIMEOUT = TimeLimit.ofMinutes(3);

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
   * @param isUpdate whether this command has brought the release
   * @throws VmftException if a service fails
   */
  public void awaitServices(boolean isUpdate) throws IOException, InterruptedException {
    awaitServices(isUpdate, ServiceCommand.SETTLED);
  }

  /**
   * Waits for a guest that boots. After a reset, only the new boot answers, and it reports first.
   */
  public void awaitGuest() throws IOException, InterruptedException {
    for (long end = System.nanoTime() + RunningServices.GUEST_TIMEOUT.toNanos(); ; ) {
      try {
        var _ = GuestCommand.output(new ListedRoute(registry, name), List.of("machine", "true"));
        return;
      } catch (IOException e) {
        if (System.nanoTime() - end > 0 || RunningServices.hasDeadGuest(registry, name)) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  /** Checks services that have started earlier, so that their state says all. */
  public void checkServices() throws IOException, InterruptedException {
    awaitServices(false, Duration.ZERO);
  }

  private void awaitServices(boolean isUpdate, Duration settled)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    ServiceCommand.Started started = awaitStart(settled);
    UpdateWatch watch = new UpdateWatch(registry, name, progress);
    if (started.report().filter(ServicesReport::isHeld).isPresent()) {
      new GuestReleases(new ListedRoute(registry, name)).resume();
    }
    Optional<ServicesReport.Version> release = started.report().map(ServicesReport::version);
    if (isUpdate && release.filter(it -> it.number() > 0).isPresent()) {
      watch.requireSuccess(watch.awaitEnd(0));
      started = awaitStart(Duration.ZERO);
    } else if (started.problem().isEmpty() && release.isPresent()) {
      boolean wasHeld = started.report().orElseThrow().isHeld();
      ServicesReport report = watch.awaitEnd(0);
      started = wasHeld || report.problem().isPresent() ? awaitStart(settled) : started;
    }
    List<String> closed = settled.isZero() ? List.of() : closedPorts(started);
    if (!closed.isEmpty()) {
      progress.accept(
          "WAITING for %s: no service listens at port %s yet"
              .formatted(name, String.join(", ", closed)));
    }
    for (long end = System.nanoTime() + PORTS_TIMEOUT.toNanos();
        !closed.isEmpty() && System.nanoTime() - end < 0; ) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      started = awaitStart(settled); // a service may fail meanwhile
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
      if (isUpdate && release.isPresent() && !RunningServices.hasDeadGuest(registry, name)) {
        watch.showFailedOutput();
      }
      throw new VmftException(
          Failure.FAILED,
          Program.named("%s has started, but %s. To see why: ./vmft logs %1$s")
              .formatted(name, started.problem().get()));
    }
    if (started.machine().has(Blueprint::hasServices)) {
      noteTime("has started its services after another", began);
    }
  }

  private ServiceCommand.Started awaitStart(Duration settled)
      throws IOException, InterruptedException {
    return run(Operator.Sources.NONE, it -> it.awaitServices(settled, this::awaitSteady));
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
    LocalGuests guests = new LocalGuests(registry, name, sources, progress);
    return RemoteCluster.run(
        registry,
        progress,
        it -> verb.apply(new ServiceCommand(operator.command(it, sources), guests)));
  }

  /**
   * Makes the machine's description fit a request, with a boot if that is needed.
   *
   * @return whether the machine boots with the release of the request's guest
   */
  public boolean up(UpRequest request, Operator.Sources sources)
      throws IOException, InterruptedException {
    UpRequest next = makeWayFor(request, sources);
    new Operator(registry, name, progress).up(next, sources, !next.detach());
    Optional<BootWish> own = request.guest().flatMap(BootWish::of);
    return own.isPresent()
        && own.equals(registry.readMachine(name).blueprint().flatMap(BootWish::of));
  }

  /**
   * Lets a stopped machine answer, because only its guest reads its volume. One that is off boots
   * without its services, and a saved one continues.
   *
   * @param settings what else the command changes
   * @param givesUpRun whether a machine that seems to run boots, too
   * @return whether it has booted for this command, and not for another one that was faster
   */
  public boolean wake(UpRequest settings, boolean givesUpRun)
      throws IOException, InterruptedException {
    MachineRecord machine = registry.readMachine(name);
    if (machine.staysOff() || givesUpRun) {
      boolean holdsBack = machine.blueprint().flatMap(BootWish::of).isPresent();
      progress.accept(
          "%s boots %s its services, to read its releases."
              .formatted(name, holdsBack ? "without" : "with"));
      String wish = BootWish.held(MachineFolder.newId()).word();
      try {
        var _ = up(settings.with(Setting.WISH, wish).booting(Set.of()), Operator.Sources.NONE);
        return machine.staysOff();
      } catch (VmftException e) {
        if (!machine.staysOff() || registry.readMachine(name).staysOff()) {
          throw e;
        }
      }
    } else if (machine.state() == MachineState.SAVED) {
      progress.accept("%s is saved with its memory, so it continues first.".formatted(name));
      var _ = up(settings, Operator.Sources.NONE);
    }
    return false;
  }

  /** Stops a machine again that {@link #wake} has booted in vain. Returns whether it is off. */
  public boolean stopAgain() throws IOException, InterruptedException {
    boolean isOff = powerOff();
    if (isOff) {
      new Operator(registry, name, progress)
          .change(seen -> Change.stop(seen.fleet(), seen.machine(), false));
    }
    return isOff;
  }

  /** Boots the machine with a release that its guest has been given for a wish. */
  public void boot(BootWish wish) throws IOException, InterruptedException {
    var _ = up(UpRequest.DETACHED.with(Setting.WISH, wish.word()), Operator.Sources.NONE);
  }

  private record LocalGuests(
      Registry registry, String name, Operator.Sources sources, Consumer<String> progress)
      implements ServiceCommand.Guests {
    @Override
    public void keepReleases(Blueprint old) throws InterruptedException {
      try {
        new GuestReleases(new ListedRoute(registry, name))
            .keepOwnParts(old.architecture())
            .forEach(it -> progress.accept("WARNING: %s: %s".formatted(name, it)));
      } catch (IOException e) {
        progress.accept(
            "WARNING: no rollback will reach the releases in the old guest of %s.".formatted(name));
      }
    }

    @Override
    public void install(Blueprint next) {
      MachineFolder folder = MachineFolder.of(registry.hosts(), name);
      var _ =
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
