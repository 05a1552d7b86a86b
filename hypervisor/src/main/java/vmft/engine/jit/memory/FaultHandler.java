package vmft.engine.jit.memory;

import static vmft.engine.jit.platform.X86Assembler.*;
import static vmft.engine.jit.platform.X86Assembler.BELOW;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;
import vmft.linux.Libc;
import vmft.log.Invariants;

/**
 * The process's handler of SIGSEGV. It lets an access that fails in a {@link Window} continue at
 * its exit (see {@link FaultExits}), and passes every other fault on. For any thread.
 */
final class FaultHandler {
  /**
   * The name of the mapping with the handler's code. A crash report that lists it comes from a
   * process that has used windows.
   */
  static final String NAME = "vmft-windows";

  /** Each fault of the JVM costs a search through all of them. */
  private static final int RANGES = 64;

  /** The start of a range that is free. No fault has such an address. */
  private static final long FREE = Long.MIN_VALUE;

  /** Another library may insist on being first, too. */
  private static final int MAX_HANDLERS = 16;

  /** The JDK's libjsig replaces the function sigaction, and would put the JVM first. */
  private static final int RT_SIGACTION = 13;

  private static final int SIGSEGV = 11;
  private static final int SA_SIGINFO = 4;

  // Offsets in the kernel's struct sigaction, in siginfo_t and in ucontext_t
  private static final int HANDLER = 0;
  private static final int FLAGS = 8;
  private static final int SIGNAL_CODE = 8;
  private static final int FAULT_ADDRESS = 16;
  private static final int SAVED_RBP = 120;
  private static final int SAVED_RIP = 168;

  // Never freed, because another handler may pass its faults on to this one.
  private final NativeMemory code = NativeMemory.code(NAME, MAX_HANDLERS * 512);
  private final NativeMemory action = NativeMemory.data(4096);

  private final X86Assembler x = new X86Assembler(code.bytes());

  /** Faults at these addresses are ours. */
  final Ranges places = new Ranges();

  /**
   * The ranges of code whose faults are all handled here, because a misaligned or non-canonical
   * access reports no address.
   */
  final Ranges accessors = new Ranges();

  /** Our handlers, by the one to which each passes faults on. */
  private final Map<Long, Long> handlers = new HashMap<>();

  /** Ranges of addresses, in native memory: for each its start, and its length or 0. */
  static final class Ranges {
    private static final int ENTRY = 2 * Long.BYTES;

    private final NativeMemory table = NativeMemory.data(4096);

    /** Returns false if there are too many. */
    synchronized boolean add(long start, long bytes) {
      for (int at = 0; at < ENTRY * RANGES; at += ENTRY) {
        if (table.bytes().getLong(at + Long.BYTES) == 0) {
          table.bytes().putLong(at, start);
          VarHandle.storeStoreFence();
          table.bytes().putLong(at + Long.BYTES, bytes);
          return true;
        }
      }
      return false;
    }

    synchronized void remove(long start) {
      int at = 0;
      while (at < ENTRY * RANGES && table.bytes().getLong(at) != start) {
        at += ENTRY;
      }
      Invariants.check(at < ENTRY * RANGES, "window: expected a known one, found start=%x", start);
      table.bytes().putLong(at + Long.BYTES, 0);
      VarHandle.storeStoreFence();
      table.bytes().putLong(at, FREE);
    }

    /** Writes a search for the address in rcx. Returns the jump that is taken if it is found. */
    private int search(X86Assembler x) {
      x.load(R8, table.address());
      x.memory(LEA, R9, R8, ENTRY * RANGES);
      int again = x.position();
      x.move(RAX, RCX);
      x.memory(SUB, RAX, R8, 0);
      x.memory(CMP, RAX, R8, Long.BYTES);
      int found = x.jumpIf(BELOW);
      x.immediate(ADD_I, R8, ENTRY);
      x.registers(CMP, R8, R9);
      x.jumpIf(NOT_EQUAL, again);
      return found;
    }
  }

  /**
   * Puts our handler before all others, which another library may have undone since the last call.
   * Returns whether it is first.
   */
  synchronized boolean takeLead() {
    if (Libc.SYSCALL.call(RT_SIGACTION, SIGSEGV, 0, action.address(), Long.BYTES) != 0) {
      return false;
    }
    ByteBuffer fields = action.bytes();
    long first = fields.getLong(HANDLER);
    if (Long.compareUnsigned(first - code.address(), code.bytes().capacity()) < 0) {
      return true;
    }
    if (handlers.size() == MAX_HANDLERS && !handlers.containsKey(first)) {
      return false;
    }
    fields.putLong(HANDLER, handlers.computeIfAbsent(first, this::write));
    fields.putLong(FLAGS, fields.getLong(FLAGS) | SA_SIGINFO);
    return Libc.SYSCALL.call(RT_SIGACTION, SIGSEGV, action.address(), 0, Long.BYTES) == 0;
  }

  /** Returns the address of a new handler. */
  private long write(long next) {
    int start = x.position();
    x.memoryImmediate(CMP_I, false, RSI, SIGNAL_CODE, 0);
    int sent = x.jumpIf(LESS_EQUAL);
    x.memory(MOV, RCX, RSI, FAULT_ADDRESS);
    int inPlace = places.search(x);
    x.memory(MOV, RCX, RDX, SAVED_RIP);
    int byAccessor = accessors.search(x);
    int elsewhere = x.jump();
    x.bind(inPlace);
    x.bind(byAccessor);
    x.memory(MOV, RCX, RDX, SAVED_RBP);
    x.memory(MOV, RAX, RDX, SAVED_RIP);
    x.memory(SUB, RAX, RCX, FaultExits.CODE_FIELD);
    int[] unknown = FaultExits.search(x);
    x.memory(STORE, RAX, RDX, SAVED_RIP);
    x.ret();
    for (int site : unknown) {
      x.bind(site);
    }
    x.bind(sent);
    x.bind(elsewhere);
    x.load(RAX, next);
    x.jumpRegister(RAX);
    x.flush();
    return code.address() + start;
  }
}
