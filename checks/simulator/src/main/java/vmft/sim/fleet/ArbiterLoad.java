package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import vmft.host.decisions.NextStep;
import vmft.host.loops.Observation;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.records.BackupRecord;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.KnownCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;
import vmft.host.records.Setting;
import vmft.protocol.ReplicaState;
import vmft.sim.SimRandom;
import vmft.sim.fleet.Folder.Disk;
import vmft.tas.raft.Mirror;

/**
 * What a quiet fleet of protected machines asks of its arbiter, counted in the simulator.
 *
 * @param reads of ranges, per second
 * @param claims per second; nearly all are repetitions
 * @param bytesRead in answers to reads, per second, without frames and TLS
 */
public record ArbiterLoad(int machines, int hosts, long reads, long claims, long bytesRead) {
  /** A replica reads once in this time, and a host every second. */
  private static final int SECONDS = 15;

  /** Follows a range as a real client does. */
  private static final class Reader {
    private final World world;
    private Mirror mirror;
    private long bytes;

    Reader(World world, Records.Range keys) {
      this.world = world;
      mirror = Mirror.empty(keys.from(), keys.end()).follow(world.arbiter.table, size -> {});
    }

    /** Returns the bytes of all reads after the first. */
    long read() {
      mirror = mirror.follow(world.arbiter.table, size -> bytes += size);
      return bytes;
    }
  }

  public static ArbiterLoad of(int machines, int hosts) {
    List<Node> nodes = new ArrayList<>();
    for (int i = 0; i < hosts; i++) {
      nodes.add(new Node("host" + i, false));
    }
    World world = new World(new SimRandom(1), nodes, Bugs.NONE, null);
    new HostFaults(world).startAll();
    world.runFor(3 * SECOND);
    for (int i = 0; i < machines; i++) {
      pair(world, i, nodes.get(i % hosts), nodes.get((i + 1) % hosts));
    }
    world.runFor(5 * SECOND);

    ModelArbiter arbiter = world.arbiter;
    arbiter.fullReads = 0;
    arbiter.machineReads = 0;
    arbiter.claims = 0;
    Reader all = new Reader(world, Records.EVERYTHING);
    Reader members = new Reader(world, Records.HOSTS);
    Reader one = new Reader(world, Records.of("machine0"));
    for (int second = 0; second < SECONDS; second++) {
      world.runFor(SECOND);
      all.read();
    }
    // A host reads all records at once. A replica reads two ranges: the hosts and its machine.
    long reads = arbiter.fullReads + 2 * arbiter.machineReads;
    // An answer has only the changes since the reader's last one.
    long bytesOfHosts = arbiter.fullReads * all.bytes / SECONDS;
    long bytesOfReplicas = arbiter.machineReads * (members.read() + one.read());
    long bytes = bytesOfHosts + bytesOfReplicas;
    return new ArbiterLoad(
        machines, hosts, reads / SECONDS, arbiter.claims / SECONDS, bytes / SECONDS);
  }

  /** Sets up a machine that is protected already. */
  private static void pair(World world, int number, Node first, Node second) {
    String name = "machine" + number;
    Map<Setting, String> settings = Map.of(Setting.GUEST, "g1", Setting.VOLUME, "/data:1G");
    Blueprint blueprint = new Blueprint("l" + number, List.of(), "kernel", settings, Set.of());
    Description description = new Description(1, Description.Wanted.RUNNING, true, blueprint);
    Records records = world.arbiter.records;
    world.arbiter.store(blueprint);
    Consumer<Write> commit = write -> world.arbiter.commit(write.transaction(), key -> {});
    commit.accept(records.describe(MachineRecord.unknown(name), description, Reliance.NOTHING));
    MachineRecord machine = MachineRecord.unclaimed(name, Optional.of(description));
    Fleet fleet = new Fleet(List.of(), Map.of(name, machine));
    Observation seen =
        new Observation(fleet, machine, Optional.empty(), Duration.ZERO, Duration.ZERO);
    ModelReplica primary = load(world, first, seen);
    ModelReplica backup = load(world, second, seen);
    commit.accept(records.claim(machine, primary.claimant(), Reliance.NOTHING));
    primary.term = 1;
    backup.pairWith(primary);
    primary.backups = List.of(backup);
    for (ModelReplica replica : List.of(primary, backup)) {
      Copy copy = replica.lifecycle.holder().copies().get(0);
      commit.accept(records.copy(name, new KnownCopy(copy, blueprint.life(), 1)));
      if (replica == backup) {
        commit.accept(
            records.backup(
                name,
                1,
                new BackupRecord(
                    second.name,
                    Optional.of(backup.address()),
                    Optional.of(copy),
                    "",
                    backup.lifecycle.id())));
      }
      replica.process.replica = replica;
      replica.process.after(0, replica::onStarted);
    }
    backup.begin(ReplicaState.BACKUP);
    primary.begin(ReplicaState.PRIMARY);
  }

  private static ModelReplica load(World world, Node node, Observation seen) {
    ReplicaProcess process = new ReplicaProcess(world, node, seen.machine().name(), false);
    world.running = process;
    process.folder.owner = process;
    try {
      Optional<Copy> copy = Optional.of(process.folder.addCopy(seen.blueprint(), new Disk()));
      NextStep start = new NextStep.Start(copy, false, Reliance.NOTHING);
      ModelReplica replica =
          new ModelReplica(
              process,
              new ReplicaLifecycle(process.context, process.folder, seen, start, () -> false));
      replica.lifecycle.prepareFolder();
      replica.load();
      return replica;
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%,d machines on %d hosts: %,d reads and %,d claims a second; %.1f MB read a second",
        machines,
        hosts,
        reads,
        claims,
        bytesRead / 1e6);
  }
}
