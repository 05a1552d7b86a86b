package vmft.amd64.jit.verifier;

import static com.github.icedland.iced.x86.Register.ESI;
import static com.github.icedland.iced.x86.Register.NONE;
import static com.github.icedland.iced.x86.Register.R10;
import static com.github.icedland.iced.x86.Register.RAX;
import static com.github.icedland.iced.x86.Register.RBP;
import static com.github.icedland.iced.x86.Register.RSI;
import static com.github.icedland.iced.x86.Register.SI;
import static vmft.amd64.jit.verifier.Rules.addresses;
import static vmft.amd64.jit.verifier.Rules.is;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.info.InstructionInfo;
import com.github.icedland.iced.x86.info.UsedMemory;
import com.github.icedland.iced.x86.info.UsedRegister;
import java.util.BitSet;
import vmft.amd64.jit.memory.Context;

/**
 * The additional {@link Rules} for code that uses windows. A pointer is an address of the guest
 * plus its own delta. r10 always holds one, and so do some fields of the context. An access has to
 * stay near a pointer, and needs an exit in case it faults.
 */
final class PointerRules {
  private static final BitSet NOT_IN_WINDOWS =
      Iced.named(Mnemonic.class, "XCHG VP?MASKMOV.* VCVTPS2PH");

  private final Rules rules;
  private final Verifier.Marks marks;
  private final int stubsEnd;

  /** The register whose delta rsi has, or NONE. */
  private int deltaOf = NONE;

  /** Whether rsi holds a pointer. */
  private boolean isPointer;

  /**
   * Whether rsi holds a delta or a pointer, even an outdated one. The guest must not learn either.
   */
  private boolean isSecret;

  /** The index of the instruction that began the lookup in rsi. */
  private int since;

  PointerRules(Rules rules, Verifier.Marks marks, int stubsEnd) {
    this.rules = rules;
    this.marks = marks;
    this.stubsEnd = stubsEnd;
  }

  private Instruction now() {
    return rules.back(0);
  }

  /**
   * Checks an access that uses a window or its tables. Returns false for any other, which {@link
   * Rules} then checks.
   */
  boolean allows(UsedMemory memory) {
    if (memory.getBase() == RBP) {
      if (storesPointer()) {
        rules.relyOn(since);
      }
      return looksUp() || loadsPointer() || storesPointer() || startsToReadStackPointer(0);
    }
    boolean onStack = memory.getBase() == R10 && memory.getIndex() == NONE;
    boolean byRsi = isPointer && memory.getBase() == RSI && memory.getIndex() == NONE;
    if (!onStack && !byRsi && !isSumWithDelta()) {
      return false;
    }
    rules.require(Math.abs(memory.getDisplacement()) <= Context.REACH, "reaches beyond the guard");
    int mnemonic = now().getMnemonic();
    rules.require(
        !NOT_IN_WINDOWS.get(mnemonic)
            && !Rules.JUMPS.get(now().getCode())
            && !(Rules.BIT_TESTS.get(mnemonic) && now().getOp1Kind() == OpKind.REGISTER),
        "must not use a window");
    marks.accesses.set((int) now().getIP());
    if (!onStack) {
      rules.relyOn(since);
    }
    return true;
  }

  /** Whether the present instruction is a prefetch of an address near a pointer. */
  boolean prefetches() {
    long displacement = now().getMemoryDisplacement64();
    boolean isConfined =
        now().getMnemonic() == Mnemonic.PREFETCHT0
            && !now().hasSegmentPrefix()
            && Math.abs(displacement) <= Context.REACH
            && (isSumWithDelta() || isPointer && addresses(now(), RSI, NONE, displacement));
    if (isConfined) {
      rules.relyOn(since);
    }
    return isConfined;
  }

  private boolean isSumWithDelta() {
    long displacement = now().getMemoryDisplacement64();
    return deltaOf != NONE
        && (addresses(now(), deltaOf, RSI, displacement)
            || addresses(now(), RSI, deltaOf, displacement));
  }

  /**
   * Returns how many of the preceding instructions have computed an index into the deltas: 1, 2, or
   * 0 if there is no such index.
   */
  private int indexers() {
    Instruction shift = rules.back(1);
    if (is(shift, Mnemonic.SHRX, RSI) && takesRegister(shift) && shift.getOp2Register() == RBP) {
      return 1;
    }
    Instruction rotation = rules.back(2);
    boolean rotates =
        is(rotation, Mnemonic.RORX, RSI)
            && takesRegister(rotation)
            && Rules.constant(rotation) == Context.REGION_SHIFT;
    return rotates && is(shift, Mnemonic.MOVZX, ESI, SI) ? 2 : 0;
  }

  private static boolean takesRegister(Instruction i) {
    return i.getOp1Kind() == OpKind.REGISTER
        && i.getOp1Register() != RSI
        && i.getOp1Register() != RBP;
  }

  /**
   * Whether the present instruction uses rbp as the count of a shift. That reveals only its low six
   * bits, which are always 32.
   */
  boolean shiftsByContext() {
    return is(now(), Mnemonic.SHRX, RSI) && takesRegister(now()) && now().getOp2Register() == RBP;
  }

  private boolean looksUp() {
    return indexers() > 0
        && is(now(), Mnemonic.MOV, RSI)
        && now().getMemoryBase() == RBP
        && now().getMemoryIndex() == RSI
        && now().getMemoryIndexScale() == Long.BYTES
        && now().getMemoryDisplacement64() == Context.DELTAS;
  }

  private boolean namesPointerField() {
    long at = now().getMemoryDisplacement64();
    return addresses(now(), RBP, NONE, at)
        && at % Long.BYTES == 0
        && (at == Context.FS_POINTER
            || at == Context.GS_POINTER
            || at >= Context.POINTERS && at < Context.POINTERS + 16 * Long.BYTES
            || Rules.isOfCodePage(at, Long.BYTES));
  }

  private boolean loadsPointer() {
    return is(now(), Mnemonic.MOV, RSI) && namesPointerField();
  }

  private boolean storesPointer() {
    return isPointer
        && now().getCode() == Code.MOV_RM64_R64
        && now().getOp1Register() == RSI
        && namesPointerField();
  }

  /**
   * Whether the instruction {@code back} places before the present one, together with its
   * successor, computes the guest's rsp.
   */
  private boolean startsToReadStackPointer(int back) {
    Instruction first = rules.back(back);
    Instruction second = rules.back(back - 1);
    return first.getCode() == Code.MOV_R64_RM64
        && addresses(first, RBP, NONE, Context.STACK_OFFSET)
        && is(second, Mnemonic.LEA, first.getOp0Register())
        && addresses(second, first.getOp0Register(), R10, 0);
  }

  /** Checks how the present instruction uses registers, and updates what is known. */
  void checkAndLearn(InstructionInfo info) {
    boolean adds =
        is(now(), Mnemonic.LEA, RSI) && isSumWithDelta() && now().getMemoryDisplacement64() == 0;
    boolean steps =
        is(now(), Mnemonic.LEA, R10)
            && addresses(now(), R10, NONE, now().getMemoryDisplacement64())
            && Math.abs(now().getMemoryDisplacement64()) <= Context.STACK_STEP;
    Instruction next = rules.back(-1);
    boolean setsStack =
        is(now(), Mnemonic.MOV, R10) && next.isCallNear() && next.getNearBranch64() < stubsEnd;
    if (startsToReadStackPointer(1)) {
      rules.relyOn(rules.index() - 1);
    }
    rules.require(
        (!isSecret || adds || storesPointer() || !rules.isValue(RSI, info))
            && (steps || startsToReadStackPointer(1) || !rules.isValue(R10, info)),
        "shows an address of the host");
    for (UsedRegister used : info.getUsedRegisters()) {
      int written =
          Rules.writes(used.getAccess()) ? Register.getFullRegister(used.getRegister()) : NONE;
      rules.require(written != R10 || steps || setsStack, "moves the stack pointer anywhere");
      deltaOf = written == deltaOf ? NONE : deltaOf;
      if (written == RSI) {
        forgetRsi();
      }
    }
    learn(adds);
  }

  private void forgetRsi() {
    deltaOf = NONE;
    isPointer = false;
    isSecret = false;
  }

  private void learn(boolean adds) {
    if (Rules.JUMPS.get(now().getCode())
        && now().getFlowControl() != FlowControl.CONDITIONAL_BRANCH) {
      forgetRsi();
    } else if (looksUp()) {
      deltaOf = rules.back(indexers()).getOp1Register();
      since = rules.index() - indexers();
    } else if (loadsPointer() || adds) {
      isPointer = true;
      since = adds ? since : rules.index();
    } else if (is(now(), Mnemonic.MOV, RAX) && now().getOp1Kind() == OpKind.IMMEDIATE64) {
      noteExit((int) now().getImmediate64());
    }
    isSecret |= isPointer || deltaOf != NONE;
  }

  /**
   * Notes that the access at a position has an exit for a fault. {@code FaultExits} puts that
   * position right before the exit.
   */
  private void noteExit(int access) {

    if (access >= 0 && access < now().getIP()) {
      marks.caught.set(access);
    }
  }
}
