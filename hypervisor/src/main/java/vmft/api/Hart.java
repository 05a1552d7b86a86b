package vmft.api;

import java.util.OptionalLong;

/** The registers of a virtual CPU at one moment. They do not change when the machine runs on. */
public interface Hart {
  /** A privilege mode. */
  enum Mode {
    /** The mode of applications. */
    USER,
    /** The mode of kernels. */
    SUPERVISOR,
    /** The mode of firmware and bare-metal programs. */
    MACHINE
  }

  /**
   * Returns the hart's number.
   *
   * @return its {@code mhartid}, from 0
   */
  int number();

  /**
   * Returns the privilege mode.
   *
   * @return the mode of the next instruction
   */
  Mode mode();

  /**
   * Returns the program counter.
   *
   * @return the virtual address of the next instruction
   */
  long pc();

  /**
   * Reads an integer register.
   *
   * @param number 0 to 31; 10 is {@code a0}. On amd64, 0 to 15 as in instructions; 4 is {@code rsp}
   * @return its value
   * @throws IndexOutOfBoundsException if there is no such register
   */
  long x(int number);

  /**
   * Reads a floating-point register.
   *
   * @param number 0 to 31; on amd64, 0 to 15
   * @return its raw bits; on amd64, the low half of that {@code xmm} register
   * @throws IndexOutOfBoundsException if there is no such register
   */
  long f(int number);

  /**
   * Reads a control and status register.
   *
   * @param address as in the RISC-V specification; 0x300 is {@code mstatus}. On amd64, 0 and 2 to 4
   *     are control registers, and {@code efer} and the bases of segments have the numbers of their
   *     MSRs
   * @return its value; empty if the hart stores no such register, as for {@code time}
   */
  OptionalLong csr(int address);
}
