package vmft.host.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.host.decisions.Change;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.Placement;
import vmft.host.decisions.Up;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.replica.ReplicaStatus;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.raft.TermTable;
import vmft.tls.Hosts;

/**
 * The records of one machine on the hosts a, b, c and w, a witness; written with the real codec.
 */
public final class Situation {
  public static final String NAME = "bank";
  public static final Map<Setting, String> VOLUME = Map.of(Setting.VOLUME, "/data:1G");
  public static final Map<Setting, String> SHARED = Map.of(Setting.DISK, "nbd://nas/one");
  public static final Map<Setting, String> PORT = Map.of(Setting.PUBLISH, "0.0.0.0:80:80/tcp");

  private final List<Hosts.Host> members =
      Stream.of("a", "b", "c", "w").map(it -> new Hosts.Host(it, it + ".example")).toList();
  public final Records records = new Records(Hosts.create("a", members));
  private long seconds;
  private final TermTable table = new TermTable(() -> TimeUnit.SECONDS.toNanos(seconds));
  private final Map<String, Blueprint> blueprints = new HashMap<>();

  /** The hosts that {@link #passes} gives a server for files. */
  public final Set<String> offerFiles = new HashSet<>();

  /** The hosts that no longer repeat their records. */
  public final Set<String> down = new HashSet<>();

  public Situation() {
    passes(0);
  }

  /** Returns a machine that runs on a, and that b follows. */
  public static Situation protectedWith(Map<Setting, String> settings) {
    return new Situation().described(NAME, settings).runsOn("a").followedBy("b");
  }

  public static Blueprint blueprint(Map<Setting, String> chosen) {
    Map<Setting, String> settings = new TreeMap<>(chosen);
    settings.putIfAbsent(Setting.GUEST, "one");
    return new Blueprint("life", List.of(), "kernel", settings, chosen.keySet());
  }

  public boolean wins(Write write) {
    return table
        .admit(write.transaction(), members.stream().map(Hosts.Host::name).toList())
        .filter(entry -> table.apply(entry, won -> {}) == Verdict.WON)
        .isPresent();
  }

  public Situation write(Write write) {
    assertThat(wins(write)).isTrue();
    return this;
  }

  public Situation described(String name, Map<Setting, String> settings) {
    MachineRecord seen = fleet().machine(name);
    Description next =
        new Description(seen.version() + 1, Wanted.RUNNING, true, blueprint(settings));
    records.parts(next.blueprint()).forEach(this::write);
    write(records.describe(seen, next, Reliance.NOTHING));
    for (String digest : Records.digests(read(Records.EVERYTHING))) {
      blueprints.put(
          digest, Records.blueprint(digest, read(Records.partsOf(digest))).orElseThrow());
    }
    return this;
  }

  public Situation wanted(Wanted state) {
    Description next = machine().description().orElseThrow().changed(state);
    return write(records.describe(machine(), next, Reliance.NOTHING));
  }

  public Situation claimed(String text) {
    return write(records.claim(machine(), text, Reliance.NOTHING));
  }

  public Situation runsOn(String host) {
    return claimed(Holder.running("r" + host, host, copyOn(host), false).text() + " " + at(host));
  }

  public Situation followedBy(String host) {
    BackupRecord backup = new BackupRecord(host, Optional.of(at(host)), copyOn(host));
    return write(records.backup(NAME, machine().term(), backup));
  }

  /** Records a second backup on a host. Its id is r plus the host's name. */
  public Situation alsoFollowedBy(String host) {
    return write(
        records.secondBackup(
            NAME,
            machine().term(),
            new BackupRecord(host, Optional.of(at(host)), copyOn(host), "", "r" + host)));
  }

  /** That host says that its copy is current now. */
  public Situation knowsCopyOn(String host) {
    return write(
        records.copy(NAME, new KnownCopy(copyOn(host).orElseThrow(), "life", machine().term())));
  }

  public Situation drains(String host) {
    return write(records.host(fleet().host(host).orElseThrow(), facts(host, true)));
  }

  private HostFacts facts(String host, boolean draining) {
    boolean witness = host.equals("w");
    Optional<HostAndPort> gateway = Optional.of(at(host)).filter(it -> offerFiles.contains(host));
    return new HostFacts(
        true,
        witness,
        draining,
        1024,
        gateway,
        0,
        Optional.empty(),
        false,
        gateway.isEmpty() ? 0 : 7500,
        true,
        false,
        true,
        "2.0.0",
        OpenPorts.UNKNOWN);
  }

  public static HostAndPort at(String host) {
    return new HostAndPort(host + ".example", 7200);
  }

  private static Optional<Copy> copyOn(String host) {
    return Optional.of(new Copy(host, "disk"));
  }

  /** The hosts repeat their records meanwhile, and the replicas do not. */
  public Situation passes(long time) {
    seconds += time;
    for (HostRecord host : fleet().hosts()) {
      if (down.contains(host.name())) {
        continue;
      }
      write(records.host(host, facts(host.name(), host.isDraining())));
    }
    return this;
  }

  private List<Winner> read(Records.Range keys) {
    return table.winners(keys.from(), keys.end());
  }

  public Fleet fleet() {
    return records.fleet(read(Records.EVERYTHING), members, blueprints);
  }

  public MachineRecord machine() {
    return fleet().machine(NAME);
  }

  /** A host that has once been a replica. */
  public static Inventory here(String host) {
    return new Inventory(host, Set.of("disk"), Optional.empty(), true);
  }

  /** What {@code vmft up} does while the holder is silent. */
  public NextStep step(Inventory here) {
    return step(here, true, Optional.empty());
  }

  public NextStep step(Inventory here, boolean invited, Optional<ReplicaStatus> holder) {
    return new Placement(
            fleet(),
            machine(),
            machine().hasEnded(),
            here,
            holder,
            Duration.ZERO,
            0,
            invited,
            false)
        .nextStep();
  }

  public ReplicaStatus status(ReplicaState state) {
    return status(state, Roster.UNKNOWN);
  }

  public ReplicaStatus status(ReplicaState state, Roster roster) {
    return status(state, roster, null);
  }

  public ReplicaStatus status(ReplicaState state, Roster roster, String weakness) {
    boolean paired = state == ReplicaState.PRIMARY || state == ReplicaState.BACKUP;
    return new ReplicaStatus(
        state,
        "why",
        null,
        paired,
        0,
        null,
        null,
        null,
        null,
        NAME,
        machine().term(),
        false,
        null,
        weakness,
        ReplicaStatus.Tolerance.NONE,
        roster);
  }

  public static UpRequest request(Map<Setting, String> given, boolean anew, String... discarded) {
    return new UpRequest(
        given, Optional.of(blueprint(given)), false, anew, false, Set.of(discarded), false);
  }

  public Change up(String host, boolean answers, UpRequest request) {
    return up(here(host), answers, request);
  }

  public Change up(Inventory here, boolean answers, UpRequest request) {
    MachineRecord machine = machine();
    return new Up(
            fleet(), machine, machine.silence(), answers, Optional.empty(), here, false, request)
        .change();
  }
}
