package vmft.replica.runtime;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.linux.Libc;
import vmft.linux.Native;

/**
 * Makes the kernel close a killed replica's connections at once, so that the other replica notices.
 * The kernel otherwise frees the memory first, which takes tens of milliseconds. The keeper is a
 * second process that shares the memory and exits after the connections have been closed.
 */
final class MemoryKeeper {
  /** What {@code ps} and {@code top} call it. */
  static final String NAME = "vmft-memory";

  private static final Logger LOG = LoggerFactory.getLogger(MemoryKeeper.class);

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
    return Native.IS_X86_64 && Libc.SYSCALL.call(CLOSE_RANGE, ALL, ALL, 0) == 0;
  }

  /**
   * @return its process ID, or a negative number
   */
  private static int create() {
    long data = map();
    long code = map();
    int[] pipe = new int[2];
    if (data < 0 || code < 0 || Libc.PIPE2.call(pipe, Libc.O_CLOEXEC) != 0) {
      return -1;
    }
    Native.at(code, PAGE).put(program(data, pipe[0]));
    int keeper =
        Libc.MPROTECT.call(code, PAGE, Libc.PROT_READ | Libc.PROT_EXEC) == 0
            ? (int) Native.run(code, 0, 0)
            : -1;
    Libc.CLOSE.call(pipe[0]);
    if (keeper < 0) {
      Libc.CLOSE.call(pipe[1]);
    } // else the kernel closes it with our other files when we die, which wakes the keeper
    return keeper;
  }

  private static long map() {
    int protection = Libc.PROT_READ | Libc.PROT_WRITE;
    return Libc.MMAP.call(0, PAGE, protection, Libc.MAP_PRIVATE_ANONYMOUS, -1, 0);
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
    Native.at(mask, Long.BYTES).putLong(-1);
    Native.at(delay, 2 * Long.BYTES).putLong(Long.BYTES, DELAY_NANOS);
    Native.at(name, NAME.length()).put(NAME.getBytes(US_ASCII));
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
