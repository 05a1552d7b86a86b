package vmft.amd64.jit.isa;

import vmft.amd64.Amd64Bus;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Fault;

/**
 * Reads and writes I/O ports, and checks a program's permission (Intel SDM 1, "I/O Permission Bit
 * Map").
 */
final class IoPorts {
  /**
   * The offset of the field in the task state segment that locates the bitmap of forbidden ports.
   */
  private static final int BITMAP_POINTER = 102;

  private final Operands operands;
  private final Amd64Bus bus;

  IoPorts(Operands operands, Amd64Bus bus) {
    this.operands = operands;
    this.bus = bus;
  }

  void requireAllowed(int port, int size) {
    if (!operands.hasIoPrivilege()) {
      long base = operands.cpu.get(Reg.TR_BASE);
      long limit = operands.cpu.get(Reg.TR_LIMIT);
      Fault.require(BITMAP_POINTER < limit);
      long at = operands.mmu.readSystem(base + BITMAP_POINTER, 2) + port / 8;
      Fault.require(at < limit);
      Fault.require((operands.mmu.readSystem(base + at, 2) >> port % 8 & (1 << size) - 1) == 0);
    }
  }

  long read(int port, int size) {
    long value = 0;
    for (int i = 0; i < size; i++) {
      value |= (long) bus.readPort(port + i) << 8 * i;
    }
    return value;
  }

  void write(int port, int size, long value) {
    for (int i = 0; i < size; i++) {
      bus.writePort(port + i, (int) (value >> 8 * i) & 0xff);
    }
  }
}
