package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.*;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.ConditionCode;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import java.math.BigInteger;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Access;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;

/**
 * Interprets the instructions of programs that the host cannot execute as they are, such as jumps,
 * pushes, pops and divisions.
 */
final class BasicInstructions {
  private final Operands operands;
  private final Cpu cpu;
  private final Segments segments;
  private final Transfers transfers;

  BasicInstructions(Operands operands, Segments segments, Transfers transfers) {
    this.operands = operands;
    this.cpu = operands.cpu;
    this.segments = segments;
    this.transfers = transfers;
  }

  /** Executes an instruction of this class. Returns false for any other. */
  boolean execute(Op op) {
    Instruction i = op.instruction;
    switch (op.mnemonic) {
      case JMP, CALL -> jump(op);
      case RET -> {
        operands.next = operands.peek(0, Long.BYTES);
        operands.drop(i.getStackPointerIncrement());
      }
      case JRCXZ -> branch(op, cpu.get(Reg.RCX) == 0);
      case JECXZ -> branch(op, (int) cpu.get(Reg.RCX) == 0);
      case LOOP, LOOPE, LOOPNE -> loop(op);
      case PUSH ->
          operands.push(
              -i.getStackPointerIncrement(),
              namesSegment(op) ? cpu.get(segmentOf(op)) : operands.get(op, 0));
      case POP -> pop(op);
      case PUSHF, PUSHFQ ->
          operands.push(-i.getStackPointerIncrement(), cpu.get(Reg.RFLAGS) & ~Bits.RF);
      case POPF, POPFQ -> {
        int size = i.getStackPointerIncrement();
        transfers.setFlags(operands.peek(0, size), size, Bits.FLAGS & ~Bits.RF);
        operands.drop(size);
      }
      case ENTER -> enter(op, i.getCode() == Code.ENTERW_IMM16_IMM8 ? Short.BYTES : Long.BYTES);
      case LEAVE -> leave(i.getCode() == Code.LEAVEW ? Short.BYTES : Long.BYTES);
      case LEA -> operands.set(op, 0, operands.offset(op));
      case CLD, STD -> cpu.replace(Reg.RFLAGS, Bits.DF, op.mnemonic == STD ? -1 : 0);
      case XLATB -> operands.setRegister(Reg.RAX, 1, operands.get(op, 0));
      case DIV, IDIV -> divide(op);
      case SHLD, SHRD -> shiftPair(op);
      case BSWAP -> operands.set(op, 0, 0);
      case MOVSXD -> operands.set(op, 0, operands.get(op, 1));
      case PAUSE -> {}
      default -> {
        if (i.isJccShortOrNear()) {
          branch(op, holds(i.getConditionCode()));
        }
        return i.isJccShortOrNear();
      }
    }
    return true;
  }

  private void branch(Op op, boolean taken) {
    if (taken) {
      operands.next = cpu.get(Reg.RIP) + op.instruction.getNearBranch64();
    }
  }

  private boolean holds(int condition) {
    boolean isLess = operands.flag(Bits.SF) != operands.flag(Bits.OF);
    boolean isNegated = (condition - ConditionCode.O) % 2 != 0;
    return isNegated
        != switch (isNegated ? condition - 1 : condition) {
          case ConditionCode.O -> operands.flag(Bits.OF);
          case ConditionCode.B -> operands.flag(Bits.CF);
          case ConditionCode.E -> operands.flag(Bits.ZF);
          case ConditionCode.BE -> operands.flag(Bits.CF | Bits.ZF);
          case ConditionCode.S -> operands.flag(Bits.SF);
          case ConditionCode.P -> operands.flag(Bits.PF);
          case ConditionCode.L -> isLess;
          default -> isLess || operands.flag(Bits.ZF);
        };
  }

  private void loop(Op op) {
    int size = op.instruction.getOpCode().getAddressSize() / 8;
    operands.setRegister(Reg.RCX, size, cpu.get(Reg.RCX) - 1);
    branch(
        op,
        cpu.get(Reg.RCX) != 0 && (op.mnemonic == LOOP || holds(op.instruction.getConditionCode())));
  }

  /**
   * Executes {@code jmp} or {@code call}. A target that is not canonical raises #GP only when the
   * hart arrives there.
   */
  private void jump(Op op) {
    Instruction i = op.instruction;
    if (i.isJmpFarIndirect() || i.isCallFarIndirect()) {
      transfers.jumpFar(op);
      return;
    }
    long target =
        i.getOp0Kind() == OpKind.NEAR_BRANCH64
            ? cpu.get(Reg.RIP) + i.getNearBranch64()
            : operands.get(op, 0);
    if (op.mnemonic == CALL) {
      operands.push(Long.BYTES, operands.next);
    }
    operands.next = target;
  }

  private static boolean namesSegment(Op op) {
    return op.instruction.getOp0Kind() == OpKind.REGISTER
        && Register.isSegmentRegister(op.instruction.getOp0Register());
  }

  private static Reg segmentOf(Op op) {
    return SystemInstructions.segment(op.instruction.getOp0Register());
  }

  /**
   * Executes {@code pop}. A memory operand that uses rsp gets its value after the pop (Intel SDM 2,
   * "POP").
   */
  private void pop(Op op) {
    int size = op.instruction.getStackPointerIncrement();
    long value = operands.peek(0, size);
    operands.drop(size);
    try {
      if (namesSegment(op)) {
        segments.load(segmentOf(op), (int) value & 0xffff);
      } else {
        operands.set(op, 0, value);
      }
    } catch (Fault fault) {
      operands.drop(-size);
      throw fault;
    }
  }

  private void enter(Op op, int size) {
    int levels = op.instruction.getImmediate8_2nd() & 31;
    long frame = operands.pushAt(cpu.get(Reg.RSP), size, cpu.get(Reg.RBP));
    long pointer = frame;
    for (int level = 1; level <= levels; level++) {
      long link =
          level == levels
              ? frame
              : operands.readStack(cpu.get(Reg.RBP) - (long) level * size, size);
      pointer = operands.pushAt(pointer, size, link);
    }
    pointer -= op.instruction.getImmediate16() & 0xffff;
    operands.mmu.probe(pointer, 1, Access.WRITE);
    operands.setRegister(Reg.RBP, size, frame);
    cpu.set(Reg.RSP, pointer);
  }

  private void leave(int size) {
    long frame = cpu.get(Reg.RBP);
    operands.setRegister(Reg.RBP, size, operands.readStack(frame, size));
    cpu.set(Reg.RSP, frame + size);
  }

  private void divide(Op op) {
    int size = op.sizeOf(0);
    boolean isSigned = op.mnemonic == IDIV;
    BigInteger divisor = number(operands.get(op, 0), size, isSigned);
    BigInteger dividend =
        number(size == 1 ? cpu.get(Reg.RAX) >> 8 : cpu.get(Reg.RDX), size, isSigned)
            .shiftLeft(8 * size)
            .or(number(cpu.get(Reg.RAX), size, false));
    Fault.require(divisor.signum() != 0, Fault.DIVIDE, 0);
    BigInteger[] results = dividend.divideAndRemainder(divisor);
    Fault.require(results[0].bitLength() <= (isSigned ? 8 * size - 1 : 8 * size), Fault.DIVIDE, 0);
    operands.setRegister(Reg.RAX, size, results[0].longValue());
    if (size == 1) {
      operands.setRegister(Register.AH, results[1].longValue());
    } else {
      operands.setRegister(Reg.RDX, size, results[1].longValue());
    }
    operands.setStatus(0);
  }

  private static BigInteger number(long bits, int size, boolean isSigned) {
    BigInteger value = BigInteger.valueOf(Operands.signed(bits, size));
    return isSigned || value.signum() >= 0 ? value : value.add(BigInteger.ONE.shiftLeft(8 * size));
  }

  /**
   * Executes {@code shld} or {@code shrd} with 16 bits. The result of a count above 16 is undefined
   * (Intel SDM 2, "SHLD"). This machine rotates the pair, as Intel's processors are observed to do.
   */
  private void shiftPair(Op op) {
    if (op.memory != Op.NONE) {
      operands.mmu.probe(operands.address(op), Short.BYTES, Access.WRITE);
    }
    int old = (int) operands.get(op, 0);
    int count = (int) operands.get(op, 2) & 31;
    if (count == 0) {
      return;
    }
    int other = (int) operands.get(op, 1);
    int pair =
        op.mnemonic == SHLD
            ? Integer.rotateLeft(old << 16 | other, count)
            : Integer.rotateRight(other << 16 | old, count);
    int result = op.mnemonic == SHLD ? pair >>> 16 : pair & 0xffff;
    int carry = op.mnemonic == SHLD ? pair & 1 : pair >>> 31;
    operands.set(op, 0, result);
    operands.setStatus(
        Operands.resultFlags(result, Short.BYTES)
            | carry
            | (count == 1 && (short) (result ^ old) < 0 ? Bits.OF : 0));
  }
}
