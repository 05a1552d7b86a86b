package vmft.sim.fleet;

import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.controller.Promise;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.fleet.Blueprint;
import vmft.fleet.Fleet;
import vmft.fleet.HostFacts;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.Records;
import vmft.fleet.Records.Write;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.raft.TermTable;
import vmft.tls.Hosts;

/**
 * The real {@link TermTable} and {@link Records} behind a model of Raft: a leader that needs a
 * majority, delays, lost answers, and a gap between admitting a claim and applying it.
 */
final class Arbiter {
  private static final long ELECTION = 700 * MILLISECOND;

  /** Decoding takes most of a run's time, so it is repeated only when a silence passes one. */
  private static final List<Duration> SILENCES =
      List.of(
          HostFacts.DEAD,
          MachineRecord.LOST,
          MachineRecord.LOST.plus(NextStep.TURN),
          MachineRecord.LOST.multipliedBy(4));

  final Records records;
  final TermTable table = new TermTable(this::clock);

  /** Of every hundred answers. */
  int lostAnswers;

  long claims;
  long fullReads;
  long machineReads;

  private final World world;
  private final List<Hosts.Host> members = new ArrayList<>();
  private final Map<String, Blueprint> blueprints = new HashMap<>();
  private final Map<MachineId, Long> terms = new HashMap<>();
  private final Map<MachineId, Long> heardAt = new HashMap<>();
  private Node leader;
  private long electedAt;
  private long appliedAt;
  private long clockBack;

  /** Null after a change. */
  private Fleet decoded;

  private long decodedAt;
  private long decodedSilences;

  Arbiter(World world) {
    this.world = world;
    world.nodes.forEach(node -> members.add(new Hosts.Host(node.name, node.name)));
    this.records = new Records(Hosts.create(members.get(0).name(), members));
  }

  private long clock() {
    return world.now() - clockBack;
  }

  void remove(Node node) {
    members.removeIf(member -> member.name().equals(node.name));
    decoded = null;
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
    return node.votes() && votes > world.nodes.size() / 2;
  }

  private void elect() {
    List<Node> able = world.nodes.stream().filter(this::canLead).toList();
    leader = able.isEmpty() ? null : able.get(world.random.below(able.size()));
    if (leader == null) {
      return;
    }
    electedAt = world.now() + ELECTION;
    world.tell("arbiter", leader, "leads");
    // A server hears every claim again when it replays its log.
    clockBack = world.now() - leader.service.startedAt;
    for (Winner winner : winners()) {
      if (heardAt.get(winner.claim().term().machine()) < clock()) {
        var unused = apply(winner.claim().term(), winner.claim().claimant());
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
      reader.after(delay(), () -> answer.complete(fleet));
    } else if (world.now() >= deadline) {
      answer.fail(Registry.noMajority());
    } else {
      reader.after(retryPause(), () -> read(reader, deadline, answer));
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
    List<Winner> winners = winners();
    long silences = 0;
    for (Winner winner : winners) {
      String key = winner.claim().term().machine().name();
      int matter = key.startsWith("~") ? 1 : key.contains("+want") ? 0 : SILENCES.size();
      for (Duration limit : SILENCES.subList(0, matter)) {
        silences = 31 * silences + (winner.silence().compareTo(limit) >= 0 ? 1 : 0);
      }
    }
    if (decoded == null || silences != decodedSilences) {
      decoded = records.fleet(winners, members, blueprints);
    }
    decodedAt = world.now();
    decodedSilences = silences;
    return decoded;
  }

  // ---- writes ----------------------------------------------------------------------------------

  /** Takes no time, because nothing refers to the parts yet. */
  void store(Blueprint blueprint) {
    if (blueprints.containsValue(blueprint)) {
      return;
    }
    List<Write> parts = records.parts(blueprint);
    for (Write part : parts) {
      var unused = table.claim(part.term(), part.text());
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
    claims++;
    boolean admitted = table.admits(write.term(), write.conditions());
    appliedAt = Math.max(appliedAt, world.now() + world.random.between(1, 20) * MILLISECOND);
    world.queue.at(
        appliedAt,
        () -> {
          Verdict verdict = admitted ? commit(write, key -> onWon(writer, key)) : Verdict.LOST;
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
      truth.onDescribed(
          (CommandProcess) writer, fleet().machine(truth.name).description().orElseThrow());
    }
  }

  /**
   * Applies an entry of the log.
   *
   * @param effect receives the key if the claim wins for the first time
   */
  Verdict commit(Write write, Consumer<String> effect) {
    Term term = write.term();
    Verdict verdict = apply(term, write.text());
    if (verdict == Verdict.WON && terms.getOrDefault(term.machine(), 0L) < term.number()) {
      terms.put(term.machine(), term.number());
      decoded = null;
      String key = MachineId.displayName(term.machine().name());
      world.tell("arbiter", key, term.number(), write.text());
      effect.accept(key);
    }
    return verdict;
  }

  private Verdict apply(Term term, String text) {
    Verdict verdict = table.claim(term, text);
    if (verdict == Verdict.WON) {
      heardAt.put(term.machine(), clock());
    }
    return verdict;
  }
}
