package vmft.debug;

import java.util.List;
import vmft.engine.CpuState;
import vmft.machine.Machine;

/** The registers of one architecture, by the numbers and names that gdb knows. */
interface RegisterFile {
  /**
   * @param feature as gdb's target description calls it
   */
  record Description(String feature, String name, int bits, String type) {}

  static RegisterFile of(Machine machine) {
    return switch (machine.architecture()) {
      case RISCV64 -> RiscvRegisters.FILE;
      case AMD64 -> Amd64Registers.FILE;
    };
  }

  /** The elements of the target description that precede its features. */
  String architecture();

  /** The types that the registers of a feature have, in XML. */
  String types(String feature);

  List<Description> all();

  /** The number of the program counter. Packet {@code g} ends with it. */
  int pc();

  /** Returns the bytes of a register, the lowest first. */
  byte[] read(int number, Machine machine, int hart, CpuState state);

  /** Returns the state after a write to a register. It may change the given state. */
  CpuState write(int number, CpuState state, byte[] value) throws RefusedChange;
}
