package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import vmft.fleet.Backup;
import vmft.fleet.Blueprint;
import vmft.fleet.Copy;
import vmft.fleet.Description;
import vmft.fleet.Holder;
import vmft.fleet.MachineRecord;
import vmft.fleet.Setting;
import vmft.fleet.StoreRecord;
import vmft.tas.TestAndSet.Verdict;

/** The records of one durable machine. Requests are delayed, and outlive their senders. */
final class StoreArbiter {
  static final String NAME = "machine";

  private final EventQueue time;
  private final SimRandom random;
  private final Description description;
  private final Map<String, StoreRecord> storeRecords = new TreeMap<>();
  private long term = 1;
  private Holder holder;
  private Optional<Backup> backup = Optional.empty();
  private long heardAt;

  /** It has no majority before this time. */
  long downUntil;

  StoreArbiter(EventQueue time, SimRandom random, Optional<Copy> first) {
    this.time = time;
    this.random = random;
    Map<Setting, String> settings = new EnumMap<>(Setting.class);
    settings.put(Setting.DURABLE, Setting.YES);
    first.ifPresent(it -> settings.put(Setting.VOLUME, "/data:1M"));
    Blueprint blueprint = new Blueprint("life", List.of(), "", settings, Set.of());
    description = new Description(1, Description.Wanted.RUNNING, false, blueprint);
    holder = Holder.booting("up", 1, first.stream().toList());
  }

  boolean answers() {
    return time.now() >= downUntil;
  }

  MachineRecord read() {
    return new MachineRecord(
        NAME,
        Optional.of(description),
        term,
        holder,
        backup,
        Duration.ofNanos(time.now() - Math.max(heardAt, Math.min(downUntil, time.now()))),
        List.of(),
        List.copyOf(storeRecords.values()));
  }

  void claim(long number, Holder claimant, Consumer<Verdict> answer) {
    send(
        () -> {
          if (number > term) {
            term = number;
            holder = claimant;
            backup = Optional.empty();
          }
          boolean won = number == term && holder.equals(claimant);
          heardAt = won ? time.now() : heardAt;
          return won;
        },
        answer);
  }

  void probe(Consumer<Verdict> answer) {
    send(() -> true, answer);
  }

  void record(long number, Backup itself, Consumer<Verdict> answer) {
    send(
        () -> {
          backup = number == term ? Optional.of(itself) : backup;
          return true;
        },
        answer);
  }

  void record(StoreRecord next, Consumer<Verdict> answer) {
    send(
        () -> {
          BinaryOperator<StoreRecord> newer = (old, it) -> it.version() > old.version() ? it : old;
          return storeRecords.merge(next.store().host(), next, newer).equals(next);
        },
        answer);
  }

  private void send(BooleanSupplier execution, Consumer<Verdict> answer) {
    boolean answerIsLost = random.chance(3);
    if (answerIsLost) {
      time.after(delay(), () -> answer.accept(Verdict.UNKNOWN));
    }
    time.after(
        delay(),
        () -> {
          Verdict verdict =
              answers() ? (execution.getAsBoolean() ? Verdict.WON : Verdict.LOST) : Verdict.UNKNOWN;
          if (!answerIsLost) {
            time.after(delay(), () -> answer.accept(verdict));
          }
        });
  }

  private long delay() {
    return random.between(100 * MICROSECOND, (random.chance(5) ? 100 : 4) * MILLISECOND);
  }
}
