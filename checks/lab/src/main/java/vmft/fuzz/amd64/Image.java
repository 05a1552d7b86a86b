package vmft.fuzz.amd64;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.IntStream;
import vmft.amd64.Amd64State;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;

/**
 * The RAM of a fuzzer's guest, with a kernel whose handlers skip the instruction that has faulted.
 * Neighbouring pages are exchanged in RAM, so that an access across pages needs both translations.
 */
final class Image {
  static final int PAGE = 4096;

  /**
   * The rights of ring 3 for each virtual page: it may execute, write, only read, or do nothing.
   */
  static final String PAGES = "--------xxxx--wwr---------------";

  static final int BYTES = PAGES.length() * PAGE;

  /** The first pages of RAM, with the page tables and the kernel. */
  static final int KERNEL_BYTES = 8 * PAGE;

  // Virtual addresses. The first four pages are the page tables.
  static final int BASE = 0x1000_0000;
  static final int GDT = BASE + 4 * PAGE;
  static final int TSS = GDT + PAGE / 2;
  static final int IDT = BASE + 5 * PAGE;
  static final int HANDLERS = BASE + 6 * PAGE;
  static final int KERNEL_STACK_END = BASE + 8 * PAGE;
  static final int CODE = BASE + 8 * PAGE;
  static final int CODE_BYTES = 4 * PAGE;
  static final int DATA = BASE + 14 * PAGE;
  static final int DATA_BYTES = 2 * PAGE;
  static final int READ_ONLY = DATA + DATA_BYTES;

  /** A valid operand of {@code xrstor}. */
  static final int SAVE_AREA = READ_ONLY + 1024;

  /** The address of a table of small indexes for gathers. */
  static final int INDEXES = READ_ONLY + 2048;

  /** Control words of x87 that mask all exceptions. Few random ones do. */
  static final int CONTROL_WORDS = READ_ONLY + 3072;

  /**
   * The address of a table that has, for each offset in the code, the offset at which the guest
   * continues after a fault there.
   */
  static final int RESUMPTIONS = BASE + 24 * PAGE;

  static final int HANDLER_BYTES = 16;
  static final int FS_BASE = 0x12_3440;
  static final int GS_BASE = 0x765_4000;

  // Selectors, as in Linux
  static final int KERNEL_CS = 0x10;
  static final int KERNEL_SS = 0x18;
  static final int USER_SS = 0x2b;
  static final int USER_CS = 0x33;

  private static final int VECTORS = 32;
  private static final int VECTORS_WITH_CODE = 1 << 8 | 0x1f << 10 | 1 << 17;

  /** Sums up all frames of exceptions, so that a comparison of RAM covers them. */
  static final int CHECKSUM = KERNEL_STACK_END - PAGE;

  final byte[] ram = new byte[BYTES];

  Image(RandomValues values) {
    int open = PageEntry.PRESENT | PageEntry.WRITABLE | PageEntry.USER;
    putEntry(0, 0, PAGE | open);
    putEntry(1, 0, 2 * PAGE | open);
    putEntry(2, BASE >> 21, 3 * PAGE | open);
    for (int page = 0; page < PAGES.length(); page++) {
      long rights =
          switch (PAGES.charAt(page)) {
            case 'x' -> PageEntry.USER;
            case 'w' -> PageEntry.USER | PageEntry.WRITABLE | PageEntry.NO_EXECUTE;
            case 'r' -> PageEntry.USER | PageEntry.NO_EXECUTE;
            default -> PageEntry.WRITABLE;
          };
      putEntry(3, page, physical(BASE + page * PAGE) | PageEntry.PRESENT | rights);
    }
    writeKernel();
    Arrays.fill(ram, CODE - BASE, CODE - BASE + CODE_BYTES, (byte) 0xcc);
    for (int at = DATA; at < READ_ONLY + PAGE; at += Long.BYTES) {
      put(at, Long.BYTES, values.word());
    }
    put(SAVE_AREA + 24, Integer.BYTES, values.mxcsr());
    for (int i = 0; i < 8; i++) {
      put(SAVE_AREA + 512 + i * Long.BYTES, Long.BYTES, i == 0 ? values.below(8) : 0);
      put(INDEXES + i * Long.BYTES, Long.BYTES, values.below(200) - 50);
      put(CONTROL_WORDS + i * Short.BYTES, Short.BYTES, values.bits() | 0x3f);
    }
  }

  static int physical(long address) {
    return (int) (address - BASE) ^ PAGE;
  }

  static boolean hasErrorCode(int vector) {
    return (VECTORS_WITH_CODE >> vector & 1) != 0;
  }

  void put(long address, int size, long value) {
    for (int i = 0; i < size; i++) {
      ram[physical(address + i)] = (byte) (value >> 8 * i);
    }
  }

  void put(long address, byte[] bytes) {
    for (int i = 0; i < bytes.length; i++) {
      ram[physical(address + i)] = bytes[i];
    }
  }

  /** Sets an entry of the page table in a physical page. */
  void putEntry(int table, int index, long entry) {
    put(BASE + (table * PAGE ^ PAGE) + index * Long.BYTES, Long.BYTES, entry);
  }

  /** The virtual address of the two bytes that say where the guest continues after a fault. */
  static int resumption(long pc) {
    return RESUMPTIONS + 2 * (int) (pc & CODE_BYTES - 1);
  }

  private void writeKernel() {
    put(GDT + KERNEL_CS, Long.BYTES, 0x00af_9b00_0000_ffffL);
    put(GDT + KERNEL_SS, Long.BYTES, 0x00cf_9300_0000_ffffL);
    put(GDT + USER_SS - 3, Long.BYTES, 0x00cf_f300_0000_ffffL);
    put(GDT + USER_CS - 3, Long.BYTES, 0x00af_fb00_0000_ffffL);
    put(TSS + 36, Long.BYTES, KERNEL_STACK_END); // the first interrupt stack, which all gates use
    int shared = HANDLERS + VECTORS * HANDLER_BYTES;
    for (int vector = 0; vector < 256; vector++) {
      long handler = HANDLERS + (long) Math.min(vector, VECTORS - 1) * HANDLER_BYTES;
      long gate = handler >> 16 << 48 | 0x8e01L << 32 | KERNEL_CS << 16 | handler & 0xffff;
      put(IDT + 16 * vector, Long.BYTES, gate);
    }
    for (int vector = 0; vector < VECTORS; vector++) {
      int at = HANDLERS + vector * HANDLER_BYTES;
      String pushes = (hasErrorCode(vector) ? "6690" : "6a00") + "6a%02x".formatted(vector);
      put(at, assemble(pushes + "e9%08x", shared - (at + 9)));
    }
    put(
        shared,
        assemble(
            "50 0f20d0" // push rax; mov rax,cr2
                + "4803442408 4803442410 4803442418 4803442428" // add vector, code, rip and rflags
                + "48d10425%08x 48310425%08x" // rol [CHECKSUM],1; xor [CHECKSUM],rax
                + "8b442418 25%08x" // mov eax,[rip of the frame]; and eax,CODE_BYTES-1
                + "0fb78400%08x 05%08x" // movzx eax,word [RESUMPTIONS+2*rax]; add eax,CODE
                + "4889442418 58 4883c410 48cf", // mov [rip of the frame],rax; pop rax; iretq
            CHECKSUM, CHECKSUM, CODE_BYTES - 1, RESUMPTIONS, CODE));
  }

  /** Bytes from hexadecimal digits, with a little-endian word for each {@code %08x}. */
  static byte[] assemble(String digits, int... words) {
    Object[] reversed = IntStream.of(words).map(Integer::reverseBytes).boxed().toArray();
    return HexFormat.of().parseHex(digits.formatted(reversed).replace(" ", ""));
  }

  /** The address of an operand. Some lie across two pages, or in one that faults. */
  static long operand(RandomValues values) {
    return values.oneIn(5)
        ? DATA + values.of(0, 1, 1, 1, 1, 2, 3) * PAGE + values.below(48) - 40
        : DATA + values.below(DATA_BYTES);
  }

  /** Random registers for a program in ring 3. */
  static Amd64State start(RandomValues values, long pc) {
    return values
        .registers()
        .with(Reg.RIP, pc)
        .with(Reg.RSP, DATA + PAGE)
        .with(Reg.CS, USER_CS)
        .with(Reg.SS, USER_SS)
        .with(Reg.FS_BASE, FS_BASE)
        .with(Reg.GS_BASE, GS_BASE)
        .with(Reg.GDT_BASE, GDT)
        .with(Reg.GDT_LIMIT, 0xff)
        .with(Reg.IDT_BASE, IDT)
        .with(Reg.IDT_LIMIT, PAGE - 1)
        .with(Reg.TR_BASE, TSS)
        .with(Reg.TR_LIMIT, 0xfff);
  }
}
