package vmft.engine.jit;

import static vmft.engine.jit.X86Assembler.ABOVE_EQUAL;
import static vmft.engine.jit.X86Assembler.ADD;
import static vmft.engine.jit.X86Assembler.CMP;
import static vmft.engine.jit.X86Assembler.CMP_I;
import static vmft.engine.jit.X86Assembler.LESS_EQUAL;
import static vmft.engine.jit.X86Assembler.MOV;
import static vmft.engine.jit.X86Assembler.RAX;
import static vmft.engine.jit.X86Assembler.RCX;
import static vmft.engine.jit.X86Assembler.RDI;
import static vmft.engine.jit.X86Assembler.RDX;
import static vmft.engine.jit.X86Assembler.RSI;
import static vmft.engine.jit.X86Assembler.STORE;
import static vmft.engine.jit.X86Assembler.SUB;

import com.sun.jna.Native;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * What the {@link Window}s of all machines of this process share: room in the host's address space,
 * the mappings that Linux allows, and the handler for their faults.
 */
final class HostMmu {
  private static final int PLACES = 64;

  /** Never mapped, on both sides of a window. No address that a block computes reaches further. */
  private static final long GUARD = 1L << 32;

  private static final long PLACE_BYTES = Window.BYTES + 2 * GUARD;
  private static final long ARENA_BYTES = PLACES * PLACE_BYTES;

  /** Left to the JVM and its libraries. */
  private static final int OTHER_MAPPINGS = 10_000;

  private static final int READ = 1;
  private static final int READ_WRITE = 3;
  private static final int FIXED = 0x10;
  private static final int SHARED_POPULATED = 0x8001;
  private static final int RESERVED = 0x4022; // private, anonymous, without swap
  private static final int SIGSEGV = 11;

  // Offsets in siginfo_t and ucontext_t
  private static final int SIGNAL_CODE = 8;
  private static final int FAULT_ADDRESS = 16;
  private static final int SAVED_RBP = 120;
  private static final int SAVED_RIP = 168;

  static {
    Native.register("c");
  }

  /** 0 if the host has refused it, as under {@code ulimit -v}. */
  private static final long ARENA = reserveArena();

  private static final BitSet TAKEN = new BitSet();
  private static final AtomicInteger MAPPINGS_LEFT =
      new AtomicInteger(mappingsAllowed() - OTHER_MAPPINGS);

  private HostMmu() {}

  private static native long mmap(long at, long size, int protection, int flags, int file, long in);

  private static native int mprotect(long at, long size, int protection);

  private static native int sigaction(int signal, long action, long old);

  private static long reserveArena() {
    long start = mmap(0, ARENA_BYTES + NativeMemory.HUGE_PAGE, 0, RESERVED, -1, 0);
    long aligned = start + NativeMemory.HUGE_PAGE - 1 & -NativeMemory.HUGE_PAGE;
    return start != -1 && handleFaults(aligned) ? aligned : 0;
  }

  private static int mappingsAllowed() {
    try {
      return Integer.parseInt(Files.readAllLines(Path.of("/proc/sys/vm/max_map_count")).get(0));
    } catch (IOException e) {
      return 65_530; // Linux's default
    }
  }

  /** Puts our handler before that of the JVM, which uses the signal, too. */
  private static boolean handleFaults(long arena) {
    NativeMemory action = NativeMemory.data(4096);
    try {
      if (sigaction(SIGSEGV, 0, action.address()) != 0) {
        return false;
      }
      action.bytes().putLong(0, handler(arena, action.bytes().getLong(0)));
      return sigaction(SIGSEGV, action.address(), 0) == 0;
    } finally {
      action.free();
    }
  }

  /** Lets an access that fails in the arena continue at its exit; see {@link FaultExits}. */
  private static long handler(long arena, long previous) {
    NativeMemory code = NativeMemory.code(4096);
    X86Assembler x = new X86Assembler(code.bytes());
    x.memoryImmediate(CMP_I, false, RSI, SIGNAL_CODE, 0);
    int sent = x.jumpIf(LESS_EQUAL);
    x.load(RAX, -arena);
    x.memory(ADD, RAX, RSI, FAULT_ADDRESS);
    x.load(RCX, ARENA_BYTES);
    x.registers(CMP, RAX, RCX);
    int elsewhere = x.jumpIf(ABOVE_EQUAL);
    x.memory(MOV, RCX, RDX, SAVED_RBP);
    x.memory(MOV, RAX, RDX, SAVED_RIP);
    x.memory(SUB, RAX, RCX, Stubs.field(Hart.CODE_BASE));
    x.push(RDI);
    x.memory(MOV, RDI, RCX, Stubs.field(Hart.FAULT_EXITS));
    int unknown = FaultExits.search(x);
    x.pop(RDI);
    x.memory(ADD, RAX, RCX, Stubs.field(Hart.CODE_BASE));
    x.memory(STORE, RAX, RDX, SAVED_RIP);
    x.ret();
    x.bind(unknown);
    x.pop(RDI);
    x.bind(sent);
    x.bind(elsewhere);
    x.load(RAX, previous);
    x.jumpRegister(RAX);
    x.flush();
    return code.address();
  }

  /** Returns the address of room for one window, or 0 if there is none. */
  static synchronized long takePlace() {
    int place = TAKEN.nextClearBit(0);
    if (ARENA == 0 || place == PLACES) {
      return 0;
    }
    TAKEN.set(place);
    return ARENA + place * PLACE_BYTES + GUARD;
  }

  /** Nothing may be mapped there. */
  static synchronized void returnPlace(long address) {
    TAKEN.clear((int) ((address - ARENA) / PLACE_BYTES));
  }

  /** Notes that windows use so many more mappings, or fewer. */
  static void useMappings(int more) {
    MAPPINGS_LEFT.addAndGet(-more);
  }

  static boolean hasMappingsLeft() {
    return MAPPINGS_LEFT.get() > 0;
  }

  // Each returns whether the host has done it.

  static boolean map(long address, long size, boolean writable, int file, long offset) {
    int protection = writable ? READ_WRITE : READ;
    return mmap(address, size, protection, FIXED | SHARED_POPULATED, file, offset) != -1;
  }

  static boolean protect(long address, long size, boolean writable) {
    return mprotect(address, size, writable ? READ_WRITE : READ) == 0;
  }

  /** The addresses stay reserved. */
  static boolean unmap(long address, long size) {
    return mmap(address, size, 0, FIXED | RESERVED, -1, 0) != -1;
  }
}
