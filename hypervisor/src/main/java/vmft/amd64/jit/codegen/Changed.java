package vmft.amd64.jit.codegen;

/**
 * The registers that a piece of generated code may have changed. They decide whether a {@link
 * LookedUp} is still valid after it.
 *
 * @param guests a set of the guest's general registers, with one bit for each number
 * @param rsi whether the host's rsi may have changed. Then {@code guests} need not be complete
 */
record Changed(int guests, boolean rsi) {
  static final Changed NOTHING = new Changed(0, false);
  static final Changed HOST_RSI = new Changed(0, true);

  static Changed guest(int number) {
    return new Changed(1 << number, false);
  }

  boolean contains(int guest) {
    return (guests >> guest & 1) != 0;
  }
}
