package vmft.amd64.jit.isa;

/**
 * The first eight bytes of an entry of the GDT, the LDT or the IDT (Intel SDM 3A, "Segment
 * Descriptors").
 */
record Descriptor(long bits) {
  static final long ACCESSED = 1L << 40;

  // Types of system descriptors
  static final int LDT = 2;
  static final int TSS = 9;
  static final int BUSY = 2;
  static final int CALL_GATE = 12;
  static final int INTERRUPT_GATE = 14;
  static final int TRAP_GATE = 15;

  private boolean has(int bit) {
    return (bits >> bit & 1) != 0;
  }

  /** Returns the type together with the bit S, so that code and data have 16 and more. */
  int type() {
    return (int) (bits >> 40) & 31;
  }

  int ring() {
    return (int) (bits >> 45) & 3;
  }

  boolean isPresent() {
    return has(47);
  }

  boolean isSystem() {
    return !has(44);
  }

  boolean isCode() {
    return !isSystem() && has(43);
  }

  boolean isConforming() {
    return isCode() && has(42);
  }

  boolean is64BitCode() {
    return isCode() && has(53) && !has(54);
  }

  boolean is32BitCode() {
    return isCode() && !has(53) && has(54);
  }

  boolean isReadable() {
    return !isSystem() && (!isCode() || has(41));
  }

  boolean isWritable() {
    return !isSystem() && !isCode() && has(41);
  }

  /** Whether code of this ring may use it as data, through this selector. */
  boolean isVisible(int ring, int selector) {
    return isConforming() || Math.max(ring, selector & 3) <= ring();
  }

  long base() {
    return bits >> 16 & 0xff_ffff | bits >> 32 & 0xff00_0000L;
  }

  long limit() {
    long limit = bits & 0xffff | bits >> 32 & 0xf_0000;
    return has(55) ? limit << 12 | 0xfff : limit;
  }
}
