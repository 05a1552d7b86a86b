package vmft.debug;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.inspect.Recordings;
import vmft.log.LogEntry;
import vmft.log.LogEntry.StateDigested;
import vmft.machine.Architecture;
import vmft.replay.DigestSchedule;
import vmft.setup.TestGuests;
import vmft.trace.TraceReader;

/**
 * Whatever gdb does, each position of a recording has one state, and the end is the recorded one.
 */
@Tag("slow")
class RandomCommandsTest {
  /** {@code -Dvmft.minutes=60} searches for an hour. */
  private static final Duration TIME = Duration.ofMinutes(Integer.getInteger("vmft.minutes", 0));

  /** {@code -Dvmft.seed=N} begins with the seed of a failure, on the same recording. */
  private static final Long SEED = Long.getLong("vmft.seed");

  private static final Path RECORDINGS = Path.of("target/random-commands");
  private static final DigestSchedule DIGESTS = DigestSchedule.every(200_000);
  private static final List<String> GUESTS =
      List.of(
          "hello",
          "privileged-paging",
          "privileged-traps",
          "torture-short",
          "hello-amd64",
          "privileged-amd64");

  private static final int REGISTERS = 96;
  private static final String BREAKPOINT = "T05thread:01;";

  private final Set<String> recorded = new TreeSet<>();

  @Test
  void eachPositionHasOneState() throws IOException {
    long end = System.nanoTime() + TIME.toNanos();
    long first = SEED == null ? 0 : SEED;
    for (long seed = first; seed < first + GUESTS.size() || System.nanoTime() < end; seed++) {
      String guest = GUESTS.get((int) (seed % GUESTS.size()));
      Path file = recording(guest);
      try (TraceReader trace = TraceReader.open(file);
          Debugger debugger = Gdb.debugger(TestGuests.path(guest), trace, memory(seed))) {
        new Session(debugger, lastDigest(file), seed).run(guest.startsWith("torture") ? 10 : 60);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed=%d, %s of %s".formatted(seed, guest, file), e);
      }
    }
  }

  /** Records each guest once. The debugger begins in the middle of a recording with checkpoints. */
  private Path recording(String guest) throws IOException {
    Path file = Files.createDirectories(RECORDINGS).resolve(guest);
    if (recorded.add(guest) && (SEED == null || !Files.exists(file))) {
      if (guest.startsWith("torture")) {
        Recordings.recordWithCheckpoints(TestGuests.path(guest), 5, file);
      } else {
        Recordings.record(TestGuests.path(guest), DIGESTS, file);
      }
    }
    return file;
  }

  /** Returns a seed's memory budget for checkpoints. Some sessions have to drop many. */
  private static long memory(long seed) {
    return new Random(~seed).nextLong(1 << 18, 1 << 24);
  }

  private static StateDigested lastDigest(Path file) throws IOException {
    List<LogEntry> entries = Recordings.entries(file);
    return (StateDigested) entries.get(entries.size() - 2);
  }

  /** A gdb that types at random. */
  private static final class Session {
    private final Debugger debugger;
    private final StateDigested end;
    private final Random random;
    private final GdbClient gdb;
    private final Map<Position, Map<String, String>> known = new HashMap<>();
    private final Map<Position, Map<String, String>> knownAtEnd = new HashMap<>();
    private final List<Long> addresses = new ArrayList<>(); // of code
    private final Set<Long> breakpoints = new TreeSet<>();
    private final List<String> watchpoints = new ArrayList<>();
    private final List<String> history = new ArrayList<>();
    private boolean impatient;

    /**
     * The last move with its answer. The next move in its direction passes a watchpoint that it has
     * reported.
     */
    private String lastMove = "";

    Session(Debugger debugger, StateDigested end, long seed) {
      this.debugger = debugger;
      this.end = end;
      this.random = new Random(seed);
      this.gdb = new GdbClient(debugger, () -> impatient && random.nextInt(20) == 0);
    }

    void run(int commands) throws IOException {
      look();
      for (int i = 0; i < commands; i++) {
        command();
      }
      change("z", List.copyOf(breakpoints), List.copyOf(watchpoints));
      goTo(Long.MAX_VALUE >>> 8);
      assertThat(debugger.position().count()).as("%s", history).isEqualTo(end.count());
      assertThat(debugger.machine().digest(true)).as("%s", history).isEqualTo(end.digest());
    }

    private void command() throws IOException {
      switch (random.nextInt(12)) {
        case 0 -> goTo(random.nextLong(end.count()));
        case 1 -> {
          long address = addresses.get(random.nextInt(addresses.size()));
          change(breakpoints.contains(address) ? "z" : "Z", List.of(address), List.of());
        }
        case 2 -> {
          long address = stack() + 8L * random.nextInt(-16, 16);
          int kind = random.nextInt(2, 5);
          String range = "%d,%x,%x".formatted(kind, address, 1 << random.nextInt(4));
          change("Z", List.of(), List.of(range));
        }
        case 3 -> change("z", List.copyOf(breakpoints), List.copyOf(watchpoints));
        case 4 -> {
          impatient = true;
          move(random.nextBoolean() ? "vCont;c" : "bc");
          impatient = false;
        }
        case 5 -> thereAndBack();
        case 6 -> backAndThere();
        case 7, 8, 9 -> move("bs");
        default -> move("vCont;s:1;c");
      }
    }

    private boolean isAmd64() {
      return debugger.machine().architecture() == Architecture.AMD64;
    }

    private long stack() {
      return debugger.view().hart().x(isAmd64() ? 4 : 2);
    }

    /**
     * Moves there and back. On amd64, a watchpoint stops after the access, so no move has to pass
     * one.
     */
    private void thereAndBackOnAmd64(String there, String back) throws IOException {
      int sign = there.equals("bc") ? -1 : 1;
      Position start = debugger.position();
      boolean stopsAtStart = breakpoints.contains(debugger.machine().hart().pc());
      String reason = move(there);
      Position stop = debugger.position();
      if (reason.contains("swbreak")) {
        assertThat(breakpoints).as("%s", history).contains(debugger.machine().hart().pc());
        move(back);
        assertThat(sign * Integer.signum(debugger.position().compareTo(start)))
            .as("%s", history)
            .isNotPositive();
        assertThat(debugger.position().equals(start) || !stopsAtStart).as("%s", history).isTrue();
      } else if (reason.contains("watch")) {
        assertThat(move(back)).as("%s", history).contains("watch");
        assertThat(debugger.position().count()).as("%s", history).isEqualTo(stop.count() - sign);
      }
    }

    private void goTo(long count) throws IOException {
      history.add("goto " + count);
      gdb.monitor("goto " + count);
      move(random.nextBoolean() ? "vCont;c" : "bc");
    }

    private void change(String how, List<Long> code, List<String> data) throws IOException {
      for (long each : code) {
        String packet = "%s0,%x,2".formatted(how, each);
        history.add(packet);
        assertThat(gdb.ask(packet)).isEqualTo("OK");
      }
      for (String each : data) {
        history.add(how + each);
        if (gdb.ask(how + each).equals("OK") && how.equals("Z")) {
          watchpoints.add(each);
        }
      }
      if (how.equals("Z")) {
        breakpoints.addAll(code);
      } else {
        breakpoints.removeAll(code);
        watchpoints.removeAll(data);
      }
    }

    /** Continues, and finds the way back. Between the two stops, there is no other one. */
    private void thereAndBack() throws IOException {
      if (isAmd64()) {
        thereAndBackOnAmd64("vCont;c", "bc");
        return;
      }
      Position start = debugger.position();
      boolean stopsAtStart = breakpoints.contains(debugger.machine().hart().pc());
      boolean passes = lastMove.startsWith("vCont") && lastMove.contains("watch");
      String reason = move("vCont;c");
      Position stop = debugger.position();
      if (reason.equals(BREAKPOINT)) {
        assertThat(breakpoints).as("%s", history).contains(debugger.machine().hart().pc());
        if (move("bc").contains("watch") && passes) {
          move("bs");
        }
        assertThat(debugger.position()).as("%s", history).isLessThanOrEqualTo(start);
        assertThat(debugger.position().equals(start) || !stopsAtStart).as("%s", history).isTrue();
      } else if (reason.contains("watch")) {
        move("vCont;s:1;c"); // passes the access
        Position behind = debugger.position();
        assertThat(behind).as("%s", history).isGreaterThan(stop);
        assertThat(move("bc")).as("%s", history).contains("watch");
        assertThat(debugger.position()).as("%s", history).isBetween(stop, behind);
      }
    }

    private void backAndThere() throws IOException {
      if (isAmd64()) {
        thereAndBackOnAmd64("bc", "vCont;c");
        return;
      }
      Position start = debugger.position();
      boolean stopsAtStart = breakpoints.contains(debugger.machine().hart().pc());
      boolean passes = lastMove.startsWith("b") && lastMove.contains("watch");
      String reason = move("bc");
      if (reason.equals(BREAKPOINT)) {
        assertThat(breakpoints).as("%s", history).contains(debugger.machine().hart().pc());
        if (move("vCont;c").contains("watch") && passes) {
          move("vCont;s:1;c");
        }
        assertThat(debugger.position()).as("%s", history).isGreaterThanOrEqualTo(start);
        assertThat(debugger.position().equals(start) || !stopsAtStart).as("%s", history).isTrue();
      } else if (reason.contains("watch")) {
        Position behind = debugger.position();
        move("bs"); // passes the access
        assertThat(debugger.position()).as("%s", history).isLessThan(behind);
        assertThat(move("vCont;c")).as("%s", history).contains("watch");
        assertThat(debugger.position()).as("%s", history).isLessThan(behind);
      }
    }

    private String move(String packet) throws IOException {
      history.add(packet);
      String answer = gdb.ask(packet);
      lastMove = packet + " " + answer;
      history.add(debugger.position() + " " + answer);
      assertThat(answer).as("%s", history).matches("T0[025]thread:01;.*");
      look();
      return answer;
    }

    /** Remembers the state of the machine, or compares it with what it was. */
    private void look() throws IOException {
      Map<String, String> state = new HashMap<>(debugger.machine().listing());
      state.put("g", gdb.ask("g"));
      for (int i = 0; i < REGISTERS; i++) {
        state.put("p" + i, gdb.ask("p%x".formatted(i)));
      }
      long stack = stack();
      state.put("stack", gdb.ask("m%x,40".formatted(stack)));
      // At the end of the log the machine has also taken the last events, such as an interrupt.
      Map<String, String> before =
          (debugger.machine().poweredOff() ? knownAtEnd : known)
              .putIfAbsent(debugger.position(), state);
      assertThat(before == null ? state : before).as("%s", history).isEqualTo(state);
      addresses.add(debugger.machine().hart().pc());
    }
  }
}
