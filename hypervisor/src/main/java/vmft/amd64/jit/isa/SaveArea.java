package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.*;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Access;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;

/**
 * Interprets {@code fxsave}, {@code xsave} and their inverses (Intel SDM 1, "Managing State Using
 * the XSAVE Feature Set"). A processor may report a component in its initial state as not in use.
 * Here every saved component counts as in use, so the image depends only on the registers.
 */
final class SaveArea {
  static final int LEGACY_BYTES = 512;
  static final int UPPER_HALVES = LEGACY_BYTES + 64;
  static final int BYTES = UPPER_HALVES + 256;

  // These are the bits of the state components.
  private static final int X87_STATE = 1;
  private static final int SSE = 2;
  private static final int AVX = 4;

  // These are offsets in the area.
  private static final int STATUS_WORD = 2;
  private static final int TAGS = 4;
  private static final int MXCSR = 24;
  private static final int X87_REGISTERS = 32;
  private static final int LOWER_HALVES = 160;
  private static final int IN_USE = LEGACY_BYTES;

  private static final int HALF = 16;

  private final Operands operands;
  private final Cpu cpu;
  private final ByteBuffer area = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);

  SaveArea(Operands operands) {
    this.operands = operands;
    this.cpu = operands.cpu;
  }

  /** Executes an instruction of this class. Returns false for any other. */
  boolean execute(Op op) {
    boolean isExtended;
    switch (op.mnemonic) {
      case FXSAVE, FXSAVE64, FXRSTOR, FXRSTOR64 -> isExtended = false;
      case XSAVE, XSAVE64, XRSTOR, XRSTOR64 -> isExtended = true;
      default -> {
        return false;
      }
    }
    boolean saves =
        op.mnemonic == FXSAVE
            || op.mnemonic == FXSAVE64
            || op.mnemonic == XSAVE
            || op.mnemonic == XSAVE64;
    Fault.requireDefined(!isExtended || cpu.has(Reg.CR4, Bits.CR4_OSXSAVE));
    Fault.require(
        !cpu.has(Reg.CR0, isExtended ? Bits.CR0_TS : Bits.CR0_TS | Bits.CR0_EM), Fault.NO_FPU, 0);
    long address =
        operands.address(op); // unlike for other instructions, #SS precedes the alignment
    Fault.require(address % (isExtended ? 64 : 16) == 0);
    int components = isExtended ? (int) (cpu.get(Reg.XCR0) & operands.pair()) : X87_STATE | SSE;
    int bytes = !isExtended ? LEGACY_BYTES : (components & AVX) != 0 ? BYTES : UPPER_HALVES;
    operands.mmu.probe(address, bytes, saves ? Access.WRITE : Access.READ);
    operands.mmu.read(address, area.array(), bytes);
    if (saves) {
      save(components);
      operands.mmu.write(address, area.array(), bytes);
    } else {
      restore(components, isExtended ? checkedInUse() : components);
    }
    return true;
  }

  private void save(int components) {
    if ((components & X87_STATE) != 0) {
      area.putLong(0, cpu.get(Reg.FCW) | cpu.get(Reg.FSW) << 16 | (cpu.get(Reg.FTW) & 0xff) << 32);
      area.putLong(8, 0).putLong(16, 0);
      area.put(X87_REGISTERS, cpu.bytes, Amd64State.X87 * Long.BYTES, 8 * HALF);
    }
    if ((components & (SSE | AVX)) != 0) {
      area.putInt(MXCSR, (int) cpu.get(Reg.MXCSR)).putInt(MXCSR + 4, 0xffff);
    }
    for (int i = 0; i < 32; i++) {
      if ((components & componentOf(i)) != 0) {
        area.putLong(placeOf(i), cpu.word(Amd64State.VECTORS + 2 * i));
        area.putLong(placeOf(i) + 8, cpu.word(Amd64State.VECTORS + 2 * i + 1));
      }
    }
    area.putLong(IN_USE, area.getLong(IN_USE) | components);
  }

  /**
   * Returns the component that holds one half of a vector register.
   *
   * @param half twice the register's number, plus 1 for its upper half
   */
  private static int componentOf(int half) {
    return half % 2 == 0 ? SSE : AVX;
  }

  private static int placeOf(int half) {
    return (half % 2 == 0 ? LOWER_HALVES : UPPER_HALVES) + half / 2 * HALF;
  }

  private int checkedInUse() {
    long inUse = area.getLong(IN_USE);
    Fault.require(
        (inUse & ~cpu.get(Reg.XCR0) | area.getLong(IN_USE + 8) | area.getLong(IN_USE + 16)) == 0);
    return (int) inUse;
  }

  /** Loads these components from the area. Those that are not in use get their initial values. */
  private void restore(int components, int inUse) {
    if ((components & (SSE | AVX)) != 0) {
      Vectors.setMxcsr(cpu, Integer.toUnsignedLong(area.getInt(MXCSR)));
    }
    if ((components & X87_STATE) != 0) {
      boolean used = (inUse & X87_STATE) != 0;
      cpu.set(Reg.FCW, used ? area.getChar(0) : Bits.FCW_DEFAULT);
      cpu.set(Reg.FSW, used ? area.getChar(STATUS_WORD) : 0);
      cpu.set(Reg.FTW, used ? area.get(TAGS) & 0xff : 0);
      for (int i = 0; i < 8; i++) {
        cpu.setWord(Amd64State.X87 + 2 * i, used ? area.getLong(X87_REGISTERS + i * HALF) : 0);
        cpu.setWord(
            Amd64State.X87 + 2 * i + 1, used ? area.getChar(X87_REGISTERS + i * HALF + 8) : 0);
      }
      X87.normalize(cpu);
    }
    for (int i = 0; i < 32; i++) {
      if ((components & componentOf(i)) != 0) {
        boolean used = (inUse & componentOf(i)) != 0;
        cpu.setWord(Amd64State.VECTORS + 2 * i, used ? area.getLong(placeOf(i)) : 0);
        cpu.setWord(Amd64State.VECTORS + 2 * i + 1, used ? area.getLong(placeOf(i) + 8) : 0);
      }
    }
  }
}
