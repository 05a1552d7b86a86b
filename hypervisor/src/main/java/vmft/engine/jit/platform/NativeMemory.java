package vmft.engine.jit.platform;

import static vmft.linux.Libc.MAP_FIXED;
import static vmft.linux.Libc.MAP_NORESERVE;
import static vmft.linux.Libc.MAP_PRIVATE_ANONYMOUS;
import static vmft.linux.Libc.MAP_SHARED;
import static vmft.linux.Libc.PROT_EXEC;
import static vmft.linux.Libc.PROT_READ;
import static vmft.linux.Libc.PROT_WRITE;

import java.nio.ByteBuffer;
import java.util.Optional;
import vmft.engine.EngineUnavailableException;
import vmft.engine.LargeBuffer;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;

/**
 * Memory outside the Java heap, zeroed and allocated by the host on first use.
 *
 * @param bytes the memory as Java accesses it
 * @param address where generated code finds it; for code, where it runs
 */
public record NativeMemory(ByteBuffer bytes, long address) {
  private static final int DONT_NEED = 4;
  private static final int MOVE_AND_KEEP_ADDRESSES = 7;
  private static final int REMOVE = 9;
  private static final int HUGE_PAGES = 14;
  private static final int SMALL_PAGES = 15;
  private static final int COLLAPSE = 25;
  private static final int NO_FILE = -1;
  public static final int HUGE_PAGE = 2 << 20;

  public static NativeMemory data(int size) {
    return of(map(size, PROT_READ | PROT_WRITE), size);
  }

  public static NativeMemory huge(int size) {
    return of(mapHuge(size), size);
  }

  /** Has small pages before this offset. */
  public static NativeMemory hugeFrom(int offset, int size) {
    NativeMemory memory = huge(size);
    advise(memory.address, offset, SMALL_PAGES);
    return memory;
  }

  /**
   * Addresses that only read as zeros, except for parts that are made {@link #writable}. The host
   * pays a page table for each 2 MiB that are read.
   */
  public record Sparse(long address, long size) {
    public static Sparse of(long size) {
      return new Sparse(mapAligned(size, 0), size).zero(0, size);
    }

    /** Frees a part, and its page tables. */
    public Sparse zero(long offset, long length) {
      mapAt(
          address + offset,
          length,
          PROT_READ,
          MAP_FIXED | MAP_PRIVATE_ANONYMOUS | MAP_NORESERVE,
          NO_FILE);
      return this;
    }

    public NativeMemory writable(long offset, int length, boolean inHugePages) {
      mapAt(
          address + offset,
          length,
          PROT_READ | PROT_WRITE,
          MAP_FIXED | MAP_PRIVATE_ANONYMOUS | MAP_NORESERVE,
          NO_FILE);
      advise(address + offset, length, inHugePages ? HUGE_PAGES : SMALL_PAGES);
      return NativeMemory.of(address + offset, length);
    }

    public void free() {
      unmap(address, size);
    }
  }

  /** Uses huge pages where the host has them, because TLB misses on the host are expensive. */
  private static long mapHuge(long size) {
    long address = mapAligned(size, PROT_READ | PROT_WRITE);
    advise(address, size, HUGE_PAGES);
    return address;
  }

  private static long mapAligned(long size, int protection) {
    long mapping = map(size + HUGE_PAGE, protection);
    long aligned = (mapping + HUGE_PAGE - 1) & -HUGE_PAGE;
    if (aligned > mapping) {
      unmap(mapping, aligned - mapping);
    }
    long tail = mapping + HUGE_PAGE - aligned;
    if (tail > 0) {
      unmap(aligned + size, tail);
    }
    return aligned;
  }

  private static long mapFile(int file, long size, int protection) {
    long address = mapAligned(size, 0);
    try {
      return mapAt(address, size, protection, MAP_FIXED | MAP_SHARED | MAP_NORESERVE, file);
    } catch (EngineUnavailableException e) {
      unmap(address, size);
      throw e;
    }
  }

  /**
   * Memory that may exceed 2 GiB.
   *
   * @param file through which it can be mapped elsewhere, too
   */
  public record Large(LargeBuffer bytes, long address, int file) {
    public static Large data(long size) {
      return of(map(size, PROT_READ | PROT_WRITE), size, NO_FILE);
    }

    public static Large huge(long size) {
      return of(mapHuge(size), size, NO_FILE);
    }

    /**
     * Allocates memory as {@link #huge} does, but in a file if the host can give that huge pages,
     * which Linux can since 6.1.
     */
    public static Large inFile(long size) {
      int file = createFile("vmft-ram", size);
      if (file < 0) {
        return huge(size);
      }
      Large memory;
      try {
        memory = of(mapFile(file, size, PROT_READ | PROT_WRITE), size, file);
      } catch (EngineUnavailableException e) {
        close(file);
        throw e;
      }
      if (size < HUGE_PAGE || memory.collapse(0) != -Errno.EINVAL) {
        return memory;
      }
      memory.free();
      return huge(size);
    }

    private static Large of(long address, long size, int file) {
      return new Large(
          new LargeBuffer(size, (offset, length) -> Native.at(address + offset, length)),
          address,
          file);
    }

    public boolean isFile() {
      return file != NO_FILE;
    }

    /** Makes a huge page of the file from this offset on. Returns whether the host has. */
    public boolean allocate(long offset) {
      return collapse(offset) == 0;
    }

    private long collapse(long offset) {
      Native.touch(address + offset); // Linux refuses a range without any page
      long length = Math.min(HUGE_PAGE, bytes.size() - offset);
      return Libc.MADVISE.call(address + offset, length, COLLAPSE);
    }

    /** See {@link NativeMemory#discard}. */
    public void discard() {
      discardFrom(0);
    }

    public void discard(long offset, long length) {
      if (!advise(address + offset, length, isFile() ? REMOVE : DONT_NEED)) {
        Native.zero(address + offset, length); // such as locked memory
      }
    }

    /**
     * Moves the content to other addresses, without a copy, and leaves zeros here. No other thread
     * may be using the memory, and no other mapping its file.
     *
     * @return empty if the host refuses, such as Linux before 5.7. Then nothing has changed
     */
    public Optional<Large> moveAway() {
      long size = bytes.size();
      long target;
      try {
        target = isFile() ? mapFile(file, size, PROT_READ) : mapAligned(size, 0);
      } catch (EngineUnavailableException e) {
        return Optional.empty();
      }
      Object[] move = {address, size, size, MOVE_AND_KEEP_ADDRESSES, target};
      if (isFile() ? replaceFile() : Libc.MREMAP.call(move) == target) {
        return Optional.of(of(target, size, NO_FILE));
      }
      unmap(target, size);
      return Optional.empty();
    }

    private boolean replaceFile() {
      int empty = createFile("vmft-ram", bytes.size());
      if (empty >= 0) {
        Libc.DUP3.call(empty, file, Libc.O_CLOEXEC);
        close(empty);
        mapAt(
            address,
            bytes.size(),
            PROT_READ | PROT_WRITE,
            MAP_FIXED | MAP_SHARED | MAP_NORESERVE,
            file);
      }
      return empty >= 0;
    }

    public void discardFrom(long offset) {
      if (offset < bytes.size()) {
        discard(offset, bytes.size() - offset);
      }
    }

    /** Unmaps the memory. No other thread may be using it. */
    public void free() {
      bytes.revoke();
      unmap(address, bytes.size());
      if (isFile()) {
        close(file);
      }
    }
  }

  /** Returns the descriptor, or a negated errno. */
  private static int createFile(String name, long size) {
    int file = (int) Libc.MEMFD_CREATE.call(name, Libc.MFD_CLOEXEC);
    long sized = file < 0 ? 0 : Libc.FTRUNCATE.call(file, size);
    if (sized < 0) {
      close(file);
    }
    return sized < 0 ? (int) sized : file;
  }

  private static void close(int file) {
    Libc.CLOSE.call(file);
  }

  /** Whether programs may set the base of the segment gs: since Linux 5.9. */
  public static boolean hasSegmentBase() {
    long capabilities = Libc.GETAUXVAL.call(26L); // AT_HWCAP2
    return (capabilities & 2) != 0;
  }

  /**
   * Memory for machine code, mapped twice: writable for Java, executable for the processor. No page
   * is both, which hardened hosts refuse.
   */
  public static NativeMemory code(String name, int size) {
    int file = createFile(name, size);
    if (file < 0) {
      throw unavailable("create a memory file for code", -file);
    }
    NativeMemory writable = null;
    try {
      writable = of(mapFile(file, size, PROT_READ | PROT_WRITE), size);
      return new NativeMemory(writable.bytes, mapFile(file, size, PROT_READ | PROT_EXEC));
    } catch (EngineUnavailableException e) {
      if (writable != null) {
        writable.free();
      }
      throw e;
    } finally {
      close(file);
    }
  }

  /**
   * Allocates memory for {@link #code} in one mapping that is both writable and executable. {@code
   * perf} uses a {@link PerfMap} only for memory without a file.
   */
  public static NativeMemory anonymousCode(int size) {
    return of(mapAligned(size, PROT_READ | PROT_WRITE | PROT_EXEC), size);
  }

  private static NativeMemory of(long address, int size) {
    return new NativeMemory(Native.at(address, size), address);
  }

  private static long map(long size, int protection) {
    HostLimits.HERE.requireRoom(size, protection != 0);
    return mapAt(0, size, protection, MAP_PRIVATE_ANONYMOUS | MAP_NORESERVE, NO_FILE);
  }

  private static long mapAt(long wanted, long size, int protection, int flags, int file) {
    long address = Libc.MMAP.call(wanted, size, protection, flags, file, 0L);
    if (address < 0) {
      throw unavailable(
          (protection & PROT_EXEC) != 0 ? "map executable memory" : "map memory", (int) -address);
    }
    return address;
  }

  private static EngineUnavailableException unavailable(String what, int error) {
    return new EngineUnavailableException(
        switch (error) {
          case Errno.ENOMEM -> HostLimits.HERE.explain("cannot " + what);
          case Errno.EMFILE ->
              "engine jit: cannot %s: too many open files; raise 'ulimit -n'".formatted(what);
          case Errno.EFBIG ->
              "engine jit: cannot %s: file too large; lift 'ulimit -f'".formatted(what);
          default ->
              "engine jit: cannot %s (error %d); use --engine interpreter".formatted(what, error);
        });
  }

  private static void unmap(long address, long size) {
    Libc.MUNMAP.call(address, size);
  }

  private static boolean advise(long address, long size, int advice) {
    return Libc.MADVISE.call(address, size, advice) == 0;
  }

  /**
   * Makes one huge page of the {@link #code} from this position on, some of which is in use. Linux
   * does that for shared memory only on demand, and since 6.1.
   */
  public void collapse(int position) {
    advise(address + position, Math.min(HUGE_PAGE, bytes.capacity() - position), COLLAPSE);
  }

  /** Gives the memory back to the host. It stays readable, as zeros, because buffers may remain. */
  public void discard() {
    advise(address, bytes.capacity(), DONT_NEED);
  }

  /** Gives a part of the memory for {@link #code} back to the host. */
  public void discardCode(int position, int length) {
    advise(writableAddress() + position, length, REMOVE);
  }

  private long writableAddress() {
    return Native.addressOf(bytes);
  }

  /** Unmaps the memory. Nothing may use it afterwards. */
  public void free() {
    long writable = writableAddress();
    unmap(address, bytes.capacity());
    if (writable != address) {
      unmap(writable, bytes.capacity());
    }
  }
}
