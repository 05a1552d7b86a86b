package vmft.fuzz.amd64;

import static vmft.fuzz.amd64.NativeProcessor.RETIRED;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.MemorySize;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.RflagsBits;
import java.math.BigInteger;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.verifier.Iced;
import vmft.fuzz.amd64.NativeProcessor.Result;
import vmft.fuzz.amd64.Waivers.Rule;

/**
 * Where the machine may differ from a real processor: in what the manuals leave open. Each rule
 * replaces a part of the processor's result by the value that the machine documents.
 */
final class Leeway {
  private static final BitSet LOGIC = Iced.named(Mnemonic.class, "AND OR XOR TEST");
  private static final BitSet SHIFTS = Iced.named(Mnemonic.class, "S[AH][LR] SH[LR]D");
  private static final BitSet LOGICAL_SHIFTS = Iced.named(Mnemonic.class, "SAL SHL SHR");
  private static final BitSet ROTATIONS = Iced.named(Mnemonic.class, "R[OC][LR]");
  private static final BitSet ESTIMATES = Iced.named(Mnemonic.class, "V?(RCP|RSQRT)[PS]S");
  private static final BitSet DOT_PRODUCTS = Iced.named(Mnemonic.class, "V?DPP[SD]");
  private static final BitSet GATHERS = Iced.named(Mnemonic.class, "VP?GATHER.*");
  private static final BitSet MASKED = Iced.named(Mnemonic.class, "V?P?MASKMOV.*");
  private static final BitSet SAVES = Iced.named(Mnemonic.class, "F?XSAVE(64)?");
  private static final BitSet X87_STORES = Iced.named(Mnemonic.class, "F[IB]?STT?P?");
  private static final BitSet CIRCULAR = Iced.named(Mnemonic.class, "FSIN FCOS FSINCOS FPTAN");
  private static final BitSet TRANSCENDENTALS =
      Iced.named(Mnemonic.class, "FSIN FCOS FSINCOS FPTAN FPATAN F2XM1 FYL2X FYL2XP1");

  private static final BitSet REDUCTIONS = Iced.named(Mnemonic.class, "FSCALE FPREM1?");

  /** Intel's processors enter the state of MMX before these can fault. */
  private static final BitSet LATE_FAULTS =
      Iced.named(Mnemonic.class, "MASKMOVQ MOVNTQ MOV[DQ] CVTT?P[SD]2PI CVTPI2PS");

  private static final BitSet INTEL_NOPS = Iced.named(Code.class, "RESERVEDNOP_.*_0F0D");

  /** The status flags in the order of iced's {@link RflagsBits}. */
  private static final int[] FLAGS = {Bits.OF, Bits.SF, Bits.ZF, Bits.AF, Bits.CF, Bits.PF};

  // Bits of MXCSR
  private static final int OUT_OF_RANGE = 3 << 3;
  private static final int INEXACT = 1 << 5;

  // Bits of the status word of x87
  private static final int UNDERFLOW = 1 << 4;
  private static final int ERROR_SUMMARY = 1 << 7;
  private static final int TOP = 7 << 11;
  private static final int C1 = 1 << 9;
  private static final int C2 = 1 << 10;
  private static final Map<Integer, Integer> CONDITION_CODES =
      Map.of(RflagsBits.C0, 1 << 8, RflagsBits.C1, C1, RflagsBits.C2, C2, RflagsBits.C3, 1 << 14);

  private final Instruction instruction;
  private final int mnemonic;
  private final Amd64State before;
  private final Result machine;
  private final Result real;
  private final Waivers waivers;

  /** Whether the present rule has changed the real result. */
  private boolean hasChanged;

  Leeway(Instruction instruction, Amd64State before, Result machine, Result real, Waivers waivers) {
    this.waivers = waivers;
    waivers.countComparison();
    this.instruction = instruction;
    this.mnemonic = instruction.getMnemonic();
    this.before = before;
    this.machine = machine;
    this.real = real;
  }

  /** Whether this is one of Intel's reserved no-ops, and the processor lacks it, as AMD's do. */
  boolean isMissing() {
    return counted(
        Rule.MISSING_INSTRUCTION,
        INTEL_NOPS.get(instruction.getCode())
            && machine.vector() == RETIRED
            && real.vector() == Fault.INVALID_OPCODE);
  }

  private boolean counted(Rule rule, boolean applies) {
    if (applies) {
      waivers.count(rule);
    }
    return applies;
  }

  /** Whether the results cannot be compared. */
  boolean isOpen() {
    return counted(Rule.OPEN_RESULT, isUndefined())
        || counted(Rule.PASSED_DENORMAL, underflowsOnAmd());
  }

  /** Whether the processor has raised an underflow for a denormal that Intel's leave as it is. */
  private boolean underflowsOnAmd() {
    return REDUCTIONS.get(mnemonic)
        && (real.words()[Reg.FSW.ordinal()] & ~machine.words()[Reg.FSW.ordinal()] & UNDERFLOW) != 0
        && machine.words()[Amd64State.X87] == before.words()[Amd64State.X87];
  }

  /** Whether the manuals define too little of the result to compare it. */
  private boolean isUndefined() {
    boolean faults = machine.vector() != RETIRED || real.vector() != RETIRED;
    if (X87_STORES.get(mnemonic) && machine.vector() != RETIRED && real.vector() == RETIRED) {
      // An unmasked exception has prevented the store. The machine checks the address first.
      return (real.words()[Reg.FSW.ordinal()] & ERROR_SUMMARY) != 0;
    }
    return switch (mnemonic) {
      case Mnemonic.SHLD, Mnemonic.SHRD -> !faults && count() > width();
      // The processor has done only a part.
      case Mnemonic.FPREM, Mnemonic.FPREM1 ->
          !faults && (real.words()[Reg.FSW.ordinal()] & C2) != 0;
      // The processor may have more components, which an address in rax or rdx can select. It
      // need not check the addresses of those that are not selected.
      case Mnemonic.XSAVE, Mnemonic.XSAVE64, Mnemonic.XRSTOR, Mnemonic.XRSTOR64 -> {
        int selected = (int) before.get(Reg.RAX);
        yield (selected & ~Bits.ALL_COMPONENTS | (int) before.get(Reg.RDX)) != 0
            || faults && selected != Bits.ALL_COMPONENTS;
      }
      // After 66, Skylake obeys the prefixes of segments here that 64-bit mode ignores.
      case Mnemonic.MOVBE ->
          MemorySize.getSize(instruction.getMemorySize()) == Long.BYTES
              && instruction.getSegmentPrefix() != Register.NONE;
      // AMD's processors take the condition from such a prefix.
      case Mnemonic.LOOPE, Mnemonic.LOOPNE ->
          instruction.getRepePrefix() || instruction.getRepnePrefix();
      // AMD's processors have one more bit, which allows misaligned operands.
      case Mnemonic.LDMXCSR, Mnemonic.VLDMXCSR ->
          machine.vector() == Fault.PROTECTION && real.words()[Reg.MXCSR.ordinal()] >> 16 == 2;
      // AMD's processors read 32 bits for a result of 16.
      case Mnemonic.MOVSXD -> width() == Short.SIZE && real.vector() != RETIRED;
      // After REX.B, AMD's processors exchange rax and r8.
      case Mnemonic.PAUSE -> !keeps(Reg.RAX) || !keeps(Reg.R8);
      // It computes before it stores, so either may fault first.
      case Mnemonic.VCVTPS2PH ->
          machine.vector() != RETIRED
              && machine.vector() != Fault.SIMD
              && real.vector() == Fault.SIMD;
      // Either operand may fault first.
      case Mnemonic.CMPSB, Mnemonic.CMPSW, Mnemonic.CMPSD, Mnemonic.CMPSQ ->
          instruction.isStringInstruction()
              && machine.vector() != RETIRED
              && real.vector() != RETIRED
              && (machine.vector() != real.vector()
                  || machine.words()[Reg.CR2.ordinal()] != real.words()[Reg.CR2.ordinal()]);

      // A processor may fault on elements that the mask excludes.
      default -> MASKED.get(mnemonic) && real.vector() != RETIRED && machine.vector() == RETIRED;
    };
  }

  /** Changes the real result. */
  void apply() {
    apply(Rule.UPPER_HALVES, this::acceptClearedHalves);
    if (real.vector() == RETIRED) {
      apply(Rule.UNDEFINED_FLAGS, () -> replace(Reg.RFLAGS.ordinal(), undefinedFlags(), 0));
      apply(Rule.UNDEFINED_CODES, this::keepUndefinedCodes);
      apply(Rule.APPROXIMATION, this::acceptApproximations);
      apply(Rule.SAVED_POINTERS, this::acceptSavedPointers);
    } else {
      apply(Rule.PARTIAL_WORK, this::acceptPartialWork);
    }
  }

  private void apply(Rule rule, Runnable action) {
    hasChanged = false;
    action.run();
    var _ = counted(rule, hasChanged);
  }

  private void keepUndefinedCodes() {
    CONDITION_CODES.forEach((flag, bit) -> {
      if ((instruction.getRflagsUndefined() & flag) != 0) {
        replace(Reg.FSW.ordinal(), bit, before.get(Reg.FSW));
      }
    });
  }

  private boolean keeps(Reg register) {
    return real.words()[register.ordinal()] == before.get(register);
  }

  /**
   * The upper halves of a string instruction's registers, with addresses of 32 bits. Before the
   * first element, only Intel's processors clear them.
   */
  private void acceptClearedHalves() {
    boolean isNarrow =
        instruction.isStringInstruction()
            && IntStream.range(0, instruction.getOpCount())
                .map(instruction::getOpKind)
                .anyMatch(it -> it == OpKind.MEMORY_ESEDI || it == OpKind.MEMORY_SEG_ESI);
    for (Reg register : List.of(Reg.RCX, Reg.RSI, Reg.RDI)) {
      if (isNarrow && keeps(register) && machine.words()[register.ordinal()] >>> 32 == 0) {
        accept(register.ordinal(), -1L << 32);
      }
    }
  }

  private void replace(int word, long mask, long bits) {
    hasChanged |= ((real.words()[word] ^ bits) & mask) != 0;
    real.words()[word] = real.words()[word] & ~mask | bits & mask;
  }

  private void accept(int word, long mask) {
    replace(word, mask, machine.words()[word]);
  }

  private void acceptBytes(long address, int length) {
    for (long at = address; at < address + length; at++) {
      hasChanged |= real.ram().get(Image.physical(at)) != machine.ram().get(Image.physical(at));
      real.ram().put(Image.physical(at), machine.ram().get(Image.physical(at)));
    }
  }

  private int width() {
    return 8
        * (instruction.getOp0Kind() == OpKind.MEMORY
            ? MemorySize.getSize(instruction.getMemorySize())
            : Register.getSize(instruction.getOp0Register()));
  }

  private int count() {
    boolean inCl = instruction.getOpKind(instruction.getOpCount() - 1) == OpKind.REGISTER;
    return (int) (inCl ? before.get(Reg.RCX) : instruction.getImmediate8())
        & (width() == 64 ? 63 : 31);
  }

  private int undefinedFlags() {
    if (SHIFTS.get(mnemonic) || ROTATIONS.get(mnemonic)) {
      boolean shifts = SHIFTS.get(mnemonic) && count() > 0;
      return (count() > 1 ? Bits.OF : 0)
          | (shifts ? Bits.AF : 0)
          | (shifts && LOGICAL_SHIFTS.get(mnemonic) && count() >= width() ? Bits.CF : 0);
    }
    int undefined = LOGIC.get(mnemonic) ? 0 : instruction.getRflagsUndefined();
    return IntStream.range(0, FLAGS.length).map(i -> (undefined >> i & 1) * FLAGS[i]).sum();
  }

  private void acceptApproximations() {
    for (int at = Amd64State.X87;
        at < Amd64State.VECTORS && TRANSCENDENTALS.get(mnemonic);
        at += 2) {
      if (rank(machine, at).subtract(rank(real, at)).abs().compareTo(BigInteger.TWO) <= 0
          || differsByReduction(at)) {
        if (((machine.words()[at + 1] & 0x7fff) == 0) != ((real.words()[at + 1] & 0x7fff) == 0)) {
          accept(Reg.FSW.ordinal(), UNDERFLOW); // the least normal number lies between them
        }
        accept(at + 1, differsByReduction(at) ? -1 : 0x7fff);
        accept(at, -1);
        accept(Reg.FSW.ordinal(), C1); // whether the result was rounded up
      }
    }
    boolean isDouble = mnemonic == Mnemonic.DPPD || mnemonic == Mnemonic.VDPPD;
    for (int at = Amd64State.VECTORS; at < Amd64State.WORDS; at++) {
      if (isDouble && isNaN(machine.words()[at]) && isNaN(real.words()[at])) {
        accept(at, -1);
      }
      for (int shift = 0; shift < Long.SIZE; shift += Integer.SIZE) {
        float ours = Float.intBitsToFloat((int) (machine.words()[at] >> shift));
        float theirs = Float.intBitsToFloat((int) (real.words()[at] >> shift));
        if (ESTIMATES.get(mnemonic)
            ? isClose(ours, theirs)
            : DOT_PRODUCTS.get(mnemonic) && !isDouble && Float.isNaN(ours) && Float.isNaN(theirs)) {
          accept(at, 0xffff_ffffL << shift);
        }
      }
    }
  }

  private static boolean isNaN(long bits) {
    return Double.isNaN(Double.longBitsToDouble(bits));
  }

  /** An estimate near the smallest normal number may become 0. */
  private static boolean isClose(float exact, float estimate) {
    return Math.abs(exact - estimate) <= Math.abs(exact) * 0x1.8p-12
        || exact * (double) estimate == 0 && Math.abs(exact - estimate) < Float.MIN_NORMAL * 1.001;
  }

  /** Processors reduce an angle with only 66 bits of pi, so their error grows with the angle. */
  private boolean differsByReduction(int at) {
    double angle = Math.abs(part(before.words(), Amd64State.X87, -1));
    double result = part(machine.words(), at, -1);
    double difference =
        part(machine.words(), at, -1L << 32)
            - part(real.words(), at, -1L << 32)
            + (part(machine.words(), at, -1L >>> 32) - part(real.words(), at, -1L >>> 32));
    return CIRCULAR.get(mnemonic)
        && angle > 0.75
        && Math.abs(difference)
            < angle * 0x1p-63 * (1 + result * result) * (1 + Math.abs(difference));
  }

  /** The value of some bits of the significand of an x87 register. */
  private static double part(long[] words, int at, long mask) {
    double significand = new BigInteger(Long.toUnsignedString(words[at] & mask)).doubleValue();
    int exponent = (int) (words[at + 1] & 0x7fff) - 0x3fff - 63;
    return Math.scalb(words[at + 1] >> 15 == 0 ? significand : -significand, exponent);
  }

  /** The place of a register's magnitude among all numbers of x87. */
  private static BigInteger rank(Result result, int at) {
    return BigInteger.valueOf(result.words()[at + 1] & 0x7fff)
        .shiftLeft(63)
        .add(BigInteger.valueOf(result.words()[at] & Long.MAX_VALUE));
  }

  /** The addresses of the last instruction and operand, and which components are in use. */
  private void acceptSavedPointers() {
    if (SAVES.get(mnemonic)) {
      acceptBytes(address() + 6, 18);
      acceptBytes(address() + 30, 1); // the bits of MXCSR_MASK that only AMD has
      acceptBytes(
          address() + 512, mnemonic == Mnemonic.XSAVE || mnemonic == Mnemonic.XSAVE64 ? 1 : 0);
    } else if (mnemonic == Mnemonic.FNSTENV || mnemonic == Mnemonic.FNSAVE) {
      boolean isWide = MemorySize.getSize(instruction.getMemorySize()) % 80 == 28;
      acceptBytes(address() + (isWide ? 12 : 6), isWide ? 14 : 8);
    }
  }

  private long address() {
    return instruction.getVirtualAddress(
        0,
        0,
        (register, index, size) ->
            switch (register) {
              case Register.FS -> before.get(Reg.FS_BASE);
              case Register.GS -> before.get(Reg.GS_BASE);
              default -> Register.isGPR(register) ? before.words()[Iced.number(register)] : 0L;
            });
  }

  /** What an instruction with several accesses has done before its fault. */
  private void acceptPartialWork() {
    boolean isLarge =
        instruction.isSaveRestoreInstruction()
            || MemorySize.getSize(instruction.getMemorySize()) > 8
                && MemorySize.getSize(instruction.getMemorySize()) % 16 != 0;
    if (isLarge || MASKED.get(mnemonic) || mnemonic == Mnemonic.ENTER) {
      acceptBytes(Image.DATA, Image.DATA_BYTES);
      accept(Reg.CR2.ordinal(), -1);
    }
    for (int at = Amd64State.VECTORS; at < Amd64State.WORDS && GATHERS.get(mnemonic); at++) {
      accept(at, -1);
    }
    long mxcsr = real.words()[Reg.MXCSR.ordinal()];
    if (real.vector() == Fault.SIMD && (mxcsr & ~(mxcsr >> 7) & OUT_OF_RANGE) != 0) {
      accept(Reg.MXCSR.ordinal(), INEXACT); // the machine reports that of the masked result
    }
    if (mnemonic == Mnemonic.VCVTPS2PH) {
      accept(Reg.MXCSR.ordinal(), 0x3f); // a processor converts before its store faults
    }
    if (LATE_FAULTS.get(mnemonic) && real.vector() != Fault.X87) {
      IntStream.range(Amd64State.X87, Amd64State.VECTORS).forEach(at -> accept(at, -1));
      accept(Reg.FSW.ordinal(), TOP);
      accept(Reg.FTW.ordinal(), -1);
    }
    if (instruction.isStringInstruction() && instruction.getRflagsWritten() != 0) {
      accept(Reg.RFLAGS.ordinal(), Bits.STATUS); // Intel's restore those from before the repetition
    }
  }
}
