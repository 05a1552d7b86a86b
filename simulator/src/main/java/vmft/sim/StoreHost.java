package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.fleet.Copy;
import vmft.fleet.Fleet;
import vmft.fleet.Here;
import vmft.fleet.Holder;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.StoreRecord;
import vmft.sim.Report.Figure;
import vmft.store.Recovery;
import vmft.store.StoreException;

/** A host of a durable machine: its disk, and the agent that takes its {@link NextStep}. */
final class StoreHost {
  /** Unwinds what was running when the power failed. */
  private static final class PowerCut extends Error {
    private static final long serialVersionUID = 1L;

    PowerCut() {
      super(null, null, false, false);
    }
  }

  final String name;
  final StoreSimulation world;
  final SimRandom random;
  final SimVolume volume;

  /** Null while it has none, like the next two. */
  StoreReplica replica;

  String copy;

  /** The store that was used last. */
  SimFiles files;

  private final Map<String, SimFiles> stores = new LinkedHashMap<>();

  long fullUntil;
  long slowUntil;
  private long offUntil;

  /** Accesses to the disk before it dies; 0 if it does not. */
  private int fuse;

  private Runnable onFuse;

  StoreHost(StoreSimulation world, String name, SimRandom random) {
    this.world = world;
    this.name = name;
    this.random = random;
    volume = new SimVolume(this::onAccess, world.bug);
  }

  /** Runs something that uses the disk, and that a fault can interrupt. */
  void onDisk(Runnable job) {
    try {
      job.run();
    } catch (PowerCut e) {
      onFuse.run();
    }
  }

  private void onAccess() {
    if (fuse > 0 && --fuse == 0) {
      throw new PowerCut();
    }
  }

  /** Lets a fault strike in the middle of a later write, checkpoint or recovery. */
  void failAfter(int accesses, Runnable fault) {
    fuse = accesses;
    onFuse = fault;
  }

  void losePower(long duration) {
    end(false);
    offUntil = Math.max(offUntil, world.time.now() + duration);
    volume.losePower(random);
    for (SimFiles store : stores.values()) {
      if (store.losePower()) {
        world.log.count(Figure.TORN);
      }
    }
  }

  /** Ends the replica's process. */
  void end(boolean connectionsClose) {
    if (replica != null) {
      replica.die(connectionsClose);
      replica = null;
    }
  }

  /** Looks at the arbiter, again and again. */
  void attend() {
    world.time.after(random.between(20 * MILLISECOND, 150 * MILLISECOND), this::attend);
    if (replica == null && world.time.now() >= offUntil && world.arbiter.answers()) {
      onDisk(() -> takeStep(world.arbiter.read()));
    }
  }

  private void takeStep(MachineRecord machine) {
    Optional<StoreReplica> holder = world.replicaOf(machine.holder());
    Here here = new Here(name, copy == null ? Set.of() : Set.of(copy), Optional.empty(), true);
    NextStep step =
        NextStep.of(
            new Fleet(List.of(), Map.of(machine.name(), machine)),
            machine,
            here,
            new NextStep.Part(true, false, Duration.ZERO),
            // A holder that is alive may be out of reach.
            holder.filter(it -> !random.chance(5)).map(StoreReplica::status));
    if (step instanceof NextStep.Recover recover) {
      recover(machine, recover.store());
    } else if (step instanceof NextStep.Join) {
      copy = world.hasVolume ? world.newId() : null;
      stores.clear();
      newReplica(newStore()).join(holder.orElseThrow());
    } else if (step instanceof NextStep.Start && machine.phase() == Holder.Phase.NEW) {
      stores.values().removeIf(it -> it != files);
      newReplica(newStore()).boot(machine.term() + 1);
    }
  }

  private String newStore() {
    String id = world.newId();
    stores.put(
        id,
        new SimFiles(random.fork(), this::onAccess, () -> world.time.now() < fullUntil, world.bug));
    return id;
  }

  private StoreReplica newReplica(String store) {
    files = stores.get(store);
    replica = new StoreReplica(this, new Copy(name, store));
    return replica;
  }

  private void recover(MachineRecord machine, Copy own) {
    world.log.add(name + " recovers its store", 0, "");
    Violation.unless(
        stores.containsKey(own.id()), "no host deletes a store that counts", own::toString);
    try {
      newReplica(own.id()).recover(machine.term() + 1);
    } catch (StoreException e) {
      end(true);
      world.log.add(name + " cannot recover:", 0, e.getMessage());
      Violation.unless(
          files.damaged || world.time.now() < fullUntil,
          "a store that is not damaged can be recovered",
          e::getMessage);
      if (files.damaged && Recovery.fallBack(files)) {
        world.log.add(name + " falls back to an earlier checkpoint", 0, "");
      } else if (files.damaged && machine.faultOf(own).isEmpty()) {
        world.log.count(Figure.DAMAGE_FOUND);
        world.arbiter.record(machine.nextRecord(own, StoreRecord.State.UNUSABLE, ""), it -> {});
      }
    }
  }
}
