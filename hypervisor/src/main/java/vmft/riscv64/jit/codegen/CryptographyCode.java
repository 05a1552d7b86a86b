package vmft.riscv64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.*;

import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.jit.isa.Cryptography;
import vmft.riscv64.jit.isa.Instruction;

/** {@link Cryptography} with AES-NI and PCLMULQDQ. It computes in xmm0 and xmm1. */
public final class CryptographyCode {
  // The opcodes of AES-NI
  private static final int INVERSE_MIX = 0xdb;
  private static final int ENCRYPT = 0xdc;
  private static final int ENCRYPT_LAST = 0xdd;
  private static final int DECRYPT = 0xde;
  private static final int DECRYPT_LAST = 0xdf;

  private final BlockBuilder b;
  private final X86Assembler x;

  CryptographyCode(BlockBuilder b) {
    this.b = b;
    this.x = b.x;
  }

  /**
   * @param flags the features of the host's processor, separated by spaces
   */
  public static boolean runsOn(String flags) {
    return flags.contains(" aes ") && flags.contains(" pclmulqdq ");
  }

  void generate(Instruction i) {
    int result =
        switch (i.op()) {
          case PACK -> pack(i, 32);
          case PACKH -> extend(MOVZX_WORD, pack(i, 8));
          case PACKW -> extend(MOVSXD, pack(i, 16));
          case BREV8 -> reverseBits(i);
          case CLMUL -> multiply(i, false);
          case CLMULH -> multiply(i, true);
          case CLMULR -> multiplyReversed(i);
          case AES64ES -> round(ENCRYPT_LAST, i);
          case AES64ESM -> round(ENCRYPT, i);
          case AES64DS -> round(DECRYPT_LAST, i);
          case AES64DSM -> round(DECRYPT, i);
          case AES64IM -> inverseMix(i);
          case AES64KS1I -> substituteKey(i);
          case AES64KS2 -> chainKey(i);
          default -> throw new IllegalArgumentException("not cryptography: " + i);
        };
    b.define(i.rd(), result);
  }

  // Each returns the host register with its result.

  /**
   * Writes code that joins the low {@code bits} of the first operand with the second operand above
   * them.
   */
  private int pack(Instruction i, int bits) {
    b.copy(i.rs2(), RCX);
    b.copy(i.rs1(), RAX);
    x.registers(bits == 8 ? MOVZX_BYTE : bits == 16 ? MOVZX_WORD : MOV, false, RAX, RAX);
    x.shift(SHL, true, RCX, bits);
    x.registers(OR, RAX, RCX);
    return RAX;
  }

  private int extend(int op, int register) {
    x.registers(op, register, register);
    return register;
  }

  /** Swaps neighbouring bits, then pairs, then nibbles. */
  private int reverseBits(Instruction i) {
    long[] masks = {0x5555_5555_5555_5555L, 0x3333_3333_3333_3333L, 0x0f0f_0f0f_0f0f_0f0fL};
    b.copy(i.rs1(), RAX);
    for (int step = 0; step < masks.length; step++) {
      x.load(RCX, masks[step]);
      x.registers(AND, RCX, RAX);
      x.registers(XOR, RAX, RCX);
      x.shift(SHL, true, RCX, 1 << step);
      x.shift(SHR, true, RAX, 1 << step);
      x.registers(OR, RAX, RCX);
    }
    return RAX;
  }

  private int multiply(Instruction i, boolean upper) {
    product(i);
    return upper ? upperHalf(i) : lowerHalf(i);
  }

  private int multiplyReversed(Instruction i) {
    product(i);
    x.moveFromScalar(RCX, 0);
    x.shift(SHR, true, RCX, 63);
    int t = upperHalf(i);
    x.scaledSum(t, RCX, t, 1);
    return t;
  }

  /** The host also adds a round key, which is 0 here. */
  private int round(int op, Instruction i) {
    load(0, i.rs1());
    load(1, i.rs2());
    x.bytes(0x66, 0x0f, 0x6c, 0xc1); // punpcklqdq xmm0, xmm1
    x.bytes(0x66, 0x0f, 0xef, 0xc9); // pxor xmm1, xmm1
    x.bytes(0x66, 0x0f, 0x38, op, 0xc1);
    return lowerHalf(i);
  }

  private int inverseMix(Instruction i) {
    load(0, i.rs1());
    x.bytes(0x66, 0x0f, 0x38, INVERSE_MIX, 0xc0);
    return lowerHalf(i);
  }

  /** The host computes the plain word and the rotated one. One of them fills the result. */
  private int substituteKey(Instruction i) {
    boolean plain = Cryptography.round(i) == Cryptography.PLAIN_ROUND;
    load(0, i.rs1());
    x.bytes(0x66, 0x0f, 0x3a, 0xdf, 0xc0, Cryptography.roundConstant(i)); // aeskeygenassist
    x.bytes(0x66, 0x0f, 0x70, 0xc0, plain ? 0 : 0x55); // pshufd
    return lowerHalf(i);
  }

  private int chainKey(Instruction i) {
    b.copy(i.rs2(), RCX);
    b.copy(i.rs1(), RAX);
    x.shift(SHR, true, RAX, 32);
    x.registers(XOR, RAX, RCX);
    x.move(RCX, RAX);
    x.shift(SHL, true, RCX, 32);
    x.registers(XOR, RAX, RCX);
    return RAX;
  }

  private int upperHalf(Instruction i) {
    x.bytes(0x66, 0x0f, 0x6d, 0xc0); // punpckhqdq xmm0, xmm0
    return lowerHalf(i);
  }

  private int lowerHalf(Instruction i) {
    int t = b.target(i.rd());
    x.moveFromScalar(t, 0);
    return t;
  }

  private void product(Instruction i) {
    load(0, i.rs1());
    load(1, i.rs2());
    x.bytes(0x66, 0x0f, 0x3a, 0x44, 0xc1, 0); // pclmulqdq xmm0, xmm1
  }

  private void load(int xmm, int register) {
    if (register != 0 && b.find(register) < 0) {
      x.scalar(true, LOAD_SCALAR, false, xmm, RBP, Stubs.home(register));
    } else {
      x.moveToScalar(xmm, b.use(register, RAX));
    }
  }
}
