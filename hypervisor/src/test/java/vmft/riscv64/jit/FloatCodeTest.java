package vmft.riscv64.jit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.engine.AddressRange;
import vmft.engine.AnswerQueue;
import vmft.engine.StopReason;
import vmft.riscv64.HartState;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.jit.isa.Csrs;
import vmft.riscv64.jit.isa.FloatingPoint;
import vmft.riscv64.jit.isa.Instruction;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Mstatus;

/** Generated code computes what {@link FloatingPoint} computes, flags and NaN boxes included. */
@Tag("slow")
class FloatCodeTest {
  private static final long RAM = 0x8000_0000L;
  private static final int WFI = 0x1050_0073;
  private static final int FCSR = 0x003;
  private static final int MSTATUS = 0x300;
  private static final int PROGRAMS = 400;
  private static final int INSTRUCTIONS = 60;
  private static final int[] FUSED = {0x43, 0x47, 0x4b, 0x4f};

  /** Exponents that are special for doubles and singles; the rest of a value is random. */
  private static final long[] EXPONENTS = {0, 1, 2, 1022, 1023, 1024, 1053, 1054, 1086, 2046, 2047};

  private final Random random = new Random(7);

  private static final class NoDevices implements RiscvBus {
    @Override
    public List<AddressRange> windows() {
      return List.of();
    }

    @Override
    public long read(long address, int size) {
      return 0;
    }

    @Override
    public void write(long address, int size, long value) {}
  }

  @Test
  void agreesWithInterpreter() {
    check(PROGRAMS, () -> random.ints(INSTRUCTIONS).map(this::instruction).toArray());
  }

  /**
   * Each conversion runs alone, because the flags of earlier instructions would hide wrong ones.
   */
  @Test
  void conversionToIntegerRaisesOnlyItsOwnFlags() {
    check(
        4000,
        () -> {
          int function = 24 << 27 | random.nextInt(2) << 25 | random.nextInt(4) << 20;
          return new int[] {function | 1 << 15 | random.nextInt(4) << 12 | 5 << 7 | 0x53};
        });
  }

  private void check(int programs, Supplier<int[]> source) {
    try (JitEngine engine = JitEngine.create(RAM, 4096, new NoDevices())) {
      SortedMap<Integer, Long> csrs = engine.exportState().csrs();
      csrs.merge(MSTATUS, Mstatus.FS, (a, b) -> a | b);
      for (int program = 0; program < programs; program++) {
        csrs.put(FCSR, (long) random.nextInt(4) << 5);
        long[] x = random.longs(32).map(v -> v >> random.nextInt(64)).toArray();
        long[] f = random.longs(32).map(this::value).toArray();
        x[0] = 0;
        HartState start = new HartState(0, RAM, 3, x, f, csrs, -1, 0, false);
        int[] code = source.get();
        for (int i = 0; i < code.length; i++) {
          engine.memory().putInt(RAM + 4L * i, code[i]);
        }
        engine.memory().putInt(RAM + 4L * code.length, WFI);
        engine.importState(start);
        assertThat(engine.run(Long.MAX_VALUE)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
        compare(engine.exportState(), start, code);
      }
    }
  }

  private static void compare(HartState found, HartState start, int[] code) {
    Hart hart = new Hart();
    Csrs csrs =
        new Csrs(
            0,
            hart,
            null, // floating point needs no addresses
            new AnswerQueue(1, () -> 0, () -> 0, () -> {}),
            new NoDevices());
    csrs.restore(start.csrs());
    for (int i = 0; i < 32; i++) {
      hart.setX(i, start.x()[i]);
      hart.setF(i, start.f()[i]);
    }
    FloatingPoint floats = new FloatingPoint(hart, csrs);
    StringBuilder text = new StringBuilder("program");
    for (int word : code) {
      assertThat(floats.execute(Instruction.decode(word))).as("%08x", word).isTrue();
      text.append(' ').append(Integer.toHexString(word));
    }
    for (int i = 0; i < 32; i++) {
      assertThat(found.x()[i]).as("x%d after %s", i, text).isEqualTo(hart.x(i));
      assertThat(found.f()[i]).as("f%d after %s", i, text).isEqualTo(hart.f(i));
    }
    assertThat(found.csrs().get(FCSR)).as("fcsr after " + text).isEqualTo(csrs.export().get(FCSR));
    hart.free();
  }

  /** A double, or a single that is boxed in most cases. */
  private long value(long bits) {
    if (random.nextInt(5) == 0) {
      return random.nextBoolean() ? bits & Long.MIN_VALUE : FloatingPoint.BOX | bits & 1L << 31;
    }
    long exponent = EXPONENTS[random.nextInt(EXPONENTS.length)];
    if (random.nextBoolean()) {
      int few = random.nextInt(3) == 0 ? 0 : (int) bits & 0x7fffff;
      long single = Float.floatToRawIntBits((float) Math.scalb(1.0, (int) exponent - 1023)) | few;
      return random.nextInt(20) == 0 ? single : FloatingPoint.BOX | single ^ bits & 1L << 31;
    }
    long fraction = random.nextInt(3) == 0 ? 0 : bits & (1L << 52) - 1;
    return bits & Long.MIN_VALUE | exponent << 52 | fraction;
  }

  private int instruction(int bits) {
    int format = random.nextInt(2);
    int mode = random.nextInt(3) == 0 ? random.nextInt(5) : 7;
    int registers = bits & (31 << 7 | 31 << 15 | 31 << 20);
    int one = bits & (31 << 7 | 31 << 15);
    return switch (random.nextInt(13)) {
      case 0, 1, 2 -> word(random.nextInt(4), format, mode, registers);
      case 3 -> FUSED[random.nextInt(4)] | registers | bits & 31 << 27 | format << 25 | mode << 12;
      case 4 -> word(4, format, random.nextInt(3), registers);
      case 5 -> word(5, format, random.nextInt(2), registers);
      case 6 -> word(8, format, mode, one | (format ^ 1) << 20);
      case 7 -> word(11, format, mode, one);
      case 8 -> word(20, format, random.nextInt(3), registers);
      case 9 -> word(24, format, mode, one | random.nextInt(4) << 20);
      case 10 -> word(26, format, mode, one | random.nextInt(4) << 20);
      case 11 -> word(28, format, random.nextInt(2), one);
      default -> word(30, format, 0, one);
    };
  }

  private static int word(int function, int format, int mode, int registers) {
    return 0x53 | function << 27 | format << 25 | mode << 12 | registers;
  }
}
