package vmft.fuzz;

import static vmft.fuzz.RandomInstructions.*;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import vmft.fuzz.RandomInstructions.Mix;
import vmft.riscv64.HartState;

/**
 * A random guest: code, data, page tables, registers, and events from outside. Every exception and
 * interrupt leads to the next entry of a table, which chooses another place in the code and another
 * privilege. So no program ends early, whatever it does.
 *
 * <pre>
 * 0x00000  handlers: machine mode, then at 0x800 supervisor mode
 * 0x01000  table of 64 entries: pc, mstatus
 * 0x02000  page tables of three levels, which map RAM and the device to equal addresses
 *          and RAM once more at the top, as global pages
 * 0x08000  code
 * 0x10000  data
 * </pre>
 */
final class RandomProgram {
  static final long RAM = 0x8000_0000L;
  static final int RAM_BYTES = 0x14000;
  static final long DEVICE = 0x1000_0000L;
  private static final int SUPERVISOR_HANDLER = 0x800;
  private static final int TABLE = 0x1000;
  private static final int ENTRIES = 64;
  private static final int ROOT = 0x2000;
  private static final int MIDDLE = 0x3000;
  private static final int LEAVES = 0x4000;
  private static final int CODE = 0x8000;
  private static final int CODE_END = 0xc000;
  private static final int DATA_START = 0x10000;
  private static final int DATA_PAGE = DATA_START >> 12;

  private static final int SEQUENCE = 24; // length of sequences in bytes
  private static final int NOP = 0x13;
  private static final int FENCE_I = 0x100f;
  private static final int SFENCE_VMA = 0x12000073;

  private static final long FLOAT_DIRTY = 3 << 13;
  private static final long MPRV = 1 << 17;
  private static final long SUM = 1 << 18;
  private static final int VALID_PAGE = 0xcf; // for the supervisor, with all permissions
  private static final int USER = 16;
  private static final int GLOBAL = 32;

  /** The distance from the lower address of RAM to the upper one. */
  private static final long UP = -1L << 32;

  private static final String[] INTEGERS =
      ("0 1 -1 2 63 64 9223372036854775807 -9223372036854775808 2147483647 -2147483648 4294967295"
              + " 4294967296 4503599627370496 9007199254740992")
          .split(" ");
  private static final String[] DOUBLES =
      ("0 1 1.5 2 3 0.1 1e-310 4.9e-324 0x1p-1022 0x1.fffffffffffffp1023 0x1p53 0x1p63 0x1p-600"
              + " 0x1p600 Infinity NaN")
          .split(" ");
  private static final String[] SINGLES =
      ("0 1 1.5 2 3 0.1 1e-40 1.4e-45 0x1p-126 0x1.fffffep127 0x1p24 0x1p31 0x1p-70 0x1p70"
              + " Infinity NaN")
          .split(" ");

  /** Levels of the interrupt lines while the hart runs for so many instructions. */
  record Step(int lines, int instructions) {}

  /** An instruction of the code, or a sequence that belongs together. */
  record Unit(int offset, int length) {}

  final long seed;
  final Mix mix;
  final byte[] ram = new byte[RAM_BYTES];
  final List<Step> steps = new ArrayList<>();
  final List<Unit> units = new ArrayList<>();
  final long[] x = new long[32];
  final long[] f = new long[32];
  final Map<Integer, Long> csrs = new TreeMap<>();

  private final ByteBuffer memory = ByteBuffer.wrap(ram).order(ByteOrder.LITTLE_ENDIAN);
  private final Random random;
  private final RandomInstructions instructions;

  /** Added to the addresses that the supervisor starts with: 0 or {@link #UP}. */
  private final long kernel;

  RandomProgram(long seed) {
    this.seed = seed;
    mix = Mix.values()[Math.floorMod(seed, Mix.values().length)];
    random = new Random(seed);
    instructions = new RandomInstructions(random, mix);
    kernel = random.nextInt(3) == 0 ? UP : 0;
    random.nextBytes(ram);
    Arrays.fill(ram, CODE_END, DATA_START, (byte) 0); // exceptions
    registers();
    code();
    handlers();
    pageTables();
    for (int i = 0; i < 12; i++) {
      boolean interrupt = random.nextInt(3) == 0;
      int lines = interrupt ? 1 << pick(3, 7, 9, 11) : 0;
      steps.add(new Step(lines, 1 + random.nextInt(interrupt ? 60 : 16 << random.nextInt(13))));
    }
  }

  /** The state to start from, with the CSRs of an engine after reset. */
  HartState start(HartState reset) {
    Map<Integer, Long> all = new TreeMap<>(reset.csrs());
    all.putAll(csrs);
    return new HartState(0, RAM, 3, x, f, new TreeMap<>(all), -1, 0, false);
  }

  private void registers() {
    for (int i = 1; i < 32; i++) {
      x[i] = random.nextInt(3) == 0 ? random.nextLong() : Long.parseLong(any(INTEGERS));
    }
    for (int i = 0; i < 32; i++) {
      int sign = random.nextBoolean() ? 1 : -1;
      boolean single = mix == Mix.SINGLES || mix == Mix.EVERYTHING && random.nextBoolean();
      f[i] =
          single
              ? -1L << 32 | Float.floatToIntBits(sign * single()) & 0xffff_ffffL
              : Double.doubleToLongBits(sign * real());
    }
    x[DATA] = kernel + RAM + DATA_START + 512;
    x[STACK] = RAM + DATA_START + 0x1800;
    x[PAGE_END] = kernel + RAM + DATA_START + 0x2ffc;
    x[DEVICE_REGISTER] = DEVICE + 256;
    csrs.put(0x003, (long) random.nextInt(5) << 5);
    csrs.put(0x105, RAM + SUPERVISOR_HANDLER);
    csrs.put(0x106, (long) random.nextInt(8));
    csrs.put(0x180, kernel == 0 && random.nextInt(3) == 0 ? 0 : 8L << 60 | RAM + ROOT >>> 12);
    csrs.put(0x302, random.nextInt() & 0xb1ffL);
    csrs.put(0x303, random.nextBoolean() ? 0x222L : 0);
    csrs.put(0x304, random.nextInt() & 0xaaaL);
    csrs.put(0x305, RAM);
    csrs.put(0x306, (long) random.nextInt(8));
    csrs.put(0x340, RAM + TABLE);
    csrs.put(0x3a0, 0x1fL); // everything is accessible
    csrs.put(0x3b0, -1L >>> 10);
  }

  private double real() {
    return random.nextInt(3) == 0
        ? random.nextDouble() * Math.pow(2, random.nextInt(120) - 60)
        : Double.parseDouble(any(DOUBLES));
  }

  private float single() {
    return random.nextInt(3) == 0
        ? random.nextFloat() * (float) Math.pow(2, random.nextInt(120) - 60)
        : Float.parseFloat(any(SINGLES));
  }

  private String any(String[] from) {
    return from[random.nextInt(from.length)];
  }

  private int pick(int... from) {
    return from[random.nextInt(from.length)];
  }

  // Code

  /** Divides the code into units first, so that jumps can lead to those that follow. */
  private void code() {
    for (int offset = CODE; offset < CODE_END; offset += units.getLast().length) {
      int left = (offset & -4096) + 4096 - offset; // no sequence continues in another page
      int length = random.nextInt(40) == 0 ? SEQUENCE : random.nextInt(3) == 0 ? 2 : 4;
      boolean fits = length == SEQUENCE ? length <= left : offset + length <= CODE_END;
      units.add(new Unit(offset, fits ? length : 2));
    }
    for (int i = 0; i < units.size(); i++) {
      Unit unit = units.get(i);
      if (unit.length == SEQUENCE) {
        switch (random.nextInt(6)) {
          case 0 -> overwriteCode(i);
          case 1 -> changePage(i);
          case 2 -> rotate(i);
          case 3, 4 -> pair(i);
          default -> returnTo(i);
        }
      } else if (unit.length == 2) {
        int half = random.nextInt(200) == 0 ? pick(0x9002, 0) : instructions.half();
        memory.putShort(unit.offset, (short) half);
      } else {
        write(unit.offset, random.nextInt(8) == 0 ? special(i) : instructions.word());
      }
    }
  }

  /** A jump, or an instruction that concerns the whole hart. */
  private int special(int at) {
    int distance = units.get(near(at)).offset - units.get(at).offset;
    return switch (random.nextInt(13)) {
      case 0, 1, 2, 3, 4, 5, 6 -> instructions.branch(distance);
      case 7, 8 -> instructions.jump(distance);
      case 9 -> 0x8067; // ret
      case 10, 11 -> instructions.csr();
      default -> pick(0x73, 0x100073, 0x10500073, FENCE_I, 0xff0000f, SFENCE_VMA, 0x12048073);
    };
  }

  /** Another unit, not further away than branches reach. */
  private int near(int at) {
    int distance = random.nextInt(4) == 0 ? 400 : 12;
    int other = at + random.nextInt(2 * distance) - distance;
    return Math.max(0, Math.min(units.size() - 1, other));
  }

  private static int upper(int rd, int value) {
    return 0x37 | rd << 7 | value + 0x800 & 0xfffff000;
  }

  private static int lower(int rd, int value) {
    return 0x1b | rd << 7 | rd << 15 | value << 20;
  }

  private static int relative(int rd, int distance) {
    return 0x17 | rd << 7 | distance + 0x800 & 0xfffff000;
  }

  private static int add(int rd, int value) {
    return 0x13 | rd << 7 | rd << 15 | value << 20;
  }

  /** A sequence that stores a value of 2^size bytes at an offset of RAM. */
  private void store(int at, int value, int offset, int size, int fence) {
    int distance = offset - units.get(at).offset - 8;
    write(
        units.get(at).offset,
        upper(SCRATCH, value),
        lower(SCRATCH, value),
        relative(SCRATCH_2, distance),
        add(SCRATCH_2, distance),
        word(0x23, 0, size, SCRATCH_2, SCRATCH, 0),
        fence);
  }

  /** Writes a new instruction over an old one. */
  private void overwriteCode(int at) {
    int chosen = near(at);
    while (units.get(chosen).length == SEQUENCE) {
      chosen = (chosen + 1) % units.size();
    }
    Unit target = units.get(chosen);
    int instruction = target.length == 4 ? instructions.word() : instructions.half();
    store(at, instruction, target.offset, target.length / 2, FENCE_I);
  }

  /**
   * Gives a page of data other permissions, or another place in memory. Without a fence, only our
   * own engines agree on what follows.
   */
  private void changePage(int at) {
    int entry = entry(DATA_PAGE + random.nextInt(4), dataFlags());
    int leaf = LEAVES + 8 * (DATA_PAGE + random.nextInt(4));
    store(at, entry, leaf, 3, mix == Mix.EVERYTHING ? pick(SFENCE_VMA, NOP) : SFENCE_VMA);
  }

  /** Rotates a register in three instructions, and may use the results of the first two again. */
  private void rotate(int at) {
    boolean wide = random.nextBoolean();
    int left = 1 + random.nextInt(wide ? 63 : 31);
    int from = random.nextInt(SCRATCH);
    int one = pick(SCRATCH, SCRATCH, 10, 10, 0);
    int two = pick(SCRATCH_2, SCRATCH_2, 11, 11, 0);
    int to = pick(one, two);
    int shiftLeft = word(wide ? 0x13 : 0x1b, one, 1, from, 0, 0) | left << 20;
    int shiftRight = word(wide ? 0x13 : 0x1b, two, 5, from, 0, 0) | (wide ? 64 : 32) - left << 20;
    boolean leftFirst = random.nextBoolean();
    write(
        units.get(at).offset,
        leftFirst ? shiftLeft : shiftRight,
        leftFirst ? shiftRight : shiftLeft,
        word(0x33, to, 6, one, two, 0),
        word(0x33, pick(one, two), 0, pick(to, from), pick(one, two, from), 0),
        word(0x33, pick(one, two), 4, pick(to, from), to, 0),
        NOP);
  }

  /** Two instructions that generated code may join, between others that use their registers. */
  private void pair(int at) {
    int from = random.nextInt(SCRATCH);
    int first = pick(SCRATCH, SCRATCH, 10, 10, 0);
    int to = pick(first, first, SCRATCH_2, 11);
    int other = pick(SCRATCH_2, 11, first, from);
    boolean wide = random.nextBoolean();
    int shifts = wide ? 0x13 : 0x1b;
    int left = wide ? pick(32, 48, 56) : pick(16, 24);
    int right = left - pick(0, 0, 1, 3, 16, -1) | pick(0, 0x400);
    int value = random.nextBoolean() ? random.nextInt() : Integer.MAX_VALUE - random.nextInt(4096);
    int[] two =
        switch (random.nextInt(4)) {
          case 0 ->
              new int[] {
                pick(upper(first, value), relative(first, value)),
                word(pick(0x13, 0x1b), to, 0, first, 0, 0) | value << 20
              };
          case 1 ->
              new int[] {
                word(0x13, first, 1, from, random.nextInt(5), 0),
                pick(word(0x33, to, 0, first, other, 0), word(0x33, to, 0, other, first, 0))
              };
          default ->
              new int[] {
                word(shifts, first, 1, from, 0, 0) | left << 20,
                word(shifts, to, 5, first, 0, 0) | right << 20
              };
        };
    write(
        units.get(at).offset,
        word(0x33, pick(first, SCRATCH_2), 4, from, other, 0),
        two[0],
        two[1],
        word(0x33, pick(first, to), 0, pick(to, from), pick(first, from), 0),
        word(0x33, pick(first, SCRATCH_2), 4, to, from, 0),
        NOP);
  }

  /** Continues at a later place through MRET or SRET. */
  private void returnTo(int at) {
    boolean machine = random.nextBoolean();
    int later = Math.min(units.size() - 1, at + 1 + random.nextInt(20));
    int distance = units.get(later).offset - units.get(at).offset;
    write(
        units.get(at).offset,
        relative(SCRATCH, distance),
        add(SCRATCH, distance),
        (machine ? 0x341 : 0x141) << 20 | SCRATCH << 15 | 1 << 12 | 0x73,
        machine ? 0x30200073 : 0x10200073,
        NOP,
        NOP);
  }

  /** Replaces what is at this place by instructions that do nothing. */
  void blank(Unit unit) {
    for (int at = unit.offset; at < unit.offset + unit.length; at += 2) {
      memory.putShort(at, (short) 1); // c.nop
    }
  }

  /** The instructions of a unit, for the assembler of the tests. */
  String assembly(Unit unit) {
    StringBuilder text = new StringBuilder();
    for (int at = unit.offset; at < unit.offset + unit.length; ) {
      int half = memory.getShort(at) & 0xffff;
      boolean compressed = (half & 3) != 3;
      text.append(
          compressed
              ? String.format(".half(0x%04x)", half)
              : String.format(".word(0x%08x)", memory.getInt(at)));
      at += compressed ? 2 : 4;
    }
    return text.append(String.format(" // 0x%x", RAM + unit.offset)).toString();
  }

  // Surroundings

  private void handlers() {
    write(
        0,
        read(0x342),
        word(0x33, TRAPS, 4, TRAPS, SCRATCH_2, 0),
        read(0x341),
        word(0x33, TRAPS, 0, TRAPS, SCRATCH_2, 0),
        read(0x343),
        word(0x33, TRAPS, 0, TRAPS, SCRATCH_2, 0),
        0x34002073 | SCRATCH << 7, // mscratch
        0x3003 | SCRATCH_2 << 7 | SCRATCH << 15, // ld
        0x34101073 | SCRATCH_2 << 15, // mepc
        0x3003 | SCRATCH_2 << 7 | SCRATCH << 15 | 8 << 20,
        0x30001073 | SCRATCH_2 << 15, // mstatus
        add(SCRATCH, 16),
        0x7013 | SCRATCH_2 << 7 | SCRATCH << 15 | 16 * ENTRIES - 1 << 20, // andi
        0x1063 | SCRATCH_2 << 15 | 8 << 7, // bnez
        add(SCRATCH, -16 * ENTRIES),
        0x34001073 | SCRATCH << 15,
        SFENCE_VMA,
        0x30200073);
    write(
        SUPERVISOR_HANDLER,
        read(0x141),
        word(0x33, TRAPS, 0, TRAPS, SCRATCH_2, 0),
        read(0x143),
        word(0x33, TRAPS, 0, TRAPS, SCRATCH_2, 0),
        read(0x142),
        word(0x33, TRAPS, 4, TRAPS, SCRATCH_2, 0),
        0x5063 | SCRATCH_2 << 15 | 8 << 7, // bgez
        0x10401073, // no more interrupts
        0x73);
    for (int i = 0; i < ENTRIES; i++) {
      long floatState = (long) pick(0, 1, 2, 2, 3, 3, 3, 3) << 13;
      if (mix != Mix.EVERYTHING && floatState != 0) {
        floatState = FLOAT_DIRTY; // Unicorn does not notice a change of the exception flags alone
      }
      long status = pick(0, 0, 1, 1, 3) << 11 | floatState | random.nextInt() & 0x6e01a2L;
      long base = (status >> 11 & 3) == 1 ? kernel + RAM : RAM;
      memory.putLong(TABLE + 16 * i, base + units.get(random.nextInt(units.size())).offset);
      memory.putLong(TABLE + 16 * i + 8, mix == Mix.EVERYTHING ? status : status & ~(MPRV | SUM));
    }
  }

  private static int read(int csr) {
    return csr << 20 | 2 << 12 | SCRATCH_2 << 7 | 0x73;
  }

  private void write(int offset, int... words) {
    for (int i = 0; i < words.length; i++) {
      memory.putInt(offset + 4 * i, words[i]);
    }
  }

  private void pageTables() {
    for (int table : new int[] {ROOT, MIDDLE, LEAVES}) {
      for (int i = 0; i < 512; i++) {
        memory.putLong(table + 8 * i, 0);
      }
    }
    memory.putLong(ROOT, VALID_PAGE | USER); // the first GiB, with the device
    memory.putLong(ROOT + 16, entry(MIDDLE >> 12, 1));
    memory.putLong(ROOT + 8 * 510, entry(MIDDLE >> 12, 1 | GLOBAL));
    memory.putLong(MIDDLE, entry(LEAVES >> 12, 1));
    for (int page = 0; page < RAM_BYTES >> 12; page++) {
      boolean code = page >= CODE >> 12 && page < CODE_END >> 12;
      int flags = page >= DATA_PAGE ? dataFlags() : VALID_PAGE;
      memory.putLong(LEAVES + 8 * page, entry(page, code ? pick(0xcf, 0xdf, 0xcb, 0xdb) : flags));
    }
  }

  private int dataFlags() {
    int flags = random.nextInt(4) == 0 ? random.nextInt(256) : 7 | random.nextInt(16) << 4;
    return (flags & 4) == 0 ? flags | 0x40 : flags;
  }

  private static int entry(int page, int flags) {
    return (int) ((RAM >> 12) + page << 10) | flags;
  }
}
