package vmft.fuzz.amd64;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import vmft.amd64.Amd64State;
import vmft.amd64.NoDevices;
import vmft.amd64.jit.Amd64Engine;
import vmft.amd64.jit.Amd64Engine.Tuning;
import vmft.amd64.jit.codegen.HostModel;
import vmft.amd64.jit.verifier.Iced;
import vmft.engine.GuestClock;
import vmft.engine.StopReason;

/**
 * Runs a guest on the interpreter and on generated code with several settings. All must reach the
 * same count, registers and RAM, and all their code must pass the verifier.
 */
final class Variants implements AutoCloseable {
  private static final Tuning USUAL = Tuning.USUAL.withCode(16 << 20).withoutWindows();

  /** Opens windows and translates loops at once. */
  private static final Tuning EAGER = Tuning.USUAL.withCode(16 << 20).eager();

  static final Tuning REFERENCE = USUAL.interpreting();

  /** Instructions that a report lists. */
  private static final int LISTED = 60;

  /**
   * A part of a run. It keeps the code and the translations of earlier parts.
   *
   * @param ram replaces the start of RAM
   */
  record Episode(byte[] ram, Amd64State start, long instructions) {}

  /**
   * @param stops whether it stops at random limits, and protects its pages there as for a digest
   * @param keepsCode whether its code cache fills up over several guests
   */
  private record Variant(String name, Tuning tuning, boolean stops, boolean keepsCode) {}

  private static final Variant INTERPRETER = new Variant("interpreter", REFERENCE, false, false);
  private static final List<Variant> ALL =
      List.of(
          INTERPRETER,
          new Variant("generated code", USUAL, false, false),
          new Variant("contrary host", USUAL.on(HostModel.CONTRARY), false, false),
          new Variant("windows", EAGER, false, false),
          new Variant(
              "windows on the contrary host",
              EAGER.on(HostModel.CONTRARY).withSlice(8),
              true,
              false),
          new Variant("short slices", USUAL.withSlice(4), false, false),
          new Variant("small code cache", USUAL.withCode(2 << 20), false, true),
          new Variant("random stops", USUAL, true, false));

  private final List<Amd64Engine> engines = ALL.stream().map(it -> create(it.tuning)).toList();
  private long executed;

  static Amd64Engine create(Tuning tuning) {
    Amd64Engine engine = tuning.verifying(true).create(Image.BYTES, 1, new NoDevices());
    engine.answerLive(new GuestClock(0, System.nanoTime() + Long.MAX_VALUE / 2)); // never starts
    return engine;
  }

  static Amd64State step(Amd64Engine engine) {
    engine.runExactly(engine.count() + 1, engine.count() + 1);
    return engine.exportState();
  }

  /** Instructions that the interpreter has executed. */
  long executed() {
    return executed;
  }

  /** Returns the first difference, or an empty text. */
  String compare(List<Episode> episodes, long seed) {
    for (int number = 0; number < episodes.size(); number++) {
      for (int i = 0; i < ALL.size(); i++) {
        Episode episode = episodes.get(number);
        run(ALL.get(i), engines.get(i), episode, episode.instructions, seed);
        String difference = difference(engines.get(0), engines.get(i));
        if (!difference.isEmpty()) {
          return "interpreter and %s differ in episode %d\n%s"
              .formatted(
                  ALL.get(i).name,
                  number,
                  locate(ALL.get(i), episodes.subList(0, number + 1), seed).orElse(difference));
        }
      }
      executed += engines.get(0).count();
    }
    for (int i = 0; i < ALL.size(); i++) {
      if (!ALL.get(i).keepsCode) {
        engines.get(i).clearMemory(); // which lets the verifier check the links
      }
    }
    return "";
  }

  private static void run(
      Variant variant, Amd64Engine engine, Episode episode, long limit, long seed) {
    for (int at = 0; at < episode.ram.length; at += Image.PAGE) {
      if (!engine
          .memory()
          .page(at / Image.PAGE)
          .equals(ByteBuffer.wrap(episode.ram, at, Image.PAGE))) {
        engine.memory().write(at, episode.ram, at, Image.PAGE);
      }
    }
    engine.importState(episode.start);
    RandomValues values = new RandomValues(seed);
    StopReason reason = StopReason.LIMIT;
    while (engine.count() < limit && reason != StopReason.DEAD) {
      reason =
          engine.run(
              variant.stops ? Math.min(limit, engine.count() + 1 + values.below(30)) : limit);
      engine.drainAnswers((kind, count, value) -> {});
      if (variant.stops && values.oneIn(4)) {
        engine.takeChangedPages();
      }
    }
  }

  private static Amd64Engine replay(
      Variant variant, List<Episode> episodes, long limit, long seed) {
    Amd64Engine engine = create(variant.tuning);
    for (int i = 0; i < episodes.size(); i++) {
      Episode episode = episodes.get(i);
      run(variant, engine, episode, i == episodes.size() - 1 ? limit : episode.instructions, seed);
    }
    return engine;
  }

  /**
   * Finds two neighbouring stops between which a difference arises in the last episode, and lists
   * the instructions there. Empty if new engines do not differ.
   */
  private static Optional<String> locate(Variant variant, List<Episode> episodes, long seed) {
    long equal = 0;
    long different = episodes.getLast().instructions + 1;
    String difference = "";
    long end = 0;
    while (different - equal > 1) {
      long limit = (equal + different) / 2;
      try (Amd64Engine expected = replay(INTERPRETER, episodes, limit, seed);
          Amd64Engine found = replay(variant, episodes, limit, seed)) {
        String here = difference(expected, found);
        if (here.isEmpty()) {
          equal = limit;
        } else {
          different = limit;
          difference = here;
          end = expected.count();
        }
      }
    }
    Deque<String> lines = new ArrayDeque<>();
    try (Amd64Engine engine = replay(INTERPRETER, episodes, equal, seed)) {
      for (long left = end - engine.count(); left > 0; left--) {
        lines.add(nextInstruction(engine));
        step(engine);
      }
    }
    String listing =
        lines.stream().skip(Math.max(0, lines.size() - LISTED)).collect(Collectors.joining("\n  "));
    return difference.isEmpty()
        ? Optional.empty()
        : Optional.of(difference + "after\n  " + listing);
  }

  private static String nextInstruction(Amd64Engine engine) {
    Amd64State state = engine.exportState();
    byte[] bytes = new byte[15];
    for (int i = 0; i < bytes.length; i++) {
      long physical = state.physical(state.pc() + i, engine.memory());
      bytes[i] =
          (byte) (engine.memory().contains(physical, 1) ? engine.memory().getByte(physical) : -1);
    }
    return Iced.line(bytes, state.pc());
  }

  private static String difference(Amd64Engine a, Amd64Engine b) {
    return difference(a.exportState(), b.exportState(), null)
        + difference(a.memory().view(), b.memory().view(), 0, Image.BYTES);
  }

  /**
   * A line for each register that differs.
   *
   * @param before an earlier state to show, or null
   */
  static String difference(Amd64State a, Amd64State b, Amd64State before) {
    if (a.count() == b.count() && Arrays.equals(a.words(), b.words())) {
      return "";
    }
    StringBuilder lines = new StringBuilder();
    Map<String, String> other = b.listing();
    a.listing()
        .forEach((name, value) -> {
          if (!value.equals(other.get(name))) {
            String earlier = before == null ? "" : "; was " + before.listing().get(name);
            lines.append("  %s: %s, %s%s\n".formatted(name, value, other.get(name), earlier));
          }
        });
    return lines.isEmpty() ? "  unused bits of the state\n" : lines.toString();
  }

  /** A line for the first byte of RAM that differs. */
  static String difference(ByteBuffer a, ByteBuffer b, int start, int end) {
    int at = start + a.slice(start, end - start).mismatch(b.slice(start, end - start));
    return at < start ? "" : "  RAM at 0x%x: %02x, %02x\n".formatted(at, a.get(at), b.get(at));
  }

  /** Lets the verifier check the links in the code that is left. */
  @Override
  public void close() {
    try {
      engines.forEach(Amd64Engine::clearMemory);
    } finally {
      engines.forEach(Amd64Engine::close);
    }
  }
}
