package vmft.amd64.jit.codegen;

import vmft.amd64.jit.isa.Op;

/**
 * The processor that generated code behaves as. All but {@link #REAL} plant differences for tests.
 */
public enum HostModel {
  REAL,

  /** Stands in for another vendor's processor: inverts each flag that is left undefined. */
  CONTRARY,

  /**
   * Acts as {@link #CONTRARY}, and also inverts AF after logic instructions, although the engine
   * relies on hosts to clear it.
   */
  FAULTY,

  /** Clears C1 after {@code fcomi}, as Intel's manual says and no processor that we know does. */
  FAULTY_X87;

  /** Returns the flags that this model inverts after an instruction other than a shift by cl. */
  int inverted(Op op) {
    return switch (this) {
      case REAL, FAULTY_X87 -> 0;
      case CONTRARY -> op.flagsUndefined(0);
      case FAULTY ->
          op.flagsUndefined(0)
              | (op.isShift() ? 0 : Op.statusFlags(op.instruction.getRflagsUndefined()));
    };
  }
}
