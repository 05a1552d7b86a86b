package vmft.riscv64;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.engine.StopReason;

/** Extensions of a few instructions, in generated code and in the interpreter. */
class SmallExtensionsTest {
  private static final long HANDLER = Guest.RAM + 0x800;
  private static final long DATA = Guest.RAM + 0x10_0000;
  private static final int FCSR = 0x003;
  private static final int FLOAT_DIRTY = 3 << 13;
  private static final int A0 = Assembler.A0;
  private static final int A1 = Assembler.A1;

  @BeforeEach
  void chooseEngine() {
    Guest.chosen = EveryEngineTest.Engine.JIT;
  }

  /**
   * Starts with a0 and a1, and with fa0 equal to a0, and expects the program to reach its end.
   *
   * @param interpreted whether protection that differs within the page keeps it out of generated
   *     code
   */
  private static Guest run(Assembler body, long a0, long a1, int mode, boolean interpreted) {
    Guest guest = new Guest(body.ecall().padTo(0x800).wfi());
    guest.engine.memory().putLong(DATA, 0x8182_8384_8586_8788L);
    HartState s = guest.state();
    s.x()[A0] = a0;
    s.x()[A1] = a1;
    s.f()[A0] = a0;
    s.f()[A1] = a1;
    s.csrs().merge(Csr.MSTATUS, (long) FLOAT_DIRTY, (old, dirty) -> old | dirty);
    s.csrs().put(Csr.MTVEC, HANDLER);
    s.csrs().put(FCSR, (long) mode << 5);
    if (interpreted) {
      s.csrs().put(Csr.PMPADDR0, Guest.RAM + 0xff0 >> 2);
      s.csrs().put(Csr.PMPCFG0, 0x17L);
    }
    guest.engine.importState(
        new HartState(0, Guest.RAM, Csr.MACHINE, s.x(), s.f(), s.csrs(), -1, 0, false));
    assertThat(guest.runThroughAttention(100)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
    assertThat(guest.csr(Csr.MCAUSE)).as("cause of the last trap").isEqualTo(11);
    return guest;
  }

  /** All change a0; a1 is the address of {@link #DATA}. */
  @ParameterizedTest
  @CsvSource({
    "c.zext.b, 0x9d61, -1, 0xff",
    "c.sext.b, 0x9d65, 0x1f0, -16",
    "c.zext.h, 0x9d69, -1, 0xffff",
    "c.sext.h, 0x9d6d, 0x18000, -32768",
    "c.zext.w, 0x9d71, -1, 0xffffffff",
    "c.not, 0x9d75, 5, -6",
    "c.mul, 0x9d4d, 3, 0x180300000",
    "c.lbu 3, 0x81e8, 0, 0x85",
    "c.lhu 2, 0x85a8, 0, 0x8586",
    "c.lh 2, 0x85e8, 0, -31354",
    "c.mop.1, 0x6081, 7, 7",
    "c.mop.15, 0x6781, 7, 7"
  })
  void compressedInstructionsDoAsTheirLongForms(String name, String word, String a, String result) {
    for (boolean interpreted : new boolean[] {false, true}) {
      Assembler body = new Assembler().half(Integer.decode(word)).cnop();
      try (Guest guest = run(body, Long.decode(a), DATA, 0, interpreted)) {
        assertThat(guest.x(A0)).as(name).isEqualTo(Long.decode(result));
      }
    }
  }

  @Test
  void compressedStoresChangeOnlyTheirBytes() {
    int storeByte = 0x89c8; // c.sb a0, 1(a1)
    int storeHalf = 0x8da8; // c.sh a0, 2(a1)
    Assembler body = new Assembler().half(storeByte).half(storeHalf);
    try (Guest guest = run(body, 0x1234, DATA, 0, false)) {
      assertThat(guest.engine.memory().getLong(DATA)).isEqualTo(0x8182_8384_1234_3488L);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "mop.r.0, 0x81c5c573, 0",
    "mop.r.31, 0xcdf5c573, 0",
    "mop.rr.7, 0xceb5c573, 0",
    "wrs.nto, 0x00d00073, 7",
    "wrs.sto, 0x01d00073, 7",
    "pause, 0x0100000f, 7",
    "ntl.all, 0x00500033, 7",
    "prefetch.w, 0x0035e013, 7"
  })
  void otherInstructionsChangeAtMostTheirResult(String name, String word, long result) {
    for (boolean interpreted : new boolean[] {false, true}) {
      Assembler body = new Assembler().word(Long.decode(word).intValue());
      try (Guest guest = run(body, 7, DATA, 0, interpreted)) {
        assertThat(guest.x(A0)).as(name).isEqualTo(result);
      }
    }
  }

  /** A machine with only RV64GC runs alike on engines that lack the extensions. */
  @ParameterizedTest
  @ValueSource(
      longs = {0x9d61, 0x9d4d, 0x81e8, 0x89c8, 0x6081, 0x81c5c573L, 0x00d00073, 0x40257553})
  void restrictedEngineTraps(long word) {
    int halfLoad = 0x00059507;
    int halfStore = 0x00a59027;
    for (long each : new long[] {word, halfLoad, halfStore}) {
      try (Guest guest = new Guest(new Assembler().word((int) each).padTo(0x800).wfi())) {
        guest.engine.restrictToRv64gc();
        HartState s = guest.state();
        s.csrs().merge(Csr.MSTATUS, (long) FLOAT_DIRTY, (old, dirty) -> old | dirty);
        s.csrs().put(Csr.MTVEC, HANDLER);
        guest.engine.importState(s);
        guest.runThroughAttention(100);
        assertThat(guest.csr(Csr.MCAUSE)).isEqualTo(2);
        assertThat(guest.csr(Csr.MTVAL)).isEqualTo(each);
      }
    }
  }

  /** Rounding modes are 0 for nearest, 1 to zero, 3 up. Flags are NV 16, OF 4, UF 2, NX 1. */
  @ParameterizedTest
  @CsvSource({
    "fcvt.h.d 65520, 0x44157553, 0x40effe0000000000, 0, 0xffffffffffff7c00, 5",
    "fcvt.h.d 65520, 0x44157553, 0x40effe0000000000, 1, 0xffffffffffff7bff, 1",
    "fcvt.h.d 65536, 0x44157553, 0x40f0000000000000, 1, 0xffffffffffff7bff, 5",
    "fcvt.h.d 2^-26, 0x44157553, 0x3e50000000000000, 0, 0xffffffffffff0000, 3",
    "fcvt.h.d 2^-26, 0x44157553, 0x3e50000000000000, 3, 0xffffffffffff0001, 3",
    "fcvt.h.d 2^-24, 0x44157553, 0x3e70000000000000, 0, 0xffffffffffff0001, 0",
    "fcvt.h.s -1.5, 0x44057553, 0xffffffffbfc00000, 0, 0xffffffffffffbe00, 0",
    "fcvt.h.s not boxed, 0x44057553, 0x3fc00000, 0, 0xffffffffffff7e00, 0",
    "fcvt.d.h 2^-24, 0x42257553, 0xffffffffffff0001, 0, 0x3e70000000000000, 0",
    "fcvt.s.h signal, 0x40257553, 0xffffffffffff7c01, 0, 0xffffffff7fc00000, 16",
    "fcvt.s.h not boxed, 0x40257553, 0x3c00, 0, 0xffffffff7fc00000, 0",
    "fmv.h.x, 0xf4050553, 0x12343c00, 0, 0xffffffffffff3c00, 0",
    "fli.d 1.0, 0xf2180553, 0, 0, 0x3ff0000000000000, 0",
    "fli.s min, 0xf0108553, 0, 0, 0xffffffff00800000, 0",
    "fminm.d NaN, 0x2ab52553, 0x7ff8000000000001, 0, 0x7ff8000000000000, 0",
    "fmaxm.d NaN, 0x2ab53553, 0x7ff0000000000001, 0, 0x7ff8000000000000, 16",
    "fround.d 2.5, 0x42457553, 0x4004000000000000, 0, 0x4000000000000000, 0",
    "froundnx.d -0.5, 0x42557553, 0xbfe0000000000000, 0, 0x8000000000000000, 1"
  })
  void floatingPointExtensionsRoundAndRaiseFlags(
      String name, String word, String operand, int mode, String result, int flags) {
    Assembler body = new Assembler().word(Long.decode(word).intValue());
    try (Guest guest = run(body, Long.parseUnsignedLong(hex(operand), 16), 0, mode, false)) {
      assertThat(Long.toHexString(guest.state().f()[A0])).as(name).isEqualTo(hex(result));
      assertThat(guest.csr(FCSR) & 31).as("flags of %s", name).isEqualTo(flags);
    }
  }

  private static String hex(String number) {
    return number.replaceFirst("^0x", "");
  }

  /** The register fa1 holds 0 in all cases. */
  @ParameterizedTest
  @CsvSource({
    "fcvtmod.w.d 2^32 + 3.5, 0xc2851553, 0x41f0000000380000, 3, 16",
    "fcvtmod.w.d -1.5, 0xc2851553, 0xbff8000000000000, -1, 1",
    "fltq.d NaN, 0xa2b55553, 0x7ff8000000000000, 0, 0",
    "fleq.d -1.5, 0xa2b54553, 0xbff8000000000000, 1, 0",
    "fmv.x.h, 0xe4050553, 0x8001, -32767, 0"
  })
  void floatingPointExtensionsReturnIntegers(
      String name, String word, String operand, long result, int flags) {
    Assembler body = new Assembler().word(Long.decode(word).intValue());
    try (Guest guest = run(body, Long.parseUnsignedLong(hex(operand), 16), 0, 0, false)) {
      assertThat(guest.x(A0)).as(name).isEqualTo(result);
      assertThat(guest.csr(FCSR) & 31).as("flags of %s", name).isEqualTo(flags);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void halvesAreLoadedInBoxesAndStored(boolean interpreted) {
    int load = 0x00259507; // flh fa0, 2(a1)
    int store = 0x00a59227; // fsh fa0, 4(a1)
    Assembler body = new Assembler().word(load).word(store);
    try (Guest guest = run(body, 0, DATA, 0, interpreted)) {
      assertThat(guest.state().f()[A0]).isEqualTo(0xffff_ffff_ffff_8586L);
      assertThat(guest.engine.memory().getLong(DATA)).isEqualTo(0x8182_8586_8586_8788L);
    }
  }
}
