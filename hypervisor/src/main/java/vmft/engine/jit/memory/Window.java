package vmft.engine.jit.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import vmft.engine.jit.platform.NativeMemory;

/**
 * A range of the host's addresses in which pages of RAM lie as the guest has mapped them. The
 * host's MMU translates there, so generated code needs no TLB. An access to anything else faults.
 */
public final class Window {
  public static final int BITS = 38;
  public static final long BYTES = 1L << BITS;

  private static final int PAGE = 4096;

  // These values stand in place of the number of a page.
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

  /** The lowest of the guest's addresses. */
  public final long start;

  private final Ram ram;
  private final HostMmu.Place place;

  /** Exactly what the host maps. */
  private final TreeMap<Long, Run> runs = new TreeMap<>();

  /** The ranges that {@link #settle} unmaps, as a map from start to end. */
  private final TreeMap<Long, Long> stale = new TreeMap<>();

  /**
   * The {@link #number} of the page at which each page of RAM may be writable. The first index is
   * the huge page, whose row is null if it never was writable.
   */
  private final int[][] writableAt;

  // These count the mappings and the bytes of the runs.
  private int mappings;
  private long bytes;

  public Window(long start, Ram ram, HostMmu.Place place) {
    this.start = start;
    this.ram = ram;
    this.place = place;
    writableAt = new int[(int) ((ram.size - 1) / NativeMemory.HUGE_PAGE) + 1][];
  }

  /** The host's address for the guest's address 0. Any change to the window may change it. */
  public long origin() {
    return place.address() - this.start;
  }

  public boolean contains(long address) {
    return address - start >>> BITS == 0;
  }

  /** Whether the host will never map a page here again. */
  public boolean isLost() {
    return place.isLost();
  }

  /** Whether the host performs this access. */
  public boolean allows(long address, boolean writes) {
    Run run = before(address + 1);
    return run != null && address < run.end && (run.writable || !writes);
  }

  private Run before(long address) {
    Map.Entry<Long, Run> entry = runs.lowerEntry(address);
    return entry == null ? null : entry.getValue();
  }

  /** The first address of the run around this one, or else of the unmapped range. */
  public long pieceStart(long address) {
    return allows(address, false) ? before(address + 1).start : holeStart(address);
  }

  /** The end of the same piece. */
  public long pieceEnd(long address) {
    return allows(address, false) ? before(address + 1).end : holeEnd(address);
  }

  /** The first address of the unmapped range around this one. */
  public long holeStart(long address) {
    Run run = before(address);
    return run == null ? this.start : run.end;
  }

  public long holeEnd(long address) {
    Long next = runs.higherKey(address);
    return next == null ? this.start + BYTES : next;
  }

  /** Returns false, and empties the window, if the host has no more mappings to give. */
  public boolean map(long start, long end, long physical, boolean mayWrite) {
    Run old = before(start + 1);
    replace(new Run(start, end, physical, mayWrite));
    long offset = start - this.start;
    boolean done =
        old != null && old.end >= end
            ? place.protect(offset, end - start, mayWrite, use())
            : place.map(offset, end - start, mayWrite, ram.file(), physical - ram.base, use());
    if (done) {
      for (long address = start; mayWrite && address < end; address += PAGE) {
        int page = ram.page(physical + address - start);
        boolean only = writableAt(page) == NOWHERE || writableAt(page) == number(address);
        setWritableAt(page, only ? number(address) : ANYWHERE);
      }
    } else {
      clear(); // a failed call may have done a part
    }
    return done;
  }

  private int writableAt(int page) {
    int[] part = writableAt[page / Ram.PAGES_OF_HUGE];
    return part == null ? NOWHERE : part[page % Ram.PAGES_OF_HUGE];
  }

  private void setWritableAt(int page, int number) {
    if (writableAt[page / Ram.PAGES_OF_HUGE] == null) {
      writableAt[page / Ram.PAGES_OF_HUGE] = new int[Ram.PAGES_OF_HUGE];
    }
    writableAt[page / Ram.PAGES_OF_HUGE][page % Ram.PAGES_OF_HUGE] = number;
  }

  private HostMmu.Use use() {
    return new HostMmu.Use(mappings, bytes);
  }

  /** Counts from 1. */
  private int number(long address) {
    return (int) ((address - this.start) / PAGE) + 1;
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

  /** Takes a range out of the runs. */
  private void cut(long start, long end) {
    for (Run run = before(end); run != null && run.end > start; run = before(end)) {
      remove(run);
      if (run.start < start) {
        put(run.part(run.start, start, run.writable));
      }
      if (run.end > end) {
        put(run.part(end, run.end, run.writable));
      }
    }
  }

  private void put(Run run) {
    mappings += mappingsOf(run);
    bytes += run.end - run.start;
    runs.put(run.start, run);
  }

  private void remove(Run run) {
    runs.remove(run.start);
    mappings -= mappingsOf(run);
    bytes -= run.end - run.start;
  }

  /** What a run adds to the others: Linux counts the holes between them, too. */
  private int mappingsOf(Run run) {
    Run previous = before(run.start);
    boolean holeBefore = previous == null || previous.end < run.start;
    boolean holeBehind = !runs.containsKey(run.end);
    return (holeBefore ? 1 : 0) + (holeBehind ? 1 : 0);
  }

  /**
   * Takes effect with {@link #settle}, because guests unmap ranges page by page. Returns whether
   * the window has a part of the range.
   */
  public boolean unmap(long start, long size) {
    Run last = before(start + size);
    boolean overlaps = last != null && last.end > start;
    if (overlaps) {
      stale.merge(start, start + size, Math::max);
    }
    return overlaps;
  }

  /**
   * Unmaps the stale ranges. This has to come before generated code uses the window, and before it
   * is filled.
   */
  public void settle() {
    if (!stale.isEmpty()) {
      unmapStale();
    }
  }

  private void unmapStale() {
    while (!stale.isEmpty()) {
      long first = stale.firstKey();
      do {
        Map.Entry<Long, Long> range = stale.pollFirstEntry();
        cut(range.getKey(), range.getValue());
      } while (!stale.isEmpty() && stale.firstKey() <= holeEnd(first));
      // The whole hole, so that Linux frees its page tables, too.
      long start = holeStart(first);
      if (!place.unmap(start - this.start, holeEnd(first) - start, use())) {
        clear();
      }
    }
  }

  /** Makes stores to a page of RAM fault from now on. */
  public void protect(long physical) {
    int number = writableAt(ram.page(physical));
    if (number == NOWHERE) {
      return;
    }
    settle();
    setWritableAt(ram.page(physical), NOWHERE);
    Run only = number == ANYWHERE ? null : before(this.start + (long) number * PAGE);
    List<Run> pages = new ArrayList<>();
    for (Run run : only == null ? runs.values() : List.of(only)) {
      long address = run.start + physical - run.physical;
      if (run.writable && address >= run.start && address < run.end) {
        pages.add(run.part(address, address + PAGE, false));
      }
    }
    makeReadOnly(pages);
  }

  public void protectAll() {
    settle();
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
    for (int first = 0, last = 0; first < parts.size(); first = ++last) {
      while (last + 1 < parts.size() && parts.get(last + 1).start == parts.get(last).end) {
        last++;
      }
      long start = parts.get(first).start;
      parts.subList(first, last + 1).forEach(this::replace);
      if (!place.protect(start - this.start, parts.get(last).end - start, false, use())) {
        clear();
        return;
      }
    }
  }

  public void clear() {
    runs.clear();
    stale.clear();
    mappings = 0;
    bytes = 0;
    place.clear();
  }

  /** Frees the window, which must not be used afterwards. */
  public void free() {
    place.free();
  }
}
