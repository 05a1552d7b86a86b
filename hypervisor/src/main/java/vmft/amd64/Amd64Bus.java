package vmft.amd64;

import vmft.engine.Bus;

/** The devices as an amd64 hart sees them. Where there is none, reads return ones. */
public interface Amd64Bus extends Bus {
  /** Reads a byte from an I/O port. The engine splits wider accesses, low byte first. */
  int readPort(int port);

  void writePort(int port, int value);

  /**
   * Reports that a kernel has left long mode for good, which Linux does to let the BIOS reboot the
   * machine.
   */
  default void enterBios() {}

  /** The interrupt controller of a hart. */
  LocalApic apic(int hart);
}
