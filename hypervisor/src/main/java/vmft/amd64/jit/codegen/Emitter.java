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

/** Writes instructions: the engine's own with the {@link X86Assembler}, the guest's with iced. */
final class Emitter {
  /** In place of a register. */
  static final int NONE = -1;

  /** The host's register for the instructions that are left. */
  static final int LEFT = R15;

  /**
   * By the guest's register: the host's. Instructions imply rcx, rdx and rbx, so those keep their
   * place.
   */
  private static final int[] HOMES = {
    R9, RCX, RDX, RBX, R10, R11, R8, RDI, NONE, NONE, NONE, NONE, R12, R13, R14, NONE
  };

  /**
   * The host's register for the guest's stack pointer. Code with windows has it as a pointer into
   * one.
   */
  static final int STACK = HOMES[RSP];

  private static final int ENTRY_SHIFT = Integer.numberOfTrailingZeros(Context.TLB_ENTRY_BYTES);

  final X86Assembler x;
  private final Encoder encoder;
  private int[] homes = HOMES;

  /** For code with windows: the stub that turns {@link #STACK} into a pointer. Else 0. */
  private int translateStack;

  // The guest's register that rax has just been stored to, and the position after that
  private int inRax;
  private int inRaxAt;

  /** Whether code has set a general register of the guest since {@link #startInstruction}. */
  private boolean hasChangedGuest;

  Emitter(X86Assembler x) {
    this.x = x;
    encoder = new Encoder(64, x::put);
  }

  /** The host's register for one of the guest's; {@link #NONE} if it lives in its {@link #slot}. */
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
   * @param loop whose registers the following code has, or null
   * @param stub see {@link #translateStack}
   */
  void useRegisters(Loop loop, int stub) {
    homes = loop == null ? HOMES : loop.homes;
    translateStack = stub;
    forgetRax();
  }

  static int slot(int guest) {
    return Context.REGISTERS + Long.BYTES * guest;
  }

  /** The number of the general register that has this name in iced. */
  static int number(int register) {
    return Register.getFullRegister(register) - Register.RAX;
  }

  void encode(Instruction instruction) {
    encoder.encode(instruction, 0);
  }

  /** Other code may lead to the present position. */
  void forgetRax() {
    inRaxAt = 0;
  }

  /** Whether the next instruction may find one of the guest's registers in rax. */
  boolean remembersRax() {
    return inRaxAt == x.position();
  }

  void startInstruction() {
    hasChangedGuest = false;
  }

  boolean hasChangedGuest() {
    return hasChangedGuest;
  }

  // These leave the flags alone

  /** Adds a distance to the guest's stack pointer, without a new lookup of its region. */
  void moveStack(int distance) {
    hasChangedGuest = true;
    add(STACK, distance);
  }

  /** Sets a register to the low half of one of the guest's. */
  void loadLowHalf(int host, int guest) {
    if (homes[guest] == NONE && !(guest == inRax && remembersRax())) {
      x.memory(MOV, false, host, RBP, slot(guest));
    } else {
      x.registers(MOV, false, host, valueOf(guest, RAX));
    }
  }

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

  /** Changes rsi if it sets the stack pointer. */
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
   * Stores the homes of a set of the guest's registers in their slots, or loads them from there.
   */
  void moveHomes(int operation, int guests) {
    for (int rest = guests; rest != 0; rest &= rest - 1) {
      int guest = Integer.numberOfTrailingZeros(rest);
      x.memory(operation, home(guest), RBP, slot(guest));
    }
  }

  /** Returns a register with the guest's: its home, or else the temporary. */
  int valueOf(int guest, int temporary) {
    int host = home(guest) == NONE ? temporary : home(guest);
    loadGuest(host, guest);
    return host;
  }

  void constant(int register, long value) {
    if (value == 0) {
      x.bytes(0x40 | register >> 3, 0xb8 | register & 7, 0, 0, 0, 0);
    } else {
      x.load(register, value);
    }
  }

  void add(int register, int distance) {
    if (distance != 0) {
      x.memory(LEA, register, register, distance);
    }
  }

  /**
   * As {@link X86Assembler#indexed}, with a scaled index.
   *
   * @param base or {@link #NONE}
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
   * Sets rsi to the delta for the guest's address in another register. An access has to follow, so
   * that Java learns of an address that is not canonical.
   */
  void lookUpForAccess(int address) {
    x.shiftBy(SHR, true, RSI, address, RBP);
    scaled(MOV, true, RSI, RBP, RSI, 3, Context.DELTAS);
  }

  /** The same for any purpose. It reads only the first entries of the table. */
  void lookUp(int address) {
    x.bytes(0xc4, 0xe3 ^ (address & 8) << 2, 0xfb, 0xf0); // rorx rsi,address
    x.bytes(0xc0 | RSI << 3 | address & 7, Context.REGION_SHIFT);
    x.registers(MOVZX_WORD, false, RSI, RSI);
    scaled(MOV, true, RSI, RBP, RSI, 3, Context.DELTAS);
  }

  /** Turns the delta in rsi into a pointer. */
  void addToDelta(int address) {
    x.scaledSum(RSI, RSI, address, 0);
  }

  /**
   * Sets a field of the context to the pointer for the guest's address in a register. Changes rsi.
   */
  void storePointer(int field, int address) {
    lookUp(address);
    addToDelta(address);
    x.memory(STORE, RSI, RBP, field);
  }

  /** Sets a register to the address that a code page has in the context, plus an offset. */
  void addressInPage(int register, CodePage page, long offset) {
    x.memory(MOV, register, RBP, Context.addressField(page.number));
    add(register, (int) offset);
  }

  /** Returns to Java through a stub. The flags must have been saved. */
  void exit(int number, int stub) {
    x.put(0xc7);
    x.address(0, RBP, Context.EXIT);
    x.word(number);
    x.jump(stub);
  }

  /**
   * Sets rax to the offset of the TLB entry for the address in rsi, and subtracts the entry's page
   * from rsi. Changes the flags.
   */
  void findInTlb(int tlb) {
    x.bytes(0xc4, 0xe3, 0x7b, 0xf0, 0xc0 | RSI, PageEntry.PAGE_SHIFT - ENTRY_SHIFT); // rorx eax,esi
    x.put(0x25); // and eax
    x.word(Context.TLB_ENTRIES - 1 << ENTRY_SHIFT);
    x.indexed(SUB, true, RSI, RBP, RAX, tlb);
  }

  /** Sets ZF if the address in a register is canonical. */
  void compareWithCanonical(int address, int temporary) {
    x.move(temporary, address);
    x.shift(SHL, true, temporary, Short.SIZE);
    x.shift(SAR, true, temporary, Short.SIZE);
    x.registers(CMP, temporary, address);
  }

  /** Sets rax to the words from rbp to the target's entry in the jump cache. Changes the flags. */
  void hashTarget() {
    hash(RSI, JumpCache.JUMP_BITS);
    x.memory(X86Assembler.ADD, RAX, RBP, Context.JUMP_CACHE);
  }

  /** Sets rax to a hash of a register's low half. Changes the flags. */
  void hash(int register, int bits) {
    x.registers(0x69, false, RAX, register); // imul
    x.word(JumpCache.HASH);
    x.shift(SHR, false, RAX, Integer.SIZE - bits);
  }

  /** Continues at the code for the target in rsi, or calls it. Changes the flags. */
  void jumpToTarget(boolean calls) {
    hashTarget();
    scaled(0xff, false, calls ? 2 : 4, RBP, RAX, 3, JumpCache.JUMPS);
  }

  /** Jumps to {@code miss} unless rsi is this place's address. Changes the flags. */
  void checkTarget(CodePage page, int offset, int miss) {
    x.memory(LEA, RAX, RSI, -offset);
    x.memory(CMP, RAX, RBP, Context.addressField(page.number));
    x.jumpIf(NOT_EQUAL, miss);
  }
}
