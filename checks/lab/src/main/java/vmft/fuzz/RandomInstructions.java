package vmft.fuzz;

import java.util.Random;

/**
 * Random instructions of RV64GC, mostly legal. Some registers keep a purpose, so that loads and
 * stores find memory.
 */
final class RandomInstructions {
  /** Point to data; the last one just before the end of a page. */
  static final int DATA = 8;

  static final int STACK = 2;
  static final int PAGE_END = 9;

  /** Points to the device. */
  static final int DEVICE_REGISTER = 26;

  /** Trap handlers add up causes here. */
  static final int TRAPS = 29;

  /** Free for short sequences and for trap handlers. */
  static final int SCRATCH = 30;

  static final int SCRATCH_2 = 31;

  /** What a program consists of. */
  enum Mix {
    INTEGERS,
    SINGLES,
    DOUBLES,
    /**
     * A mix that adds extensions beyond RV64GC, and instructions that Unicorn gets wrong; see
     * docs/internals/MACHINE.md.
     */
    EVERYTHING
  }

  private static final int[] CSRS = {
    0x001, 0x002, 0x003, 0x100, 0x104, 0x106, 0x140, 0x141, 0x142, 0x143, 0x144, 0x300, 0x303,
    0x304, 0x306, 0x341, 0x342, 0x343, 0x344, 0xb00, 0xb02, 0xc00, 0xc01, 0xc02, 0xf14
  };
  private static final int[] ATOMICS = {0, 1, 2, 3, 4, 8, 12, 16, 20, 24, 28};
  private static final int[] COMPRESSED_ALU = {0x8c01, 0x8c21, 0x8c41, 0x8c61, 0x9c01, 0x9c21};

  private final Random random;
  private final Mix mix;

  /** Reused often, as in compiled code. */
  private int lastTarget;

  RandomInstructions(Random random, Mix mix) {
    this.random = random;
    this.mix = mix;
  }

  /** An instruction that continues with the next one, of 4 bytes. */
  int word() {
    int rs1 = source();
    int rs2 = source();
    int rd = target();
    int f3 = random.nextInt(8);
    if (mix != Mix.INTEGERS && random.nextInt(3) == 0) {
      return floating();
    }
    if (mix == Mix.EVERYTHING && random.nextInt(4) == 0) {
      return random.nextInt(4) == 0 ? cryptography(rd, rs1, rs2) : extension(rd, rs1, rs2);
    }
    return switch (random.nextInt(14)) {
      case 0, 1 -> word(0x33, rd, f3, rs1, rs2, f3 == 0 || f3 == 5 ? random.nextInt(2) << 5 : 0);
      case 2 -> word(0x33, rd, f3, rs1, rs2, 1);
      case 3 -> word(0x3b, rd, pick(0, 4, 5, 6, 7), rs1, rs2, 1);
      case 4 -> {
        int operation = pick(0, 1, 5);
        yield word(0x3b, rd, operation, rs1, rs2, operation == 1 ? 0 : random.nextInt(2) << 5);
      }
      case 5, 6 -> {
        boolean shift = f3 == 1 || f3 == 5;
        int imm = shift ? random.nextInt(64) | arithmetic(f3) : random.nextInt(4096);
        yield 0x13 | rd << 7 | f3 << 12 | rs1 << 15 | imm << 20;
      }
      case 7 -> {
        int operation = pick(0, 1, 5);
        int imm =
            operation == 0 ? random.nextInt(4096) : random.nextInt(32) | arithmetic(operation);
        yield 0x1b | rd << 7 | operation << 12 | rs1 << 15 | imm << 20;
      }
      case 8, 9 -> 0x03 | rd << 7 | random.nextInt(7) << 12 | base() << 15 | displacement() << 20;
      case 10, 11 -> store(0x23, random.nextInt(4), rs2);
      case 12 -> atomic(rd, rs2);
      default -> pick(0x37, 0x17) | rd << 7 | random.nextInt(1 << 20) << 12;
    };
  }

  /** An instruction of Zba, Zbb or Zbs, which Unicorn lacks. */
  private int extension(int rd, int rs1, int rs2) {
    int shift = random.nextInt(64);
    return switch (random.nextInt(12)) {
      case 0 -> word(0x33, rd, pick(2, 4, 6), rs1, rs2, 0x10);
      case 1 -> word(0x3b, rd, pick(2, 4, 6), rs1, rs2, 0x10);
      case 2 -> word(0x33, rd, pick(4, 6, 7), rs1, rs2, 0x20);
      case 3 -> word(0x33, rd, 4 + random.nextInt(4), rs1, rs2, 5);
      case 4 -> word(pick(0x33, 0x3b), rd, pick(1, 5), rs1, rs2, 0x30);
      case 5 -> word(0x33, rd, 1, rs1, rs2, pick(0x24, 0x14, 0x34));
      case 6 -> word(0x33, rd, 5, rs1, rs2, 0x24);
      case 7 -> word(pick(0x13, 0x1b), rd, 1, rs1, random.nextInt(3), 0x30);
      case 8 -> word(0x13, rd, 1, rs1, 4 + random.nextInt(2), 0x30);
      case 9 ->
          word(0x13, rd, 5, rs1, 0, 0) | pick(0x600 | shift, 0x287, 0x6b8, 0x480 | shift) << 20;
      case 10 -> word(0x13, rd, 1, rs1, 0, 0) | (pick(0x280, 0x480, 0x680) | shift) << 20;
      default ->
          pick(
              word(0x3b, rd, 0, rs1, rs2, 4),
              word(0x3b, rd, 4, rs1, 0, 4),
              word(0x1b, rd, 1, rs1, 0, 0) | (0x80 | shift) << 20,
              word(0x1b, rd, 5, rs1, rs2, 0x30));
    };
  }

  /** An instruction of Zbkb, Zbc, Zkne or Zknd. One round of the key schedule is reserved. */
  private int cryptography(int rd, int rs1, int rs2) {
    return pick(
        word(0x33, rd, pick(4, 7), rs1, rs2, 4),
        word(0x3b, rd, 4, rs1, rs2, 4),
        word(0x13, rd, 5, rs1, 7, 0x34),
        word(0x33, rd, pick(1, 2, 3), rs1, rs2, 5),
        word(0x33, rd, 0, rs1, rs2, pick(0x19, 0x1b, 0x1d, 0x1f, 0x3f)),
        word(0x13, rd, 1, rs1, pick(0, 16 + random.nextInt(12)), 0x18));
  }

  private int arithmetic(int f3) {
    return f3 == 5 ? random.nextInt(2) << 10 : 0;
  }

  private int store(int opcode, int size, int rs2) {
    int displacement = displacement();
    return opcode
        | (displacement & 31) << 7
        | size << 12
        | (random.nextInt(20) == 0 ? DEVICE_REGISTER : pick(DATA, STACK, PAGE_END)) << 15
        | rs2 << 20
        | displacement >> 5 << 25;
  }

  private int atomic(int rd, int rs2) {
    int function = ATOMICS[random.nextInt(ATOMICS.length)];
    // One size for LR and SC; see UnicornFaults.
    int size = function == 2 || function == 3 ? 3 : 2 + random.nextInt(2);
    return word(0x2f, rd, size, DATA, function == 2 ? 0 : rs2, function << 2 | random.nextInt(4));
  }

  /** A compressed instruction that continues with the next one. */
  int half() {
    int rd = target();
    int small = random.nextInt(8);
    int other = random.nextInt(8);
    int imm = random.nextInt(64);
    int spread = (imm & 32) << 7 | (imm & 31) << 2;
    return switch (random.nextInt(9)) {
      case 0 -> rd == 0 ? 1 : 0x0001 | rd << 7 | spread; // c.addi
      case 1 -> rd == 0 ? 1 : 0x2001 | rd << 7 | spread; // c.addiw
      case 2 -> 0x4001 | rd << 7 | spread; // c.li
      case 3 -> rd == 0 ? 1 : 0x0002 | rd << 7 | spread; // c.slli
      case 4 -> rd == 0 ? 1 : 0x8002 | (random.nextInt(2) << 12) | rd << 7 | (1 + other) << 2;
      case 5 -> COMPRESSED_ALU[random.nextInt(6)] | unbased(small) << 7 | other << 2;
      case 6 -> 0x8801 | unbased(small) << 7 | spread; // c.andi
      case 7 -> pick(0x4000, 0x6000) | (random.nextInt(8) << 10) | unbased(other) << 2; // from s0
      default -> pick(0xc000, 0xe000) | (random.nextInt(8) << 10) | other << 2;
    };
  }

  /** The register in a compressed field, but none with a purpose. */
  private static int unbased(int small) {
    return Math.max(2, small);
  }

  /** A branch over this distance; an even one of less than 4 KiB. */
  int branch(int distance) {
    int encoded =
        (distance >> 12 & 1) << 31
            | (distance >> 5 & 63) << 25
            | (distance >> 1 & 15) << 8
            | (distance >> 11 & 1) << 7;
    return 0x63
        | pick(0, 1, 4, 5, 6, 7) << 12
        | random.nextInt(32) << 15
        | random.nextInt(32) << 20
        | encoded;
  }

  /** A jump over this distance, or a call. */
  int jump(int distance) {
    return jump(pick(0, 0, 1, 5), distance);
  }

  static int jump(int rd, int distance) {
    return 0x6f
        | rd << 7
        | (distance >> 20 & 1) << 31
        | (distance >> 1 & 1023) << 21
        | (distance >> 11 & 1) << 20
        | (distance >> 12 & 255) << 12;
  }

  /** An access to a CSR, which may be illegal. */
  int csr() {
    int csr = CSRS[random.nextInt(CSRS.length)];
    int rd = target();
    int operation = 1 + random.nextInt(3);
    boolean readOnly = random.nextInt(3) == 0 || csr == 0x141 || csr == 0x341 || csr >= 0xc00;
    if (readOnly) {
      return csr << 20 | 2 << 12 | rd << 7 | 0x73;
    }
    int source = random.nextInt(32);
    int immediate = (csr == 0x300 || csr == 0x100) && mix != Mix.EVERYTHING ? 4 : pick(0, 4);
    return csr << 20 | source << 15 | (operation | immediate) << 12 | rd << 7 | 0x73;
  }

  private int floating() {
    boolean wide = mix == Mix.DOUBLES || mix == Mix.EVERYTHING && random.nextBoolean();
    int format = wide ? 1 : 0;
    int rd = random.nextInt(32);
    int rs1 = random.nextInt(32);
    int rs2 = random.nextInt(32);
    int mode = random.nextInt(3) == 0 ? random.nextInt(5) : 7;
    mode = random.nextInt(32) == 0 ? pick(5, 6) : mode; // reserved
    return switch (random.nextInt(13)) {
      case 0, 1, 2 -> word(0x53, rd, mode, rs1, rs2, random.nextInt(4) << 2 | format);
      case 3 -> word(0x53, rd, mode, rs1, 0, 11 << 2 | format);
      case 4 ->
          mix == Mix.DOUBLES
              ? word(0x53, rd, mode, rs1, rs2, format)
              : word(0x53, rd, random.nextInt(3), rs1, rs2, 4 << 2 | format);
      case 5 -> word(0x53, target(), random.nextInt(3), rs1, rs2, 20 << 2 | format);
      case 6 -> word(0x53, target(), mode, rs1, random.nextInt(4), 24 << 2 | format);
      case 7 -> word(0x53, rd, mode, rs1, random.nextInt(4), 26 << 2 | format);
      case 8 -> word(0x53, target(), 1, rs1, 0, 28 << 2 | format);
      case 9 ->
          mix == Mix.EVERYTHING ? fused(mode, format) : word(0x53, rd, mode, rs1, rs2, format);
      case 10 -> 0x07 | rd << 7 | (2 + format) << 12 | base() << 15 | displacement() << 20;
      case 11 -> store(0x27, 2 + format, rs2);
      default ->
          mix == Mix.EVERYTHING
              ? pick(
                  word(0x53, rd, random.nextInt(2), rs1, rs2, 5 << 2 | format), // fmin, fmax
                  word(0x53, rd, random.nextInt(3), rs1, rs2, 4 << 2 | format),
                  word(0x53, rd, mode, rs1, 1 - format, 8 << 2 | format), // between formats
                  word(0x53, target(), 0, rs1, 0, 28 << 2 | format), // to an integer register
                  word(0x53, rd, 0, rs1, 0, 30 << 2 | format))
              : word(0x53, rd, mode, rs1, rs2, format);
    };
  }

  /** Unicorn misses the invalid operation in infinity times 0 plus a quiet NaN. */
  private int fused(int mode, int format) {
    return pick(0x43, 0x47, 0x4b, 0x4f)
        | random.nextInt(32) << 7
        | mode << 12
        | random.nextInt(1 << 10) << 15
        | format << 25
        | random.nextInt(32) << 27;
  }

  private int source() {
    return random.nextInt(3) == 0 ? lastTarget : random.nextInt(32);
  }

  private int target() {
    int register = source();
    lastTarget =
        switch (register) {
          case 1, DATA, STACK, PAGE_END, DEVICE_REGISTER, TRAPS -> 0; // RET follows x1
          default -> register;
        };
    return lastTarget;
  }

  private int base() {
    int choice = random.nextInt(60);
    return choice == 0
        ? random.nextInt(32)
        : choice < 4 ? DEVICE_REGISTER : pick(DATA, STACK, PAGE_END);
  }

  private int displacement() {
    return random.nextInt(256) - 128;
  }

  private int pick(int... from) {
    return from[random.nextInt(from.length)];
  }

  static int word(int opcode, int rd, int f3, int rs1, int rs2, int f7) {
    return opcode | rd << 7 | f3 << 12 | rs1 << 15 | rs2 << 20 | f7 << 25;
  }
}
