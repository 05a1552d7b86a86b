package vmft.linux;

import java.lang.foreign.Arena;
import java.lang.foreign.SymbolLookup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import vmft.core.Daemon;

/**
 * Lets the JVM compile without profiling for a while, and so without C2. Most of what is hot during
 * a boot is cold afterwards, and C2 and its profiles would take half of the boot's CPU time.
 *
 * <p>HotSpot does just that while C2's queue is longer than two of its flags. No API changes them,
 * so this finds them in the tables that HotSpot exports for debuggers. Thread-safe.
 */
@SuppressWarnings("restricted")
public final class LateProfiling {
  private static final List<String> FLAGS = List.of("Tier3DelayOn", "Tier3DelayOff");

  /** The longest delay. Linux and a small service boot within it, also on a busy host. */
  private static final Duration MAX_DELAY = Duration.ofSeconds(20);

  /** The usual values of the changed flags, by their addresses. */
  private static final Map<Long, Long> CHANGED = new HashMap<>();

  private LateProfiling() {}

  /** Returns whether this JVM has the flags. Any other one just starts more slowly. */
  public static synchronized boolean begin() {
    try {
      for (long flag : new Tables().addressesOfFlags()) {
        CHANGED.putIfAbsent(flag, wordAt(flag));
        Native.at(flag, Long.BYTES).putLong(-1);
      }
    } catch (RuntimeException e) {
      end();
      return false;
    }
    Daemon.start(
        "late-profiling",
        () -> {
          LockSupport.parkNanos(MAX_DELAY.toNanos());
          end();
        });
    return CHANGED.size() == FLAGS.size();
  }

  /** Ends it early: the start is over, or it needs C2's instructions for encryption. */
  public static synchronized void end() {
    CHANGED.forEach((flag, usual) -> Native.at(flag, Long.BYTES).putLong(usual));
    CHANGED.clear();
  }

  private static long wordAt(long address) {
    return Native.at(address, Long.BYTES).getLong();
  }

  /** The tables of vmStructs.hpp. */
  private static final class Tables {
    private final SymbolLookup jvm =
        SymbolLookup.libraryLookup(
            Path.of(System.getProperty("java.home"), "lib", "server", "libjvm.so"), Arena.global());

    List<Long> addressesOfFlags() {
      long first = wordAt(field("flags", "Address"));
      long count = wordAt(field("numFlags", "Address")) - 1; // the last one is empty
      long name = field("_name", "Offset");
      long address = field("_addr", "Offset");
      long size = wordAt(entry("Type", null) + export("gHotSpotVMTypeEntrySizeOffset"));
      return LongStream.range(0, count)
          .map(it -> first + it * size)
          .filter(it -> FLAGS.stream().anyMatch(flag -> isText(wordAt(it + name), flag)))
          .mapToObj(it -> wordAt(it + address))
          .toList();
    }

    private long field(String name, String property) {
      return wordAt(entry("Struct", name) + export("gHotSpotVMStructEntry" + property + "Offset"));
    }

    /** The entry for the type JVMFlag, or for one of its fields. */
    private long entry(String table, String field) {
      String prefix = "gHotSpotVM" + table;
      long stride = export(prefix + "EntryArrayStride");
      long type = export(prefix + "EntryTypeNameOffset");
      long name = field == null ? 0 : export(prefix + "EntryFieldNameOffset");
      for (long at = export(prefix + "s"); wordAt(at + type) != 0; at += stride) {
        if (isText(wordAt(at + type), "JVMFlag")
            && (field == null || isText(wordAt(at + name), field))) {
          return at;
        }
      }
      throw new IllegalStateException("this JVM does not describe its flags");
    }

    private long export(String name) {
      return wordAt(jvm.findOrThrow(name).address());
    }

    private static boolean isText(long address, String text) {
      return Native.at(address, 1).get() == text.charAt(0) && Native.textAt(address).equals(text);
    }
  }
}
