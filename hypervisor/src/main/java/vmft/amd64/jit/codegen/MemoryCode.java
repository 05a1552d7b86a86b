package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.ABOVE;
import static vmft.engine.jit.platform.X86Assembler.ADD;
import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.LEA;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.MOVSXD;
import static vmft.engine.jit.platform.X86Assembler.MOVSX_WORD;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.RSP;
import static vmft.engine.jit.platform.X86Assembler.SAR;
import static vmft.engine.jit.platform.X86Assembler.STORE;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import vmft.amd64.jit.codegen.LookedUp.Form;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Writes the code that computes a guest's address and turns it into an address of the host. That
 * takes either a delta, which leads into a window, or a lookup in the TLB. The code changes rax and
 * rsi.
 */
final class MemoryCode {
  /**
   * The limit for a small displacement. The base register of such an address is very likely in the
   * same region as the address, so its delta will do. If it is not, the access faults in the guard.
   */
  private static final int NEAR = 1 << 20;

  private final BlockWriter block;
  private final Emitter e;
  private final X86Assembler x;

  private LookedUp lookedUp = LookedUp.NOTHING;

  MemoryCode(BlockWriter block) {
    this.block = block;
    this.e = block.e;
    this.x = block.x;
  }

  /**
   * Whether {@link #effectiveAddress} and {@link #operand} can compute the instruction's address.
   * The interpreter executes the few that they cannot.
   */
  static boolean handles(Op op) {
    Instruction i = op.instruction;
    return op.memory == Op.NONE
        || (!i.isIPRelativeMemoryOperand()
                || fitsDisplacement(i.getMemoryDisplacement64()) && !op.hasShortAddress())
            && !(op.addressesBit() && op.hasShortAddress());
  }

  /**
   * Whether a distance from an instruction still fits a 32-bit displacement when it is measured
   * from the start of the instruction's page.
   */
  static boolean fitsDisplacement(long distance) {
    return Math.abs(distance) < Integer.MAX_VALUE - 2 * Mmu.PAGE;
  }

  /**
   * Whether the instruction may access its operand in a window. It must stay within its operand,
   * and a fault must leave no trace (Intel SDM 3A, "Exception Classifications").
   *
   * <p>A bit test with a register can reach far beyond its operand. A masked move need not touch
   * its operand at all. {@code xchg} always locks (Intel SDM 2, "XCHG"), which stalls the host if
   * it is misaligned. {@code vcvtps2ph} sets flags in MXCSR before its store faults; we have only
   * observed that.
   */
  static boolean fitsWindows(Op op) {
    return op.memory == Op.NONE
        || !op.addressesBit()
            && !op.isMasked()
            && op.mnemonic != Mnemonic.XCHG
            && op.mnemonic != Mnemonic.VCVTPS2PH;
  }

  /**
   * Whether the address is a 64-bit register plus a small displacement, without an index or a
   * segment.
   */
  static boolean isBased(Op op) {
    return op.memory != Op.NONE
        && Register.isGPR64(op.instruction.getMemoryBase())
        && op.instruction.getMemoryIndex() == Register.NONE
        && !isSegmented(op)
        && isWithin(op.instruction.getMemoryDisplacement64(), NEAR);
  }

  /**
   * Whether the address is relative to fs or gs. In 64-bit mode, the other segments have no base
   * (Intel SDM 1, "Segment Registers in 64-Bit Mode").
   */
  static boolean isSegmented(Op op) {
    int segment = op.instruction.getSegmentPrefix();
    return segment == Register.FS || segment == Register.GS;
  }

  private static boolean isWithin(long distance, int limit) {
    return distance > -limit && distance < limit;
  }

  /** Returns what rsi holds at the present position. */
  LookedUp lookedUp() {
    return lookedUp;
  }

  /** Notes the registers that the last code has changed, which may outdate the lookup in rsi. */
  void changed(Changed registers) {
    lookedUp = lookedUp.after(registers);
  }

  /** Notes that rsi has changed, or that other code may jump to the present position. */
  void forgetRsi() {
    lookedUp = LookedUp.NOTHING;
  }

  /**
   * Writes code that sets a host's register to the operand's effective address, as {@code lea}
   * computes it. The code leaves the flags alone.
   *
   * @param wide false if only the low 32 bits are needed
   */
  void effectiveAddress(Op op, int target, boolean wide) {
    Instruction i = op.instruction;
    long displacement = i.getMemoryDisplacement64();
    boolean isWide = wide && !op.hasShortAddress();
    if (i.isIPRelativeMemoryOperand()) {
      e.addressInPage(target, block.page, 0);
      x.memory(LEA, isWide, target, target, (int) (block.offset + displacement));
    } else if (i.getMemoryIndex() != Register.NONE) {
      int index = e.valueOf(Emitter.number(i.getMemoryIndex()), RAX);
      int base =
          i.getMemoryBase() == Register.NONE
              ? Emitter.NONE
              : e.valueOf(Emitter.number(i.getMemoryBase()), index == RAX ? RSI : RAX);
      if (base == RSI) {
        forgetRsi();
      }
      e.scaled(LEA, isWide, target, base, index, i.getRawMemoryIndexScale(), (int) displacement);
    } else if (i.getMemoryBase() == Register.NONE) {
      e.constant(target, isWide ? displacement : displacement & 0xffff_ffffL);
    } else if (displacement == 0 && isWide) {
      e.loadGuest(target, Emitter.number(i.getMemoryBase()));
    } else {
      x.memory(
          LEA,
          isWide,
          target,
          e.valueOf(Emitter.number(i.getMemoryBase()), RAX),
          (int) displacement);
    }
  }

  /**
   * Writes the lookup of the memory operand, and returns its address on the host. {@link
   * BlockWriter#mayAccess} must have come first.
   */
  Address operand(Op op, boolean writes) {
    if (block.usesWindow) {
      return inWindow(op);
    }
    inTlb(op, writes);
    return Address.IN_RSI;
  }

  /**
   * Writes the lookup of any memory operand for a window. Small offsets from fs, gs and rip use
   * pointers that the context keeps. Other addresses are computed in rax, and get their own delta.
   */
  private Address inWindow(Op op) {
    Instruction i = op.instruction;
    long displacement = i.getMemoryDisplacement64();
    if (isBased(op)) {
      return inWindow(Emitter.number(i.getMemoryBase()), (int) displacement, op.namesHighByte);
    }
    forgetRsi();
    boolean isAbsolute =
        i.getMemoryBase() == Register.NONE
            && i.getMemoryIndex() == Register.NONE
            && !op.hasShortAddress();
    if (isSegmented(op) && isAbsolute && isWithin(displacement, NEAR)) {
      x.memory(
          MOV,
          RSI,
          RBP,
          i.getSegmentPrefix() == Register.FS ? Context.FS_POINTER : Context.GS_POINTER);
      return new Address(RSI, (int) displacement);
    }
    if (!isSegmented(op)
        && i.isIPRelativeMemoryOperand()
        && isWithin(block.offset + displacement, Context.REACH)) {
      x.memory(MOV, RSI, RBP, Context.pointerField(block.page.number));
      return new Address(RSI, (int) (block.offset + displacement));
    }
    effectiveAddress(op, RAX, true);
    if (isSegmented(op)) {
      x.memory(MOV, RSI, RBP, segmentBase(op));
      x.scaledSum(RAX, RAX, RSI, 0);
    }
    if (op.prefetches()) {
      e.lookUp(RAX);
    } else {
      e.lookUpForAccess(RAX);
    }
    return new Address(RAX, RSI, 0);
  }

  /**
   * Writes the lookup of a base register for a window, and returns the host's address at a
   * displacement from it. The stack pointer, a loop's pointers and a register that is still {@link
   * #lookedUp} need no lookup.
   *
   * @param lacksPrefix whether the instruction cannot name r8 and above, so that the address must
   *     be in rsi alone
   */
  private Address inWindow(int guest, int displacement, boolean lacksPrefix) {
    if (guest == RSP && !lacksPrefix) {
      return new Address(Emitter.STACK, displacement);
    }
    if (!lookedUp.is(Form.POINTER, guest)) {
      if (block.loop != null && block.loop.hasPointer(guest)) {
        x.memory(MOV, RSI, RBP, Context.POINTERS + Long.BYTES * guest);
      } else {
        int base = e.valueOf(guest, RAX);
        if (!lookedUp.is(Form.DELTA, guest)) {
          e.lookUpForAccess(base);
        }
        if (base != RAX && !lacksPrefix) {
          lookedUp = new LookedUp(Form.DELTA, guest);
          return new Address(base, RSI, displacement);
        }
        e.addToDelta(base);
      }
    }
    lookedUp = guest == RSP ? LookedUp.NOTHING : new LookedUp(Form.POINTER, guest);
    return new Address(RSI, displacement);
  }

  /**
   * Passes a prefetch hint on to the host, because compressors and garbage collectors rely on such
   * hints. A prefetch never faults (Intel SDM 2, "PREFETCHh").
   */
  void prefetch(Op op) {
    if (block.usesWindow && op.prefetches() && !op.instruction.isIPRelativeMemoryOperand()) {
      Address at = inWindow(op);
      x.indexed(0x0f18, false, 1, at.base(), at.index(), at.displacement()); // prefetcht0
    }
  }

  private static int segmentBase(Op op) {
    return op.instruction.getSegmentPrefix() == Register.FS ? Context.FS_BASE : Context.GS_BASE;
  }

  /**
   * Writes code that sets rsi to the host's address of the memory operand, through the TLB. For a
   * bit test, the operand is the part of the bit string that contains the bit.
   */
  private void inTlb(Op op, boolean writes) {
    effectiveAddress(op, RSI, true);
    if (isSegmented(op)) {
      x.memory(ADD, RSI, RBP, segmentBase(op));
    }
    if (op.addressesBit()) {
      int shift = Integer.numberOfTrailingZeros(op.size);
      int bit = e.valueOf(Emitter.number(op.instruction.getOp1Register()), RAX);
      x.registers(
          op.size == Long.BYTES ? MOV : op.size == Integer.BYTES ? MOVSXD : MOVSX_WORD, RAX, bit);
      x.shift(SAR, true, RAX, 3 + shift);
      e.scaled(LEA, true, RSI, RSI, RAX, shift, 0);
    }
    // The interpreter gets a misaligned operand, for which the host would fault or, in an exchange,
    // lock its bus.
    int alignment = op.mnemonic == Mnemonic.XCHG ? op.size : op.alignment();
    if (alignment > 1) {
      x.bytes(0x40, 0xf6, 0xc0 | RSI, alignment - 1); // test sil
      block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
    }
    translate(op.size, writes, op.isMasked());
    keepBitInOperand(op);
  }

  /**
   * For a bit test with a register, writes code that sets rax to the bit's number within the
   * operand. The guest's register could name a bit far outside it (Intel SDM 2, "BT").
   */
  void keepBitInOperand(Op op) {
    if (op.addressesBit()) {
      e.loadGuest(RAX, Emitter.number(op.instruction.getOp1Register()));
      x.immediate(AND_I, false, RAX, 8 * op.size - 1);
    }
  }

  /**
   * Writes the lookup of the eight bytes at a distance from a guest's register, and returns their
   * address on the host.
   */
  Address quadword(int guest, int distance, boolean writes) {
    if (block.usesWindow) {
      return inWindow(guest, distance, false);
    }
    x.memory(LEA, RSI, e.valueOf(guest, RSI), distance);
    translate(Long.BYTES, writes, false);
    return Address.IN_RSI;
  }

  /**
   * Whether the instruction is a plain store of 64 bits, with which kernels write their page
   * tables.
   */
  static boolean storesQuadword(Op op) {
    int code = op.instruction.getCode();
    return (code == Code.MOV_RM64_R64 || code == Code.MOV_RM64_IMM32)
        && op.memory == 0
        && !isSegmented(op);
  }

  /**
   * Writes an instruction that {@link #storesQuadword}, for the TLB. Page tables are never in the
   * TLB for stores, so after a miss, cold code tries {@link Stubs#storeToTable} before it exits.
   */
  void storeQuadword(Op op) {
    block.mayExit();
    effectiveAddress(op, RSI, true);
    forgetRsi();
    e.findInTlb(Context.WRITE_TLB);
    x.immediate(CMP_I, RSI, Mmu.PAGE - Long.BYTES);
    int missed = x.jumpIf(ABOVE);
    x.indexed(ADD, true, RSI, RBP, RAX, Context.WRITE_TLB + Long.BYTES);
    x.memory(STORE, source(op), RSI, 0);
    int done = x.position();
    int exit = block.exit(Exit.WRITE_MISS, Long.BYTES);
    block.later(() -> {
      x.bind(missed);
      x.call(block.stubs.restoreAddress);
      x.move(RAX, source(op));
      x.call(block.stubs.storeToTable);
      x.jumpIf(EQUAL, done);
      e.exit(exit, block.stubs.leave);
    });
  }

  /** Returns a host's register with the value that a store writes. It loads rax if necessary. */
  private int source(Op op) {
    if (op.instruction.getOp1Kind() == OpKind.REGISTER) {
      return e.valueOf(Emitter.number(op.instruction.getOp1Register()), RAX);
    }
    e.constant(RAX, op.instruction.getImmediate(1));
    return RAX;
  }

  /**
   * Writes a lookup in the TLB, which replaces the guest's address in rsi by the host's. One
   * comparison finds both a miss and an access that leaves its page, and the code exits for either.
   *
   * @param isMasked whether the access may touch nothing, so that only the interpreter may walk the
   *     page tables
   */
  private void translate(int size, boolean writes, boolean isMasked) {
    int tlb = writes ? Context.WRITE_TLB : Context.READ_TLB;
    forgetRsi();
    e.findInTlb(tlb);
    x.immediate(CMP_I, RSI, Mmu.PAGE - size);
    // An instruction must not start over after a miss of its second access. The walk for that
    // access may set bits in a page table entry that the first access has read.
    boolean mayRetry = !isMasked && !block.hasTranslated;
    block.exitIf(
        ABOVE, !mayRetry ? Exit.INTERPRET : writes ? Exit.WRITE_MISS : Exit.READ_MISS, size);
    block.hasTranslated = true;
    x.indexed(ADD, true, RSI, RBP, RAX, tlb + Long.BYTES);
  }

  /** Writes code that loads the instruction's first operand, of 32 or 64 bits, into rsi. */
  void loadIntoRsi(Op op) {
    boolean wide = op.sizeOf(0) == Long.BYTES;
    if (op.memory == Op.NONE) {
      x.registers(MOV, wide, RSI, e.valueOf(Emitter.number(op.instruction.getOp0Register()), RSI));
    } else {
      block.access(MOV, wide, RSI, operand(op, false));
    }
    forgetRsi();
  }
}
