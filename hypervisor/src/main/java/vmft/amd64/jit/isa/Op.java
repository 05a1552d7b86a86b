package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.CpuidFeature;
import com.github.icedland.iced.x86.EncodingKind;
import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.MemorySize;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.RflagsBits;
import com.github.icedland.iced.x86.info.InstructionInfo;
import com.github.icedland.iced.x86.info.InstructionInfoFactory;
import com.github.icedland.iced.x86.info.InstructionInfoOptions;
import com.github.icedland.iced.x86.info.OpAccess;
import java.util.stream.IntStream;
import vmft.amd64.Bits;
import vmft.amd64.jit.isa.InstructionSet.Kind;

/**
 * A decoded instruction, and what the engine has to know about it. It is decoded at address 0, so
 * targets and rip-relative addresses are distances from its start.
 */
public final class Op {
  public static final int MAX_BYTES = 15;

  /** The operand number that stands for no operand. */
  public static final int NONE = -1;

  /** The status flags as bits of RFLAGS, indexed by iced's bits for them. */
  private static final int[] STATUS_FLAGS =
      IntStream.range(0, 64)
          .map(bits ->
              ((bits & RflagsBits.OF) != 0 ? Bits.OF : 0)
                  | ((bits & RflagsBits.SF) != 0 ? Bits.SF : 0)
                  | ((bits & RflagsBits.ZF) != 0 ? Bits.ZF : 0)
                  | ((bits & RflagsBits.AF) != 0 ? Bits.AF : 0)
                  | ((bits & RflagsBits.CF) != 0 ? Bits.CF : 0)
                  | ((bits & RflagsBits.PF) != 0 ? Bits.PF : 0))
          .toArray();

  public final Instruction instruction;
  public final Kind kind;
  public final int mnemonic;
  public final int length;

  /** The number of the operand in memory, or {@link #NONE}. */
  public final int memory;

  /** The size of the memory operand in bytes. */
  public final int size;

  /**
   * A cache of {@link #accesses}, indexed by {@link #form}. An entry has the bit {@link #KNOWN}
   * once it is filled. Races are harmless, because all threads would store the same value.
   */
  private static final int[] ACCESSES = new int[1 << 15];

  private static final int KNOWN = 1 << 31;

  /**
   * Whether the instruction names one of ah to bh. It then cannot have a REX prefix, and so cannot
   * name r8 and above.
   */
  public final boolean namesHighByte;

  /**
   * How the instruction accesses its operands: four bits for each, with iced's {@code OpAccess}. It
   * is 0 unless the host executes the instruction.
   */
  private final int accesses;

  /** The kind of shift or rotation, or null for other instructions. */
  private final Shift shift;

  private final int flagsWritten;

  Op(Instruction instruction, InstructionInfoFactory infos) {
    this.instruction = instruction;
    kind = InstructionSet.kindOf(instruction);
    mnemonic = instruction.getMnemonic();
    length = instruction.getLength();
    int inMemory = NONE;
    boolean high = false;
    for (int i = instruction.getOpCount() - 1; i >= 0; i--) {
      int operand = instruction.getOpKind(i);
      int register = operand == OpKind.REGISTER ? instruction.getOpRegister(i) : Register.NONE;
      inMemory = operand == OpKind.MEMORY ? i : inMemory;
      high |= register >= Register.AH && register <= Register.BH;
    }
    memory = kind == Kind.NOTHING ? NONE : inMemory;
    namesHighByte = high;
    size = MemorySize.getSize(instruction.getMemorySize());
    shift = Shift.of(mnemonic);
    accesses = kind == Kind.INTERPRETED || kind == Kind.NOTHING ? 0 : findAccesses(infos);
    flagsWritten =
        shift == null
            ? statusFlags(instruction.getRflagsModified())
            : shiftsByCl() ? 0 : shift.written(sizeOf(0), constantCount());
  }

  /**
   * Returns a key for all that decides how the instruction accesses its operands. That includes
   * whether it names a register twice, because {@code xor} then does not read it.
   */
  private int form() {
    boolean namesTwice =
        instruction.getOp1Kind() == OpKind.REGISTER
            && instruction.getOp0Register() == instruction.getOp1Register();
    return instruction.getCode() << 2 | (memory == NONE ? 0 : 1) | (namesTwice ? 2 : 0);
  }

  /**
   * Returns {@link #accesses} from the cache, because iced takes longer for them than for decoding.
   * The result is exact only for general registers and memory.
   */
  private int findAccesses(InstructionInfoFactory infos) {
    int form = form();
    if (ACCESSES[form] == 0) {
      InstructionInfo info =
          infos.getInfo(
              instruction,
              InstructionInfoOptions.NO_MEMORY_USAGE | InstructionInfoOptions.NO_REGISTER_USAGE);
      int all = KNOWN;
      for (int i = 0; i < instruction.getOpCount(); i++) {
        all |= info.getOpAccess(i) << 4 * i;
      }
      ACCESSES[form] = all;
    }
    return ACCESSES[form];
  }

  /** Converts iced's bits for the status flags to those of RFLAGS. */
  public static int statusFlags(int icedBits) {
    return STATUS_FLAGS[icedBits & 63];
  }

  private int access(int operand) {
    return accesses >> 4 * operand & 15;
  }

  public boolean writes(int operand) {
    return isWrite(access(operand)) || operand == 0 && isShift();
  }

  /** Whether one of iced's {@code OpAccess} may change its operand. */
  public static boolean isWrite(int access) {
    return access >= OpAccess.WRITE && access <= OpAccess.READ_COND_WRITE;
  }

  /**
   * Whether the old value of an operand does not matter. It does for {@code bsf} and {@code bsr},
   * which keep it if their source is 0 (AMD APM 3, "BSF").
   */
  public boolean overwrites(int operand) {
    return access(operand) == OpAccess.WRITE
        && mnemonic != Mnemonic.BSF
        && mnemonic != Mnemonic.BSR;
  }

  /** Returns the size of a register or memory operand in bytes. */
  public int sizeOf(int operand) {
    return operand == memory ? size : Register.getSize(instruction.getOpRegister(operand));
  }

  public int alignment() {
    return InstructionSet.alignment(instruction, size);
  }

  public boolean impliesRax() {
    return InstructionSet.impliesRax(instruction);
  }

  /** Whether the memory operand's address has 32 bits instead of 64. */
  public boolean hasShortAddress() {
    int base = instruction.getMemoryBase();
    int index = instruction.getMemoryIndex();
    return base == Register.EIP
        || Register.isGPR32(base)
        || Register.isGPR32(index)
        || base == Register.NONE && instruction.getMemoryDisplSize() == Integer.BYTES;
  }

  /**
   * Whether this is a bit test in memory whose bit number is in a register. That bit may lie far
   * from the memory operand.
   */
  public boolean addressesBit() {
    return memory == 0
        && switch (mnemonic) {
          case Mnemonic.BT, Mnemonic.BTC, Mnemonic.BTR, Mnemonic.BTS ->
              instruction.getOp1Kind() == OpKind.REGISTER;
          default -> false;
        };
  }

  /** Whether a mask chooses the parts of the memory operand that may fault. */
  public boolean isMasked() {
    return switch (mnemonic) {
      case Mnemonic.VMASKMOVPS, Mnemonic.VMASKMOVPD, Mnemonic.VPMASKMOVD, Mnemonic.VPMASKMOVQ ->
          true;
      default -> false;
    };
  }

  public boolean prefetches() {
    return switch (instruction.getCode()) {
      case Code.PREFETCHT0_M8,
          Code.PREFETCHT1_M8,
          Code.PREFETCHT2_M8,
          Code.PREFETCHNTA_M8,
          Code.PREFETCHW_M8 ->
          true;
      default -> false;
    };
  }

  /** Whether an instruction of {@link Kind#X87} belongs to MMX. */
  public boolean isMmx() {
    int feature = instruction.getCpuidFeatures()[0];
    return feature != CpuidFeature.FPU && feature != CpuidFeature.FPU387;
  }

  /** Whether Java replaces the host's result; see {@link Transcendental}. */
  public boolean isTranscendental() {
    return Transcendental.isOne(mnemonic);
  }

  /** Whether it computes with floating-point numbers of SSE or AVX, and so sets flags in MXCSR. */
  public boolean isArithmetic() {
    return InstructionSet.isArithmetic(mnemonic);
  }

  public boolean gathers() {
    return instruction.isVsib() && instruction.getEncoding() == EncodingKind.VEX;
  }

  /** Returns the number of elements that a gather loads. */
  public int gathered() {
    return Math.min(sizeOf(0) / size, Register.getSize(instruction.getMemoryIndex()) / indexSize());
  }

  /** Returns the size in bytes of each index of a gather. */
  public int indexSize() {
    return instruction.isVsib64() ? Long.BYTES : Integer.BYTES;
  }

  /** Whether a run can stop after the instruction, wherever it leads. */
  public boolean isAlwaysAStop() {
    return mnemonic == Mnemonic.CALL
        || mnemonic == Mnemonic.RET
        || mnemonic == Mnemonic.SYSCALL
        || mnemonic == Mnemonic.SYSRETQ
        || mnemonic == Mnemonic.JMP && instruction.getFlowControl() == FlowControl.INDIRECT_BRANCH;
  }

  // Flags, as bits of RFLAGS

  public boolean isShift() {
    return shift != null;
  }

  /**
   * Whether this is a shift or rotation by cl, whose flags depend on a count that is known only at
   * run time.
   */
  public boolean shiftsByCl() {
    return isShift() && instruction.getOpKind(instruction.getOpCount() - 1) == OpKind.REGISTER;
  }

  private int constantCount() {
    return instruction.getImmediate8();
  }

  public int flagsRead() {
    return mnemonic == Mnemonic.RCL || mnemonic == Mnemonic.RCR
        ? Bits.CF
        : statusFlags(instruction.getRflagsRead());
  }

  /** Returns the flags whose old value is certain to be lost. */
  public int flagsWritten() {
    return flagsWritten;
  }

  /**
   * Returns the flags that the manuals leave undefined, and that this machine clears.
   *
   * @param cl matters only if the instruction {@link #shiftsByCl}
   */
  public int flagsUndefined(int cl) {
    if (isShift()) {
      return shift.undefined(sizeOf(0), shiftsByCl() ? cl : constantCount());
    }
    return switch (mnemonic) {
      // These leave only AF undefined (Intel SDM 2, "AND"). We have observed that processors clear
      // it, and the self-test checks that.
      case Mnemonic.AND, Mnemonic.OR, Mnemonic.XOR, Mnemonic.TEST -> 0;
      default -> statusFlags(instruction.getRflagsUndefined());
    };
  }
}
