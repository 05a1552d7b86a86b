package vmft.amd64.jit;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.NoDevices;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.codegen.HostModel;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.TranslatingEngine;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Finds out whether this host's processor gives the results that an amd64 machine has everywhere.
 * The file {@code probes.txt} has the instructions that the engine relies on beyond what both
 * vendors promise, each with a checksum of its results for fixed operands.
 */
public final class SelfTest {
  /** The host executes the guest's instructions, so it needs all of the model. */
  private static final List<String> FEATURES =
      List.of(
          "abm adx aes avx avx2 bmi1 bmi2 cx16 f16c fma lahf_lm movbe pclmulqdq popcnt sse4_1 sse4_2 ssse3"
              .split(" "));

  /** Edges of integers and of floating-point numbers, NaNs with different payloads, and noise. */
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

  /** Signs and exponents of x87: zero and denormal, near 1, far from it, infinite and NaN. */
  private static final int[] EXPONENTS = {0x3fff, 0, 0xc001, 0x4080, 0x7fff, 0x3ffe, 0x3f00};

  private static final int ROUNDS = 3 * OPERANDS.length;
  private static final int RAM_BYTES = 2 << 20;
  private static final int CODE = 0x2000;

  /** A line of the file. */
  record Probe(String bytes, String checksum, String name) {}

  /** The result for this process, which is found when it is first needed. */
  private static final class OfThisHost {
    static final Optional<String> OBSTACLE = missingFeature().or(() -> difference(HostModel.REAL));
  }

  private SelfTest() {}

  /** One line that says why this host cannot run amd64 machines; empty if it can. */
  public static Optional<String> obstacle() {
    return OfThisHost.OBSTACLE;
  }

  /** The part of {@link #obstacle} that takes no time. */
  public static Optional<String> missingFeature() {
    return missingFeature(X86Assembler.runsHere() ? TranslatingEngine.processorFlags() : "");
  }

  /**
   * @param flags the features of the host's processor, separated by spaces
   */
  static Optional<String> missingFeature(String flags) {
    if (flags.isEmpty()) {
      return Optional.of("they need an x86-64 processor, found " + System.getProperty("os.arch"));
    }
    List<String> missing = new ArrayList<>(FEATURES);
    missing.removeAll(new HashSet<>(List.of(flags.split("\\s+"))));
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "its processor lacks %s; on a virtual host, choose its CPU model 'host'"
                .formatted(String.join(", ", missing)));
  }

  static Optional<String> difference(HostModel host) {
    Amd64Engine.Tuning tuning =
        Amd64Engine.Tuning.USUAL.withCode(2 << 20).on(host).interpreting().verifying(false);
    try (Amd64Engine engine = tuning.create(RAM_BYTES, 1, new NoDevices())) {
      int open = PageEntry.PRESENT | PageEntry.WRITABLE;
      engine.memory().putLong(0, Mmu.PAGE | open);
      engine.memory().putLong(Mmu.PAGE, PageEntry.LARGE | open);
      for (Probe probe : probes()) {
        String found = checksum(probe, engine);
        if (!found.equals(probe.checksum)) {
          return Optional.of(
              "its processor has other results for '%s' (checksum %s); please report its model"
                  .formatted(probe.name, found));
        }
      }
    }
    return Optional.empty();
  }

  private static List<Probe> probes() {
    try (InputStream file = SelfTest.class.getResourceAsStream("probes.txt")) {
      return new String(file.readAllBytes(), StandardCharsets.US_ASCII)
          .lines()
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .map(line -> line.split(" +", 3))
          .map(words -> new Probe(words[0], words[1], words[2]))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String checksum(Probe probe, Amd64Engine engine) {
    byte[] code = HexFormat.of().parseHex(probe.bytes);
    engine.memory().write(CODE, code, 0, code.length);
    CRC32 sum = new CRC32();
    for (Amd64State start : Starts.ALL) {
      engine.importState(start);
      engine.runExactly(1, 1);
      sum.update(engine.exportState().toBytes());
    }
    return HexFormat.of().toHexDigits((int) sum.getValue());
  }

  private static final class Starts {
    static final List<Amd64State> ALL = IntStream.range(0, ROUNDS).mapToObj(Starts::of).toList();

    /** Neighbouring registers get other pairs of operands in each round. */
    private static Amd64State of(int round) {
      long[] words = Amd64State.initial(0).words();
      for (int i = 0; i < Amd64State.WORDS; i++) {
        if (i <= Reg.R15.ordinal() || i >= Amd64State.X87) {
          words[i] = OPERANDS[(round + i * (round / OPERANDS.length + i / 4)) % OPERANDS.length];
        }
      }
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
  }
}
