package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.*;

import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.OpKind;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Access;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Mmu;

/**
 * The string instructions. One with {@code rep} works in parts, each of which counts as a jump to
 * itself. A part ends where a pointer leaves its page, so only its first element can fault.
 */
final class Strings {
  private enum Work {
    MOVE,
    STORE,
    LOAD,
    COMPARE,
    SCAN,
    INPUT,
    OUTPUT;

    boolean hasSource() {
      return this == MOVE || this == LOAD || this == COMPARE || this == OUTPUT;
    }

    boolean hasDestination() {
      return this != LOAD && this != OUTPUT;
    }
  }

  private final Operands operands;
  private final Cpu cpu;
  private final IoPorts ports;
  private final byte[] buffer = new byte[Mmu.PAGE];

  Strings(Operands operands, IoPorts ports) {
    this.operands = operands;
    this.cpu = operands.cpu;
    this.ports = ports;
  }

  private static Work workOf(int mnemonic) {
    return switch (mnemonic) {
      case MOVSB, MOVSW, MOVSD, MOVSQ -> Work.MOVE;
      case STOSB, STOSW, STOSD, STOSQ -> Work.STORE;
      case LODSB, LODSW, LODSD, LODSQ -> Work.LOAD;
      case CMPSB, CMPSW, CMPSD, CMPSQ -> Work.COMPARE;
      case SCASB, SCASW, SCASD, SCASQ -> Work.SCAN;
      case INSB, INSW, INSD -> Work.INPUT;
      default -> Work.OUTPUT;
    };
  }

  private static boolean isShort(int kind) {
    return kind == OpKind.MEMORY_SEG_ESI || kind == OpKind.MEMORY_ESEDI;
  }

  void execute(Op op) {
    Instruction i = op.instruction;
    Work work = workOf(op.mnemonic);
    int pointerBytes =
        isShort(i.getOp0Kind()) || isShort(i.getOp1Kind()) ? Integer.BYTES : Long.BYTES;
    boolean repeats = i.getRepePrefix() || i.getRepnePrefix();
    long wanted = repeats ? cpu.get(Reg.RCX) & Operands.mask(pointerBytes) : 1;
    if (repeats && pointerBytes == Integer.BYTES) {
      clearUpperHalves(work);
    }
    if (wanted == 0) {
      return;
    }
    int step = operands.flag(Bits.DF) ? -op.size : op.size;
    long source = (cpu.get(Reg.RSI) & Operands.mask(pointerBytes)) + operands.segmentBase(op);
    long destination = cpu.get(Reg.RDI) & Operands.mask(pointerBytes);
    int number = (int) (wanted < 0 ? Mmu.PAGE : Math.min(wanted, Mmu.PAGE));
    number = work.hasSource() ? Math.min(number, fitting(source, step)) : number;
    number = work.hasDestination() ? Math.min(number, fitting(destination, step)) : number;
    number = operands.flag(Bits.TF) ? 1 : number;

    int done = number > 1 && moveAtOnce(work, source, destination, number, step) ? number : 0;
    boolean goesOn = true;
    try {
      for (; done < number && goesOn; done++) {
        element(work, source + (long) done * step, destination + (long) done * step, op.size);
        goesOn =
            work != Work.COMPARE && work != Work.SCAN
                || operands.flag(Bits.ZF) == i.getRepePrefix();
      }
    } finally { // a store may have changed the page table
      advance(work.hasSource(), Reg.RSI, pointerBytes, (long) done * step);
      advance(work.hasDestination(), Reg.RDI, pointerBytes, (long) done * step);
      advance(repeats, Reg.RCX, pointerBytes, -done);
    }
    if (goesOn && done != wanted) {
      operands.next = cpu.get(Reg.RIP);
    }
  }

  /**
   * Clears the upper halves of the registers of a repeated instruction with 32-bit addresses. We
   * have observed that Intel's processors do this first, so also for a count of 0 and before a
   * fault.
   */
  private void clearUpperHalves(Work work) {
    operands.setRegister(Reg.RCX, Integer.BYTES, cpu.get(Reg.RCX));
    if (work == Work.MOVE || work == Work.STORE) {
      operands.setRegister(Reg.RDI, Integer.BYTES, cpu.get(Reg.RDI));
    }
    if (work == Work.MOVE) {
      operands.setRegister(Reg.RSI, Integer.BYTES, cpu.get(Reg.RSI));
    }
  }

  private void advance(boolean isUsed, Reg register, int size, long distance) {
    if (isUsed && distance != 0) {
      operands.setRegister(register, size, cpu.get(register) + distance);
    }
  }

  /** Returns the number of elements that lie in the page of the first one, and at least 1. */
  private static int fitting(long address, int step) {
    int room = Mmu.room(address);
    return room < Math.abs(step) ? 1 : step > 0 ? room / step : (Mmu.PAGE - room) / -step + 1;
  }

  /**
   * Moves or stores all elements in one step. Returns false if they have to go one by one, as for
   * devices and overlapping ranges.
   */
  private boolean moveAtOnce(Work work, long source, long destination, int number, int step) {
    if (work != Work.MOVE && work != Work.STORE || operands.checksAlignment()) {
      return false;
    }
    Mmu mmu = operands.mmu;
    int size = Math.abs(step);
    int bytes = number * size;
    long from = work == Work.MOVE ? mmu.physical(source, Access.READ) : 0;
    long to = mmu.physical(destination, Access.WRITE);
    long ahead = step > 0 ? to - from : from - to;
    if (!mmu.isRam(from) || !mmu.isRam(to) || work == Work.MOVE && ahead > 0 && ahead < bytes) {
      return false;
    }
    int back = step > 0 ? 0 : bytes - size;
    if (work == Work.MOVE) {
      mmu.read(source - back, buffer, bytes);
    } else {
      fill(bytes, size);
    }
    mmu.write(destination - back, buffer, bytes);
    return true;
  }

  private void fill(int bytes, int size) {
    for (int i = 0; i < size; i++) {
      buffer[i] = (byte) (cpu.get(Reg.RAX) >> 8 * i);
    }
    for (int filled = size; filled < bytes; filled *= 2) {
      System.arraycopy(buffer, 0, buffer, filled, Math.min(filled, bytes - filled));
    }
  }

  private void element(Work work, long source, long destination, int size) {
    int port = (int) cpu.get(Reg.RDX) & 0xffff;
    switch (work) {
      case MOVE -> operands.write(destination, size, operands.read(source, size));
      case STORE -> operands.write(destination, size, cpu.get(Reg.RAX));
      case LOAD -> operands.setRegister(Reg.RAX, size, operands.read(source, size));
      case COMPARE -> compare(operands.read(source, size), operands.read(destination, size), size);
      case SCAN ->
          compare(cpu.get(Reg.RAX) & Operands.mask(size), operands.read(destination, size), size);
      case INPUT -> {
        ports.requireAllowed(port, size);
        operands.mmu.probe(destination, size, Access.WRITE);
        operands.write(destination, size, ports.read(port, size));
      }
      case OUTPUT -> {
        ports.requireAllowed(port, size);
        ports.write(port, size, operands.read(source, size));
      }
    }
  }

  private void compare(long a, long b, int size) {
    long result = a - b;
    operands.setStatus(
        Operands.resultFlags(result, size)
            | (Long.compareUnsigned(a, b) < 0 ? Bits.CF : 0)
            | (int) (a ^ b ^ result) & Bits.AF
            | (Operands.signed((a ^ b) & (a ^ result), size) < 0 ? Bits.OF : 0));
  }
}
