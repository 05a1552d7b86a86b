package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import vmft.host.records.Blueprint.Storage;
import vmft.sim.Report;
import vmft.sim.SimFiles;
import vmft.sim.SimRandom;

/**
 * Syncs that fail once. The page cache keeps what the disk has lost, and only the replica that saw
 * the error knows that. A later power cut shows whether its successor has believed the cache.
 */
final class LyingCache {
  private final World world;
  private final HostFaults faults;

  /**
   * The random source of this fault. It is separate, so that a seed without the fault keeps its
   * story.
   */
  private final SimRandom random;

  LyingCache(World world, HostFaults faults, SimRandom random) {
    this.world = world;
    this.faults = faults;
    this.random = random;
  }

  void plan() {
    if (random.chance(20)) {
      for (int left = 1 + random.below(3); left > 0; left--) {
        world.queue.after(random.between(5 * SECOND, 90 * SECOND), this::strike);
      }
    }
  }

  void strike() {
    Node node = world.nodes.get(random.below(world.nodes.size()));
    if (!faults.mayStrike(node)) {
      return;
    }
    for (Folder folder : List.copyOf(node.folders.values())) {
      SimReplica replica = folder.replica();
      if (replica instanceof DurableReplica durable) {
        SimFiles store = durable.files;
        store.onFailedSync = () -> onFailedSync(node);
      } else if (replica != null && replica.blueprint.storage() == Storage.COPIES) {
        failFlush(replica);
      }
    }
  }

  /** The replicas may die before the arbiter learns that this store has failed. */
  private void onFailedSync(Node node) {
    count(node, "fails a sync of a store");
    node.syncFailedAt = world.now();
    if (faults.mayStrike(node) && random.chance(70)) {
      throw new Node.Crash(() -> faults.interruptRecovery(node));
    }
  }

  /** The write was never confirmed. But a join that finds it in the cache would not copy it. */
  private void failFlush(SimReplica replica) {
    count(replica.process, "fails a flush of its volume, and ends");
    replica.disk.cacheLies = true;
    replica.process.kill();
    if (random.chance(50)) {
      world.queue.after(random.between(5 * SECOND, 40 * SECOND), faults::blackout);
    }
  }

  private void count(Object who, String what) {
    world.log.count(Report.Figure.FAILED_SYNCS);
    faults.begin(who, what);
  }
}
