package vmft.linux;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Memory and machine code outside the JVM. Memory comes as buffers, because segments are slower
 * until C2 has compiled their user; see docs/internals/MEASUREMENTS.md.
 */
@SuppressWarnings("restricted")
public final class Native {
  public static final boolean IS_X86_64 = System.getProperty("os.arch").equals("amd64");

  /** A class of its own, so that only a process that runs code makes the handle. */
  private static final class Code {
    /** Not {@code critical}: that would keep the garbage collector waiting while a guest runs. */
    static final MethodHandle HANDLE =
        Linker.nativeLinker()
            .downcallHandle(
                FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));
  }

  private Native() {}

  /** Zeroed memory, which the garbage collector frees. */
  public static ByteBuffer allocate(int bytes) {
    return ByteBuffer.allocateDirect(bytes).order(ByteOrder.nativeOrder());
  }

  /** The memory at an address, which must stay mapped while the buffer is used. */
  public static ByteBuffer at(long address, long bytes) {
    return segmentAt(address, bytes).asByteBuffer().order(ByteOrder.nativeOrder());
  }

  /** Makes the kernel map the page at an address. The compiler would drop a plain read. */
  public static void touch(long address) {
    var _ = (long) JAVA_LONG.varHandle().getVolatile(segmentAt(address, Long.BYTES), 0L);
  }

  public static void zero(long address, long bytes) {
    segmentAt(address, bytes).fill((byte) 0);
  }

  private static MemorySegment segmentAt(long address, long bytes) {
    return MemorySegment.ofAddress(address).reinterpret(bytes);
  }

  /** The address of a direct buffer's first byte. */
  public static long addressOf(ByteBuffer buffer) {
    return MemorySegment.ofBuffer(buffer).address() - buffer.position();
  }

  /** Reads and writes the fields of a structure of the kernel. */
  public static ByteBuffer struct(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
  }

  /** The text that ends at the first zero from this offset on. */
  public static String textIn(ByteBuffer buffer, int offset) {
    return MemorySegment.ofBuffer(buffer.duplicate().clear()).getString(offset);
  }

  static String textAt(long address) {
    return segmentAt(address, Integer.MAX_VALUE).getString(0);
  }

  /** Calls machine code that obeys the C calling convention, with two values in rdx and rcx. */
  public static long run(long code, long rdx, long rcx) {
    try {
      return (long) Code.HANDLE.invokeExact(MemorySegment.ofAddress(code), 0L, 0L, rdx, rcx);
    } catch (Throwable e) {
      throw new AssertionError(e);
    }
  }
}
