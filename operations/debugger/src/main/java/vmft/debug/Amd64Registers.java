package vmft.debug;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.engine.CpuState;
import vmft.machine.Machine;

/** The registers of an amd64 hart by the names and numbers that gdb knows. */
final class Amd64Registers implements RegisterFile {
  private static final String CORE = "org.gnu.gdb.i386.core";
  private static final String SSE = "org.gnu.gdb.i386.sse";
  private static final String SEGMENTS = "org.gnu.gdb.i386.segments";
  private static final String AVX = "org.gnu.gdb.i386.avx";
  private static final String SYSTEM = "org.gnu.gdb.i386.sys";

  /** The names of the bits of rflags. */
  private static final List<String> FLAGS =
      List.of("CF - PF - AF - ZF SF TF IF DF OF - - NT - RF VM AC VIF VIP ID".split(" "));

  /** The views of a vector register: name, type of an element, and their number. */
  private static final List<String> VECTORS =
      List.of(
          "v4_float ieee_single 4",
          "v2_double ieee_double 2",
          "v16_int8 int8 16",
          "v8_int16 int16 8",
          "v4_int32 int32 4",
          "v2_int64 int64 2");

  // The tags of x87 registers
  private static final int ZERO = 1;
  private static final int SPECIAL = 2;
  private static final int EMPTY = 3;

  @FunctionalInterface
  private interface Setter {
    Amd64State with(Amd64State state, byte[] value) throws RefusedChange;
  }

  private record Access(Function<Amd64State, byte[]> value, Setter setter) {}

  static final RegisterFile FILE = new Amd64Registers(false);
  static final RegisterFile OF_PROCESS = new Amd64Registers(true);

  private final List<Description> descriptions = new ArrayList<>();
  private final List<Access> accesses = new ArrayList<>();

  private Amd64Registers(boolean ofProcess) {
    addCore();
    addX87();
    for (int i = 0; i < 16; i++) {
      words(SSE, "xmm" + i, 128, "vec128", Amd64State.VECTORS + 4 * i);
    }
    masked(SSE, "mxcsr", "int", Reg.MXCSR, 0xffff);
    base(SEGMENTS, "fs_base", Reg.FS_BASE);
    base(SEGMENTS, "gs_base", Reg.GS_BASE);
    for (int i = 0; i < 16; i++) {
      words(AVX, "ymm" + i + "h", 128, "uint128", Amd64State.VECTORS + 4 * i + 2);
    }
    if (ofProcess) { // without this register, gdb looks for no libraries
      add(
          new Description("org.gnu.gdb.i386.linux", "orig_rax", 64, "int64"),
          state -> GdbRegisters.toBytes(64, -1),
          (state, value) -> state);
      return;
    }
    base(SYSTEM, "k_gs_base", Reg.KERNEL_GS_BASE);
    for (Reg each : EnumSet.range(Reg.CR0, Reg.DR7)) {
      fixed(SYSTEM, 64, each);
    }
  }

  private void addCore() {
    for (String name :
        "rax rbx rcx rdx rsi rdi rbp rsp r8 r9 r10 r11 r12 r13 r14 r15 rip".split(" ", -1)) {
      String type = name.equals("rip") ? "code_ptr" : name.matches("r[bs]p") ? "data_ptr" : "int64";
      words(CORE, name, 64, type, Reg.valueOf(name.toUpperCase(Locale.ROOT)).ordinal());
    }
    masked(CORE, "eflags", "eflags", Reg.RFLAGS, Bits.FLAGS);
    List.of(Reg.CS, Reg.SS, Reg.DS, Reg.ES, Reg.FS, Reg.GS).forEach(it -> fixed(CORE, 32, it));
  }

  private void addX87() {
    for (int i = 0; i < 8; i++) {
      words(CORE, "st" + i, 80, "i387_ext", Amd64State.X87 + 2 * i);
    }
    masked(CORE, "fctrl", "int", Reg.FCW, 0x1f3f);
    masked(CORE, "fstat", "int", Reg.FSW, 0xffff);
    add(
        new Description(CORE, "ftag", 32, "int"),
        state ->
            GdbRegisters.toBytes(32, IntStream.range(0, 8).map(i -> tag(state, i) << 2 * i).sum()),
        (state, value) ->
            state.with(
                Reg.FTW,
                IntStream.range(0, 8)
                    .map(i -> (GdbRegisters.toLong(value) >> 2 * i & 3) == EMPTY ? 0 : 1 << i)
                    .sum()));
    for (String name : List.of("fiseg", "fioff", "foseg", "fooff", "fop")) {
      add(new Description(CORE, name, 32, "int"), state -> new byte[4], (state, value) -> state);
    }
  }

  /** Computes the x87 tag of a physical register. The state has only one bit for each. */
  private static int tag(Amd64State state, int register) {
    int at = Amd64State.X87 + 2 * (register - (int) (state.get(Reg.FSW) >> 11) & 7);
    long significand = state.words()[at];
    long exponent = state.words()[at + 1] & 0x7fff;
    if ((state.get(Reg.FTW) >> register & 1) == 0) {
      return EMPTY;
    }
    if (exponent == 0 && significand == 0) {
      return ZERO;
    }
    return exponent == 0 || exponent == 0x7fff || significand >= 0 ? SPECIAL : 0;
  }

  private void add(Description description, Function<Amd64State, byte[]> value, Setter setter) {
    descriptions.add(description);
    accesses.add(new Access(value, setter));
  }

  /** A register that is one or two words of the state. */
  private void words(String feature, String name, int bits, String type, int first) {
    int end = first + (bits + Long.SIZE - 1) / Long.SIZE;
    add(
        new Description(feature, name, bits, type),
        state -> GdbRegisters.toBytes(bits, Arrays.copyOfRange(state.words(), first, end)),
        (state, value) -> {
          for (int i = first; i < end; i++) {
            state.words()[i] =
                GdbRegisters.toLong(
                    Arrays.copyOfRange(value, (i - first) * Long.BYTES, value.length));
          }
          return state;
        });
  }

  private void masked(String feature, String name, String type, Reg register, long writable) {
    add(
        new Description(feature, name, 32, type),
        state -> GdbRegisters.toBytes(32, state.get(register)),
        (state, value) ->
            state.with(
                register, state.get(register) & ~writable | GdbRegisters.toLong(value) & writable));
  }

  private void base(String feature, String name, Reg register) {
    add(
        new Description(feature, name, 64, "int64"),
        state -> GdbRegisters.toBytes(64, state.get(register)),
        (state, value) -> {
          if (!PageEntry.isCanonical(GdbRegisters.toLong(value))) {
            throw new RefusedChange(name + " takes only a canonical address");
          }
          return state.with(register, GdbRegisters.toLong(value));
        });
  }

  /** The processor checks what is written there against tables and other registers. */
  private void fixed(String feature, int bits, Reg register) {
    String name = register.name().toLowerCase(Locale.ROOT);
    add(
        new Description(feature, name, bits, "int" + bits),
        state -> GdbRegisters.toBytes(bits, state.get(register)),
        (state, value) -> {
          throw new RefusedChange("gdb cannot write " + name);
        });
  }

  @Override
  public String architecture() {
    return "<architecture>i386:x86-64</architecture>";
  }

  @Override
  public String types(String feature) {
    if (feature.equals(CORE)) {
      return IntStream.range(0, FLAGS.size())
          .filter(bit -> !FLAGS.get(bit).equals("-"))
          .mapToObj(bit ->
              "<field name=\"%s\" start=\"%d\" end=\"%2$d\"/>".formatted(FLAGS.get(bit), bit))
          .collect(Collectors.joining("", "<flags id=\"eflags\" size=\"4\">", "</flags>"));
    }
    return feature.equals(SSE)
        ? eachVector("<vector id=\"%s\" type=\"%s\" count=\"%s\"/>")
            + "<union id=\"vec128\">"
            + eachVector("<field name=\"%s\" type=\"%1$s\"/>")
            + "<field name=\"uint128\" type=\"uint128\"/></union>"
        : "";
  }

  private static String eachVector(String format) {
    return VECTORS.stream()
        .map(it -> format.formatted((Object[]) it.split(" ", -1)))
        .collect(Collectors.joining());
  }

  @Override
  public List<Description> all() {
    return descriptions;
  }

  @Override
  public int pc() {
    return Reg.RIP.ordinal();
  }

  @Override
  public byte[] read(int number, Machine machine, int hart, CpuState state) {
    return accesses.get(number).value.apply((Amd64State) state);
  }

  @Override
  public CpuState write(int number, CpuState state, byte[] value) throws RefusedChange {
    return accesses.get(number).setter.with((Amd64State) state, value);
  }
}
