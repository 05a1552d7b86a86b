package vmft.amd64;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.api.Hart;
import vmft.engine.CpuState;
import vmft.engine.GuestMemory;

/**
 * The architectural state of a stopped amd64 hart.
 *
 * @param words the {@link Reg}s, then the registers of x87 from {@link #X87} on, then the vector
 *     registers from {@link #VECTORS} on
 */
public record Amd64State(long count, long[] words) implements CpuState {
  /** Index of st0. Each register has a word for its significand, and one for sign and exponent. */
  public static final int X87 = 64;

  /** Index of ymm0. Each register has four words. */
  public static final int VECTORS = X87 + 16;

  public static final int WORDS = VECTORS + 64;

  /** The registers after a reset, but in 64-bit mode and with vector instructions enabled. */
  public static Amd64State initial(long count) {
    return new Amd64State(count, new long[WORDS])
        .with(Reg.RFLAGS, Bits.ALWAYS_SET)
        .with(
            Reg.CR0,
            Bits.CR0_PE | Bits.CR0_MP | Bits.CR0_ET | Bits.CR0_NE | Bits.CR0_WP | Bits.CR0_PG)
        .with(Reg.CR4, Bits.CR4_PAE | Bits.CR4_OSFXSR | Bits.CR4_OSXMMEXCPT | Bits.CR4_OSXSAVE)
        .with(Reg.EFER, Bits.EFER_LONG_MODE | Bits.EFER_NXE)
        .with(Reg.XCR0, Bits.ALL_COMPONENTS)
        .with(Reg.PAT, 0x0007_0406_0007_0406L)
        .with(Reg.DR6, Bits.DR6_DEFAULT)
        .with(Reg.DR7, Bits.DR7_DEFAULT)
        .with(Reg.MXCSR, Bits.MXCSR_MASKS)
        .with(Reg.FCW, Bits.FCW_DEFAULT);
  }

  /**
   * Reads what {@link #toBytes} returned.
   *
   * @throws RuntimeException if the bytes are no valid state
   */
  public static Amd64State read(ByteBuffer in) {
    Amd64State state = new Amd64State(in.getLong(), new long[WORDS]);
    Arrays.setAll(state.words, i -> in.getLong());
    if (state.count < 0
        || state.count > MAX_COUNT
        || (state.get(Reg.RFLAGS) & ~Bits.FLAGS) != Bits.ALWAYS_SET
        || (state.get(Reg.MXCSR) | state.get(Reg.FCW) | state.get(Reg.FSW)) >>> 16 != 0) {
      throw new IllegalArgumentException(
          "expected no reserved bits in rflags, mxcsr and the words of x87, and a possible count");
    }
    return state;
  }

  public long get(Reg register) {
    return words[register.ordinal()];
  }

  public Amd64State with(Reg register, long value) {
    long[] changed = words.clone();
    changed[register.ordinal()] = value;
    return new Amd64State(count, changed);
  }

  @Override
  public long pc() {
    return get(Reg.RIP);
  }

  @Override
  public Hart asHart(int number) {
    return new Amd64Hart(number, this);
  }

  @Override
  public long physical(long address, GuestMemory memory) {
    return physical(address, get(Reg.CR3), memory);
  }

  /**
   * Translates an address by the page table at {@code cr3}, without changing it. Returns {@link
   * #UNMAPPED} if there is no translation.
   */
  public static long physical(long address, long cr3, GuestMemory memory) {
    long entry = cr3;
    for (int shift = PageEntry.ROOT_SHIFT;
        PageEntry.isCanonical(address);
        shift -= PageEntry.LEVEL_BITS) {
      long at = PageEntry.target(entry) + (long) Long.BYTES * PageEntry.index(address, shift);
      entry = memory.contains(at, Long.BYTES) ? memory.getLong(at) : 0;
      if ((entry & PageEntry.PRESENT) == 0) {
        break;
      }
      if (PageEntry.isLeaf(entry, shift)) {
        return PageEntry.physical(entry, shift, address);
      }
    }
    return UNMAPPED;
  }

  @Override
  public byte[] toBytes() {
    ByteBuffer bytes = ByteBuffer.allocate((1 + WORDS) * Long.BYTES);
    bytes.asLongBuffer().put(count).put(words);
    return bytes.array();
  }

  @Override
  public Map<String, String> listing() {
    Map<String, String> listing = new LinkedHashMap<>();
    listing.put("count", Long.toString(count));
    listing.put("pc", hex(Reg.RIP.ordinal(), 1));
    for (Reg each : Reg.values()) {
      listing.put(name(each), hex(each.ordinal(), 1));
    }
    for (int i = 0; i < 8; i++) {
      listing.put("st" + i, hex(X87 + 2 * i, 2).substring(12));
    }
    for (int i = 0; i < 16; i++) {
      listing.put("ymm" + i, hex(VECTORS + 4 * i, 4));
    }
    return listing;
  }

  private static String name(Reg register) {
    return register.name().toLowerCase(Locale.ROOT);
  }

  private String hex(int first, int number) {
    StringBuilder text = new StringBuilder();
    for (int i = first + number - 1; i >= first; i--) {
      text.append(HexFormat.of().toHexDigits(words[i]));
    }
    return text.toString();
  }

  @Override
  public List<String> registerDump() {
    List<String> lines = new ArrayList<>();
    lines.add("pc %016x  ring %d  after %d instructions".formatted(pc(), get(Reg.CS) & 3, count));
    lines.add(line(Reg.RFLAGS, Reg.CR2, Reg.CR3, Reg.IDT_BASE));
    for (Reg first = Reg.RAX; first != Reg.RIP; first = first.plus(4)) {
      lines.add(line(first, first.plus(1), first.plus(2), first.plus(3)));
    }
    return lines;
  }

  private String line(Reg... registers) {
    return Stream.of(registers)
        .map(each -> "%-3s %016x".formatted(name(each), get(each)))
        .collect(Collectors.joining("  "));
  }
}
