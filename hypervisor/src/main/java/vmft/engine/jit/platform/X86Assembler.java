package vmft.engine.jit.platform;

import java.nio.ByteBuffer;

/**
 * Writes x86-64 instructions into a buffer. Positions and jump targets are offsets in it, so the
 * code runs at any address.
 */
public final class X86Assembler {
  public static final int RAX = 0;
  public static final int RCX = 1;
  public static final int RDX = 2;
  public static final int RBX = 3;
  public static final int RSP = 4;
  public static final int RBP = 5;
  public static final int RSI = 6;
  public static final int RDI = 7;
  public static final int R8 = 8;
  public static final int R9 = 9;
  public static final int R10 = 10;
  public static final int R11 = 11;
  public static final int R12 = 12;
  public static final int R13 = 13;
  public static final int R14 = 14;
  public static final int R15 = 15;

  // Opcodes with a register and a register or memory operand
  public static final int MOV = 0x8b;
  public static final int STORE = 0x89;
  public static final int STORE_BYTE = 0x88;
  public static final int ADD = 0x03;
  public static final int OR = 0x0b;
  public static final int AND = 0x23;
  public static final int SBB = 0x1b;
  public static final int SUB = 0x2b;
  public static final int XOR = 0x33;
  public static final int CMP = 0x3b;
  public static final int CMP_MEMORY = 0x39; // the operands the other way round
  public static final int TEST = 0x85;
  public static final int LEA = 0x8d;
  public static final int MOVSXD = 0x63;
  public static final int IMUL = 0x0faf;
  public static final int MOVZX_BYTE = 0x0fb6;
  public static final int MOVZX_WORD = 0x0fb7;
  public static final int MOVSX_BYTE = 0x0fbe;
  public static final int MOVSX_WORD = 0x0fbf;
  public static final int MOVUPS_LOAD = 0x0f10;
  public static final int MOVUPS_STORE = 0x0f11;

  // Opcodes for scalar()
  public static final int LOAD_SCALAR = 0x10;
  public static final int STORE_SCALAR = 0x11;

  // Operations with an immediate operand
  public static final int ADD_I = 0;
  public static final int OR_I = 1;
  public static final int AND_I = 4;
  public static final int SUB_I = 5;
  public static final int XOR_I = 6;
  public static final int CMP_I = 7;

  // Shifts and rotations
  public static final int ROL = 0;
  public static final int ROR = 1;
  public static final int SHL = 4;
  public static final int SHR = 5;
  public static final int SAR = 7;

  // Operations on one register
  public static final int NOT = 2;
  public static final int MUL_RAX = 4;
  public static final int IMUL_RAX = 5;
  public static final int DIV_RAX = 6;
  public static final int IDIV_RAX = 7;

  // Conditions; the lowest bit negates
  public static final int BELOW = 2;
  public static final int ABOVE_EQUAL = 3;
  public static final int EQUAL = 4;
  public static final int NOT_EQUAL = 5;
  public static final int BELOW_EQUAL = 6;
  public static final int ABOVE = 7;
  public static final int NEGATIVE = 8;
  public static final int UNORDERED = 10;
  public static final int ORDERED = 11;
  public static final int LESS = 12;
  public static final int GREATER_EQUAL = 13;
  public static final int LESS_EQUAL = 14;
  public static final int GREATER = 15;

  public static final int CALL_BYTES = 5;

  /** The most bytes that are buffered, which is more than any block needs. */
  private static final int MAX_RECENT = 1 << 18;

  private final ByteBuffer code;
  private int at;

  // Code since the last flush. Java writes arrays much faster than native memory.
  private final byte[] recentBytes = new byte[MAX_RECENT];
  private int start;

  public X86Assembler(ByteBuffer code) {
    this.code = code;
  }

  public int position() {
    return at;
  }

  public void position(int position) {
    flush();
    at = position;
    start = position;
  }

  /** Makes the code written so far executable. */
  public void flush() {
    if (at != start) {
      code.put(start, recentBytes, 0, at - start);
    }
    start = at;
  }

  public void put(int value) {
    recentBytes[at++ - start] = (byte) value;
  }

  public void bytes(int... values) {
    for (int value : values) {
      put(value);
    }
  }

  /** Leaves room that no jump leads into. */
  public void skip(int length) {
    at += length;
  }

  public void word(int value) {
    setWord(at - start, value);
    at += 4;
  }

  private void setWord(int index, int value) {
    byte[] bytes = recentBytes;
    bytes[index] = (byte) value;
    bytes[index + 1] = (byte) (value >> 8);
    bytes[index + 2] = (byte) (value >> 16);
    bytes[index + 3] = (byte) (value >> 24);
  }

  private void opcode(boolean wide, int register, int base, int op, boolean always) {
    int rex = (wide ? 8 : 0) | register >> 1 & 4 | base >> 3;
    if (rex != 0 || always) {
      put(0x40 | rex);
    }
    if (op > 0xff) {
      put(op >> 8);
    }
    put(op);
  }

  /** Operates on two registers; {@code wide} selects 64 instead of 32 bits. */
  public void registers(int op, boolean wide, int register, int other) {
    opcode(wide, register, other, op, false);
    put(0xc0 | (register & 7) << 3 | other & 7);
  }

  public void registers(int op, int register, int other) {
    registers(op, true, register, other);
  }

  /** Operates on a register and memory at {@code base + displacement}. */
  public void memory(int op, boolean wide, int register, int base, int displacement) {
    opcode(wide, register, base, op, false);
    address(register, base, displacement);
  }

  public void memory(int op, int register, int base, int displacement) {
    memory(op, true, register, base, displacement);
  }

  /**
   * Operates on a register and memory at {@code base + index + displacement}.
   *
   * @param index a register, or -1 for none
   */
  public void indexed(int op, boolean wide, int register, int base, int index, int displacement) {
    if (index < 0) {
      opcode(wide, register, base, op, op == STORE_BYTE);
      address(register, base, displacement);
      return;
    }
    int rex = (wide ? 8 : 0) | register >> 1 & 4 | index >> 2 & 2 | base >> 3;
    if (rex != 0 || op == STORE_BYTE) {
      put(0x40 | rex);
    }
    if (op > 0xff) {
      put(op >> 8);
    }
    put(op);
    boolean small = displacement == (byte) displacement;
    put((small ? 0x44 : 0x84) | (register & 7) << 3);
    put((index & 7) << 3 | base & 7);
    smallOrWord(small, displacement);
  }

  public void address(int register, int base, int displacement) {
    boolean none = displacement == 0 && (base & 7) != RBP;
    boolean small = displacement == (byte) displacement;
    int mode = none ? 0 : small ? 1 : 2;
    put(mode << 6 | (register & 7) << 3 | base & 7);
    if ((base & 7) == RSP) {
      put(0x24);
    }
    if (mode == 1) {
      put(displacement);
    } else if (mode == 2) {
      word(displacement);
    }
  }

  /** Sets a register to {@code base + (index << shift)}. */
  public void scaledSum(int register, int base, int index, int shift) {
    bytes(0x48 | register >> 1 & 4 | index >> 2 & 2 | base >> 3, LEA);
    boolean displaced = (base & 7) == RBP; // has no encoding without a displacement
    put((displaced ? 0x44 : 0x04) | (register & 7) << 3);
    put(shift << 6 | (index & 7) << 3 | base & 7);
    if (displaced) {
      put(0);
    }
  }

  public void immediate(int operation, boolean wide, int register, int value) {
    boolean small = value == (byte) value;
    opcode(wide, 0, register, small ? 0x83 : 0x81, false);
    put(0xc0 | operation << 3 | register & 7);
    smallOrWord(small, value);
  }

  public void immediate(int operation, int register, int value) {
    immediate(operation, true, register, value);
  }

  public void memoryImmediate(int operation, boolean wide, int base, int displacement, int value) {
    boolean small = value == (byte) value;
    opcode(wide, 0, base, small ? 0x83 : 0x81, false);
    address(operation, base, displacement);
    smallOrWord(small, value);
  }

  public void memoryImmediate(int operation, int base, int displacement, int value) {
    memoryImmediate(operation, true, base, displacement, value);
  }

  private void smallOrWord(boolean small, int value) {
    if (small) {
      put(value);
    } else {
      word(value);
    }
  }

  /** Sets 64 bits of memory. */
  public void storeWord(int base, int displacement, int value) {
    opcode(true, 0, base, 0xc7, false);
    address(0, base, displacement);
    word(value);
  }

  public void shift(int operation, boolean wide, int register, int distance) {
    if (distance != 0) {
      opcode(wide, 0, register, 0xc1, false);
      put(0xc0 | operation << 3 | register & 7);
      put(distance);
    }
  }

  /** Shifts by cl. */
  public void shift(int operation, boolean wide, int register) {
    opcode(wide, 0, register, 0xd3, false);
    put(0xc0 | operation << 3 | register & 7);
  }

  /** Shifts {@code value} into {@code register}, with an instruction of BMI2. */
  public void shiftBy(int operation, boolean wide, int register, int value, int distance) {
    bmi2(2, operation == SHL ? 1 : operation == SAR ? 2 : 3, 0xf7, wide, register, value, distance);
  }

  private void bmi2(int map, int prefix, int op, boolean wide, int register, int other, int third) {
    put(0xc4);
    put(~(register << 4 & 0x80 | other << 2 & 0x20) & 0xe0 | map);
    put((wide ? 0x80 : 0) | (~third & 15) << 3 | prefix);
    put(op);
    put(0xc0 | (register & 7) << 3 | other & 7);
  }

  public void unary(int operation, boolean wide, int register) {
    opcode(wide, 0, register, 0xf7, false);
    put(0xc0 | operation << 3 | register & 7);
  }

  public void load(int register, long value) {
    if (value == 0) {
      registers(XOR, false, register, register);
    } else if (value == (value & 0xffff_ffffL)) {
      opcode(false, 0, register, 0xb8 | register & 7, false);
      word((int) value);
    } else if (value == (int) value) {
      opcode(true, 0, register, 0xc7, false);
      put(0xc0 | register & 7);
      word((int) value);
    } else {
      loadLong(register, value);
    }
  }

  /** Loads a constant, with an encoding whose length does not depend on the value. */
  public void loadLong(int register, long value) {
    opcode(true, 0, register, 0xb8 | register & 7, false);
    word((int) value);
    word((int) (value >> 32));
  }

  public void move(int to, int from) {
    if (to != from) {
      registers(MOV, to, from);
    }
  }

  public void push(int register) {
    if (register >= R8) {
      put(0x41);
    }
    put(0x50 | register & 7);
  }

  public void pop(int register) {
    if (register >= R8) {
      put(0x41);
    }
    put(0x58 | register & 7);
  }

  /** Sets rax to 1 if the condition holds, else to 0. */
  public void setRax(int condition) {
    bytes(0x0f, 0x90 | condition, 0xc0, 0x0f, 0xb6, 0xc0);
  }

  // Jumps. Those without a target return the place to bind.

  public int jumpIf(int condition) {
    put(0x0f);
    put(0x80 | condition);
    word(0);
    return at - 4;
  }

  public void jumpIf(int condition, int target) {
    bind(jumpIf(condition), target);
  }

  /** Jumps over so many bytes. */
  public void skipIf(int condition, int length) {
    put(0x70 | condition);
    put(length);
  }

  public int jump() {
    put(0xe9);
    word(0);
    return at - 4;
  }

  public int jumpOrCall(boolean calls) {
    return calls ? call() : jump();
  }

  public void jump(int target) {
    bind(jump(), target);
  }

  public int call() {
    put(0xe8);
    word(0);
    return at - 4;
  }

  public void call(int target) {
    bind(call(), target);
  }

  /** Jumps to the address at {@code base + displacement}, or calls it. */
  public void jumpThrough(int base, int displacement, boolean calls) {
    memory(0xff, false, calls ? 2 : 4, base, displacement);
  }

  public void jumpRegister(int register) {
    bytes(0xff, 0xe0 | register);
  }

  public void ret() {
    put(0xc3);
  }

  public void bind(int site) {
    bind(site, at);
  }

  public void bind(int site, int target) {
    if (site >= start && site < at) {
      setWord(site - start, target - site - 4);
    } else {
      code.putInt(site, target - site - 4);
    }
  }

  // Floating point

  /**
   * Operates on an xmm register and a double or single in memory.
   *
   * @param integer64 whether a conversion's integer has 64 bits
   */
  public void scalar(
      boolean isDouble, int op, boolean integer64, int register, int base, int displacement) {
    put(isDouble ? 0xf2 : 0xf3);
    memory(0x0f00 | op, integer64, register, base, displacement);
  }

  public void scalarRegisters(
      boolean isDouble, int op, boolean integer64, int register, int other) {
    put(isDouble ? 0xf2 : 0xf3);
    registers(0x0f00 | op, integer64, register, other);
  }

  /** Copies an xmm register. */
  public void moveScalar(int to, int from) {
    registers(0x0f28, false, to, from);
  }

  /** Copies the lower half of an xmm register to a general one. */
  public void moveFromScalar(int to, int xmm) {
    put(0x66);
    registers(0x0f7e, true, xmm, to);
  }

  public void moveToScalar(int xmm, int from) {
    put(0x66);
    registers(0x0f6e, true, xmm, from);
  }

  public void loadMxcsr(int base, int displacement) {
    bytes(0x0f, 0xae);
    address(2, base, displacement);
  }

  public void storeMxcsr(int base, int displacement) {
    bytes(0x0f, 0xae);
    address(3, base, displacement);
  }

  /** Whether this host has an x86-64 processor. */
  public static boolean runsHere() {
    String processor = System.getProperty("os.arch");
    return processor.equals("amd64") || processor.equals("x86_64");
  }
}
