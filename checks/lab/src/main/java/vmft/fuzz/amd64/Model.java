package vmft.fuzz.amd64;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.CpuidFeature;
import com.github.icedland.iced.x86.EncodingKind;
import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.dec.DecoderOptions;
import com.github.icedland.iced.x86.info.OpCodeInfo;
import java.util.BitSet;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import vmft.amd64.jit.verifier.Iced;

/** Lists of iced's codes. They do not depend on the engine's own list. */
final class Model {
  private static final BitSet GENERAL_FEATURES =
      Iced.named(
          CpuidFeature.class,
          """
          INTEL(8086|186|286|386|486) X64 CMOV CX8 CMPXCHG16B MULTIBYTENOP PAUSE CLFSH PREFETCHW
          BMI[12] LZCNT MOVBE POPCNT ADX
          """);

  private static final BitSet OTHER_FEATURES =
      Iced.named(
          CpuidFeature.class,
          "FPU(287|387)? MMX FXSR XSAVE SSE[23]? SSSE3 SSE4_[12] AVX2? FMA F16C AES PCLMULQDQ");

  /**
   * The instructions that show or change the state of the system, which differs between host and
   * machine.
   */
  private static final BitSet SYSTEM =
      Iced.named(
          Code.class,
          """
          INT.* IRET.* RETF.* (CALL|JMP)_M16.* .*SREG.* (PUSH|POP)._[FG]S L[FGS]S_.* LAR_.* LSL_.*
          VER[RW]_.* S[GIL]DT_.* STR_.* SMSW_.* XGETBV CPUID
          """);

  /** All that iced decodes in 64-bit mode without EVEX. */
  static final int[] ALL =
      Iced.named(Code.class, ".*").stream().filter(code -> decodes(Code.toOpCode(code))).toArray();

  /** The harmless instructions of the model in ring 3. Only these reach the real processor. */
  static final int[] USER =
      IntStream.of(ALL)
          .filter(code -> hasOnly(code, f -> GENERAL_FEATURES.get(f) || OTHER_FEATURES.get(f)))
          .filter(code -> !Code.isPrivileged(code) && !SYSTEM.get(code))
          .toArray();

  static final int[] INTEGER =
      IntStream.of(USER).filter(code -> hasOnly(code, GENERAL_FEATURES::get)).toArray();

  static final int[] X87 = withFeature("FPU(287|387)?");

  static final int[] MMX = withFeature("MMX");

  /** Mostly arithmetic that can raise an exception, and gathers. */
  static final int[] VECTOR = withFeature("SSE2? AVX2? FMA");

  /** Jumps, calls, returns and the stack. */
  static final int[] FLOW =
      IntStream.of(USER)
          .filter(
              code -> Code.isStackInstruction(code) || Code.flowControl(code) != FlowControl.NEXT)
          .filter(code -> !Code.isJccShortOrNear(code) && !alwaysFaults(code))
          .toArray();

  static final int[] BRANCHES = IntStream.of(USER).filter(Code::isJccShortOrNear).toArray();

  /** The instructions for kernels, and for programs that look at the system. */
  static final int[] PRIVILEGED =
      IntStream.of(ALL)
          .filter(code ->
              SYSTEM.get(code)
                  || Code.isPrivileged(code) && hasOnly(code, GENERAL_FEATURES::get)
                  || Code.toOpCode(code)
                      .toInstructionString()
                      .matches("SYS.*|(RD|WR)(MSR|TSCP?|.SBASE.*)|XSETBV"))
          .toArray();

  private Model() {}

  static boolean alwaysFaults(int code) {
    return Code.flowControl(code) == FlowControl.EXCEPTION;
  }

  private static int[] withFeature(String pattern) {
    BitSet features = Iced.named(CpuidFeature.class, pattern);
    return IntStream.of(USER).filter(code -> features.get(Code.cpuidFeatures(code)[0])).toArray();
  }

  private static boolean hasOnly(int code, IntPredicate features) {
    return IntStream.of(Code.cpuidFeatures(code)).allMatch(features);
  }

  private static boolean decodes(OpCodeInfo info) {
    return info.isInstruction()
        && info.getMode64()
        && info.getIntelDecoder64()
        && info.getEncoding() <= EncodingKind.VEX
        && info.getDecoderOption() == DecoderOptions.NONE
        && !info.getFwait();
  }
}
