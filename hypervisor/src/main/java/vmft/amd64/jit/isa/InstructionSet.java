package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.*;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.ConditionCode;
import com.github.icedland.iced.x86.CpuidFeature;
import com.github.icedland.iced.x86.EncodingKind;
import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import java.lang.reflect.Field;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The list of instructions that the host may execute. Nothing else ever reaches its processor: the
 * interpreter has the rest of the model, and raises #UD for anything that it does not know.
 */
public final class InstructionSet {
  /** The kinds of instructions, by what executes them. */
  public enum Kind {
    /** The instruction has no effect. */
    NOTHING,
    /** The host executes it, with general registers only. */
    INTEGER,
    /** The host executes it, with SSE or AVX. */
    VECTOR,
    /** The host executes it, with the state of x87 or MMX. */
    X87,
    /** Java executes it. Generated code has its own versions of the frequent ones. */
    INTERPRETED
  }

  private static final BitSet INTEGERS =
      setOf(
          ADC,
          ADCX,
          ADD,
          ADOX,
          AND,
          ANDN,
          BEXTR,
          BLSI,
          BLSMSK,
          BLSR,
          BSF,
          BSR,
          BSWAP,
          BT,
          BTC,
          BTR,
          BTS,
          BZHI,
          CBW,
          CDQ,
          CDQE,
          CLC,
          CMC,
          CMP,
          CMPXCHG,
          CMPXCHG8B,
          CMPXCHG16B,
          CQO,
          CRC32,
          CWD,
          CWDE,
          DEC,
          IMUL,
          INC,
          LAHF,
          LZCNT,
          MOV,
          MOVBE,
          MOVNTI,
          MOVSX,
          MOVSXD,
          MOVZX,
          MUL,
          MULX,
          NEG,
          NOT,
          OR,
          PDEP,
          PEXT,
          POPCNT,
          RCL,
          RCR,
          ROL,
          ROR,
          RORX,
          SAHF,
          SAL,
          SAR,
          SARX,
          SBB,
          SHL,
          SHLD,
          SHLX,
          SHR,
          SHRD,
          SHRX,
          STC,
          SUB,
          TEST,
          TZCNT,
          XADD,
          XCHG,
          XOR);

  /**
   * The hints and fences, which do nothing here. The newer ones are reserved no-ops on a processor
   * without their feature.
   */
  private static final BitSet NO_EFFECT =
      setOf(
          NOP,
          SERIALIZE,
          RESERVEDNOP,
          LFENCE,
          MFENCE,
          SFENCE,
          PREFETCH,
          PREFETCHW,
          PREFETCHNTA,
          PREFETCHT0,
          PREFETCHT1,
          PREFETCHT2,
          PREFETCHWT1,
          PREFETCHIT0,
          PREFETCHIT1,
          CLDEMOTE,
          ENDBR32,
          ENDBR64,
          RDSSPD,
          RDSSPQ);

  private static final BitSet VECTOR_FEATURES =
      setOf(
          CpuidFeature.MMX,
          CpuidFeature.SSE,
          CpuidFeature.SSE2,
          CpuidFeature.SSE3,
          CpuidFeature.SSSE3,
          CpuidFeature.SSE4_1,
          CpuidFeature.SSE4_2,
          CpuidFeature.AVX,
          CpuidFeature.AVX2,
          CpuidFeature.FMA,
          CpuidFeature.F16C,
          CpuidFeature.AES,
          CpuidFeature.PCLMULQDQ);

  private static final BitSet X87_FEATURES =
      setOf(CpuidFeature.FPU, CpuidFeature.FPU287, CpuidFeature.FPU387);

  /**
   * The instructions that Java executes although the host has their feature. Their results differ
   * between processors, or they could fault on the host, or their addresses are not a plain
   * operand. For example, {@code rcpps} promises only a bound for its error (Intel SDM 2, "RCPPS").
   */
  private static final BitSet EMULATED_IN_JAVA =
      setOf(
          RCPPS,
          RCPSS,
          RSQRTPS,
          RSQRTSS,
          VRCPPS,
          VRCPSS,
          VRSQRTPS,
          VRSQRTSS,
          DPPS,
          DPPD,
          VDPPS,
          VDPPD,
          LDMXCSR,
          VLDMXCSR,
          MASKMOVQ,
          MASKMOVDQU,
          VMASKMOVDQU,
          VGATHERDPS,
          VGATHERDPD,
          VGATHERQPS,
          VGATHERQPD,
          VPGATHERDD,
          VPGATHERDQ,
          VPGATHERQD,
          VPGATHERQQ,
          FNINIT,
          FNCLEX,
          FLDCW,
          FNSTCW,
          FNSTSW,
          FLDENV,
          FNSTENV,
          FRSTOR,
          FNSAVE,
          FNENI,
          FNDISI,
          FNSETPM);

  /**
   * The forms with 16 bits whose results differ between processors. The manuals leave those of
   * {@code bswap} and of large shift counts undefined (Intel SDM 2, "BSWAP" and "SHLD").
   */
  private static final BitSet ODD_CODES =
      setOf(
          Code.BSWAP_R16,
          Code.MOVSXD_R16_RM16,
          Code.SHLD_RM16_R16_IMM8,
          Code.SHLD_RM16_R16_CL,
          Code.SHRD_RM16_R16_IMM8,
          Code.SHRD_RM16_R16_CL);

  private static final BitSet UNALIGNED_SSE =
      setOf(
          MOVUPS,
          MOVUPD,
          MOVDQU,
          LDDQU,
          PCMPESTRI,
          PCMPESTRI64,
          PCMPESTRM,
          PCMPESTRM64,
          PCMPISTRI,
          PCMPISTRM);

  private static final BitSet ALIGNED_AVX =
      setOf(VMOVAPS, VMOVAPD, VMOVDQA, VMOVNTPS, VMOVNTPD, VMOVNTDQ, VMOVNTDQA);

  /** The instructions that use rax without naming it. */
  private static final BitSet WITH_RAX =
      setOf(
          CBW,
          CWDE,
          CDQE,
          CWD,
          CDQ,
          CQO,
          CMPXCHG,
          CMPXCHG8B,
          CMPXCHG16B,
          LAHF,
          SAHF,
          MUL,
          PCMPESTRI,
          PCMPESTRI64,
          PCMPESTRM,
          PCMPESTRM64,
          VPCMPESTRI,
          VPCMPESTRI64,
          VPCMPESTRM,
          VPCMPESTRM64);

  /**
   * A cache of kinds, indexed by iced's code. Races are harmless, because all threads would store
   * the same value.
   */
  private static final Kind[] KINDS = new Kind[1 << 13];

  /**
   * Holds the mnemonics for {@link #isArithmetic}. Few guests need them, so they are found on first
   * use.
   */
  private static final class Arithmetic {
    private static final Pattern NAMES =
        Pattern.compile(
            "V?(H?ADD|H?SUB|ADDSUB|MUL|DIV|SQRT|MIN|MAX|CMP|U?COMI|ROUND|DP)[PS][SD]|V?CVT.*|VFN?M.*");

    static final BitSet ALL =
        setOf(
            Names.BY_MNEMONIC.keySet().stream()
                .filter(it -> NAMES.matcher(Names.BY_MNEMONIC.get(it)).matches())
                .mapToInt(it -> it)
                .toArray());
  }

  /** The names of iced's mnemonics, in capitals. */
  private static final class Names {
    static final Map<Integer, String> BY_MNEMONIC = new HashMap<>();

    static {
      for (Field field : Mnemonic.class.getFields()) {
        try {
          BY_MNEMONIC.put(field.getInt(null), field.getName());
        } catch (IllegalAccessException e) {
          throw new IllegalStateException(e);
        }
      }
    }
  }

  private InstructionSet() {}

  public static String nameOf(int mnemonic) {
    return Names.BY_MNEMONIC.get(mnemonic).toLowerCase(Locale.ROOT);
  }

  static boolean isArithmetic(int mnemonic) {
    return Arithmetic.ALL.get(mnemonic);
  }

  private static BitSet setOf(int... members) {
    BitSet set = new BitSet();
    IntStream.of(members).forEach(set::set);
    return set;
  }

  /** Returns the kind of an instruction, which depends only on its code. */
  public static Kind kindOf(Instruction instruction) {
    int code = instruction.getCode();
    if (KINDS[code] == null) {
      KINDS[code] = classify(instruction);
    }
    return KINDS[code];
  }

  private static Kind classify(Instruction instruction) {
    int mnemonic = instruction.getMnemonic();
    int[] features = instruction.getCpuidFeatures();
    if (NO_EFFECT.get(mnemonic)) {
      return Kind.NOTHING;
    }
    if (instruction.getEncoding() > EncodingKind.VEX
        || EMULATED_IN_JAVA.get(mnemonic)
        || ODD_CODES.get(instruction.getCode())
        || mnemonic == MOV && movesSystemRegister(instruction.getCode())) {
      return Kind.INTERPRETED;
    }
    if (X87_FEATURES.get(features[0])) {
      return Kind.X87;
    }
    boolean isConditional = instruction.getConditionCode() != ConditionCode.NONE;
    if (INTEGERS.get(mnemonic)
        || isConditional
            && instruction.getFlowControl() == FlowControl.NEXT
            && features[0] != CpuidFeature.CMPCCXADD) {
      return Kind.INTEGER;
    }
    if (!IntStream.of(features).allMatch(VECTOR_FEATURES::get)) {
      return Kind.INTERPRETED;
    }
    return usesMmx(instruction) ? Kind.X87 : Kind.VECTOR;
  }

  private static boolean movesSystemRegister(int code) {
    return switch (code) {
      case Code.MOV_R64_CR,
          Code.MOV_R64_DR,
          Code.MOV_CR_R64,
          Code.MOV_DR_R64,
          Code.MOV_RM16_SREG,
          Code.MOV_R32M16_SREG,
          Code.MOV_R64M16_SREG,
          Code.MOV_SREG_RM16,
          Code.MOV_SREG_R32M16,
          Code.MOV_SREG_R64M16 ->
          true;
      default -> false;
    };
  }

  private static boolean usesMmx(Instruction instruction) {
    int mnemonic = instruction.getMnemonic();
    return mnemonic == EMMS
        || mnemonic == CVTPI2PS
        || mnemonic == CVTPI2PD
        || IntStream.range(0, instruction.getOpCount())
            .anyMatch(i ->
                instruction.getOpKind(i) == OpKind.REGISTER
                    && Register.isMM(instruction.getOpRegister(i)));
  }

  /**
   * Returns the alignment that a memory operand of this size must have, or else #GP is raised. Most
   * SSE instructions need 16 bytes, and most AVX instructions need none (Intel SDM 1, "Memory
   * Alignment").
   */
  static int alignment(Instruction instruction, int size) {
    boolean aligned =
        instruction.getEncoding() == EncodingKind.VEX
            ? ALIGNED_AVX.get(instruction.getMnemonic())
            : size == 16 && !UNALIGNED_SSE.get(instruction.getMnemonic());
    return aligned ? size : 1;
  }

  static boolean impliesRax(Instruction instruction) {
    return WITH_RAX.get(instruction.getMnemonic())
        || instruction.getMnemonic() == IMUL && instruction.getOpCount() == 1;
  }
}
