package vmft.amd64.jit.isa;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.IntStream;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Cpu;

/**
 * The processor's model, which is the same on every host: x86-64-v3 with AES-NI, PCLMULQDQ and ADX.
 * It has Intel's name, because libraries refuse unknown vendors, and KVM's signature without any of
 * its features, because Linux otherwise wants an IOMMU for x2APIC.
 */
final class Cpuid {
  private static final int LAST_LEAF = 0x16;
  private static final int HYPERVISOR = 0x4000_0000;
  private static final int EXTENDED = 0x8000_0000;

  /**
   * The processor's signature: family 6, model 0x4f. That is a Broadwell, the first model with all
   * these instructions.
   */
  private static final int SIGNATURE = 0x4_06f1;

  /**
   * The features in edx of leaf 1: FPU, DE, PSE, TSC, MSR, PAE, CX8, APIC, PGE, CMOV, PAT, CLFLUSH,
   * MMX, FXSR, SSE, SSE2 and HTT.
   */
  private static final int BASIC = bits(0, 2, 3, 4, 5, 6, 8, 9, 13, 15, 16, 19, 23, 24, 25, 26, 28);

  /**
   * The features in ecx of leaf 1: SSE3, PCLMULQDQ, SSSE3, FMA, CX16, SSE4.1, SSE4.2, x2APIC,
   * MOVBE, POPCNT, the deadline timer, AES, XSAVE, AVX, F16C, and a hypervisor.
   */
  private static final int NEWER =
      bits(0, 1, 9, 12, 13, 19, 20, 21, 22, 23, 24, 25, 26, 28, 29, 31);

  /**
   * The features in ebx of leaf 7: FSGSBASE, TSC_ADJUST, BMI1, AVX2, SMEP, BMI2, ERMS, no selectors
   * for x87, and ADX.
   */
  private static final int STRUCTURED = bits(0, 1, 3, 5, 7, 8, 9, 13, 19);

  private static final int OSXSAVE = bits(27);
  private static final int RDPID = bits(22);

  /**
   * The features in edx of leaf 7: SERIALIZE, which spares Linux an {@code iret} for each patch of
   * its code, and ARCH_CAPABILITIES.
   */
  private static final int FOR_KERNELS = bits(14, 29);

  private static final int TIMER_ALWAYS_RUNS = bits(2);
  private static final int INVARIANT_TSC = bits(8);

  /** The features in ecx of the first extended leaf: LAHF, LZCNT and PREFETCHW. */
  private static final int EXTENDED_NEWER = bits(0, 5, 8);

  /**
   * The features in edx of the first extended leaf: SYSCALL, NX, pages of 1 GiB, RDTSCP and long
   * mode.
   */
  private static final int EXTENDED_BASIC = bits(11, 20, 26, 27, 29);

  /** Logarithm of the harts that a package has room for. */
  private static final int HART_BITS = 3;

  private static final int MEGAHERTZ = 1000;

  private Cpuid() {}

  private static int bits(int... numbers) {
    return IntStream.of(numbers).map(number -> 1 << number).sum();
  }

  private static int[] of(int eax, int ebx, int ecx, int edx) {
    return new int[] {eax, ebx, ecx, edx};
  }

  /** Returns the results of {@code cpuid} in eax, ebx, ecx and edx (Intel SDM 2, "CPUID"). */
  static int[] leaf(int leaf, int part, int hart, int harts, Cpu cpu) {
    int osxsave = cpu.has(Reg.CR4, Bits.CR4_OSXSAVE) ? OSXSAVE : 0;
    return switch (leaf) {
      case 0 -> of(LAST_LEAF, text("Genu", 0), text("ntel", 0), text("ineI", 0));
      case 1 -> of(SIGNATURE, hart << 24 | 1 << 16 + HART_BITS | 8 << 8, NEWER | osxsave, BASIC);
      case 2 -> of(0xff01, 0, 0, 0); // leaf 4 describes the caches
      case 4 -> cache(part);
      case 6 -> of(TIMER_ALWAYS_RUNS, 0, 0, 0);
      case 7 -> part == 0 ? of(0, STRUCTURED, RDPID, FOR_KERNELS) : new int[4];
      case 0xb ->
          part == 0
              ? of(0, 1, 0x100, hart)
              : part == 1 ? of(HART_BITS, harts, 0x201, hart) : of(0, 0, part & 0xff, hart);
      case 0xd -> saveArea(part, cpu);
      case 0x15 -> of(1, 1, MEGAHERTZ * 1_000_000, 0);
      case 0x16 -> of(MEGAHERTZ, MEGAHERTZ, 100, 0);
      case HYPERVISOR -> of(HYPERVISOR + 1, text("KVMK", 0), text("VMKV", 0), text("M", 0));
      case EXTENDED -> of(EXTENDED + 8, 0, 0, 0);
      case EXTENDED + 1 -> of(0, 0, EXTENDED_NEWER, EXTENDED_BASIC);
      case EXTENDED + 2, EXTENDED + 3, EXTENDED + 4 ->
          IntStream.range(0, 4)
              .map(i -> text("vmft x86-64-v3", 4 * (leaf - EXTENDED - 2) + i))
              .toArray();
      case EXTENDED + 6 -> of(0, 0, 256 << 16 | 6 << 12 | 64, 0);
      case EXTENDED + 7 -> of(0, 0, 0, INVARIANT_TSC);
      case EXTENDED + 8 -> of(48 << 8 | PageEntry.PHYSICAL_BITS, 0, 0, 0);
      default -> new int[4];
    };
  }

  /** Returns the group of four characters with this index in a text, as a register holds them. */
  private static int text(String text, int word) {
    byte[] bytes = Arrays.copyOf(text.getBytes(StandardCharsets.US_ASCII), 48);
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(4 * word);
  }

  /**
   * Describes one cache for leaf 4: 32 KiB each for data and code, then 256 KiB, and 16 MiB that
   * all harts share. Each has eight ways.
   */
  private static int[] cache(int number) {
    int[] types = {0x21, 0x22, 0x43, 0x63 | (1 << HART_BITS) - 1 << 14};
    int[] sets = {64, 64, 512, 32_768};
    return number < 0 || number >= types.length
        ? new int[4]
        : of(types[number] | 0x100 | (1 << HART_BITS) - 1 << 26, 7 << 22 | 63, sets[number] - 1, 0);
  }

  private static int[] saveArea(int component, Cpu cpu) {
    int enabled = cpu.get(Reg.XCR0) == Bits.ALL_COMPONENTS ? SaveArea.BYTES : SaveArea.UPPER_HALVES;
    return switch (component) {
      case 0 -> of(Bits.ALL_COMPONENTS, enabled, SaveArea.BYTES, 0);
      case 2 -> of(SaveArea.BYTES - SaveArea.UPPER_HALVES, SaveArea.UPPER_HALVES, 0, 0);
      default -> new int[4];
    };
  }
}
