package vmft.sim.fleet;

import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.host.decisions.Placement;
import vmft.host.loops.Promise;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.host.records.Records.Write;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.Transaction;
import vmft.tas.raft.TermTable;
import vmft.tls.Hosts;

/**
 * The real {@link TermTable} and {@link Records} behind a model of Raft: a leader that needs a
 * majority, delays, lost answers, and a gap between admitting a claim and applying it.
 */
final class ModelArbiter {
  private static final long ELECTION = 700 * MILLISECOND;

  /** The delay from a change until its report. */
  private static final long REPORT = 100 * MILLISECOND;

  /** Decoding takes most of a run's time, so it is repeated only when a silence passes one. */
  private static final List<Duration> SILENCES =
      List.of(
          HostFacts.DEAD,
          MachineRecord.LOST,
          MachineRecord.LOST.plus(Placement.START_TURN),
          Placement.REPLACEMENT);

  private static final String HOSTS = "~";

  final Records records;
  TermTable table = new TermTable(this::clock);

  /** The percentage of answers that get lost. */
  int lostAnswers;

  long claims;
  long fullReads;
  long machineReads;

  private final World world;
  private final List<Hosts.Host> members = new ArrayList<>();
  private final Map<String, Blueprint> blueprints = new HashMap<>();
  private final Map<MachineId, Long> terms = new HashMap<>();
  private final Map<MachineId, Long> heardAt = new HashMap<>();
  private final Map<Task, Runnable> watchers = new LinkedHashMap<>();
  private long revision;
  private Node leader;
  private long electedAt;
  private long appliedAt;
  private long clockBack;

  /** A cache of all decoded records. A change sets it to null. */
  private Fleet decoded;

  private long decodedAt;

  /** The records of each machine by its name, and those of the hosts under {@link #HOSTS}. */
  private final Map<String, Part> parts = new TreeMap<>();

  /** The records of one machine, or those of all hosts. */
  private static final class Part {
    /** The keys whose silence matters. */
    final Set<MachineId> renewed = new LinkedHashSet<>();

    /** A cache of this part's decoded records. A change sets it to null. */
    Fleet decoded;

    long silences;
  }

  ModelArbiter(World world) {
    this.world = world;
    world.nodes.forEach(this::add);
    this.records = new Records(Hosts.create(members.get(0).name(), members));
  }

  /** Creates an arbiter with the data of an old one, for the hosts of another world. */
  ModelArbiter(World world, ModelArbiter old) {
    this.world = world;
    this.records = old.records;
    members.addAll(old.members);
    blueprints.putAll(old.blueprints);
    terms.putAll(old.terms);
    onMembersChanged();
    for (Winner winner : old.winners()) {
      Term term = winner.claim().term();
      var _ = apply(term, winner.claim().claimant());
      onChanged(term.machine(), MachineId.displayName(term.machine().name()));
    }
  }

  /** The remaining hosts begin without data, and with only each other as members. */
  void foundAnew() {
    table = new TermTable(this::clock);
    terms.clear();
    parts.clear();
    heardAt.clear();
    members.clear();
    world.nodes.forEach(this::add);
    leader = null;
    world.foundedAt = world.now();
  }

  void add(Node node) {
    members.add(new Hosts.Host(node.name, node.name));
    onMembersChanged();
  }

  List<String> members() {
    return members.stream().map(Hosts.Host::name).toList();
  }

  private long clock() {
    return world.now() - clockBack;
  }

  void remove(Node node) {
    members.removeIf(member -> member.name().equals(node.name));
    onMembersChanged();
  }

  // ---- the majority ----------------------------------------------------------------------------

  /** Whether a request from this host would be answered now. */
  boolean answers(Node from) {
    if (leader == null || !canLead(leader)) {
      elect();
    }
    return leader != null && world.now() >= electedAt && from.reaches(leader);
  }

  private boolean canLead(Node node) {
    int votes = 0;
    for (Node voter : world.nodes) {
      votes += voter.votes() && voter.reaches(node) ? 1 : 0;
    }
    return node.votes() && votes > members.size() / 2;
  }

  private void elect() {
    List<Node> able = world.nodes.stream().filter(this::canLead).toList();
    leader = null;
    if (!able.isEmpty()) {
      lead(able.get(world.random.below(able.size())));
    }
  }

  void lead(Node elected) {
    leader = elected;
    electedAt = world.now() + ELECTION;
    world.tell("arbiter", leader, "leads");
    // A server hears every claim again when it replays its log.
    clockBack = world.now() - leader.service.startedAt;
    for (Winner winner : winners()) {
      if (heardAt.get(winner.claim().term().machine()) < clock()) {
        var _ = apply(winner.claim().term(), winner.claim().claimant());
      }
    }
    clockBack = 0;
  }

  // ---- reads -----------------------------------------------------------------------------------

  Promise<Fleet> read(Task reader) {
    Promise<Fleet> answer = new Promise<>();
    read(reader, world.now() + Registry.TIMEOUT.toNanos(), answer);
    return answer;
  }

  private void read(Task reader, long deadline, Promise<Fleet> answer) {
    if (answers(reader.node) && !world.random.chance(lostAnswers)) {
      Fleet fleet = fleet();
      reader.readRevision = revision;
      reader.after(delay(), () -> answer.complete(fleet));
    } else if (world.now() >= deadline) {
      answer.fail(Registry.noMajority());
    } else {
      reader.after(retryPause(), () -> read(reader, deadline, answer));
    }
  }

  /** Models {@link Registry#awaitChange}. A reader that is cut off hears nothing until the end. */
  void awaitChange(Task reader, Consumer<Boolean> then) {
    if (!answers(reader.node) || reader.readRevision != revision) {
      reader.after(answers(reader.node) ? REPORT : SECOND, () -> then.accept(true));
      return;
    }
    Runnable report = () -> then.accept(true);
    watchers.put(reader, report);
    reader.after(
        Registry.LONGEST_WATCH.toNanos(),
        () -> {
          if (watchers.remove(reader, report)) {
            then.accept(!answers(reader.node));
          }
        });
  }

  private void reportChange() {
    revision++;
    for (Task reader : List.copyOf(watchers.keySet())) {
      if (!reader.isAlive() || (leader != null && reader.node.reaches(leader))) {
        reader.after(REPORT, watchers.remove(reader));
      }
    }
  }

  private long retryPause() {
    return world.random.between(200, 1500) * MILLISECOND;
  }

  private long delay() {
    return world.random.between(1, world.random.chance(lostAnswers) ? 2000 : 30) * MILLISECOND;
  }

  private List<Winner> winners() {
    return table.winners(Records.EVERYTHING.from(), Records.EVERYTHING.end());
  }

  /** The present records. Their silences may be a second old, and less exact than the table's. */
  Fleet fleet() {
    if (decoded != null && world.now() - decodedAt < SECOND) {
      return decoded;
    }
    decodedAt = world.now();
    parts.forEach(this::refresh);
    if (decoded == null) {
      Map<String, MachineRecord> machines = new TreeMap<>();
      parts.values().forEach(it -> machines.putAll(it.decoded.machines()));
      Fleet shared = parts.get(HOSTS).decoded;
      decoded = new Fleet(shared.hosts(), machines, shared.portsVersion(), shared.archives());
    }
    return decoded;
  }

  Claims claimsOf(String machine) {
    return new Claims(fleet().machine(machine));
  }

  private void refresh(String name, Part part) {
    long silences = 0;
    for (MachineId key : part.renewed) {
      long silence = clock() - heardAt.get(key);
      for (Duration limit : SILENCES) {
        silences = 31 * silences + (silence >= limit.toNanos() ? 1 : 0);
      }
    }
    if (part.decoded == null || silences != part.silences) {
      Records.Range keys =
          name.equals(HOSTS)
              ? new Records.Range(HOSTS, Records.EVERYTHING.end())
              : Records.of(name);
      part.decoded = records.fleet(table.winners(keys.from(), keys.end()), members, blueprints);
      part.silences = silences;
      decoded = null;
    }
  }

  private void onChanged(MachineId id, String key) {
    int plus = key.indexOf('+');
    String name = key.startsWith(HOSTS) ? HOSTS : plus < 0 ? key : key.substring(0, plus);
    Part part = parts.computeIfAbsent(name, it -> new Part());
    if ((plus < 0 && !key.equals("~ports"))
        || key.contains("+backup")
        || key.endsWith("+vacancy")) {
      part.renewed.add(id);
    }
    part.decoded = null;
    decoded = null;
  }

  private void onMembersChanged() {
    parts.putIfAbsent(HOSTS, new Part());
    parts.values().forEach(it -> it.decoded = null);
    decoded = null;
  }

  // ---- writes ----------------------------------------------------------------------------------

  /** Takes no time, because nothing refers to the parts yet. */
  void store(Blueprint blueprint) {
    if (blueprints.containsValue(blueprint)) {
      return;
    }
    List<Write> parts = records.parts(blueprint);
    for (Write part : parts) {
      var _ = table.claim(part.term(), part.text());
    }
    String digest = parts.get(0).term().machine().name().split("/", -1)[1];
    Records.Range keys = Records.partsOf(digest);
    blueprints.put(
        digest, Records.blueprint(digest, table.winners(keys.from(), keys.end())).orElseThrow());
  }

  /** Repeats a claim until it has a verdict or the time is over. It may outlive its writer. */
  void claim(Task writer, Write write, long deadline, Consumer<Verdict> then) {
    Runnable retry =
        () -> {
          if (world.now() >= deadline) {
            then.accept(Verdict.UNKNOWN);
          } else {
            claim(writer, write, deadline, then);
          }
        };
    if (!answers(writer.node)) {
      writer.after(retryPause(), retry);
      return;
    }
    writer.node.requireReal("makes a claim");
    writer.hasClaimed = true;
    claims++;
    TermTable asked = table;
    Optional<Transaction> entry = table.admit(write.transaction(), members());
    appliedAt = Math.max(appliedAt, world.now() + world.random.between(1, 20) * MILLISECOND);
    world.queue.at(
        appliedAt,
        () -> {
          if (asked != table) {
            writer.after(retryPause(), retry);
            return;
          }
          Verdict verdict =
              entry.map(it -> commit(it, key -> onWon(writer, key))).orElse(Verdict.LOST);
          if (world.random.chance(lostAnswers)) {
            writer.after(retryPause(), retry);
          } else {
            writer.after(delay(), () -> then.accept(verdict));
          }
        });
  }

  private void onWon(Task writer, String key) {
    Truth truth = world.machines.get(key.replace("+want", ""));
    if (truth != null && key.equals(truth.name)) {
      truth.onTerm(writer, fleet().machine(key).holder());
    } else if (truth != null) {
      truth.onDescribed(writer, fleet().machine(truth.name).description().orElseThrow());
    }
  }

  /**
   * Applies an entry of the log.
   *
   * @param effect receives the key of each claim that wins for the first time
   */
  Verdict commit(Transaction entry, Consumer<String> effect) {
    List<Claim> won = new ArrayList<>();
    Verdict verdict = table.apply(entry, won::add);
    if (verdict == Verdict.WON) {
      heardAt.put(entry.first().term().machine(), clock());
    }
    List<String> keys = won.stream().map(this::onFirstWin).toList();
    if (!keys.isEmpty()) {
      reportChange();
    }
    keys.forEach(effect);
    return verdict;
  }

  /** Returns the claim's key. */
  private String onFirstWin(Claim claim) {
    Term term = claim.term();
    heardAt.put(term.machine(), clock());
    terms.put(term.machine(), term.number());
    String key = MachineId.displayName(term.machine().name());
    onChanged(term.machine(), key);
    world.tell("arbiter", key, term.number(), claim.claimant());
    return key;
  }

  private Verdict apply(Term term, String text) {
    Verdict verdict = table.claim(term, text);
    if (verdict == Verdict.WON) {
      heardAt.put(term.machine(), clock());
    }
    return verdict;
  }
}
