package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.*;

import com.github.icedland.iced.x86.EncodingKind;
import com.github.icedland.iced.x86.MemorySize;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.dec.Decoder;
import com.github.icedland.iced.x86.info.InstructionInfoFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Access;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;

/** The vector instructions that the host cannot execute as they are. */
final class Vectors {
  private static final int YMM_BYTES = 32;
  private static final int XMM_BYTES = 16;
  private static final int QUIET = 1 << 22;
  private static final int DEFAULT_NAN = 0xffc0_0000;
  private static final long DEFAULT_DOUBLE_NAN = 0xfff8L << 48;

  private static final int CHOOSES_FIRST_PRODUCT = 0x10;

  /** The steps of a dot product of ymm0 and ymm1: vmulps, and vhaddps twice. */
  private static final List<Op> FLOAT_STEPS = decode("c5fc59c1", "c5ff7cc0", "c5ff7cc0");

  /** The same for doubles: vmulpd and vhaddpd. */
  private static final List<Op> DOUBLE_STEPS = decode("c5fd59c1", "c5fd7cc0");

  private final Operands operands;
  private final Cpu cpu;
  private final DataPath path;

  Vectors(Operands operands, DataPath path) {
    this.operands = operands;
    this.cpu = operands.cpu;
    this.path = path;
  }

  /** Returns false for other instructions. */
  boolean execute(Op op) {
    Consumer<Op> action =
        switch (op.mnemonic) {
          case RCPPS, RCPSS, VRCPPS, VRCPSS -> it -> estimate(it, false);
          case RSQRTPS, RSQRTSS, VRSQRTPS, VRSQRTSS -> it -> estimate(it, true);
          case VGATHERDPS,
              VGATHERDPD,
              VGATHERQPS,
              VGATHERQPD,
              VPGATHERDD,
              VPGATHERDQ,
              VPGATHERQD,
              VPGATHERQQ ->
              this::gather;
          case VMASKMOVPS, VMASKMOVPD, VPMASKMOVD, VPMASKMOVQ -> this::moveMasked;
          case MASKMOVDQU, VMASKMOVDQU ->
              it -> storeBytes(it, offsetOf(it, 1), offsetOf(it, 2), XMM_BYTES);
          case DPPS, DPPD, VDPPS, VDPPD -> this::dotProduct;
          case STMXCSR, VSTMXCSR -> it -> operands.set(it, 0, cpu.get(Reg.MXCSR));
          case LDMXCSR, VLDMXCSR -> it -> setMxcsr(cpu, operands.get(it, 0));
          default -> null;
        };
    if (action == null || op.instruction.getEncoding() > EncodingKind.VEX) {
      return false;
    }
    path.requireVectors(op);
    action.accept(op);
    return true;
  }

  static void setMxcsr(Cpu cpu, long value) {
    Fault.require(value >>> 16 == 0);
    cpu.set(Reg.MXCSR, value);
  }

  /** Where a vector register lies in the {@link Cpu}. */
  private static int offsetOf(int register) {
    return Cpu.VECTORS + YMM_BYTES * Register.getNumber(register);
  }

  private static int offsetOf(Op op, int operand) {
    return offsetOf(op.instruction.getOpRegister(operand));
  }

  private long element(int register, int index, int size) {
    int at = register + index * size;
    return size == Long.BYTES
        ? cpu.bytes.getLong(at)
        : size == 1 ? cpu.bytes.get(at) : cpu.bytes.getInt(at);
  }

  private void setElement(int register, int index, int size, long value) {
    if (size == Long.BYTES) {
      cpu.bytes.putLong(register + index * size, value);
    } else {
      cpu.bytes.putInt(register + index * size, (int) value);
    }
  }

  private void clearFrom(int register, int bytes) {
    cpu.bytes.put(register + bytes, new byte[YMM_BYTES - bytes]);
  }

  /** Processors estimate in different ways. This machine divides, and takes the root, exactly. */
  private void estimate(Op op, boolean ofRoot) {
    int last = op.instruction.getOpCount() - 1;
    int bytes = MemorySize.getSize(op.instruction.getMemorySize());
    ByteBuffer values = ByteBuffer.allocate(YMM_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    if (op.memory == Op.NONE) {
      cpu.bytes.get(offsetOf(op, last), values.array(), 0, bytes);
    } else {
      long address = operands.alignedAddress(op, op.alignment());
      operands.mmu.read(address, values.array(), bytes);
    }
    int target = offsetOf(op, 0);
    if (last == 2) {
      cpu.bytes.put(target, cpu.bytes, offsetOf(op, 1), XMM_BYTES);
    }
    for (int i = 0; i < bytes / Float.BYTES; i++) {
      setElement(target, i, Float.BYTES, reciprocal(values.getInt(), ofRoot));
    }
    if (op.instruction.getEncoding() == EncodingKind.VEX) {
      clearFrom(target, Math.max(bytes, XMM_BYTES));
    }
  }

  private static int reciprocal(int bits, boolean ofRoot) {
    float value = flushed(Float.intBitsToFloat(bits));
    if (Float.isNaN(value)) {
      return bits | QUIET;
    }
    if (ofRoot && value < 0) {
      return DEFAULT_NAN;
    }
    return Float.floatToRawIntBits(flushed((float) (1 / (ofRoot ? Math.sqrt(value) : value))));
  }

  private static float flushed(float value) {
    return Math.abs(value) < Float.MIN_NORMAL ? Math.copySign(0, value) : value;
  }

  /** Which NaN a sum returns differs between processors, so each becomes the default one. */
  private void dotProduct(Op op) {
    int size = op.mnemonic == DPPD || op.mnemonic == VDPPD ? Double.BYTES : Float.BYTES;
    if ((~cpu.get(Reg.MXCSR) & Bits.MXCSR_MASKS) != 0) {
      raiseByStep(op, size);
    }
    path.execute(op);
    for (int i = 0; i < op.sizeOf(0) / size; i++) {
      long bits = element(offsetOf(op, 0), i, size);
      if (size == Double.BYTES
          ? Double.isNaN(Double.longBitsToDouble(bits))
          : Float.isNaN(Float.intBitsToFloat((int) bits))) {
        setElement(
            offsetOf(op, 0), i, size, size == Double.BYTES ? DEFAULT_DOUBLE_NAN : DEFAULT_NAN);
      }
    }
  }

  /**
   * Raises the unmasked exception of a dot product. The processor looks for one after the products
   * and after each round of sums, so MXCSR gets the flags of all earlier steps, and of no later one
   * (Intel SDM, volume 2, DPPS, "Operation"). Changes no register but MXCSR.
   */
  private void raiseByStep(Op op, int size) {
    int last = op.instruction.getOpCount() - 2;
    int bytes = op.sizeOf(0);
    byte[] factors = new byte[2 * YMM_BYTES];
    if (op.memory == Op.NONE) {
      cpu.bytes.get(offsetOf(op, last), factors, 0, bytes);
    } else {
      operands.mmu.read(path.load(op), factors, bytes);
    }
    cpu.bytes.get(offsetOf(op, last - 1), factors, YMM_BYTES, bytes);
    for (int at = 0; at < factors.length; at += size) {
      if ((op.instruction.getImmediate8() & CHOOSES_FIRST_PRODUCT << at % XMM_BYTES / size) == 0) {
        Arrays.fill(factors, at, at + size, (byte) 0);
      }
    }
    byte[] saved = new byte[factors.length];
    cpu.bytes.get(Cpu.VECTORS, saved).put(Cpu.VECTORS, factors);
    try {
      (size == Double.BYTES ? DOUBLE_STEPS : FLOAT_STEPS).forEach(path::compute);
    } finally {
      cpu.bytes.put(Cpu.VECTORS, saved);
    }
  }

  /** Decodes instructions that are written in hexadecimal. */
  private static List<Op> decode(String... instructions) {
    return Stream.of(instructions)
        .map(it -> new Decoder(64, HexFormat.of().parseHex(it)).decode())
        .map(it -> new Op(it, new InstructionInfoFactory()))
        .toList();
  }

  /**
   * Executes a gather. After a fault, the elements before it are loaded, and their part of the mask
   * is clear.
   */
  private void gather(Op op) {
    int indexes = op.instruction.getMemoryIndex();
    int number = op.gathered();
    int mask = offsetOf(op, 2);
    for (int i = 0; i < number; i++) {
      if (element(mask, i, op.size) < 0) {
        long address = operands.offset(op, element(offsetOf(indexes), i, op.indexSize()), 0);
        setElement(
            offsetOf(op, 0), i, op.size, operands.mmu.read(operands.linear(op, address), op.size));
      }
      setElement(mask, i, op.size, 0);
    }
    clearFrom(offsetOf(op, 0), number * op.size);
    clearFrom(mask, 0);
  }

  private void moveMasked(Op op) {
    int size = op.mnemonic == VMASKMOVPD || op.mnemonic == VPMASKMOVQ ? Long.BYTES : Integer.BYTES;
    int mask = offsetOf(op, 1);
    boolean accesses = IntStream.range(0, op.size / size).anyMatch(i -> element(mask, i, size) < 0);
    long address = accesses ? operands.address(op) : 0;
    if (op.memory == 0) {
      storeChosen(address, offsetOf(op, 2), mask, op.size / size, size);
      return;
    }
    long[] values = new long[op.size / size];
    Arrays.setAll(
        values,
        i -> element(mask, i, size) < 0 ? operands.mmu.read(address + (long) i * size, size) : 0);
    for (int i = 0; i < values.length; i++) {
      setElement(offsetOf(op, 0), i, size, values[i]);
    }
    clearFrom(offsetOf(op, 0), op.size);
  }

  /**
   * Stores the bytes that a mask chooses at rdi.
   *
   * @param source where the data lies in the {@link Cpu}
   */
  void storeBytes(Op op, int source, int mask, int number) {
    long pointer = cpu.get(Reg.RDI);
    pointer &=
        op.instruction.getOp0Kind() == OpKind.MEMORY_SEG_EDI ? Operands.mask(Integer.BYTES) : -1;
    storeChosen(pointer + operands.segmentBase(op), source, mask, number, 1);
  }

  private void storeChosen(long address, int source, int mask, int number, int size) {
    int[] chosen = IntStream.range(0, number).filter(i -> element(mask, i, size) < 0).toArray();
    for (int i : chosen) {
      operands.mmu.probe(address + (long) i * size, size, Access.WRITE);
    }
    for (int i : chosen) {
      operands.mmu.write(address + (long) i * size, size, element(source, i, size));
    }
  }
}
