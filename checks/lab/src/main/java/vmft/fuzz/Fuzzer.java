package vmft.fuzz;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import vmft.engine.AddressRange;
import vmft.engine.Answers;
import vmft.engine.GuestClock;
import vmft.engine.StopReason;
import vmft.fuzz.RandomInstructions.Mix;
import vmft.fuzz.RandomProgram.Step;
import vmft.fuzz.RandomProgram.Unit;
import vmft.riscv64.HartState;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.JitEngine;
import vmft.riscv64.unicorn.UnicornEngine;

/**
 * Runs random programs on the interpreter, on generated code and on Unicorn, and compares registers
 * and memory whenever they stop. Several harts run the same program in turn, and share its memory.
 */
public final class Fuzzer implements AutoCloseable {
  private final List<Subject> all;
  private final List<Subject> withoutUnicorn;
  private final int harts;
  private long executed;

  private record Answer(Answers.Kind kind, long count, long value) {}

  /**
   * @throws vmft.engine.EngineUnavailableException if an engine cannot run on this host
   */
  public Fuzzer(int harts) {
    this(harts, JitEngine::eager);
  }

  Fuzzer(int harts, RiscvEngine.Factory jit) {
    this.harts = harts;
    all =
        List.of(
            new Subject("interpreter", JitEngine::interpreter, harts, true),
            new Subject("jit", jit, harts, true),
            new Subject("unicorn", UnicornEngine::create, harts, true));
    withoutUnicorn =
        List.of(
            new Subject("interpreter", JitEngine::interpreter, harts, false),
            new Subject("jit", jit, harts, false));
  }

  /** Instructions that each engine has executed. */
  public long executed() {
    return executed;
  }

  /**
   * Runs the program with this seed.
   *
   * @return how the engines differ, and the instructions that it takes; empty if they agree
   */
  public String run(long seed) {
    RandomProgram program = new RandomProgram(seed);
    return compare(program, false).isEmpty() ? "" : reduce(program);
  }

  /**
   * Returns what differs, or an empty text.
   *
   * @param often whether to stop wherever possible
   */
  private String compare(RandomProgram program, boolean often) {
    List<Subject> subjects = program.mix == Mix.EVERYTHING ? withoutUnicorn : all;
    subjects.forEach(subject -> subject.start(program));
    Subject first = subjects.get(0);
    first.engine.answerLive(new GuestClock(0, System.nanoTime()));
    String difference = "";
    for (int i = 0; i < program.steps.size() && difference.isEmpty(); i++) {
      Step step = program.steps.get(i);
      int hart = i % harts;
      subjects.forEach(subject -> subject.turnTo(hart));
      subjects.forEach(subject -> subject.engine.setInterruptLines(step.lines()));
      if (step.instructions() % 4 == 0) {
        subjects
            .get(1)
            .engine
            .takeChangedPages(); // protects pages, which the guest must not notice
      }
      long end = first.engine.count() + step.instructions();
      StopReason reason = StopReason.LIMIT;
      while (first.engine.count() < end && reason != StopReason.DEAD && difference.isEmpty()) {
        long limit = often ? first.engine.count() + 1 : end;
        reason = first.engine.run(limit);
        difference = follow(subjects, reason, limit);
      }
      for (int other = 1; other < subjects.size() && difference.isEmpty(); other++) {
        difference = compareMemory(first, subjects.get(other));
      }
    }
    executed += first.engine.count();
    return difference;
  }

  /** Lets the other engines run as far as the first one. */
  private static String follow(List<Subject> subjects, StopReason reason, long limit) {
    Subject first = subjects.get(0);
    HartState expected = first.engine.exportState();
    List<Answer> answers = new ArrayList<>();
    first.engine.drainAnswers((kind, count, value) -> answers.add(new Answer(kind, count, value)));
    for (Subject other : subjects.subList(1, subjects.size())) {
      answers.forEach(answer -> other.engine.offerAnswer(answer.kind, answer.count, answer.value));
      StopReason found = other.engine.run(limit);
      String difference = differences(expected, other.engine.exportState());
      if (found != reason || !difference.isEmpty()) {
        String why = found == StopReason.DIVERGED ? other.engine.stopDetail() : found.toString();
        return String.format(
            "%s and %s differ: %s and %s%s", first.name, other.name, reason, why, difference);
      }
    }
    return "";
  }

  private static String differences(HartState one, HartState other) {
    StringBuilder text = new StringBuilder();
    compare(text, "count", one.count(), other.count());
    compare(text, "pc", one.pc(), other.pc());
    compare(text, "privilege", one.privilege(), other.privilege());
    compare(text, "reservation", one.reservation(), other.reservation());
    for (int i = 0; i < 32; i++) {
      compare(text, "x" + i, one.x()[i], other.x()[i]);
      compare(text, "f" + i, one.f()[i], other.f()[i]);
    }
    one.csrs()
        .forEach((csr, value) -> {
          String name = "csr 0x" + Integer.toHexString(csr);
          compare(text, name, value, other.csrs().getOrDefault(csr, value));
        });
    return text.toString();
  }

  private static void compare(StringBuilder text, String name, long one, long other) {
    if (one != other) {
      text.append(String.format("%n  %-12s 0x%x and 0x%x", name, one, other));
    }
  }

  private static String compareMemory(Subject one, Subject other) {
    int at = one.engine.memory().view().mismatch(other.engine.memory().view());
    long address = RandomProgram.RAM + at;
    return at < 0
        ? ""
        : String.format(
            "%s and %s differ: memory at 0x%x is 0x%02x and 0x%02x",
            one.name,
            other.name,
            address,
            one.engine.memory().getByte(address),
            other.engine.memory().getByte(address));
  }

  /** Replaces as much of the program as possible by instructions that do nothing. */
  private String reduce(RandomProgram program) {
    List<Unit> kept = new ArrayList<>(program.units);
    for (int size = kept.size() / 2; size > 0; size /= 2) {
      for (int from = 0; from < kept.size(); ) {
        List<Unit> part = kept.subList(from, Math.min(kept.size(), from + size));
        byte[] old = program.ram.clone();
        part.forEach(program::blank);
        if (compare(program, false).isEmpty()) {
          System.arraycopy(old, 0, program.ram, 0, old.length);
          from += size;
        } else {
          part.clear();
        }
      }
    }
    String difference = compare(program, true);
    if (difference.isEmpty()) {
      difference = compare(program, false) + "\n  Stopping more often hides the difference.";
    }
    return kept.stream().map(program::assembly).collect(joining("\n  ", difference + "\n  ", ""));
  }

  @Override
  public void close() {
    withoutUnicorn.forEach(Subject::close);
    all.forEach(Subject::close);
  }

  /** An engine whose device has registers that depend on all accesses and their counts. */
  private static final class Subject implements RiscvBus, AutoCloseable {
    final String name;
    RiscvEngine engine;
    private final RiscvEngine.Factory factory;
    private final int harts;
    private final boolean restricted;
    private int running;
    private HartState reset;
    private long device;

    Subject(String name, RiscvEngine.Factory factory, int harts, boolean restricted) {
      this.name = name;
      this.factory = factory;
      this.harts = harts;
      this.restricted = restricted;
      create();
    }

    private void create() {
      engine = factory.create(RandomProgram.RAM, RandomProgram.RAM_BYTES, this);
      engine.setHarts(harts);
      if (restricted) {
        engine.restrictToRv64gc();
      } else {
        engine.addCryptography();
      }
      reset = engine.exportState();
    }

    void start(RandomProgram program) {
      if (engine.answersQueued() > 0) { // left over from a program with a difference
        engine.close();
        create();
      }
      engine.memory().write(RandomProgram.RAM, program.ram, 0, program.ram.length);
      for (running = harts - 1; running >= 0; running--) {
        engine.select(running);
        engine.setInterruptLines(0);
        engine.importState(program.start(reset));
      }
      running = 0;
      device = program.seed;
    }

    void turnTo(int hart) {
      if (hart != running) {
        engine.park();
        engine.select(hart);
        // The other hart may have changed the page table, and its fence counts only for itself.
        engine.flushAddressTranslations();
        running = hart;
      }
    }

    @Override
    public List<AddressRange> windows() {
      return List.of(new AddressRange(RandomProgram.DEVICE, 4096));
    }

    private void mix(long value) {
      device = (device ^ value ^ engine.count() << 32) * 0x9e3779b97f4a7c15L;
      device ^= device >>> 29;
    }

    @Override
    public long read(long address, int size) {
      mix(address + size);
      long value = (address & 64) != 0 ? engine.readClock() : device;
      return value & (1L << 8 * size) - 1;
    }

    @Override
    public void write(long address, int size, long value) {
      mix(address + size ^ (value & (1L << 8 * size) - 1) << 13);
      if ((address & 16) != 0) {
        engine.stopForAttention();
      }
    }

    @Override
    public void close() {
      engine.close();
    }
  }
}
