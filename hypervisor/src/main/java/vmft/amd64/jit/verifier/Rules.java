package vmft.amd64.jit.verifier;

import static com.github.icedland.iced.x86.Register.EAX;
import static com.github.icedland.iced.x86.Register.EDX;
import static com.github.icedland.iced.x86.Register.ESI;
import static com.github.icedland.iced.x86.Register.NONE;
import static com.github.icedland.iced.x86.Register.R15;
import static com.github.icedland.iced.x86.Register.R9;
import static com.github.icedland.iced.x86.Register.RAX;
import static com.github.icedland.iced.x86.Register.RBP;
import static com.github.icedland.iced.x86.Register.RDX;
import static com.github.icedland.iced.x86.Register.RSI;
import static com.github.icedland.iced.x86.Register.RSP;
import static com.github.icedland.iced.x86.Register.SIL;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.CpuidFeature;
import com.github.icedland.iced.x86.EncodingKind;
import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.MemorySize;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.info.InstructionInfo;
import com.github.icedland.iced.x86.info.InstructionInfoFactory;
import com.github.icedland.iced.x86.info.OpAccess;
import com.github.icedland.iced.x86.info.UsedMemory;
import com.github.icedland.iced.x86.info.UsedRegister;
import java.util.BitSet;
import java.util.List;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.JumpCache;
import vmft.amd64.jit.memory.X87Loan;

/**
 * The {@link Verifier}'s rules for one piece of code. It reads the instructions in order, and notes
 * what checks have established. An instruction that relies on a check marks all instructions since
 * that check as guarded: no jump may land there.
 */
final class Rules {
  // The permitted instructions are listed by mnemonic, or by feature without those in FORBIDDEN.

  private static final BitSet GENERAL =
      Iced.named(
          Mnemonic.class,
          """
          ADC ADCX ADD ADOX AND ANDN BEXTR BLSI BLSMSK BLSR BSF BSR BSWAP BT[CRS]? BZHI CBW CDQE?
          CLC CMC CMP CMPXCHG(8B|16B)? CQO CRC32 CWDE? DEC I?DIV I?MUL INC LAHF LEA LZCNT MOV MOVBE
          MOVSXD? MOVZX MULX NEG NOP NOT OR PDEP PEXT POPCNT R[CO][LR] RORX SAHF S[AH][LR]X? SBB SH[LR]D
          STC SUB TEST TZCNT XADD XCHG XOR (CMOV|SET)(N?[OEPS]|[ABGL]E?)
          """);

  static final BitSet JUMPS =
      Iced.named(
          Code.class, "J(N?[OEPS]|[ABGL]E?|MP)_REL(8|32)_64 CALL_REL32_64 (JMP|CALL)_RM64 RETNQ");

  private static final BitSet FEATURES =
      Iced.named(
          CpuidFeature.class,
          "FPU(287|387)? CMOV MMX SSE[23]? SSSE3 SSE4_[12] AVX2? FMA F16C AES PCLMULQDQ");

  /**
   * The instructions that could unmask exceptions, show the host's addresses, or differ between
   * processors.
   */
  private static final BitSet FORBIDDEN =
      Iced.named(
          Mnemonic.class,
          "V?LDMXCSR FLDCW FLDENV FNSTENV FRSTOR FNSAVE V?(RCP|RSQRT)[PS]S PREFETCH.* VP?GATHER.* V?MASKMOV(Q|DQU)");

  private static final BitSet X87 = Iced.named(Mnemonic.class, "F.*");
  static final BitSet BIT_TESTS = Iced.named(Mnemonic.class, "BT[CRS]?");
  private static final BitSet ANY_ALIGNMENT =
      Iced.named(Mnemonic.class, "MOVUP[SD] MOVDQU LDDQU PCMP.STR.*");
  private static final BitSet ALIGNED =
      Iced.named(Mnemonic.class, "VMOVAP[SD] VMOVDQA VMOVNT.* XCHG");

  private static final int PAGE = 4096;
  private static final int TLB_MASK = (Context.TLB_ENTRIES - 1) * Context.TLB_ENTRY_BYTES;
  private static final int CODE_PAGES = Context.addressField(0);

  /** A range of the context that code may use directly. */
  private record Field(int start, int bytes, boolean isWritable) {}

  private static final List<Field> FIELDS =
      List.of(
          new Field(Context.REGISTERS, 16 * Long.BYTES, true),
          new Field(Context.FLAGS, 1, true),
          new Field(Context.OVERFLOW, 1, true),
          new Field(Context.SHIFT_COUNT, 1, true),
          new Field(Context.EXIT, Integer.BYTES, true),
          new Field(Context.OTHER_FLAGS, Long.BYTES, true),
          new Field(Context.FS_BASE, Long.BYTES, true),
          new Field(Context.GS_BASE, Long.BYTES, true),
          new Field(Context.KERNEL_GS_BASE, Long.BYTES, true),
          new Field(Context.TEMPORARY, Long.BYTES, true),
          new Field(Context.OPERAND, 32, true),
          new Field(Context.GATHER, 3 * 32, true));

  /**
   * The fact that a value is at most {@code max}, because of the instruction with the index {@code
   * since}.
   */
  private record Bound(long max, int since) {}

  /** The fact that rsi holds the host's address of this many bytes of the guest's RAM. */
  private record Pointer(long bytes, boolean isWritable, int alignment, int since) {}

  private final List<Instruction> code;
  private final Verifier.Marks marks;

  /** The rules for windows, or null unless the code uses them. */
  private final PointerRules window;

  private final InstructionInfoFactory infos;
  private final int stubsEnd;

  private int index;
  private Instruction now;

  // These hold what is known before the present instruction. Null means nothing.
  private Bound rax;
  private Bound temporary;
  private Pointer rsi;
  private X87Loan loan = X87Loan.NONE;

  /** The index of the instruction that has begun to check the loan. */
  private int loanSince;

  Rules(
      List<Instruction> code,
      Verifier.Marks marks,
      boolean usesWindows,
      int stubsEnd,
      InstructionInfoFactory infos) {
    this.code = code;
    this.marks = marks;
    window = usesWindows ? new PointerRules(this, marks, stubsEnd) : null;
    this.infos = infos;
    this.stubsEnd = stubsEnd;
  }

  void check() {
    for (index = 0; index < code.size(); index++) {
      now = code.get(index);
      InstructionInfo info = infos.getInfo(now);
      checkListed();
      checkRegisters(info);
      for (UsedMemory memory : info.getUsedMemory()) {
        if (window == null || !window.allows(memory)) {
          checkAccess(memory);
        }
      }
      if (window != null) {
        window.checkAndLearn(info);
      }
      checkDivision();
      checkX87();
      learn(info);
    }
    require(now.getMnemonic() == Mnemonic.JMP || now.getCode() == Code.RETNQ, "runs off the end");
  }

  int index() {
    return index;
  }

  void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Verifier.Rejection(now, otherwise);
    }
  }

  void relyOn(int since) {
    marks.guarded.set((int) code.get(since).getIP() + 1, (int) now.getIP() + 1);
  }

  /**
   * Returns the instruction this many places before the present one, or an invalid one if there is
   * none.
   */
  Instruction back(int places) {
    return places > index || index - places >= code.size()
        ? new Instruction()
        : code.get(index - places);
  }

  /** Whether an instruction has this mnemonic, and starts with these register operands. */
  static boolean is(Instruction i, int mnemonic, int... registers) {
    boolean matches = i.getMnemonic() == mnemonic;
    for (int k = 0; matches && k < registers.length; k++) {
      matches &= i.getOpKind(k) == OpKind.REGISTER && i.getOpRegister(k) == registers[k];
    }
    return matches;
  }

  /** Returns the last operand if it is a constant, or else -1. */
  static long constant(Instruction i) {
    int last = Math.max(0, i.getOpCount() - 1);
    int kind = i.getOpKind(last);
    return kind >= OpKind.IMMEDIATE8 && kind <= OpKind.IMMEDIATE32TO64 ? i.getImmediate(last) : -1;
  }

  static boolean addresses(Instruction i, int base, int index, long displacement) {
    return i.getMemoryBase() == base
        && i.getMemoryIndex() == index
        && i.getMemoryIndexScale() == 1
        && i.getMemoryDisplacement64() == displacement;
  }

  static boolean writes(int access) {
    return access >= OpAccess.WRITE && access <= OpAccess.READ_COND_WRITE;
  }

  // Instructions and registers

  private void checkListed() {
    boolean hasFeatures = true;
    for (int feature : now.getCpuidFeatures()) {
      hasFeatures &= FEATURES.get(feature);
    }
    if (window != null && window.prefetches()) {
      return;
    }
    require(
        (GENERAL.get(now.getMnemonic()) || JUMPS.get(now.getCode()) || hasFeatures)
            && now.getEncoding() <= EncodingKind.VEX
            && !FORBIDDEN.get(now.getMnemonic()),
        "is not on the list");
    require(
        !now.getLockPrefix()
            && !now.getRepePrefix()
            && !now.getRepnePrefix()
            && !now.hasSegmentPrefix(),
        "has a prefix");
  }

  private void checkRegisters(InstructionInfo info) {
    boolean counts =
        is(now, Mnemonic.SUB, R15) && constant(now) >= 0
            || is(now, Mnemonic.LEA, R15)
                && now.getMemoryBase() == R15
                && now.getMemoryIndex() == NONE;
    for (UsedRegister used : info.getUsedRegisters()) {
      int register = Register.getFullRegister(used.getRegister());
      require(
          switch (register) {
            case R15 -> counts;
            case RSP -> JUMPS.get(now.getCode()) && !isValue(RSP, info);
            case RBP ->
                !writes(used.getAccess())
                    && (!isValue(RBP, info) || window != null && window.shiftsByContext());
            default ->
                Register.isGPR(register)
                    || Register.isVectorRegister(register)
                    || Register.isST(register)
                    || Register.isMM(register);
          },
          "uses a reserved register");
    }
    boolean jumpsIndirectly = now.isJmpNearIndirect() || now.isCallNearIndirect();
    require(rsi == null || !isValue(RSI, info), "shows an address of the host");
    require(
        !now.isIPRelativeMemoryOperand()
            && !(jumpsIndirectly && now.getOp0Kind() == OpKind.REGISTER),
        "uses the host's rip");
  }

  /** Whether the instruction reads a register other than as the address of an access. */
  boolean isValue(int register, InstructionInfo info) {
    boolean reads =
        now.getMnemonic() == Mnemonic.LEA
            && (Register.getFullRegister(now.getMemoryBase()) == register
                || Register.getFullRegister(now.getMemoryIndex()) == register);
    for (int k = 0; k < now.getOpCount(); k++) {
      reads |=
          now.getOpKind(k) == OpKind.REGISTER
              && Register.getFullRegister(now.getOpRegister(k)) == register
              && (info.getOpAccess(k) != OpAccess.WRITE
                  || Register.getSize(now.getOpRegister(k)) < Integer.BYTES);
    }
    return reads;
  }

  // Memory

  private void checkAccess(UsedMemory memory) {
    int base = memory.getBase();
    long at = memory.getDisplacement();
    int size = MemorySize.getSize(memory.getMemorySize());
    boolean stores = writes(memory.getAccess());
    boolean jumps = JUMPS.get(now.getCode());
    if (base == RSP && jumps && now.getMemoryBase() != RSP) {
      return; // the return address of a call or a return
    }
    boolean isAligned =
        ALIGNED.get(now.getMnemonic())
            || size == 16
                && now.getEncoding() == EncodingKind.LEGACY
                && !ANY_ALIGNMENT.get(now.getMnemonic());
    if (jumps && base == RBP && memory.getIndex() == RAX) {
      require(
          at == JumpCache.JUMPS && memory.getScale() == Long.BYTES && findsJumpCache(1),
          "leaves its table");
      relyOn(index - 2);
      return;
    }
    if (base == RBP && memory.getIndex() == RAX) {
      require(
          rax != null && !stores && !isAligned && isTable(at, memory.getScale(), size),
          "leaves its table");
      relyOn(rax.since);
      return;
    }
    require(memory.getIndex() == NONE && !jumps && size > 0, "has an unconfined operand");
    if (base == RSI) {
      require(rsi != null && at == 0, "has no check of the TLB");
      require(size <= rsi.bytes && (rsi.isWritable || !stores), "exceeds its check of the TLB");
      require(!isAligned || rsi.alignment >= size, "may be misaligned");
      relyOn(rsi.since);
    } else if (base == RAX) {
      boolean readsState = is(now, Mnemonic.MOV, RAX) && at >= 0 && at + size <= Cpu.VECTORS;
      require(
          (readsState || is(now, Mnemonic.CMP) && (at == Cpu.PENDING || at == Cpu.X87_LOAN))
              && loadsCpu(back(1)),
          "has an unconfined operand");
      relyOn(index - 1);
    } else {
      require(base == RBP, "has an unconfined operand");
      require(
          isField(at, size, stores)
              || findsJumpCache(0)
                  && JUMPS.get(back(-1).getCode())
                  && back(-1).getMemoryIndex() == RAX
              || loadsCpu(now)
                  && index + 1 < code.size()
                  && code.get(index + 1).getMemoryBase() == RAX,
          "uses no permitted field");
      require(!isAligned || at % size == 0, "may be misaligned");
    }
    if (BIT_TESTS.get(now.getMnemonic()) && now.getOp1Kind() == OpKind.REGISTER) {
      require(
          Register.getFullRegister(now.getOp1Register()) == RAX
              && rax != null
              && rax.max < 8L * size,
          "may reach a bit outside its operand");
      relyOn(rax.since);
    }
  }

  private static boolean isField(long at, int size, boolean stores) {
    if (isOfCodePage(at, 0)) {
      return !stores && size == Long.BYTES;
    }
    for (Field field : FIELDS) {
      if (at >= field.start && at + size <= field.start + field.bytes) {
        return field.isWritable || !stores;
      }
    }
    return false;
  }

  /** Whether a field lies at an offset in the entry of a code page. */
  static boolean isOfCodePage(long at, int offset) {
    return at >= CODE_PAGES
        && at < Context.RECENT_CODE
        && (at - CODE_PAGES) % Context.CODE_PAGE_BYTES == offset;
  }

  /**
   * Whether an instruction compares a register with a code page's address. A link to another page
   * changes which page that is.
   */
  static boolean comparesWithCodePage(Instruction i) {
    return i.getCode() == Code.CMP_R64_RM64
        && addresses(i, RBP, NONE, i.getMemoryDisplacement64())
        && isOfCodePage(i.getMemoryDisplacement64(), 0);
  }

  private static boolean loadsCpu(Instruction i) {
    return is(i, Mnemonic.MOV, RAX) && addresses(i, RBP, NONE, Context.CPU);
  }

  /** Whether the instruction this many places back turns a hash into an entry of the jump cache. */
  private boolean findsJumpCache(int places) {
    return is(back(places + 1), Mnemonic.SHR, EAX)
        && constant(back(places + 1)) == Integer.SIZE - JumpCache.JUMP_BITS
        && is(back(places), Mnemonic.ADD, RAX)
        && addresses(back(places), RBP, NONE, Context.JUMP_CACHE);
  }

  private boolean isTable(long at, int scale, int size) {
    boolean isTlb =
        is(now, Mnemonic.SUB, RSI)
            ? (at == Context.READ_TLB || at == Context.WRITE_TLB)
                && scale == 1
                && rax.max <= TLB_MASK
            : translation() != null;
    return isTlb || at >= Context.TABLES && at + rax.max * scale + size <= CODE_PAGES;
  }

  /**
   * Returns what rsi holds after the present instruction if that completes a lookup in the TLB, or
   * else null.
   */
  private Pointer translation() {
    long tlb = now.getMemoryDisplacement64() - Long.BYTES;
    boolean isComplete =
        is(now, Mnemonic.ADD, RSI)
            && (tlb == Context.READ_TLB || tlb == Context.WRITE_TLB)
            && is(back(5), Mnemonic.RORX, EAX, ESI)
            && 1L << constant(back(5)) == PAGE / Context.TLB_ENTRY_BYTES
            && is(back(4), Mnemonic.AND, EAX)
            && constant(back(4)) == TLB_MASK
            && is(back(3), Mnemonic.SUB, RSI)
            && addresses(back(3), RBP, RAX, tlb)
            && is(back(2), Mnemonic.CMP, RSI)
            && constant(back(2)) >= 0
            && is(back(1), Mnemonic.JA)
            && addresses(now, RBP, RAX, tlb + Long.BYTES);
    if (!isComplete) {
      return null;
    }
    boolean isAligned =
        is(back(7), Mnemonic.TEST, SIL) && constant(back(7)) > 0 && is(back(6), Mnemonic.JNE);
    int alignment = isAligned ? (int) Long.lowestOneBit(~constant(back(7))) : 1;
    return new Pointer(
        PAGE - constant(back(2)), tlb == Context.WRITE_TLB, alignment, index - (isAligned ? 7 : 5));
  }

  // Exceptions of the host

  private void checkDivision() {
    if (!is(now, Mnemonic.DIV) && !is(now, Mnemonic.IDIV)) {
      return;
    }
    boolean wide = now.getOp0Register() == RSI;
    int a = wide ? RAX : EAX;
    int d = wide ? RDX : EDX;
    int divisor = wide ? RSI : ESI;
    boolean loadsDividend = is(back(1), Mnemonic.MOV, RAX, R9);
    if (is(now, Mnemonic.DIV, divisor)) {
      require(
          loadsDividend && is(back(3), Mnemonic.CMP, d, divisor) && is(back(2), Mnemonic.JAE),
          "has no guard");
      relyOn(index - 3);
      return;
    }
    require( // the divisor is neither 0 nor -1, and rdx only extends the sign of rax
        is(now, Mnemonic.IDIV, divisor)
            && loadsDividend
            && is(back(8), Mnemonic.LEA, a)
            && addresses(back(8), RSI, NONE, 1)
            && is(back(7), Mnemonic.CMP, a)
            && constant(back(7)) == 1
            && is(back(6), Mnemonic.JBE)
            && is(back(5), Mnemonic.MOV, RAX, R9)
            && is(back(4), Mnemonic.SAR, a)
            && constant(back(4)) == (wide ? 63 : 31)
            && is(back(3), Mnemonic.CMP, a, d)
            && is(back(2), Mnemonic.JNE),
        "has no guard");
    relyOn(index - 8);
  }

  /**
   * Checks that a check of the loan precedes each instruction of x87 or MMX. Calls of stubs keep
   * the loan.
   */
  private void checkX87() {
    boolean usesUnit = now.getMnemonic() == Mnemonic.EMMS;
    for (int k = 0; k < now.getOpCount(); k++) {
      usesUnit |= now.getOpKind(k) == OpKind.REGISTER && Register.isMM(now.getOpRegister(k));
    }
    if (usesUnit || X87.get(now.getMnemonic())) {
      require(
          loan.covers(usesUnit ? X87Loan.HARMLESS : X87Loan.ARITHMETIC),
          "uses the host's x87 unit");
      relyOn(loanSince);
    } else if (is(now, Mnemonic.JB)
        && back(1).getCode() == Code.CMP_RM64_IMM8
        && addresses(back(1), RAX, NONE, Cpu.X87_LOAN)) {
      loan = X87Loan.of(constant(back(1)));
      loanSince = index - 2;
    } else if (JUMPS.get(now.getCode())
        && now.getFlowControl() != FlowControl.CONDITIONAL_BRANCH
        && !(now.isCallNear() && now.getNearBranch64() < stubsEnd)) {
      loan = X87Loan.NONE;
    }
  }

  /** Updates what is known about rax, rsi and the temporary field after the present instruction. */
  private void learn(InstructionInfo info) {
    Bound oldRax = rax;
    for (UsedRegister used : info.getUsedRegisters()) {
      int written = writes(used.getAccess()) ? Register.getFullRegister(used.getRegister()) : NONE;
      rax = written == RAX ? null : rax;
      rsi = written == RSI ? null : rsi;
    }
    for (UsedMemory memory : info.getUsedMemory()) {
      temporary =
          memory.getBase() == RBP
                  && memory.getDisplacement() >> 3 == Context.TEMPORARY >> 3
                  && writes(memory.getAccess())
              ? null
              : temporary;
    }
    boolean usesTemporary = addresses(now, RBP, NONE, Context.TEMPORARY);
    if (JUMPS.get(now.getCode()) && now.getFlowControl() != FlowControl.CONDITIONAL_BRANCH) {
      rax = null;
      rsi = null;
      temporary = null;
    } else if (is(now, Mnemonic.AND, EAX) && (int) constant(now) >= 0) {
      rax = new Bound((int) constant(now), index);
    } else if (is(now, Mnemonic.SHR, EAX) && constant(now) > 0 && constant(now) < Integer.SIZE) {
      rax = new Bound(0xffff_ffffL >> constant(now), index);
    } else if (usesTemporary && is(now, Mnemonic.MOV, RAX)) {
      rax = temporary;
    } else if (usesTemporary && is(now, Mnemonic.MOV) && now.getOp1Register() == RAX) {
      temporary = oldRax;
    } else if (is(now, Mnemonic.ADD, RSI)) {
      rsi = translation();
    }
  }
}
