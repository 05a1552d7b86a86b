package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import vmft.host.decisions.Adoption;
import vmft.host.decisions.Change;
import vmft.host.decisions.UpRequest;
import vmft.host.loops.MachineCommand;
import vmft.host.loops.Observation;
import vmft.host.loops.Promise;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Inventory;
import vmft.sim.fleet.Folder.Disk;

/** An operator's command about one machine: runs a {@link MachineCommand}. */
final class CommandProcess extends Task implements MachineCommand.Inputs {
  /** What the operator has typed, and thus agreed to lose. */
  final UpRequest typed;

  /** The first copy of the last boot that it has prepared; null if that keeps the current ones. */
  Disk seed;

  boolean recovers;
  boolean hasChanged;

  /** The last line that it has printed. */
  String lastWords = "";

  private final Folder folder;
  private final MachineCommand command;

  private CommandProcess(World world, Node node, String machine, UpRequest typed) {
    super(world, node);
    this.typed = typed;
    this.folder = world.folder(node, machine);
    this.command = new MachineCommand(context, machine, folder, this);
  }

  static CommandProcess up(World world, Node node, String machine, UpRequest request) {
    world.tell(node, "types: up", machine, request);
    return new CommandProcess(world, node, machine, request)
        .run(
            it -> it.up(request, !request.detach()),
            () -> {
              if (!request.detach()) {
                var unused = new ReplicaProcess(world, node, machine, true).start();
              }
            });
  }

  /**
   * @param discards whether the operator agrees to lose the machine's data
   */
  static CommandProcess change(
      World world,
      Node node,
      String verb,
      String machine,
      boolean discards,
      Function<Observation, Change> decision) {
    world.tell(node, "types:", verb, machine, discards ? "--discard" : "");
    return new CommandProcess(world, node, machine, consent(discards))
        .run(it -> it.change(decision), () -> {});
  }

  /** An {@code up} that ends after it has told the guest to power off. */
  static CommandProcess beginReplacement(World world, Node node, String machine) {
    world.tell(node, "types: up", machine, "with new services");
    return new CommandProcess(world, node, machine, consent(false))
        .run(
            it -> it.change(seen -> Change.beginReplacement(seen.machine())),
            () ->
                world.replicas(machine).stream()
                    .filter(it -> it.answers(node))
                    .forEach(SimReplica::powerOff));
  }

  private static UpRequest consent(boolean discards) {
    return new UpRequest(Map.of(), Optional.empty(), false, false, discards, Set.of(), false);
  }

  static CommandProcess recover(World world, Node node, String machine, Adoption.Request request) {
    world.tell(node, "types: recover", machine, request);
    CommandProcess process = new CommandProcess(world, node, machine, consent(false));
    process.recovers = true;
    return process.run(it -> it.recover(request), () -> {});
  }

  private CommandProcess run(Function<MachineCommand, Promise<Change>> verb, Runnable then) {
    afterMillis(1, 40)
        .then(started -> verb.apply(command))
        .listen(
            change -> {
              world.tell(this, "is done:", change);
              hasChanged = !(change instanceof Change.None);
              exit(0);
              then.run();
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
    if (typed.guest().isPresent() && !typed.hasOtherGuestThan(blueprint)) {
      folder.addGuest(blueprint);
    }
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
  public long epochSeconds() {
    return 1_800_000_000 + now() / SECOND;
  }

  // The simulated hosts have no separate disks, and have never run an older release.

  @Override
  public Optional<String> ownDisk() {
    return Optional.empty();
  }

  @Override
  public Optional<Blueprint> ofOlderRelease(Observation seen) {
    return Optional.empty();
  }

  @Override
  public String toString() {
    return "command@" + node;
  }
}
