package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.RSP;

import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;

/**
 * What the host's rsi still holds from the address lookup of an earlier instruction. A later access
 * through the same base register reuses it, and needs no lookup of its own.
 *
 * @param guest the number of the guest's register that was looked up
 */
public record LookedUp(Form form, int guest) {
  /** The forms in which rsi can hold the result. */
  public enum Form {
    /** rsi holds nothing that later code may use. */
    NOTHING,

    /** rsi holds the delta of the register's region. An access adds the register to it. */
    DELTA,

    /** rsi holds the register plus that delta, which is an address in a window. */
    POINTER
  }

  public static final LookedUp NOTHING = new LookedUp(Form.NOTHING, 0);

  private static final Form[] FORMS = Form.values();
  private static final int REGISTERS = 16;

  boolean is(Form expected, int register) {
    return form == expected && guest == register;
  }

  /**
   * Returns what rsi holds after code that has changed these registers. Setting the guest's stack
   * pointer needs a lookup, so that changes rsi, too.
   */
  LookedUp after(Changed changed) {
    return changed.rsi() || changed.contains(guest) || changed.contains(RSP) ? NOTHING : this;
  }

  /**
   * Computes the value that Java has to put into rsi when it enters code that expects this. Code
   * that expects nothing gets the guest's rip, which an entry from the jump cache checks.
   */
  public long valueOfRsi(Cpu cpu, Context context) {
    return switch (form) {
      case NOTHING -> cpu.get(Reg.RIP);
      case DELTA -> context.delta(cpu.word(guest));
      case POINTER -> context.delta(cpu.word(guest)) + cpu.word(guest);
    };
  }

  /** Encodes this in six bits, for {@link Exits}. {@link #NOTHING} is 0. */
  int pack() {
    return form.ordinal() * REGISTERS + guest;
  }

  static LookedUp unpack(int bits) {
    return bits == 0 ? NOTHING : new LookedUp(FORMS[bits / REGISTERS], bits % REGISTERS);
  }
}
