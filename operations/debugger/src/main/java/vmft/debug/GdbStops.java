package vmft.debug;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import vmft.engine.AddressRange;
import vmft.engine.DebugStops;
import vmft.engine.Watchpoint;
import vmft.engine.Watchpoint.Kind;

/** The breakpoints and watchpoints that gdb has inserted. */
final class GdbStops {
  private static final int MAX_STOPS = 1000;
  private static final int MAX_WATCHED_BYTES = 4096;

  /** The types of packet {@code Z} that follow those of breakpoints. */
  private static final List<Kind> KINDS = List.of(Kind.CHANGE, Kind.READ, Kind.ACCESS);

  private static final int FIRST_WATCH = 2;

  private final Set<Long> breakpoints = new TreeSet<>();

  /** The watchpoints as gdb has named them, with the physical memory that each meant then. */
  private final Map<Watchpoint, List<Watchpoint>> watchpoints = new LinkedHashMap<>();

  static boolean knows(int type) {
    return type >= 0 && type < FIRST_WATCH + KINDS.size();
  }

  /**
   * @param type as in packet {@code Z}
   * @param memory in which the address is meant
   * @param virtual whether that has the addresses of a hart
   * @return false if there are too many, or it is too large
   */
  boolean insert(int type, AddressRange range, GdbMemory memory, boolean virtual) {
    if (type < FIRST_WATCH) {
      if (breakpoints.size() < MAX_STOPS) {
        breakpoints.add(range.base());
      }
      return breakpoints.contains(range.base());
    }
    if (watchpoints.size() == MAX_STOPS
        || range.length() <= 0
        || range.length() > MAX_WATCHED_BYTES) {
      return false;
    }
    Kind kind = KINDS.get(type - FIRST_WATCH);
    watchpoints.put(
        new Watchpoint(kind, range, virtual),
        memory.ranges(range.base(), range.length()).stream()
            .map(it -> new Watchpoint(kind, it, false))
            .toList());
    return true;
  }

  void remove(int type, AddressRange range) {
    if (type < FIRST_WATCH) {
      breakpoints.remove(range.base());
    } else {
      watchpoints
          .keySet()
          .removeIf(it -> it.kind() == KINDS.get(type - FIRST_WATCH) && it.range().equals(range));
    }
  }

  /**
   * A search backwards passes over unchanged pages, which it knows by their physical addresses. So
   * it can do without the virtual ones of what is mapped.
   */
  DebugStops stops(boolean withVirtual) {
    List<Watchpoint> all = new ArrayList<>();
    watchpoints.forEach((named, physical) -> {
      long mapped = physical.stream().mapToLong(it -> it.range().length()).sum();
      if (withVirtual || mapped < named.range().length()) {
        all.add(named);
      }
      all.addAll(physical);
    });
    return new DebugStops(false, Set.copyOf(breakpoints), all);
  }

  /** The part of a stop reply that names a watchpoint. */
  String reason(Watchpoint touched) {
    String name =
        switch (touched.kind()) {
          case CHANGE -> "watch";
          case READ -> "rwatch";
          case ACCESS -> "awatch";
        };
    return watchpoints.entrySet().stream()
        .filter(it -> it.getKey().equals(touched) || it.getValue().contains(touched))
        .map(it -> "%s:%x;".formatted(name, it.getKey().range().base()))
        .findFirst()
        .orElse("");
  }
}
