package vmft.engine.jit;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A range of the host's addresses in which pages of RAM lie as the guest has mapped them. The
 * host's MMU translates there, so generated code needs no TLB. An access to anything else faults.
 */
final class Window {
  static final int BITS = 38;
  static final long BYTES = 1L << BITS;

  private static final int PAGE = 4096;

  // In place of the number of a page
  private static final int NOWHERE = 0;
  private static final int ANYWHERE = -1;

  /** Pages that are neighbours in the window and in RAM. */
  private record Run(long start, long end, long physical, boolean writable) {
    Run part(long from, long to, boolean mayWrite) {
      return new Run(from, to, physical + from - start, mayWrite);
    }

    boolean isContinuedBy(Run next) {
      return next.equals(part(end, next.end, writable));
    }
  }

  final Form form;

  /** The host's address for the guest's address 0. */
  final long origin;

  private final Ram ram;
  private final TreeMap<Long, Run> runs = new TreeMap<>();

  /** Addresses that the host still maps, although no run has them any more. */
  private final TreeSet<Long> stale = new TreeSet<>();

  /** By page of RAM: the {@link #number} of the page at which it may be writable. */
  private final int[] writableAt;

  private Window(Form form, Ram ram, long place) {
    this.form = form;
    this.ram = ram;
    origin = place - form.start();
    writableAt = new int[(int) (ram.size / PAGE)];
  }

  /** Returns null if the host has no room. */
  static Window create(Form form, Ram ram) {
    long place = HostMmu.takePlace();
    return place == 0 ? null : new Window(form, ram, place);
  }

  /** Whether the host performs this access. */
  boolean allows(long address, Access type) {
    Run run = before(address + 1);
    return run != null && address < run.end && (run.writable || type == Access.LOAD);
  }

  private Run before(long address) {
    Map.Entry<Long, Run> entry = runs.lowerEntry(address);
    return entry == null ? null : entry.getValue();
  }

  /** The first address of the unmapped range around this one. */
  long holeStart(long address) {
    Run run = before(address);
    return run == null ? form.start() : run.end;
  }

  long holeEnd(long address) {
    Long next = runs.higherKey(address);
    return next == null ? form.start() + BYTES : next;
  }

  /** Returns false if the host has no more mappings to give. */
  boolean map(long start, long end, long physical, boolean mayWrite) {
    settle();
    Run old = before(start + 1);
    boolean mapped = old != null && old.end >= end;
    long host = origin + start;
    boolean done =
        HostMmu.hasMappingsLeft()
            && (mapped
                ? HostMmu.protect(host, end - start, mayWrite)
                : HostMmu.map(host, end - start, mayWrite, ram.file(), physical - ram.base));
    if (done) {
      replace(new Run(start, end, physical, mayWrite));
      for (long address = start; mayWrite && address < end; address += PAGE) {
        int page = ram.page(physical + address - start);
        boolean only = writableAt[page] == NOWHERE || writableAt[page] == number(address);
        writableAt[page] = only ? number(address) : ANYWHERE;
      }
    } else {
      clear(); // a failed call may have done a part
    }
    return done;
  }

  /** Counts from 1. */
  private int number(long address) {
    return (int) ((address - form.start()) / PAGE) + 1;
  }

  private void replace(Run run) {
    cut(run.start, run.end);
    Run joined = run;
    Run previous = before(run.start);
    if (previous != null && previous.isContinuedBy(run)) {
      remove(previous);
      joined = previous.part(previous.start, run.end, run.writable);
    }
    Run next = runs.get(run.end);
    if (next != null && run.isContinuedBy(next)) {
      remove(next);
      joined = joined.part(joined.start, next.end, run.writable);
    }
    put(joined);
  }

  /** Takes a range out of the runs. Returns whether they had any of it. */
  private boolean cut(long start, long end) {
    boolean found = false;
    for (Run run = before(end); run != null && run.end > start; run = before(end)) {
      found = true;
      remove(run);
      if (run.start < start) {
        put(run.part(run.start, start, run.writable));
      }
      if (run.end > end) {
        put(run.part(end, run.end, run.writable));
      }
    }
    return found;
  }

  private void put(Run run) {
    HostMmu.useMappings(mappingsOf(run));
    runs.put(run.start, run);
  }

  private void remove(Run run) {
    runs.remove(run.start);
    HostMmu.useMappings(-mappingsOf(run));
  }

  /** What a run adds to the others: Linux counts the holes between them, too. */
  private int mappingsOf(Run run) {
    boolean holeBefore = holeStart(run.start) < run.start;
    boolean holeBehind = !runs.containsKey(run.end);
    return (holeBefore ? 1 : 0) + (holeBehind ? 1 : 0);
  }

  /** Takes effect with {@link #settle}, because guests unmap ranges page by page. */
  void unmap(long start, long size) {
    if (cut(start, start + size)) {
      stale.add(start);
    }
  }

  /** Has to come before generated code uses the window. */
  void settle() {
    while (!stale.isEmpty()) {
      long start = holeStart(stale.first());
      long end = holeEnd(stale.first());
      stale.headSet(end).clear();
      if (!HostMmu.unmap(origin + start, end - start)) {
        clear();
      }
    }
  }

  /** Makes stores to a page of RAM fault from now on. */
  void protect(long physical) {
    int number = writableAt[ram.page(physical)];
    if (number == NOWHERE) {
      return;
    }
    writableAt[ram.page(physical)] = NOWHERE;
    Run only = number == ANYWHERE ? null : before(form.start() + (long) number * PAGE);
    List<Run> pages = new ArrayList<>();
    for (Run run : only == null ? runs.values() : List.of(only)) {
      long address = run.start + physical - run.physical;
      if (run.writable && address >= run.start && address < run.end) {
        pages.add(run.part(address, address + PAGE, false));
      }
    }
    makeReadOnly(pages);
  }

  void protectAll() {
    List<Run> all = new ArrayList<>();
    for (Run run : runs.values()) {
      if (run.writable) {
        all.add(run.part(run.start, run.end, false));
      }
    }
    makeReadOnly(all);
  }

  /** Neighbours take one call. */
  private void makeReadOnly(List<Run> parts) {
    parts.forEach(this::replace);
    for (int first = 0, last = 0; first < parts.size(); first = ++last) {
      while (last + 1 < parts.size() && parts.get(last + 1).start == parts.get(last).end) {
        last++;
      }
      long start = parts.get(first).start;
      if (!HostMmu.protect(origin + start, parts.get(last).end - start, false)) {
        clear();
        return;
      }
    }
  }

  void clear() {
    cut(form.start(), form.start() + BYTES);
    stale.clear();
    if (!HostMmu.unmap(origin + form.start(), BYTES)) {
      throw new IllegalStateException("engine jit: cannot unmap memory; raise vm.max_map_count");
    }
  }

  /** Nothing may use the window afterwards. */
  void free() {
    clear();
    HostMmu.returnPlace(origin + form.start());
  }
}
