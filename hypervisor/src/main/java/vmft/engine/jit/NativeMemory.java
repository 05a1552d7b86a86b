package vmft.engine.jit;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import vmft.engine.EngineUnavailableException;
import vmft.engine.LargeBuffer;

/**
 * Memory outside the Java heap, zeroed and allocated by the host on first use.
 *
 * @param bytes the memory as Java accesses it
 * @param address where generated code finds it; for code, where it runs
 */
record NativeMemory(ByteBuffer bytes, long address) {
  private static final NativeLibrary C = NativeLibrary.getInstance("c");

  private static final int READ = 1;
  private static final int WRITE = 2;
  private static final int EXECUTE = 4;
  private static final int SHARED = 0x01;
  private static final int FIXED = 0x10;
  private static final int PRIVATE_ANONYMOUS = 0x22;
  private static final int NO_RESERVE = 0x4000;
  private static final int DONT_NEED = 4;
  private static final int HUGE_PAGES = 14;
  private static final int COLLAPSE = 25;
  private static final int CLOSE_ON_EXEC = 1;
  static final int HUGE_PAGE = 2 << 20;

  static NativeMemory data(int size) {
    return of(map(size, READ | WRITE, PRIVATE_ANONYMOUS | NO_RESERVE, -1), size);
  }

  static NativeMemory huge(int size) {
    return of(mapHuge(size), size);
  }

  /** Uses huge pages where the host has them, because TLB misses on the host are expensive. */
  private static long mapHuge(long size) {
    long mapping = map(size + HUGE_PAGE, READ | WRITE, PRIVATE_ANONYMOUS | NO_RESERVE, -1);
    long aligned = (mapping + HUGE_PAGE - 1) & -HUGE_PAGE;
    if (aligned > mapping) {
      unmap(mapping, aligned - mapping);
    }
    long tail = mapping + HUGE_PAGE - aligned;
    if (tail > 0) {
      unmap(aligned + size, tail);
    }
    advise(aligned, size, HUGE_PAGES);
    return aligned;
  }

  /** Memory that may exceed 2 GiB. */
  record Large(LargeBuffer bytes, long address) {
    static Large data(long size) {
      return of(map(size, READ | WRITE, PRIVATE_ANONYMOUS | NO_RESERVE, -1), size);
    }

    static Large huge(long size) {
      return of(mapHuge(size), size);
    }

    private static Large of(long address, long size) {
      return new Large(new LargeBuffer(size, new Pointer(address)::getByteBuffer), address);
    }

    /** See {@link NativeMemory#discard}. */
    void discard() {
      advise(address, bytes.size(), DONT_NEED);
    }
  }

  /**
   * Memory for machine code, mapped twice: writable for Java, executable for the processor. No page
   * is both, which hardened hosts refuse.
   */
  static NativeMemory code(int size) {
    int file = C.getFunction("memfd_create").invokeInt(new Object[] {"vmft-code", CLOSE_ON_EXEC});
    if (file < 0) {
      throw unavailable("create a memory file");
    }
    try {
      if (C.getFunction("ftruncate").invokeInt(new Object[] {file, (long) size}) != 0) {
        throw unavailable("allocate memory for code");
      }
      long writable = mapAt(mapHuge(size), size, READ | WRITE, FIXED | SHARED | NO_RESERVE, file);
      long executable =
          mapAt(mapHuge(size), size, READ | EXECUTE, FIXED | SHARED | NO_RESERVE, file);
      return new NativeMemory(of(writable, size).bytes, executable);
    } finally {
      C.getFunction("close").invokeInt(new Object[] {file});
    }
  }

  private static NativeMemory of(long address, int size) {
    ByteBuffer bytes = new Pointer(address).getByteBuffer(0, size);
    return new NativeMemory(bytes.order(ByteOrder.LITTLE_ENDIAN), address);
  }

  private static long map(long size, int protection, int flags, int file) {
    return mapAt(0, size, protection, flags, file);
  }

  private static long mapAt(long wanted, long size, int protection, int flags, int file) {
    long address =
        C.getFunction("mmap").invokeLong(new Object[] {wanted, size, protection, flags, file, 0L});
    if (address == -1) {
      throw unavailable((protection & EXECUTE) != 0 ? "map executable memory" : "map memory");
    }
    return address;
  }

  private static EngineUnavailableException unavailable(String what) {
    return new EngineUnavailableException(
        String.format(
            "engine jit: cannot %s (error %d); use --engine interpreter",
            what, Native.getLastError()));
  }

  private static void unmap(long address, long size) {
    C.getFunction("munmap").invokeInt(new Object[] {new Pointer(address), size});
  }

  private static void advise(long address, long size, int advice) {
    C.getFunction("madvise").invokeInt(new Object[] {new Pointer(address), size, advice});
  }

  /**
   * Makes one huge page of the {@link #code} from this position on, some of which is in use. Linux
   * does that for shared memory only on demand, and since 6.1.
   */
  void collapse(int position) {
    advise(address + position, Math.min(HUGE_PAGE, bytes.capacity() - position), COLLAPSE);
  }

  /** Gives the memory back to the host. It stays readable, as zeros, because buffers may remain. */
  void discard() {
    advise(address, bytes.capacity(), DONT_NEED);
  }

  /** Unmaps the memory. Nothing may use it afterwards. */
  void free() {
    long writable = Pointer.nativeValue(Native.getDirectBufferPointer(bytes));
    unmap(address, bytes.capacity());
    if (writable != address) {
      unmap(writable, bytes.capacity());
    }
  }
}
