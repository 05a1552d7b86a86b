package vmft.riscv64;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import vmft.api.Hart;
import vmft.device.StateWriter;
import vmft.engine.CpuState;
import vmft.engine.GuestMemory;

/**
 * The architectural state of a stopped hart, in the terms of the RISC-V specification, so that one
 * engine can import what another exported.
 *
 * @param count instructions retired since power-on
 * @param pc virtual address of the next instruction
 * @param privilege 0 user, 1 supervisor, 3 machine
 * @param x integer registers; {@code x[0]} is 0
 * @param f floating-point registers, raw bits
 * @param csrs values by CSR address, without aliases: {@code fcsr} but not {@code fflags}, {@code
 *     mstatus} but not {@code sstatus}
 * @param reservation address that LR reserved, -1 for none; engines may choose virtual or physical
 * @param reservedValue the value that LR loaded
 * @param waiting whether the hart has executed WFI and no interrupt has ended it
 */
public record HartState(
    long count,
    long pc,
    int privilege,
    long[] x,
    long[] f,
    SortedMap<Integer, Long> csrs,
    long reservation,
    long reservedValue,
    boolean waiting)
    implements CpuState {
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

  private static final String[] MODES = {"user", "supervisor", "reserved", "machine"};

  /** The registers of a hart that has to be a RISC-V one. */
  public static HartState of(CpuState state) {
    if (state instanceof HartState hart) {
      return hart;
    }
    throw new UnsupportedOperationException("registers: expected a riscv64 machine, found another");
  }

  @Override
  public Hart asHart(int number) {
    return new Registers(number, this);
  }

  @Override
  public long physical(long address, GuestMemory memory) {
    return GuestAddresses.mapped(address, GuestAddresses.satp(this), memory);
  }

  @Override
  public byte[] fingerprint() {
    StateWriter out = new StateWriter().putLong(count).putLong(pc).putLong(privilege);
    Arrays.stream(x).forEach(out::putLong);
    Arrays.stream(f).forEach(out::putLong);
    csrs.forEach((address, value) -> out.putLong(address).putLong(value));
    return out.putLong(reservation).putLong(reservedValue).putLong(waiting ? 1 : 0).toBytes();
  }

  @Override
  public byte[] toBytes() {
    StateWriter out = new StateWriter();
    out.putLong(count).putLong(pc).putInt(privilege);
    Arrays.stream(x).forEach(out::putLong);
    Arrays.stream(f).forEach(out::putLong);
    out.putInt(csrs.size());
    csrs.forEach((address, value) -> out.putInt(address).putLong(value));
    out.putLong(reservation).putLong(reservedValue).putBoolean(waiting);
    return out.toBytes();
  }

  /**
   * Reads what {@link #toBytes} returned.
   *
   * @throws RuntimeException if the bytes are no valid state
   */
  public static HartState read(ByteBuffer in) {
    long count = in.getLong();
    long pc = in.getLong();
    int privilege = in.getInt();
    if (count < 0 || count > MAX_COUNT || (pc & 1) != 0 || !List.of(0, 1, 3).contains(privilege)) {
      throw new IllegalArgumentException(
          "expected an even pc, the mode 0, 1 or 3, and a possible count");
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

  @Override
  public Map<String, String> listing() {
    Map<String, String> listing = new LinkedHashMap<>();
    listing.put("count", Long.toString(count));
    listing.put("pc", hex(pc));
    listing.put("privilege", Integer.toString(privilege));
    for (int i = 1; i < x.length; i++) {
      listing.put("x" + i + "/" + X_NAMES.get(i), hex(x[i]));
    }
    for (int i = 0; i < f.length; i++) {
      listing.put("f" + i, hex(f[i]));
    }
    csrs.forEach((address, value) -> listing.put(csrName(address), hex(value)));
    listing.put("reservation", hex(reservation));
    listing.put("reserved value", hex(reservedValue));
    listing.put("waiting", Boolean.toString(waiting));
    return listing;
  }

  private static String csrName(int address) {
    return CSR_NAMES.getOrDefault(address, String.format("csr 0x%03x", address));
  }

  private static String hex(long value) {
    return String.format("%016x", value);
  }

  @Override
  public List<String> registerDump() {
    Map<String, String> listing = listing();
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format("pc %016x  %s mode  after %d instructions", pc, MODES[privilege], count));
    lines.add(csrs(listing, "mepc", "mcause", "mtval", "mtvec", "mstatus"));
    lines.add(csrs(listing, "sepc", "scause", "stval", "stvec", "satp"));
    for (int first = 0; first < x.length; first += 4) {
      StringBuilder line = new StringBuilder();
      for (int i = first; i < first + 4; i++) {
        line.append(String.format("%-4s %016x  ", X_NAMES.get(i), x[i]));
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
