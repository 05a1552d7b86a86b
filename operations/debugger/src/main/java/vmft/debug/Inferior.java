package vmft.debug;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.IntPredicate;
import vmft.debug.Debugger.Stop;
import vmft.engine.DebugStops;
import vmft.playback.Moment;

/** What gdb looks at: a whole machine, or one process of its Linux. Threads count from 0. */
interface Inferior {
  /** The value that stands for any thread. */
  int ANY = -1;

  List<Integer> threads();

  /** The thread that gdb finds selected. */
  int running();

  String describe(int thread);

  GdbRegisters registers(int thread);

  GdbMemory memory(int thread);

  /**
   * @param stepping the thread that makes one step, if any
   * @param going the threads that gdb lets go. The others run as well, but past their stops.
   */
  Stop forwards(int stepping, DebugStops stops, IntPredicate going) throws IOException;

  Stop backwards(int stepping, DebugStops stops) throws IOException;

  Stop goTo(Moment moment) throws IOException;

  /** Whether an address often gets another physical page, as after a fork. */
  default boolean movesPages() {
    return false;
  }

  /** The signal that has ended it here, by gdb's numbers. */
  default OptionalInt fatalSignal() {
    return OptionalInt.empty();
  }

  /** The objects of {@code qXfer} besides the target description, by name. */
  default Map<String, byte[]> objects() {
    return Map.of();
  }

  /** Answers {@code vFile}; empty if gdb has to find files itself. */
  default String file(String request) throws IOException {
    return "";
  }
}
