package vmft.machine;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import vmft.core.Sha256;
import vmft.device.StateWriter;
import vmft.engine.HartState;
import vmft.log.StateDigest;

/**
 * Registers and device states of a stopped machine, to compare, to explain a crash, or to save.
 *
 * @param turn see {@link Harts#turn}; not saved here
 */
record MachineState(List<HartState> harts, long[] turn, Map<MemoryMap, byte[]> devices) {
  private static final List<String> X_NAMES =
      List.of(
          "zero", "ra", "sp", "gp", "tp", "t0", "t1", "t2", "s0", "s1", "a0", "a1", "a2", "a3",
          "a4", "a5", "a6", "a7", "s2", "s3", "s4", "s5", "s6", "s7", "s8", "s9", "s10", "s11",
          "t3", "t4", "t5", "t6");
  private static final Map<Integer, String> CSR_NAMES =
      Map.ofEntries(
          Map.entry(0x003, "fcsr"),
          Map.entry(0x104, "sie"),
          Map.entry(0x105, "stvec"),
          Map.entry(0x106, "scounteren"),
          Map.entry(0x140, "sscratch"),
          Map.entry(0x141, "sepc"),
          Map.entry(0x142, "scause"),
          Map.entry(0x143, "stval"),
          Map.entry(0x180, "satp"),
          Map.entry(0x300, "mstatus"),
          Map.entry(0x301, "misa"),
          Map.entry(0x302, "medeleg"),
          Map.entry(0x303, "mideleg"),
          Map.entry(0x304, "mie"),
          Map.entry(0x305, "mtvec"),
          Map.entry(0x306, "mcounteren"),
          Map.entry(0x340, "mscratch"),
          Map.entry(0x341, "mepc"),
          Map.entry(0x342, "mcause"),
          Map.entry(0x343, "mtval"),
          Map.entry(0x344, "mip"));

  /** A century of instructions. The engine calculates with counts beyond the present one. */
  private static final long MAX_COUNT = 1L << 62;

  private static final String[] MODES = {"user", "supervisor", "reserved", "machine"};

  /**
   * The first 128 bits of a SHA-256.
   *
   * @param ram null to leave RAM out
   */
  StateDigest digest(PageChecksums ram) {
    MessageDigest sha256 = Sha256.create();
    for (HartState hart : harts) {
      add(sha256, hart.count(), hart.pc(), hart.privilege());
      add(sha256, hart.x());
      add(sha256, hart.f());
      hart.csrs().forEach((address, value) -> add(sha256, address, value));
      add(sha256, hart.reservation(), hart.reservedValue(), hart.waiting() ? 1 : 0);
    }
    add(sha256, turn);
    for (byte[] state : devices.values()) {
      add(sha256, state.length);
      sha256.update(state);
    }
    if (ram != null) {
      add(sha256, ram.digest());
    }
    ByteBuffer hash = ByteBuffer.wrap(sha256.digest());
    return new StateDigest(hash.getLong(), hash.getLong());
  }

  private static void add(MessageDigest digest, long... values) {
    ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
    bytes.asLongBuffer().put(values);
    digest.update(bytes);
  }

  void save(StateWriter out) {
    harts.forEach(hart -> save(hart, out));
    for (byte[] state : devices.values()) {
      out.putInt(state.length).putBytes(state);
    }
  }

  static void save(HartState hart, StateWriter out) {
    out.putLong(hart.count()).putLong(hart.pc()).putInt(hart.privilege());
    Arrays.stream(hart.x()).forEach(out::putLong);
    Arrays.stream(hart.f()).forEach(out::putLong);
    out.putInt(hart.csrs().size());
    hart.csrs().forEach((address, value) -> out.putInt(address).putLong(value));
    out.putLong(hart.reservation()).putLong(hart.reservedValue()).putBoolean(hart.waiting());
  }

  /**
   * Reads what {@link #save} wrote.
   *
   * @throws RuntimeException if the bytes are no valid state
   */
  static MachineState restore(ByteBuffer in, int harts) {
    List<HartState> states = new ArrayList<>();
    while (states.size() < harts) {
      states.add(restoreHart(in));
      if (states.get(0).count() != states.get(states.size() - 1).count()) {
        throw new IllegalArgumentException("harts have different counts");
      }
    }
    Map<MemoryMap, byte[]> devices = new EnumMap<>(MemoryMap.class);
    for (MemoryMap place : MemoryMap.values()) {
      if (place == MemoryMap.PLATFORM_BUS && !in.hasRemaining()) {
        continue;
      }
      byte[] state = new byte[Math.min(in.getInt(), in.remaining())];
      in.get(state);
      devices.put(place, state);
    }
    return new MachineState(states, new long[0], devices);
  }

  static HartState restoreHart(ByteBuffer in) {
    long count = in.getLong();
    long pc = in.getLong();
    int privilege = in.getInt();
    if (count < 0 || count > MAX_COUNT || (pc & 1) != 0 || !List.of(0, 1, 3).contains(privilege)) {
      throw new IllegalArgumentException("count=" + count + " pc=" + pc + " mode=" + privilege);
    }
    long[] x = new long[X_NAMES.size()];
    long[] f = new long[x.length];
    Arrays.setAll(x, i -> in.getLong());
    Arrays.setAll(f, i -> in.getLong());
    SortedMap<Integer, Long> csrs = new TreeMap<>();
    for (int left = in.getInt(); left > 0; left--) {
      csrs.put(in.getInt(), in.getLong());
    }
    return new HartState(
        count, pc, privilege, x, f, csrs, in.getLong(), in.getLong(), in.get() != 0);
  }

  /** The hart whose turn it is. */
  private int running() {
    return turn.length == 0 ? 0 : (int) turn[0];
  }

  /** Every register and device by name, in hexadecimal. */
  Map<String, String> listing() {
    Map<String, String> listing = new LinkedHashMap<>();
    for (int i = 0; i < harts.size(); i++) {
      String prefix = harts.size() == 1 ? "" : "hart " + i + " ";
      listing(harts.get(i)).forEach((name, value) -> listing.put(prefix + name, value));
    }
    if (turn.length > 0) {
      listing.put("turn", Arrays.toString(turn));
    }
    devices.forEach(
        (place, state) ->
            listing.put(
                "device " + place.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                HexFormat.of().formatHex(state)));
    return listing;
  }

  private static Map<String, String> listing(HartState hart) {
    Map<String, String> listing = new LinkedHashMap<>();
    listing.put("count", Long.toString(hart.count()));
    listing.put("pc", hex(hart.pc()));
    listing.put("privilege", Integer.toString(hart.privilege()));
    for (int i = 1; i < hart.x().length; i++) {
      listing.put("x" + i + "/" + X_NAMES.get(i), hex(hart.x()[i]));
    }
    for (int i = 0; i < hart.f().length; i++) {
      listing.put("f" + i, hex(hart.f()[i]));
    }
    hart.csrs().forEach((address, value) -> listing.put(csrName(address), hex(value)));
    listing.put("reservation", hex(hart.reservation()));
    listing.put("reserved value", hex(hart.reservedValue()));
    listing.put("waiting", Boolean.toString(hart.waiting()));
    return listing;
  }

  private static String csrName(int address) {
    return CSR_NAMES.getOrDefault(address, String.format("csr 0x%03x", address));
  }

  private static String hex(long value) {
    return String.format("%016x", value);
  }

  /** The registers that explain a crash, in a few lines. */
  List<String> registerDump() {
    HartState hart = harts.get(running());
    Map<String, String> listing = listing(hart);
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format(
            "pc %016x  %s mode  after %d instructions%s",
            hart.pc(),
            MODES[hart.privilege()],
            hart.count(),
            harts.size() == 1 ? "" : "  hart " + running()));
    lines.add(csrs(listing, "mepc", "mcause", "mtval", "mtvec", "mstatus"));
    lines.add(csrs(listing, "sepc", "scause", "stval", "stvec", "satp"));
    for (int first = 0; first < hart.x().length; first += 4) {
      StringBuilder line = new StringBuilder();
      for (int i = first; i < first + 4; i++) {
        line.append(String.format("%-4s %016x  ", X_NAMES.get(i), hart.x()[i]));
      }
      lines.add(line.toString().stripTrailing());
    }
    return lines;
  }

  private static String csrs(Map<String, String> listing, String... names) {
    List<String> fields = new ArrayList<>();
    for (String name : names) {
      fields.add(name + " " + listing.get(name));
    }
    return String.join("  ", fields);
  }
}
