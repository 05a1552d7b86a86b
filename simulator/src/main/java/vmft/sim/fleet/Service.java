package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.fleet.Description;
import vmft.fleet.Fleet;
import vmft.fleet.Here;
import vmft.fleet.HostFacts;
import vmft.fleet.HostRecord;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.Watch;
import vmft.tas.TestAndSet.Verdict;

/** {@code vmft host}: mirrors {@code HostLoop} and {@code Supervisor}. */
final class Service extends Task {
  private static final long LAST_RETRY = 32 * SECOND;

  final long startedAt;

  /** Its last read, from which it publishes ports; null before the first one. */
  Fleet published;

  long reads;

  private final HostFacts[] facts = new HostFacts[2];
  private final Map<String, Supervised> machines = new HashMap<>();
  private long renewedAt;

  /** What a replica has to know at once. */
  private record News(long version, List<Boolean> draining) {}

  Service(World world, Node node) {
    super(world, node);
    startedAt = world.now();
    renewedAt = startedAt - HostFacts.PERIOD.toNanos();
    node.service = this;
    node.draining = false;
    Optional<HostAndPort> gateway =
        Optional.of(new HostAndPort(node.name, 7100)).filter(it -> !node.witness);
    long free = 1024L << world.random.below(2);
    facts[0] = new HostFacts(true, node.witness, false, free, gateway);
    facts[1] = new HostFacts(true, node.witness, true, free, gateway);
    afterMillis(1, 1000, this::poll);
  }

  private void poll() {
    long began = world.now();
    reads++;
    world.arbiter.read(this, fleet -> onRead(fleet, began), () -> after(SECOND, this::poll));
  }

  private void onRead(Fleet fleet, long began) {
    HostRecord self = fleet.host(node.name).orElseThrow();
    HostFacts own = facts[node.draining ? 1 : 0];
    boolean due = began - renewedAt >= HostFacts.PERIOD.toNanos();
    if (due || !self.facts().equals(Optional.of(own))) {
      world.arbiter.claim(
          this,
          world.arbiter.records.host(self, own),
          Arbiter.TIMEOUT,
          verdict -> {
            renewedAt = verdict == Verdict.WON ? began : renewedAt;
            after(SECOND, this::poll);
          });
    } else {
      after(SECOND, this::poll);
    }
    published = fleet;
    List<Boolean> draining = new ArrayList<>();
    fleet.hosts().forEach(host -> draining.add(host.isDraining()));
    for (MachineRecord machine : fleet.machines().values()) {
      if (machine.description().isPresent()) {
        machines
            .computeIfAbsent(machine.name(), Supervised::new)
            .attend(fleet, machine, new News(machine.version(), draining), began);
      }
    }
  }

  private final class Supervised {
    private final String name;
    private final Watch watch = new Watch();
    private boolean busy;
    private Agent process;
    private long launchedAt;
    private long retry;
    private News told;

    Supervised(String name) {
      this.name = name;
    }

    void attend(Fleet fleet, MachineRecord machine, News news, long began) {
      if (busy) {
        return;
      }
      Folder folder = node.folders.get(name);
      boolean named =
          machine.holder().host().equals(node.name)
              || (machine.backup().isPresent() && machine.backup().get().host().equals(node.name));
      if (named && folder != null && folder.replica() != null && !news.equals(told)) {
        folder.replica().steward.hasNews = true;
        told = news;
      }
      if (!hasProcess(folder) && isOfConcern(machine, folder != null)) {
        busy = true;
        Sight.of(Service.this, watch, fleet, name, began, this::step);
      }
    }

    private boolean hasProcess(Folder folder) {
      if (process != null && !process.alive) {
        boolean lasted = world.now() - launchedAt > LAST_RETRY;
        retry = !process.failed || lasted ? 0 : Math.min(Math.max(SECOND, 2 * retry), LAST_RETRY);
        launchedAt = world.now();
        process = null;
      }
      return process != null || (folder != null && folder.isLocked());
    }

    private boolean isOfConcern(MachineRecord machine, boolean hasFolder) {
      Description description = machine.description().orElseThrow();
      boolean hasBackup =
          machine.backup().isPresent() && machine.silence().compareTo(HostFacts.DEAD) < 0;
      return description.wanted() == Description.Wanted.REMOVED
          ? hasFolder
          : !hasBackup && (description.detached() || hasFolder);
    }

    private void step(Sight sight) {
      busy = false;
      Folder folder = node.folders.getOrDefault(name, new Folder(node));
      Here here = folder.here(sight.blueprint());
      NextStep step = world.decisions.nextStep(sight, here, false, false);
      if (step.needsProcess(here)) {
        if (world.now() - launchedAt >= retry && !node.shuttingDown) {
          launchedAt = world.now();
          process = Agent.launch(world, node, name, false);
        }
      } else if (!folder.isLocked()) {
        busy = true;
        Agent.takeIdleStep(Service.this, folder, sight.machine(), step, () -> busy = false);
      }
    }
  }
}
