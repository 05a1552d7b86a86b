package vmft.amd64.jit;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.NoDevices;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Mmu;

/** Runs the instructions of {@code probes.txt} from fixed states, and sums up their results. */
final class Probes implements AutoCloseable {
  /**
   * The operands of the probes: edge cases of integers and floating-point numbers, NaNs with
   * different payloads, and noise.
   */
  private static final long[] OPERANDS = {
    0,
    1,
    -1,
    9,
    0x20,
    0x8000_0000L,
    Long.MIN_VALUE,
    0x1_0000_0000L,
    0x3ff0_0000_3f80_0000L,
    0x7ff0_0000_7f80_0000L,
    0x7ff8_0001_7fc0_0001L,
    0xfff4_0002_ffa0_0002L,
    0x7ff8_0003_7fc0_0003L,
    0x0010_0000_0080_0001L,
    0x7fef_ffff_7f7f_ffffL,
    0x9e37_79b9_7f4a_7c15L,
    0xc2b2_ae3d_27d4_eb4fL
  };

  /**
   * The signs and exponents of x87 operands: zero and denormal, near 1, far from it, infinite and
   * NaN.
   */
  private static final int[] EXPONENTS = {0x3fff, 0, 0xc001, 0x4080, 0x7fff, 0x3ffe, 0x3f00};

  private static final int ROUNDS = 3 * OPERANDS.length;
  private static final int RAM_BYTES = 2 << 20;

  // Pages of RAM, which are mapped to themselves. The page tables lie around the code.
  private static final int[] TABLES = {0, 0x1000, 0x3000, 0x4000};
  private static final int CODE = 0x2000;
  private static final int DATA = 0x5000;
  private static final int READ_ONLY = 0x6000;

  /** The bytes that operands may use on each side of the start of {@link #READ_ONLY}. */
  private static final int REACH = 64;

  private static final String JUMP_TO_ITSELF = "ebfe";

  /** The states from which a probe runs. */
  enum Starts {
    /** All exceptions are masked, and the status word of x87 is 0. */
    REGISTERS,
    /** rdi points to memory. Some exceptions are unmasked, and the status word varies. */
    MEMORY,
    /** rdi points near the end of a writable page, which a read-only page follows. */
    PAGE_ENDS
  }

  /** A line of the file. */
  record Probe(Starts starts, String bytes, String checksum, String name) {}

  private static final List<Amd64State> PLAIN =
      IntStream.range(0, ROUNDS).mapToObj(Probes::plainStart).toList();

  private final Amd64Engine engine;

  Probes(Amd64Engine.Tuning tuning) {
    engine = tuning.withCode(2 << 20).verifying(false).create(RAM_BYTES, 1, new NoDevices());
    int present = PageEntry.PRESENT | PageEntry.ACCESSED | PageEntry.DIRTY;
    for (int level = 0; level < TABLES.length - 1; level++) {
      engine.memory().putLong(TABLES[level], TABLES[level + 1] | present | PageEntry.WRITABLE);
    }
    for (int page : new int[] {CODE, DATA, READ_ONLY}) {
      long entry = TABLES[TABLES.length - 1] + (long) page / Mmu.PAGE * Long.BYTES;
      engine.memory().putLong(entry, page | present | (page == DATA ? PageEntry.WRITABLE : 0));
    }
  }

  static List<Probe> read(List<Starts> groups) {
    List<Probe> probes = new ArrayList<>();
    Starts starts = null;
    try (InputStream file = Probes.class.getResourceAsStream("probes.txt")) {
      for (String line :
          new String(file.readAllBytes(), StandardCharsets.US_ASCII).lines().toList()) {
        if (line.startsWith("[")) {
          starts = Starts.valueOf(line.substring(1, line.length() - 1));
        } else if (!line.isEmpty() && !line.startsWith("#") && groups.contains(starts)) {
          String[] words = line.split(" +", 3);
          probes.add(new Probe(starts, words[0], words[1], words[2]));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return probes;
  }

  /**
   * Runs a probe from each start, and returns a checksum of the results. The machine has no
   * handlers, so an exception ends a run just as the jump after the probe does.
   */
  String checksum(Probe probe) {
    byte[] code = HexFormat.of().parseHex(probe.bytes + JUMP_TO_ITSELF);
    engine.memory().write(CODE, code, 0, code.length);
    CRC32 sum = new CRC32();
    for (int round = 0; round < ROUNDS; round++) {
      if (probe.starts != Starts.REGISTERS) {
        fillMemory(round);
      }
      engine.importState(start(probe.starts, round));
      engine.run(1);
      sum.update(new Amd64State(1, engine.exportState().words()).toBytes());
      if (probe.starts != Starts.REGISTERS) {
        sum.update(engine.memory().view().slice(READ_ONLY - REACH, 2 * REACH));
      }
    }
    return HexFormat.of().toHexDigits((int) sum.getValue());
  }

  private void fillMemory(int round) {
    for (int i = 0; i < 2 * REACH / Long.BYTES; i++) {
      engine.memory().putLong(READ_ONLY - REACH + (long) i * Long.BYTES, operand(round + 3 * i));
    }
  }

  private static long operand(int number) {
    return OPERANDS[number % OPERANDS.length];
  }

  private static Amd64State start(Starts starts, int round) {
    Amd64State plain = PLAIN.get(round);
    if (starts != Starts.MEMORY) {
      return starts == Starts.REGISTERS ? plain : plain.with(Reg.RDI, READ_ONLY - 40L + round);
    }
    int unmasked = round % 3 == 0 ? 1 << round / 3 % 6 : 0;
    int top = round % 8;
    return plain
        .with(Reg.RDI, READ_ONLY - REACH)
        .with(Reg.MXCSR, plain.get(Reg.MXCSR) & ~(unmasked << 7))
        .with(Reg.FCW, plain.get(Reg.FCW) & ~unmasked)
        .with(Reg.FSW, top << 11 | round * 0x1100 & 0x4700)
        .with(Reg.FTW, 0x3f3f << top >> 8 & 0xff);
  }

  /**
   * Returns the state for one round, with all exceptions masked. Neighbouring registers get other
   * pairs of operands in each round.
   */
  private static Amd64State plainStart(int round) {
    long[] words = Amd64State.initial(0).words();
    Arrays.setAll(
        words,
        i ->
            i <= Reg.R15.ordinal() || i >= Amd64State.X87
                ? operand(round + i * (round / OPERANDS.length + i / 4))
                : words[i]);
    for (int i = 0; i < 8; i++) {
      int exponent = EXPONENTS[(round + i * (1 + round / EXPONENTS.length)) % EXPONENTS.length];
      words[Amd64State.X87 + 2 * i] |= exponent == 0 ? 0 : Long.MIN_VALUE;
      words[Amd64State.X87 + 2 * i] &= exponent == 0 ? Long.MAX_VALUE : -1;
      words[Amd64State.X87 + 2 * i + 1] = exponent;
    }
    int flushesDenormals = round % 5 == 0 ? 0x8040 : 0;
    return new Amd64State(0, words)
        .with(Reg.RIP, CODE)
        .with(Reg.RFLAGS, Bits.ALWAYS_SET | (round % 2 == 0 ? 0 : Bits.STATUS))
        .with(Reg.MXCSR, Bits.MXCSR_MASKS | round % 4 << 13 | flushesDenormals)
        .with(Reg.FCW, Bits.FCW_DEFAULT | round % 4 << 10)
        .with(Reg.FTW, 0x3f);
  }

  @Override
  public void close() {
    engine.close();
  }
}
