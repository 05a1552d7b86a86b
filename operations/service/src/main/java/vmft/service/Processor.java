package vmft.service;

import java.util.Locale;

/** The architecture of an image or of a machine. Only riscv64 can translate the other one. */
public enum Processor {
  RISCV64,
  AMD64;

  /**
   * What {@code up} and {@code status} say about a translated service. The range is that of small
   * HTTP servers in Go, Python and Node.js, with qemu-user 10.0. box64 is faster, but cannot run Go
   * or Node.js.
   */
  public static final String TRANSLATED =
      "translated from amd64, 5 to 20 times slower than riscv64";

  public Processor other() {
    return this == RISCV64 ? AMD64 : RISCV64;
  }

  public String platform() {
    return "linux/" + this;
  }

  /** Returns the architecture's name, as Docker and Debian spell it. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
