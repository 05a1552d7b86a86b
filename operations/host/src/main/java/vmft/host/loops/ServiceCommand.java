package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import vmft.channel.HostAndPort;
import vmft.control.ReplicaReport;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.decisions.Change;
import vmft.host.decisions.Replacement;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Blueprint;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Setting;
import vmft.mail.ServicesReport;

/**
 * What {@code up}, {@code start} and {@code stop} do in addition for a machine with services. To
 * the hosts, each step is a guest that powers off, or an {@code up --new}. So a command that is
 * killed can be repeated. Otherwise the hosts finish it.
 */
public final class ServiceCommand {
  /** Timeout for the answer of a replica or a guest on a busy host. */
  private static final Duration ANSWER_TIMEOUT = TimeLimit.ofSeconds(60);

  /**
   * The time in which a live replica claims again. After an outage of the arbiter, a machine seems
   * lost until it has.
   */
  private static final Duration RENEWAL = Duration.ofSeconds(6);

  /**
   * The time limit for the services to start or to end. The first start of a database can take
   * minutes.
   */
  private static final Duration SERVICES = Duration.ofMinutes(10);

  /** A service that fails at once does so within this time. */
  public static final Duration SETTLED = Duration.ofSeconds(2);

  /** How a command reaches the present guest, and spreads the next one. Every method may block. */
  public interface Guests {
    /** Has the present guest put what its releases need of it on the volume, as far as it can. */
    void keepReleases(Blueprint old) throws InterruptedException;

    /** Puts the next guest into this host's folder. */
    void install(Blueprint next) throws IOException;

    /** Puts the next guest on the host of a replica. */
    void send(Blueprint next, HostAndPort replica) throws IOException, InterruptedException;

    /** Tells the present guest to end its services and power off. */
    void stopServices() throws IOException;
  }

  private final LoopContext context;
  private final String name;
  private final MachineCommand command;
  private final Guests guests;

  /** Whether the guest has accepted the order to power off. */
  private boolean stopping;

  /** The version of the description that {@link #powerOff} has last read. */
  private long lastVersion;

  public ServiceCommand(MachineCommand command, Guests guests) {
    this.context = command.context;
    this.name = command.name;
    this.command = command;
    this.guests = guests;
  }

  /**
   * Powers the machine off if a request is a {@link Replacement}. Fails if the boot would be
   * refused; the machine then runs on.
   *
   * @param hostsStay whether the hosts outlive a machine that is off
   * @return the request that boots the machine; without a replacement, the same one
   */
  public Promise<UpRequest> makeWayFor(UpRequest request, boolean hostsStay) {
    Poll poll = new Poll(context);
    return Promise.repeat(() ->
            command
                .observe(true)
                .handle(
                    seen -> awaitAnswer(seen, request, poll),
                    e -> {
                      poll.restart();
                      return hostsStay
                          ? command.<Observation>awaitMajority(e, !request.detach())
                          : Promise.<Optional<Observation>>failed(e);
                    }))
        .handle(
            seen -> decide(seen, request),
            // Hosts that end with their machine may be gone, and then nothing is in the way.
            e -> e instanceof IOException && !hostsStay ? Promise.of(request) : Promise.failed(e));
  }

  private Promise<Optional<Observation>> awaitAnswer(
      Observation seen, UpRequest request, Poll poll) {
    boolean needed = new Replacement(seen.fleet(), seen.machine(), request).needsAnswer();
    return needed && seen.holder().isEmpty() && !poll.hasLasted(ANSWER_TIMEOUT)
        ? poll.again("WAITING for %s: its live replica does not answer", name)
        : Poll.done(seen);
  }

  private Promise<UpRequest> decide(Observation seen, UpRequest request) {
    Replacement plan = new Replacement(seen.fleet(), seen.machine(), request);
    boolean hostsFinish = seen.machine().isDetached();
    return switch (plan.step(seen.holder().isPresent())) {
      case NONE -> Promise.of(request);
      case BOOT -> Promise.of(request.booting(Set.of()));
      case POWER_OFF ->
          context
              .loop()
              .call(() -> prepare(plan, seen.blueprint()))
              .then(it ->
                  endRun(it.boot, request, hostsFinish)
                      .map(off -> stillStocked(it.hosts, seen, hostsFinish)))
              .map(request::booting);
    };
  }

  /**
   * Returns the hosts that still have the guest. If another command has booted the machine
   * meanwhile, its replicas have deleted it.
   */
  private Set<String> stillStocked(Set<String> hosts, Observation before, boolean announced) {
    return lastVersion <= before.machine().version() + (announced ? 1 : 0) ? hosts : Set.of();
  }

  /** A boot, and the other hosts that have got its guest. */
  private record Prepared(Change.Boot boot, Set<String> hosts) {}

  private Prepared prepare(Replacement plan, Blueprint old)
      throws IOException, InterruptedException {
    Change.Boot boot = plan.next(command.files.inventory(old, Optional.empty()));
    Blueprint next = boot.next().blueprint();
    guests.install(next);
    if (!next.get(Setting.GUEST).equals(old.get(Setting.GUEST))
        && next.architecture() == old.architecture()) {
      guests.keepReleases(old);
    }
    context.note(
        "%s boots again to change %s. Its connections will close%s.",
        name,
        plan.changes(),
        plan.request().discardedDisks().isEmpty() ? "; its volume stays" : "");
    return new Prepared(
        boot, plan.request().hasOtherGuestThan(old) ? deliver(plan.machine(), next) : Set.of());
  }

  /** The backup gets the guest too, because it may take over before the machine is off. */
  private Set<String> deliver(MachineRecord machine, Blueprint next)
      throws IOException, InterruptedException {
    Map<String, HostAndPort> replicas = new LinkedHashMap<>();
    replicas.put(machine.holder().host(), machine.holder().address().orElseThrow());
    replicas.putAll(machine.backupAddresses());
    replicas.remove(context.cluster().self());
    Set<String> delivered = new TreeSet<>();
    for (String host : replicas.keySet()) {
      context.note("Copying the new guest to %s", host);
      try {
        guests.send(next, replicas.get(host));
        delivered.add(host);
      } catch (IOException e) {
        if (host.equals(machine.holder().host())) {
          throw e;
        }
        context.note("%s will fetch it later: %s", host, e.getMessage());
      }
    }
    return delivered;
  }

  private Promise<Void> endRun(Change.Boot boot, UpRequest request, boolean hostsFinish) {
    // Only the command may give a machine another disk, or give a copy up.
    Optional<Blueprint> next =
        Optional.of(boot.next().blueprint())
            .filter(it -> boot.seed() == Change.Seed.NONE && request.discardedDisks().isEmpty());
    Promise<?> announced =
        hostsFinish
            ? context
                .cluster()
                .store(boot.next().blueprint())
                .then(done ->
                    command.change(it -> Change.beginReplacement(it.fleet(), it.machine(), next)))
            : Promise.done();
    String silent =
        Program.named(
                "its guest does not answer. To boot it anyway: ./vmft stop %s, then repeat this command with --new --discard-memory")
            .formatted(name);
    return announced
        .then(done -> {
          context.note(
              "Stopping its services. If this command is interrupted once they end, %s %s.",
              name, hostsFinish ? "boots by itself" : "stays off until you repeat it");
          return powerOff();
        })
        .then(off -> off ? Promise.done() : Promise.failed(new IOException(silent)));
  }

  /**
   * Lets the services of a running machine end, and waits until it is off.
   *
   * @return false if it has services and still runs
   */
  public Promise<Boolean> powerOff() {
    Poll poll = new Poll(context);
    return Promise.repeat(() ->
        command
            .unlessClone(context.cluster().read(name))
            .then(it -> awaitOff(it.machine(name), poll)));
  }

  private Promise<Optional<Boolean>> awaitOff(MachineRecord machine, Poll poll) {
    lastVersion = machine.version();
    if (!machine.hasReplica() || !machine.has(Blueprint::hasServices)) {
      return Poll.done(true);
    }
    boolean lost = machine.state() == MachineState.LOST && poll.hasLasted(RENEWAL);
    if (poll.hasLasted(stopping ? SERVICES : ANSWER_TIMEOUT) || lost) {
      return Poll.done(false);
    }
    if (stopping) {
      return poll.again(
          "WAITING for %s: its services are ending. Any that outlasts its grace period is killed",
          name);
    }
    return context
        .loop()
        .run(guests::stopServices)
        .handle(
            done -> {
              stopping = true;
              poll.restart();
              return poll.again();
            },
            // The guest is booting, being taken over, or off already.
            e ->
                e instanceof IOException || e instanceof VmftException
                    ? poll.again("WAITING for %s: its guest does not answer", name)
                    : Promise.failed(e));
  }

  /**
   * How the services of a machine have started.
   *
   * @param report the guest's last one; empty if it has sent none lately
   * @param problem empty if they run, or if there are none
   */
  public record Started(
      MachineRecord machine, Optional<ServicesReport> report, Optional<String> problem) {}

  /** Blocks until the live replica has news of the services, for at most some seconds. */
  @FunctionalInterface
  public interface Watch {
    /** Returns whether all services have run unchanged for this long. */
    boolean awaitSteady(Duration time);
  }

  /**
   * Waits until the services have started, or one of them fails.
   *
   * @param settled for how long they must have run
   */
  public Promise<Started> awaitServices(Duration settled, Watch watch) {
    Poll poll = new Poll(context);
    Poll running = new Poll(context);
    return Promise.repeat(() ->
        context
            .loop()
            .call(() -> watch.awaitSteady(settled))
            .then(steady ->
                command
                    .observe(false)
                    .then(it -> awaitStart(it, poll, running, steady ? Duration.ZERO : settled))));
  }

  /**
   * @param running has lasted since a service was last seen starting
   */
  private Promise<Optional<Started>> awaitStart(
      Observation seen, Poll poll, Poll running, Duration settled) {
    MachineRecord machine = seen.machine();
    Optional<ServicesReport> report =
        seen.holder().map(ReplicaReport::services).filter(it -> !it.isStale());
    Optional<String> problem =
        seen.holder()
            .filter(ReplicaReport::keepsDeadGuest)
            .map(it -> it.death().sentence().replaceFirst("\\.$", ""))
            .or(() -> report.flatMap(ServicesReport::problem));
    if (!machine.has(Blueprint::hasServices)) {
      return Poll.done(new Started(machine, report, Optional.empty()));
    }
    Optional<String> pending = report.flatMap(ServicesReport::pending);
    boolean allRun = report.isPresent() && pending.isEmpty();
    if (problem.isPresent() || (allRun && running.hasLasted(settled))) {
      return Poll.done(new Started(machine, report, problem));
    }
    if (allRun) {
      return poll.again();
    }
    running.restart();
    return poll.hasLasted(SERVICES) || !machine.hasReplica()
        ? Poll.done(
            new Started(
                machine, report, Optional.of(pending.orElse("its guest reports no services"))))
        : poll.again("WAITING for %s: %s", name, pending.orElse("its guest is booting"));
  }
}
