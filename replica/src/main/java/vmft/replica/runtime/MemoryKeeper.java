package vmft.replica.runtime;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.sun.jna.Function;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the kernel close a killed replica's connections at once, so that the other replica notices.
 * The kernel otherwise frees the memory first, which takes tens of milliseconds. The keeper is a
 * second process that shares the memory and exits after the connections have been closed.
 */
final class MemoryKeeper {
  /** What {@code ps} and {@code top} call it. */
  static final String NAME = "vmft-memory";

  private static final Logger LOG = LoggerFactory.getLogger(MemoryKeeper.class);
  private static final NativeLibrary C = NativeLibrary.getInstance("c");

  // System calls of x86-64 Linux, and their arguments.
  private static final int READ = 0;
  private static final int SIGNAL_MASK = 14;
  private static final int COPY_FILE = 33;
  private static final int SLEEP = 35;
  private static final int CLONE = 56;
  private static final int EXIT = 60;
  private static final int PROCESS_CONTROL = 157;
  private static final int CLOSE_RANGE = 436;
  private static final int BLOCK = 0;
  private static final int REPLACE = 2;
  private static final int SHARE_MEMORY = 0x100;
  private static final int KILL = 9;
  private static final int SET_NAME = 15;
  private static final int READ_WRITE = 3;
  private static final int READ_EXECUTE = 5;
  private static final int PRIVATE_ANONYMOUS = 0x22;
  private static final int CLOSE_ON_EXEC = 0x80000;

  private static final long ALL = 0xffff_ffffL;

  private static final int PAGE = 4096;

  /**
   * Freeing the memory takes CPU time, which a survivor on the same host needs for its takeover.
   */
  private static final long DELAY_NANOS = 200_000_000;

  private static boolean started;

  private MemoryKeeper() {}

  /** Starts the keeper, once. Where that is impossible, a takeover takes a little longer. */
  static synchronized void start() {
    if (!started) {
      started = true;
      if (!isSupported() || create() < 0) {
        LOG.debug("this system does not allow a second process to keep the memory");
      }
    }
  }

  /** A keeper that cannot close its copies of our files would do harm. */
  private static boolean isSupported() {
    return Platform.isLinux()
        && Platform.isIntel()
        && Platform.is64Bit()
        && call("syscall", (long) CLOSE_RANGE, ALL, ALL, 0L) == 0;
  }

  /**
   * @return its process ID, or a negative number
   */
  private static int create() {
    long data = map();
    long code = map();
    if (data == -1 || code == -1 || call("pipe2", data, CLOSE_ON_EXEC) != 0) {
      return -1;
    }
    int readable = new Pointer(data).getInt(0);
    int writable = new Pointer(data).getInt(4);
    byte[] program = program(data, readable);
    new Pointer(code).write(0, program, 0, program.length);
    int keeper =
        call("mprotect", code, (long) PAGE, READ_EXECUTE) == 0
            ? Function.getFunction(new Pointer(code)).invokeInt(new Object[0])
            : -1;
    call("close", readable);
    if (keeper < 0) {
      call("close", writable);
    } // else the kernel closes it with our other files when we die, which wakes the keeper
    return keeper;
  }

  private static long map() {
    return C.getFunction("mmap")
        .invokeLong(new Object[] {0L, (long) PAGE, READ_WRITE, PRIVATE_ANONYMOUS, -1, 0L});
  }

  private static int call(String function, Object... arguments) {
    return C.getFunction(function).invokeInt(arguments);
  }

  /**
   * Machine code, because neither Java nor the C library can run in a process that they have not
   * created. The function returns the keeper's process ID. The keeper blocks signals, since Ctrl-C
   * reaches both processes. Killing it also kills the replica, so users need not tell them apart.
   */
  private static byte[] program(long data, int readable) {
    long mask = data + 64;
    long oldMask = data + 72;
    long delay = data + 80;
    long name = data + 96;
    new Pointer(mask).setLong(0, -1);
    new Pointer(delay).setLong(8, DELAY_NANOS);
    new Pointer(name).write(0, NAME.getBytes(US_ASCII), 0, NAME.length());
    ByteBuffer code = ByteBuffer.allocate(PAGE).order(ByteOrder.LITTLE_ENDIAN);
    systemCall(code, SIGNAL_MASK, BLOCK, mask, oldMask, 8);
    systemCall(code, CLONE, SHARE_MEMORY | KILL, data + PAGE, 0, 0);
    code.put(new byte[] {(byte) 0x85, (byte) 0xc0}); // test eax, eax
    code.put(new byte[] {0x0f, (byte) 0x85}); // jnz ours
    int jump = code.position();
    code.putInt(0);
    systemCall(code, COPY_FILE, readable, 0, 0, 0);
    systemCall(code, CLOSE_RANGE, 1, ALL, 0, 0);
    systemCall(code, PROCESS_CONTROL, SET_NAME, name, 0, 0);
    systemCall(code, READ, 0, data, 1, 0);
    systemCall(code, SLEEP, delay, 0, 0, 0);
    systemCall(code, EXIT, 0, 0, 0, 0);
    code.putInt(jump, code.position() - jump - 4); // ours:
    code.put(new byte[] {0x49, (byte) 0x89, (byte) 0xc0}); // mov r8, rax
    systemCall(code, SIGNAL_MASK, REPLACE, oldMask, 0, 8);
    code.put(new byte[] {0x4c, (byte) 0x89, (byte) 0xc0}); // mov rax, r8
    code.put((byte) 0xc3); // ret
    return code.array();
  }

  private static void systemCall(
      ByteBuffer code, int number, long first, long second, long third, long fourth) {
    code.put(new byte[] {0x48, (byte) 0xb8}).putLong(number); // mov rax, …
    code.put(new byte[] {0x48, (byte) 0xbf}).putLong(first); // mov rdi, …
    code.put(new byte[] {0x48, (byte) 0xbe}).putLong(second); // mov rsi, …
    code.put(new byte[] {0x48, (byte) 0xba}).putLong(third); // mov rdx, …
    code.put(new byte[] {0x49, (byte) 0xba}).putLong(fourth); // mov r10, …
    code.put(new byte[] {0x0f, 0x05}); // syscall
  }
}
