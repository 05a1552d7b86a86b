package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.CMP;
import static vmft.engine.jit.platform.X86Assembler.LEA;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.MOVZX_WORD;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.R10;
import static vmft.engine.jit.platform.X86Assembler.R11;
import static vmft.engine.jit.platform.X86Assembler.R12;
import static vmft.engine.jit.platform.X86Assembler.R13;
import static vmft.engine.jit.platform.X86Assembler.R14;
import static vmft.engine.jit.platform.X86Assembler.R15;
import static vmft.engine.jit.platform.X86Assembler.R8;
import static vmft.engine.jit.platform.X86Assembler.R9;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RBX;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RDI;
import static vmft.engine.jit.platform.X86Assembler.RDX;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.RSP;
import static vmft.engine.jit.platform.X86Assembler.SAR;
import static vmft.engine.jit.platform.X86Assembler.SHL;
import static vmft.engine.jit.platform.X86Assembler.SHR;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.SUB;

import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.enc.Encoder;
import vmft.amd64.PageEntry;
import vmft.amd64.jit.memory.CodePage;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.JumpCache;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Writes the short sequences of host instructions that all translations use, and knows where each
 * register of the guest lives. The {@link X86Assembler} encodes the engine's own instructions, and
 * iced encodes the guest's.
 */
final class Emitter {
  /** The value that stands for no register. */
  static final int NONE = -1;

  /** The host's register that counts the instructions which are left until the next stop. */
  static final int LEFT = R15;

  /**
   * The home of each general register of the guest, indexed by its number. Instructions such as
   * shifts, {@code mul} and {@code cmpxchg16b} imply rcx, rdx and rbx, so those three are their own
   * homes.
   */
  private static final int[] HOMES = {
    R9, RCX, RDX, RBX, R10, R11, R8, RDI, NONE, NONE, NONE, NONE, R12, R13, R14, NONE
  };

  /**
   * The host's register for the guest's stack pointer. In code with windows, it holds rsp plus its
   * delta, which is a pointer into a window.
   */
  static final int STACK = HOMES[RSP];

  private static final int ENTRY_SHIFT = Integer.numberOfTrailingZeros(Context.TLB_ENTRY_BYTES);

  final X86Assembler x;
  private final Encoder encoder;
  private int[] homes = HOMES;

  /**
   * The position of {@link Stubs#translateStack} while code with windows is written, and otherwise
   * 0.
   */
  private int translateStack;

  // These name the guest's register that code has last stored to its slot, and the position after
  // that store if the value came from rax. A load at that very position can take it from rax.
  private int inRax;
  private int inRaxAt;

  /** Whether code has set a general register of the guest since {@link #startInstruction}. */
  private boolean hasChangedGuest;

  Emitter(X86Assembler x) {
    this.x = x;
    encoder = new Encoder(64, x::put);
  }

  /**
   * Returns the host's register that holds a register of the guest, or {@link #NONE} if that lives
   * in its {@link #slot}. A stack pointer that points into a window has no home either, because its
   * value is not the guest's.
   */
  int home(int guest) {
    return isPointer(guest) ? NONE : homes[guest];
  }

  private boolean isPointer(int guest) {
    return guest == RSP && translateStack != 0;
  }

  static int[] usualHomes() {
    return HOMES.clone();
  }

  /**
   * Chooses the homes for the following code.
   *
   * @param loop the loop whose homes apply, or null for the usual ones
   * @param stub see {@link #translateStack}
   */
  void useRegisters(Loop loop, int stub) {
    homes = loop == null ? HOMES : loop.homes;
    translateStack = stub;
    forgetRax();
  }

  /**
   * Returns the field of the context, as a displacement from rbp, that holds a register of the
   * guest while it has no home.
   */
  static int slot(int guest) {
    return Context.REGISTERS + Long.BYTES * guest;
  }

  /** Converts iced's name of a general register of any size to its number, 0 to 15. */
  static int number(int register) {
    return Register.getFullRegister(register) - Register.RAX;
  }

  void encode(Instruction instruction) {
    encoder.encode(instruction, 0);
  }

  /** Forgets what rax holds, because other code may jump to the present position. */
  void forgetRax() {
    inRaxAt = 0;
  }

  /** Whether rax holds a copy of one of the guest's registers at the present position. */
  boolean remembersRax() {
    return inRaxAt == x.position();
  }

  void startInstruction() {
    hasChangedGuest = false;
  }

  boolean hasChangedGuest() {
    return hasChangedGuest;
  }

  // The code of the following methods leaves the flags alone, unless a comment says otherwise.

  /** Adds a distance to the guest's stack pointer, without a new lookup of its region. */
  void moveStack(int distance) {
    hasChangedGuest = true;
    add(STACK, distance);
  }

  /** Writes code that sets a host's register to the low 32 bits of a guest's register. */
  void loadLowHalf(int host, int guest) {
    if (homes[guest] == NONE && !(guest == inRax && remembersRax())) {
      x.memory(MOV, false, host, RBP, slot(guest));
    } else {
      x.registers(MOV, false, host, valueOf(guest, RAX));
    }
  }

  /**
   * Writes code that copies a guest's register to a host's register. That is no code at all if it
   * is already there.
   */
  void loadGuest(int host, int guest) {
    if (isPointer(guest)) {
      x.memory(MOV, host, RBP, Context.STACK_OFFSET);
      x.scaledSum(host, host, STACK, 0);
    } else if (guest == inRax && remembersRax()) {
      x.move(host, RAX);
    } else if (home(guest) == NONE) {
      x.memory(MOV, host, RBP, slot(guest));
    } else {
      x.move(host, home(guest));
    }
  }

  /**
   * Writes code that copies a host's register to a guest's register. With windows, a new stack
   * pointer needs a lookup, which changes rsi.
   */
  void storeGuest(int guest, int host) {
    hasChangedGuest = true;
    if (isPointer(guest)) {
      x.move(STACK, host);
      x.call(translateStack);
    } else if (home(guest) == NONE) {
      x.memory(STORE, host, RBP, slot(guest));
      inRax = guest;
      inRaxAt = host == RAX ? x.position() : 0;
    } else {
      x.move(home(guest), host);
    }
  }

  /**
   * Writes code that stores the homes of a set of the guest's registers in their slots ({@code
   * STORE}), or loads them from there ({@code MOV}).
   */
  void moveHomes(int operation, int guests) {
    for (int rest = guests; rest != 0; rest &= rest - 1) {
      int guest = Integer.numberOfTrailingZeros(rest);
      x.memory(operation, home(guest), RBP, slot(guest));
    }
  }

  /**
   * Returns a host's register that holds the value of a guest's register. That is its home, or else
   * {@code temporary}, which this loads.
   */
  int valueOf(int guest, int temporary) {
    int host = home(guest) == NONE ? temporary : home(guest);
    loadGuest(host, guest);
    return host;
  }

  /**
   * Writes code that loads a constant. Unlike the assembler, it avoids {@code xor} for 0, which
   * would change the flags.
   */
  void constant(int register, long value) {
    if (value == 0) {
      x.bytes(0x40 | register >> 3, 0xb8 | register & 7, 0, 0, 0, 0);
    } else {
      x.load(register, value);
    }
  }

  /** Writes code that adds a constant to a register, with {@code lea}. */
  void add(int register, int distance) {
    if (distance != 0) {
      x.memory(LEA, register, register, distance);
    }
  }

  /**
   * Encodes an instruction whose memory operand is {@code base + (index << shift) + displacement}.
   *
   * @param base a register, or {@link #NONE}
   */
  void scaled(
      int op, boolean wide, int register, int base, int index, int shift, int displacement) {
    boolean small = base != NONE && displacement == (byte) displacement;
    boolean none = small && displacement == 0 && (base & 7) != RBP; // lea is slow with three parts
    int prefix = (wide ? 8 : 0) | register >> 1 & 4 | index >> 2 & 2 | Math.max(base, 0) >> 3;
    if (prefix != 0) {
      x.put(0x40 | prefix);
    }
    if (op > 0xff) {
      x.put(op >> 8);
    }
    x.put(op);
    x.put((base == NONE || none ? 0x04 : small ? 0x44 : 0x84) | (register & 7) << 3);
    x.put(shift << 6 | (index & 7) << 3 | (base == NONE ? RBP : base & 7));
    if (small && !none) {
      x.put(displacement);
    } else if (!small) {
      x.word(displacement);
    }
  }

  /**
   * Writes code that sets rsi to the delta for the guest's address in a register. The shift takes
   * its count from rbp, whose low bits are always 32, because {@code shrx} leaves the flags alone
   * and has no constant form (Intel SDM 2, "SARX/SHLX/SHRX").
   *
   * <p>An access has to follow. An address that is not canonical reads a part of the table that
   * costs the host a page table, and only the fault of the access tells Java to free that.
   */
  void lookUpForAccess(int address) {
    x.shiftBy(SHR, true, RSI, address, RBP);
    scaled(MOV, true, RSI, RBP, RSI, 3, Context.DELTAS);
  }

  /**
   * Writes code that sets rsi to the delta for the guest's address in a register, where no access
   * need follow. It indexes the table with bits 32 to 47 only, so it takes one more instruction
   * than {@link #lookUpForAccess}.
   */
  void lookUp(int address) {
    x.bytes(0xc4, 0xe3 ^ (address & 8) << 2, 0xfb, 0xf0); // rorx rsi,address
    x.bytes(0xc0 | RSI << 3 | address & 7, Context.REGION_SHIFT);
    x.registers(MOVZX_WORD, false, RSI, RSI);
    scaled(MOV, true, RSI, RBP, RSI, 3, Context.DELTAS);
  }

  /**
   * Writes code that adds the guest's address in a register to the delta in rsi. Then rsi is a
   * pointer into a window.
   */
  void addToDelta(int address) {
    x.scaledSum(RSI, RSI, address, 0);
  }

  /**
   * Writes code that stores the pointer for the guest's address in a register in a field of the
   * context. It changes rsi.
   */
  void storePointer(int field, int address) {
    lookUp(address);
    addToDelta(address);
    x.memory(STORE, RSI, RBP, field);
  }

  /**
   * Writes code that sets a register to a code page's virtual address plus an offset. The address
   * comes from the context, because several address spaces may share the code.
   */
  void addressInPage(int register, CodePage page, long offset) {
    x.memory(MOV, register, RBP, Context.addressField(page.number));
    add(register, (int) offset);
  }

  /**
   * Writes a return to Java: it stores the exit's number in the context, and jumps to a stub that
   * leaves.
   */
  void exit(int number, int stub) {
    x.put(0xc7);
    x.address(0, RBP, Context.EXIT);
    x.word(number);
    x.jump(stub);
  }

  /**
   * Writes the first half of a lookup in a TLB. It sets rax to the offset of the entry for the
   * address in rsi, and subtracts the entry's page from rsi. So on a hit, rsi is the offset in the
   * page. It changes the flags.
   */
  void findInTlb(int tlb) {
    x.bytes(0xc4, 0xe3, 0x7b, 0xf0, 0xc0 | RSI, PageEntry.PAGE_SHIFT - ENTRY_SHIFT); // rorx eax,esi
    x.put(0x25); // and eax
    x.word(Context.TLB_ENTRIES - 1 << ENTRY_SHIFT);
    x.indexed(SUB, true, RSI, RBP, RAX, tlb);
  }

  /**
   * Writes code that sets ZF if the address in a register is canonical, which means that bits 47 to
   * 63 are equal (Intel SDM 1, "Canonical Addressing").
   */
  void compareWithCanonical(int address, int temporary) {
    x.move(temporary, address);
    x.shift(SHL, true, temporary, Short.SIZE);
    x.shift(SAR, true, temporary, Short.SIZE);
    x.registers(CMP, temporary, address);
  }

  /**
   * Writes code that finds the jump cache's entry for the target in rsi. It sets rax to the entry's
   * distance from rbp, in units of eight bytes, and changes the flags.
   */
  void hashTarget() {
    hash(RSI, JumpCache.JUMP_BITS);
    x.memory(X86Assembler.ADD, RAX, RBP, Context.JUMP_CACHE);
  }

  /**
   * Writes code that sets rax to a hash of a register's low 32 bits, as {@link JumpCache} computes
   * it. It changes the flags.
   */
  void hash(int register, int bits) {
    x.registers(0x69, false, RAX, register); // imul
    x.word(JumpCache.HASH);
    x.shift(SHR, false, RAX, Integer.SIZE - bits);
  }

  /**
   * Writes a jump or a call to the code that the jump cache has for the target in rsi. That code
   * checks whether the guess was right. It changes the flags.
   */
  void jumpToTarget(boolean calls) {
    hashTarget();
    scaled(0xff, false, calls ? 2 : 4, RBP, RAX, 3, JumpCache.JUMPS);
  }

  /**
   * Writes code that jumps to {@code miss} unless rsi is the virtual address of this offset in this
   * page. It changes rax and the flags.
   */
  void checkTarget(CodePage page, int offset, int miss) {
    x.memory(LEA, RAX, RSI, -offset);
    x.memory(CMP, RAX, RBP, Context.addressField(page.number));
    x.jumpIf(NOT_EQUAL, miss);
  }
}
