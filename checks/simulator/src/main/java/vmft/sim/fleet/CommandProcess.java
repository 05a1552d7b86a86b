package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import vmft.channel.HostAndPort;
import vmft.host.decisions.Adoption;
import vmft.host.decisions.Change;
import vmft.host.decisions.UpRequest;
import vmft.host.loops.MachineCommand;
import vmft.host.loops.Observation;
import vmft.host.loops.Promise;
import vmft.host.loops.ServiceCommand;
import vmft.host.loops.StopOutcome;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Inventory;
import vmft.sim.Report;
import vmft.sim.fleet.Folder.Disk;

/** An operator's command about one machine: runs a {@link MachineCommand}. */
final class CommandProcess extends Task implements MachineCommand.Inputs, ServiceCommand.Guests {
  /** Whether the operator has agreed to lose the machine's memory; with remove, its data. */
  final boolean discardsMemory;

  /** The hosts whose copies of the disk the operator has agreed to lose. */
  final Set<String> discardedDisks;

  /** The first copy of the last boot that it has prepared; null if that keeps the current ones. */
  Disk seed;

  boolean recovers;
  boolean hasChanged;

  /** The last line that it has printed. */
  String lastWords = "";

  private final UpRequest typed;
  private final Folder folder;
  private final MachineCommand command;
  private final ServiceCommand services;

  private CommandProcess(World world, Node node, String machine, UpRequest typed) {
    super(world, node);
    this.typed = typed;
    this.discardsMemory = typed.discardsMemory();
    this.discardedDisks = typed.discardedDisks();
    this.folder = world.folder(node, machine);
    this.command = new MachineCommand(context, machine, folder, this);
    this.services = new ServiceCommand(command, this);
  }

  static CommandProcess up(World world, Node node, String machine, UpRequest request) {
    world.tell(node, "types: up", machine, request);
    return new CommandProcess(world, node, machine, request).run(CommandProcess::describe);
  }

  private Promise<Change> describe() {
    return services
        .makeWayFor(typed, true)
        .then(request -> command.up(request, !typed.detach()))
        .map(change -> {
          if (!typed.detach()) {
            var _ = new ReplicaProcess(world, node, folder.location(), true).start();
          }
          return change;
        });
  }

  /**
   * Begins an update without a boot, as the machine's first one.
   *
   * @param delivery gives the guest the release
   */
  static CommandProcess announce(
      World world, Node node, String machine, Blueprint next, Runnable delivery) {
    world.tell(node, "types: up", machine, next.ports());
    Function<Observation, Change> announce =
        it -> Change.announce(it.fleet(), it.machine(), next, 1);
    return new CommandProcess(world, node, machine, consent(false))
        .run(it ->
            it.command
                .change(announce)
                .then(change ->
                    it.afterMillis(1, 300)
                        .map(_ -> {
                          delivery.run();
                          return change;
                        })));
  }

  static CommandProcess stop(World world, Node node, String machine) {
    world.tell(node, "types: stop", machine);
    Function<Observation, Change> stop = it -> Change.stop(it.fleet(), it.machine(), false);
    return new CommandProcess(world, node, machine, consent(false))
        .run(it -> it.services.powerOff().then(off -> it.command.change(stop)).then(it::awaitStop));
  }

  private Promise<Change> awaitStop(Change made) {
    return new StopOutcome(context, folder.location()).await(true).map(line -> made);
  }

  static CommandProcess start(World world, Node node, String machine) {
    world.tell(node, "types: start", machine);
    return new CommandProcess(world, node, machine, consent(false))
        .change(it -> Change.start(it.machine(), it.holder().isPresent()));
  }

  /**
   * @param discards whether the operator agrees to lose the machine's data
   */
  static CommandProcess remove(World world, Node node, String machine, boolean discards) {
    world.tell(node, "types: remove", machine, discards ? "--discard" : "");
    return new CommandProcess(world, node, machine, consent(discards))
        .change(it -> Change.remove(it.machine(), it.holder().isPresent(), discards));
  }

  private CommandProcess change(Function<Observation, Change> decision) {
    return run(it -> command.change(decision));
  }

  private static UpRequest consent(boolean discards) {
    return new UpRequest(Map.of(), Optional.empty(), false, false, discards, Set.of(), false);
  }

  static CommandProcess recover(World world, Node node, String machine, Adoption.Request request) {
    world.tell(node, "types: recover", machine, request);
    CommandProcess process = new CommandProcess(world, node, machine, consent(false));
    process.recovers = true;
    return process.run(it -> it.command.recover(request));
  }

  private CommandProcess run(Function<CommandProcess, Promise<Change>> verb) {
    afterMillis(1, 40)
        .then(started -> verb.apply(this))
        .listen(
            change -> {
              world.tell(this, "is done:", change);
              hasChanged = !(change instanceof Change.None);
              exit(0);
            },
            this::fail);
    return this;
  }

  @Override
  void say(String line) {
    super.say(line);
    lastWords = line;
  }

  @Override
  public Optional<Copy> seed(Change.Boot boot, Inventory local) throws IOException {
    Blueprint blueprint = boot.next().blueprint();
    install(blueprint);
    Optional<Copy> copy =
        switch (boot.seed()) {
          case NONE -> Optional.empty();
          case OWN_COPY -> Optional.of(folder.ownCopy(blueprint, local));
          case FRESH -> Optional.of(folder.addCopy(blueprint, new Disk()));
        };
    seed = copy.map(it -> folder.life(blueprint).copies.get(it.id())).orElse(null);
    return copy;
  }

  @Override
  public void install(Blueprint next) throws IOException {
    if (hasGuestOf(next)) {
      folder.addGuest(next);
    }
  }

  @Override
  public void send(Blueprint next, HostAndPort address) throws IOException {
    SimReplica replica =
        world.replicaAt(node, address, folder.location()).orElseThrow(() -> world.silence);
    if (hasGuestOf(next)) {
      replica.process.folder.addGuest(next);
      replica.process.folder.life(next).replacedGuest = Folder.guestOf(replica.blueprint);
    }
  }

  private boolean hasGuestOf(Blueprint blueprint) {
    return typed.guest().isPresent() && !typed.hasOtherGuestThan(blueprint);
  }

  @Override
  public void keepReleases(Blueprint old) {} // its guests have none

  @Override
  public void stopServices() throws IOException {
    node.requireReal("stops services");
    world.replicas(folder.location()).stream()
        .filter(it -> it.state.isLive() && it.answers(node))
        .findFirst()
        .orElseThrow(() -> world.silence)
        .powerOff();
    world.log.count(Report.Figure.SERVICE_STOPS);
  }

  @Override
  public long epochSeconds() {
    return 1_800_000_000 + now() / SECOND;
  }

  // The simulated hosts have no separate disks, and have never run an older release.

  @Override
  public Optional<String> ownDisk() {
    return Optional.empty();
  }

  @Override
  public Optional<Blueprint> ofOlderRelease() {
    return Optional.empty();
  }

  @Override
  public String toString() {
    return "command@" + node;
  }
}
