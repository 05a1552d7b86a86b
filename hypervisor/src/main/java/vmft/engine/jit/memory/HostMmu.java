package vmft.engine.jit.memory;

import java.io.BufferedReader;
import java.io.FileReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import vmft.engine.EngineUnavailableException;
import vmft.engine.jit.platform.HostLimits;
import vmft.engine.jit.platform.NativeMemory;
import vmft.linux.Libc;
import vmft.log.Invariants;

/**
 * Makes, splits and removes the mappings of {@link Window}s, and keeps those of all machines within
 * one budget. The JVM dies when Linux refuses it a mapping. For any thread.
 */
public class HostMmu {
  /**
   * The number of bytes that are never mapped on each side of a window. No address that a block
   * computes reaches further.
   */
  private static final long GUARD = 1L << 32;

  private static final long PLACE_BYTES = Window.BYTES + 2 * GUARD + NativeMemory.HUGE_PAGE;

  /** Mappings that stay free, so that the JVM and its libraries can grow. */
  private static final int RESERVE = 10_000;

  /** The most that one call adds: it splits a mapping in three. */
  private static final int SPLIT = 2;

  /** A guest can map its RAM again and again. So much costs the host 128 MiB of page tables. */
  private static final long MAX_BYTES = 64L << 30;

  /** Counting all mappings of the process takes about 1 µs for each, and the guest waits. */
  private static final int FEW = 4096;

  private static final int READ_WRITE = Libc.PROT_READ | Libc.PROT_WRITE;
  private static final int SHARED_POPULATED = 0x8001;
  private static final int RESERVED = 0x4022; // private, anonymous, without swap

  static final HostMmu OF_PROCESS = new HostMmu(Integer.MAX_VALUE);

  /** The handler of faults, or null until the first window. Guarded by the class. */
  private static FaultHandler handler;

  /** A place that stays empty, for windows that have lost their own; 0 until the first window. */
  private static long nowhere;

  private final int most;
  private int budget;
  private int mappings;
  private long bytes;
  private long nextCensus = System.nanoTime();

  /**
   * @param most the budget, unless the host allows fewer mappings
   */
  HostMmu(int most) {
    this.most = most;
  }

  /** Returns whether faults in windows reach their handler. Generated code relies on it. */
  public static synchronized boolean handlesFaults() {
    try {
      handler = handler == null ? new FaultHandler() : handler;
    } catch (EngineUnavailableException e) {
      return false;
    }
    nowhere = nowhere == 0 ? reserve() : nowhere;
    return nowhere != 0 && handler.takeLead();
  }

  /**
   * Lets each fault of some code continue at its exit, whatever its address. Returns what undoes
   * that, or null if the host cannot do it.
   */
  public static synchronized Runnable handleFaultsOf(NativeMemory code) {
    return handlesFaults() && handler.accessors.add(code.address(), code.bytes().capacity())
        ? () -> handler.accessors.remove(code.address())
        : null;
  }

  /** Returns the start of a place, or 0. */
  private static synchronized long reserve() {
    long start = Libc.MMAP.call(0, PLACE_BYTES, 0, RESERVED, -1, 0);
    if (start >= 0 && !handler.places.add(start, PLACE_BYTES)) {
      Libc.MUNMAP.call(start, PLACE_BYTES);
      return 0;
    }
    return start < 0 ? 0 : start;
  }

  /** Returns null if the host has no room for another window. */
  public Place place() {
    long start = handlesFaults() ? reserve() : 0;
    return start == 0 ? null : new Place(start);
  }

  /** Whether the budget allows one more call of {@link Place#map}. */
  public synchronized boolean hasRoom() {
    return allows(SPLIT, NativeMemory.HUGE_PAGE);
  }

  /** Whether it is the number of mappings that allows no more, and not their size. */
  synchronized boolean lacksMappings() {
    return !allows(SPLIT, 0);
  }

  synchronized int mappings() {
    return mappings;
  }

  private boolean allows(int moreMappings, long moreBytes) {
    if (moreMappings > 0 && mappings < FEW && System.nanoTime() - nextCensus >= 0) {
      takeCensus();
    }
    return (moreMappings <= 0 || mappings + moreMappings <= budget)
        && bytes + moreBytes <= MAX_BYTES;
  }

  /** The program around a machine may have thousands of mappings of its own. */
  private void takeCensus() {
    long began = System.nanoTime();
    try (BufferedReader all =
        new BufferedReader(new FileReader("/proc/self/maps", StandardCharsets.ISO_8859_1))) {
      long others = all.lines().count() - mappings;
      budget = (int) Math.min(most, HostLimits.HERE.mappings() - others - RESERVE);
    } catch (IOException e) {
      // The process may be out of descriptors. The last budget stays.
    }
    nextCensus = began + 1000 * (System.nanoTime() - began);
  }

  private synchronized boolean take(int moreMappings, long moreBytes) {
    if (!allows(moreMappings, moreBytes)) {
      return false;
    }
    mappings += moreMappings;
    bytes += moreBytes;
    Invariants.check(
        mappings >= 0 && bytes >= 0, "windows: found mappings=%d bytes=%d", mappings, bytes);
    return true;
  }

  /** Returns whether Linux has done it. If not, the rest of the process has grown. */
  synchronized boolean succeeded(long result) {
    if (result < 0) {
      budget = Math.min(budget, mappings - RESERVE);
      nextCensus = System.nanoTime();
    }
    return result >= 0;
  }

  /** What a window has in the host: mappings beyond that of the empty window, and their bytes. */
  record Use(int mappings, long bytes) {
    static final Use NONE = new Use(0, 0);
  }

  /**
   * The addresses of one window, for one thread. Each change names what the window uses afterwards.
   * It returns false if the budget or Linux has refused it, and {@link #clear} has to follow.
   */
  public final class Place {
    private long start;
    private Use use = Use.NONE;
    private boolean lost;

    private Place(long start) {
      this.start = start;
    }

    /** Returns the address of the window's first byte. It changes when the place is lost. */
    long address() {
      return start + GUARD + NativeMemory.HUGE_PAGE - 1 & -NativeMemory.HUGE_PAGE;
    }

    /** Whether every access faults from now on. */
    boolean isLost() {
      return lost;
    }

    boolean map(long offset, long size, boolean writable, int file, long inFile, Use after) {
      int protection = writable ? READ_WRITE : Libc.PROT_READ;
      int flags = Libc.MAP_FIXED | SHARED_POPULATED;
      return charge(after)
          && settled(
              Libc.MMAP.call(address() + offset, size, protection, flags, file, inFile), after);
    }

    boolean protect(long offset, long size, boolean writable, Use after) {
      return charge(after)
          && settled(
              Libc.MPROTECT.call(address() + offset, size, writable ? READ_WRITE : Libc.PROT_READ),
              after);
    }

    /** The addresses stay reserved. */
    boolean unmap(long offset, long size, Use after) {
      return charge(after)
          && settled(
              Libc.MMAP.call(address() + offset, size, 0, Libc.MAP_FIXED | RESERVED, -1, 0), after);
    }

    /** Mappings are paid for before a call and returned after it, so the count is never too low. */
    private boolean charge(Use after) {
      return !lost
          && change(
              new Use(Math.max(use.mappings, after.mappings), Math.max(use.bytes, after.bytes)));
    }

    private boolean settled(long result, Use after) {
      return succeeded(result) && change(after);
    }

    private boolean change(Use next) {
      boolean taken = take(next.mappings - use.mappings, next.bytes - use.bytes);
      use = taken ? next : use;
      return taken;
    }

    /**
     * Removes all mappings, or else frees the place. At its limit, Linux refuses even a mapping
     * that replaces others, but still removes them.
     */
    void clear() {
      if (use.mappings > 0 && !unmap(0, Window.BYTES, Use.NONE)) {
        free();
      }
    }

    /** Another thread may get the addresses at once, so code that still runs goes elsewhere. */
    void free() {
      if (!lost) {
        lost = true;
        handler.places.remove(start);
        Libc.MUNMAP.call(start, PLACE_BYTES);
        start = nowhere;
        change(Use.NONE);
      }
    }
  }
}
