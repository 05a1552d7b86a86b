package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.memory.Mmu;

/** The registers and the memory of one hart, as its instructions name them. */
final class Operands {
  final Cpu cpu;
  final Mmu mmu;

  /** The address at which the hart continues after the present instruction. */
  long next;

  Operands(Cpu cpu, Mmu mmu) {
    this.cpu = cpu;
    this.mmu = mmu;
  }

  /** Returns a mask with ones in the low {@code size} bytes. */
  static long mask(int size) {
    return -1L >>> Long.SIZE - 8 * size;
  }

  static long signed(long value, int size) {
    return value << Long.SIZE - 8 * size >> Long.SIZE - 8 * size;
  }

  private static int shiftOf(int register) {
    return register >= Register.AH && register <= Register.BH ? 8 : 0;
  }

  /** Returns the general register with this name in iced, zero-extended. */
  long register(int register) {
    return cpu.word(Register.getFullRegister(register) - Register.RAX) >>> shiftOf(register)
        & mask(Register.getSize(register));
  }

  void setRegister(int register, long value) {
    set(
        Register.getFullRegister(register) - Register.RAX,
        Register.getSize(register),
        shiftOf(register),
        value);
  }

  /**
   * Writes the low bytes of a general register, as an instruction of that size does. Writing four
   * bytes clears the upper half (Intel SDM 1, "General-Purpose Registers in 64-Bit Mode").
   */
  void setRegister(Reg register, int size, long value) {
    set(register.ordinal(), size, 0, value);
  }

  private void set(int number, int size, int shift, long value) {
    long kept = size >= Integer.BYTES ? 0 : cpu.word(number) & ~(mask(size) << shift);
    cpu.setWord(number, kept | (value & mask(size)) << shift);
  }

  /** Returns the register pair edx:eax as one number. */
  long pair() {
    return cpu.get(Reg.RDX) << 32 | cpu.get(Reg.RAX) & mask(Integer.BYTES);
  }

  void setPair(long value) {
    setRegister(Reg.RAX, Integer.BYTES, value);
    setRegister(Reg.RDX, Integer.BYTES, value >>> 32);
  }

  /** Returns the value of an operand of up to eight bytes. */
  long get(Op op, int operand) {
    return switch (op.instruction.getOpKind(operand)) {
      case OpKind.REGISTER -> register(op.instruction.getOpRegister(operand));
      case OpKind.MEMORY -> read(address(op), op.size);
      default -> op.instruction.getImmediate(operand);
    };
  }

  void set(Op op, int operand, long value) {
    if (operand == op.memory) {
      write(address(op), op.size, value);
    } else {
      setRegister(op.instruction.getOpRegister(operand), value);
    }
  }

  // Addresses

  /** Returns the effective address of the memory operand, as {@code lea} computes it. */
  long offset(Op op) {
    int index = op.instruction.getMemoryIndex();
    return offset(op, index == Register.NONE ? 0 : register(index), 0);
  }

  /**
   * Returns the effective address with another value for the index.
   *
   * @param distance is added before an address of 32 bits wraps around
   */
  long offset(Op op, long index, long distance) {
    Instruction i = op.instruction;
    int base = i.getMemoryBase();
    long sum =
        i.getMemoryDisplacement64()
            + distance
            + (index << i.getRawMemoryIndexScale())
            + (base == Register.NONE ? 0 : Register.isIP(base) ? cpu.get(Reg.RIP) : register(base));
    return op.hasShortAddress() ? sum & mask(Integer.BYTES) : sum;
  }

  long segmentBase(Op op) {
    return switch (op.instruction.getSegmentPrefix()) {
      case Register.FS -> cpu.get(Reg.FS_BASE);
      case Register.GS -> cpu.get(Reg.GS_BASE);
      default -> 0;
    };
  }

  /** Returns the linear address of the memory operand. */
  long address(Op op) {
    long address = offset(op);
    if (op.addressesBit()) {
      int index = op.instruction.getMemoryIndex();
      long bytes = signed(get(op, 1), op.size) >> 3 & -op.size;
      address = offset(op, index == Register.NONE ? 0 : register(index), bytes);
    }
    return linear(op, address);
  }

  /** Returns the {@link #address}, but first raises #GP unless it has this alignment. */
  long alignedAddress(Op op, int alignment) {
    Fault.require((offset(op) + segmentBase(op) & alignment - 1) == 0);
    return address(op);
  }

  /**
   * Adds the segment's base to an offset. In 64-bit mode, the prefixes for CS, DS, ES and SS have
   * no effect. An address from rsp or rbp that is not canonical raises #SS (Intel SDM 1, "Canonical
   * Addressing").
   */
  long linear(Op op, long offset) {
    int prefix = op.instruction.getSegmentPrefix();
    int base = op.instruction.getMemoryBase();
    if (prefix == Register.FS || prefix == Register.GS) {
      return offset + segmentBase(op);
    }
    return base == Register.RSP || base == Register.RBP ? inStack(offset) : offset;
  }

  private static long inStack(long address) {
    Fault.require(PageEntry.isCanonical(address), Fault.STACK, 0);
    return address;
  }

  boolean checksAlignment() {
    return cpu.has(Reg.RFLAGS, Bits.AC) && cpu.has(Reg.CR0, Bits.CR0_AM) && cpu.ring() == 3;
  }

  /** Raises #AC for an operand of up to eight bytes, if the guest asks for that. */
  void checkAlignment(long address, int size) {
    Fault.require(
        (address & size - 1) == 0 || size > Long.BYTES || !checksAlignment(), Fault.ALIGNMENT, 0);
  }

  long read(long address, int size) {
    checkAlignment(address, size);
    return mmu.read(address, size);
  }

  void write(long address, int size, long value) {
    checkAlignment(address, size);
    mmu.write(address, size, value);
  }

  // The stack

  long readStack(long address, int size) {
    return read(inStack(address), size);
  }

  /** Stores a value below a stack pointer, and returns the new pointer. It changes no register. */
  long pushAt(long pointer, int size, long value) {
    write(inStack(pointer - size), size, value);
    return pointer - size;
  }

  void push(int size, long value) {
    cpu.set(Reg.RSP, pushAt(cpu.get(Reg.RSP), size, value));
  }

  /** Reads the stack's element with this index, where the top has index 0. */
  long peek(int place, int size) {
    return readStack(cpu.get(Reg.RSP) + (long) place * size, size);
  }

  void drop(long bytes) {
    cpu.set(Reg.RSP, cpu.get(Reg.RSP) + bytes);
  }

  // Flags

  boolean flag(int bit) {
    return cpu.has(Reg.RFLAGS, bit);
  }

  /** Returns ZF, SF and PF for a result of this size. */
  static int resultFlags(long result, int size) {
    return (signed(result, size) == 0 ? Bits.ZF : 0)
        | (signed(result, size) < 0 ? Bits.SF : 0)
        | (Long.bitCount(result & 0xff) % 2 == 0 ? Bits.PF : 0);
  }

  void setStatus(int flags) {
    cpu.replace(Reg.RFLAGS, Bits.STATUS, flags);
  }

  void requireKernel() {
    Fault.require(cpu.ring() == 0);
  }

  /** Whether the hart may use all ports, and change the interrupt flag. */
  boolean hasIoPrivilege() {
    return cpu.ring() <= (cpu.get(Reg.RFLAGS) & Bits.IOPL) >> 12;
  }
}
