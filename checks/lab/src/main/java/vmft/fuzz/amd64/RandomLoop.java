package vmft.fuzz.amd64;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import vmft.amd64.Amd64State;
import vmft.amd64.Reg;
import vmft.fuzz.amd64.Variants.Episode;

/**
 * An endless loop of random integer instructions. Other random programs seldom repeat anything, so
 * they would not reach the code that hot loops get. Three registers point to data; one of them
 * walks on, up to a page that it cannot write.
 */
final class RandomLoop {
  private static final int INSTRUCTIONS = 2500;
  private static final int RSP = Reg.RSP.ordinal();

  /**
   * add, or, adc, sbb, and, sub, xor, cmp, mov, imul, cmove, cmovl, bsf and movzx, into a register.
   */
  private static final int[] INTO_REGISTER = {
    3, 0xb, 0x13, 0x1b, 0x23, 0x2b, 0x33, 0x3b, 0x8b, 0x8b, 0x0faf, 0x0f44, 0x0f4c, 0x0fbc, 0x0fb6
  };

  /** add, adc, xor, cmp, mov and xadd, into memory. */
  private static final int[] INTO_MEMORY = {1, 0x11, 0x31, 0x39, 0x89, 0x89, 0x0fc1};

  private final RandomValues values;
  private final int[] bases = new int[3];
  private final List<byte[]> body = new ArrayList<>();

  RandomLoop(long seed) {
    values = new RandomValues(seed);
    Arrays.fill(bases, RSP);
    Arrays.setAll(bases, i -> free());
    for (int left = 1 + values.below(30); left > 0; left--) {
      body.add(draw());
    }
    for (int left = values.below(4); left > 0; left--) {
      skipSome();
    }
  }

  Episode episode() {
    Image image = new Image(values);
    int head = Image.CODE + values.below(2 * Image.PAGE);
    int pc = head;
    for (byte[] bytes : body) {
      image.put(pc, bytes);
      for (int at = pc; at < pc + bytes.length; at++) {
        image.put(Image.resumption(at), Short.BYTES, pc + bytes.length - Image.CODE);
      }
      pc += bytes.length;
    }
    image.put(
        pc,
        Image.assemble(
            "0f%02x%%08x e9%%08x".formatted(0x80 + values.below(16)),
            head - pc - 6,
            head - pc - 11));
    Amd64State start = Image.start(values, head);
    for (int base : bases) {
      start =
          start.with(Reg.RAX.plus(base), Image.DATA + 128 + values.below(Image.DATA_BYTES - 128));
    }
    return new Episode(image.ram, start, INSTRUCTIONS);
  }

  /** A register that the loop may overwrite. */
  private int free() {
    int register = values.below(16);
    return register == RSP || Arrays.stream(bases).anyMatch(base -> base == register)
        ? free()
        : register;
  }

  private byte[] draw() {
    int base = values.oneIn(6) ? RSP : values.of(bases);
    return switch (values.below(12)) {
      case 0, 1, 2 -> encode(values.of(INTO_REGISTER), free(), values.below(16), false);
      case 3, 4 -> encode(values.of(INTO_REGISTER), free(), base, true);
      case 5 -> encode(values.of(INTO_MEMORY), values.below(16), base, true);
      case 6 ->
          join(
              encode(0xc1, values.below(8), free(), false),
              new byte[] {(byte) values.below(70)}); // shifts
      case 7 ->
          values.oneIn(3)
              ? encode(0xd3, values.below(8), base, true)
              : encode(values.of(0xd3, 0xff), values.below(2), free(), false); // by cl; inc and dec
      case 8 -> encode(0x8d, free(), values.below(16), true); // lea
      case 9 -> join(onStack(0x50, values.below(16)), draw(), onStack(0x58, free()));
      case 10 -> multiply(free(), free(), base);
      default ->
          Image.assemble(
              "%02x83%02x%02x"
                  .formatted(0x48 | bases[0] >> 3, 0xc0 | bases[0] & 7, values.below(40)));
    };
  }

  private byte[] encode(int opcode, int register, int other, boolean inMemory) {
    int prefix = values.of(0x40, 0x48) | register >> 3 << 2 | other >> 3;
    return Image.assemble(
        (opcode > 0xff ? "%02x%04x" : "%02x%02x").formatted(prefix, opcode)
            + operands(register, other, inMemory));
  }

  private String operands(int register, int other, boolean inMemory) {
    return inMemory
        ? "%02x%02x%02x".formatted(0x44 | (register & 7) << 3, 0x20 | other & 7, values.below(256))
        : "%02x".formatted(0xc0 | (register & 7) << 3 | other & 7);
  }

  /** {@code mulx}, which may have to borrow a register. */
  private byte[] multiply(int high, int low, int base) {
    return Image.assemble(
        "c4%02x%02xf6".formatted(0xe2 ^ high >> 3 << 7 ^ base >> 3 << 5, 0xfb ^ low << 3)
            + operands(high, base, true));
  }

  private static byte[] onStack(int opcode, int register) {
    return new byte[] {(byte) (0x40 | register >> 3), (byte) (opcode | register & 7)};
  }

  /** Adds a branch over one piece, which may be a way out of the loop and back. */
  private void skipSome() {
    int at = values.below(body.size());
    byte[] skipped = values.oneIn(3) ? Image.assemble("9c9d") : body.remove(at); // pushf; popf
    body.add(at, skipped);
    body.add(at, Image.assemble("0f%02x%%08x".formatted(0x80 + values.below(16)), skipped.length));
  }

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(all::writeBytes);
    return all.toByteArray();
  }
}
