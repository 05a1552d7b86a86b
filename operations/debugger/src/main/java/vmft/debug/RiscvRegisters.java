package vmft.debug;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import vmft.api.Hart;
import vmft.engine.CpuState;
import vmft.library.View;
import vmft.machine.Machine;
import vmft.riscv64.HartState;
import vmft.riscv64.RiscvBoard;

/** The registers of a riscv64 hart by the names and numbers that gdb knows. */
final class RiscvRegisters implements RegisterFile {
  /** The groups of registers, as gdb's target description calls them. */
  enum Feature {
    CPU,
    FPU,
    VIRTUAL,
    CSR
  }

  /** One hart of a stopped machine. */
  record Subject(Machine machine, Hart hart) {
    static Subject of(Machine machine, int hart) {
      return new Subject(machine, new View(machine).harts().get(hart));
    }

    RiscvBoard board() {
      return (RiscvBoard) machine.board();
    }

    long csr(int address) {
      return hart.csr(address).orElse(0);
    }
  }

  @FunctionalInterface
  interface Setter {
    HartState with(HartState state, long value) throws RefusedChange;
  }

  record Register(
      Feature feature,
      String name,
      int bits,
      String type,
      ToLongFunction<Subject> value,
      Setter setter) {}

  private static final String[] X_NAMES =
      ("zero ra sp gp tp t0 t1 t2 fp s1 a0 a1 a2 a3 a4 a5 a6 a7 s2 s3 s4 s5 s6 s7 s8 s9 s10 s11"
              + " t3 t4 t5 t6")
          .split(" ");
  private static final String[] F_NAMES =
      ("ft0 ft1 ft2 ft3 ft4 ft5 ft6 ft7 fs0 fs1 fa0 fa1 fa2 fa3 fa4 fa5 fa6 fa7 fs2 fs3 fs4 fs5"
              + " fs6 fs7 fs8 fs9 fs10 fs11 ft8 ft9 ft10 ft11")
          .split(" ");

  private static final int FCSR = 0x003;
  private static final int MSTATUS = 0x300;
  private static final int MIDELEG = 0x303;
  private static final int MIE = 0x304;
  private static final int MIP = 0x344;
  private static final int MCYCLE = 0xb00;
  private static final int MINSTRET = 0xb02;
  private static final int PMP_ADDRESS = 0x3b0;
  private static final int PMP_ENTRIES = 16;

  /** The bits of {@code mstatus} that the supervisor may write. */
  private static final long SUPERVISOR_STATUS = 0xc6122;

  /** Integer registers and the pc come first, as in packet {@code g}. */
  static final int GENERAL = X_NAMES.length + 1;

  static final RiscvRegisters FILE = new RiscvRegisters();
  static final List<Register> ALL = FILE.registers;

  private final List<Register> registers = new ArrayList<>();
  private final List<Description> descriptions = new ArrayList<>();

  private RiscvRegisters() {
    for (int i = 0; i < X_NAMES.length; i++) {
      int number = i;
      String type = i == 1 ? "code_ptr" : i >= 2 && i <= 4 ? "data_ptr" : "int";
      add(
          Feature.CPU,
          X_NAMES[i],
          64,
          type,
          it -> it.hart.x(number),
          (state, value) -> set(state, state.x(), number, number == 0 ? 0 : value));
    }
    add(
        Feature.CPU,
        "pc",
        64,
        "code_ptr",
        it -> it.hart.pc(),
        (state, pc) -> at(state, pc, state.privilege()));
    for (int i = 0; i < F_NAMES.length; i++) {
      int number = i;
      add(
          Feature.FPU,
          F_NAMES[i],
          64,
          "riscv_double",
          it -> it.hart.f(number),
          (state, value) -> set(state, state.f(), number, value));
    }
    partOfFcsr("fflags", 0x001, 31, 0);
    partOfFcsr("frm", 0x002, 7, 5);
    partOfFcsr("fcsr", FCSR, 255, 0);
    add(
        Feature.VIRTUAL,
        "priv",
        64,
        "int",
        it -> privilege(it.hart),
        (state, mode) -> at(state, state.pc(), (int) mode));
    addSupervisor();
    addMachine();
    addCounters();
  }

  @Override
  public String architecture() {
    // With an operating system, gdb steps over traps instead of into them.
    return "<architecture>riscv:rv64</architecture><osabi>none</osabi>";
  }

  @Override
  public String types(String feature) {
    return feature.endsWith("fpu")
        ? "<union id=\"riscv_double\"><field name=\"float\" type=\"ieee_single\"/><field name=\"double\" type=\"ieee_double\"/></union>"
        : "";
  }

  @Override
  public List<Description> all() {
    return descriptions;
  }

  @Override
  public int pc() {
    return GENERAL - 1;
  }

  @Override
  public byte[] read(int number, Machine machine, int hart, CpuState state) {
    Register register = registers.get(number);
    return GdbRegisters.toBytes(
        register.bits, register.value.applyAsLong(new Subject(machine, state.asHart(hart))));
  }

  @Override
  public CpuState write(int number, CpuState state, byte[] value) throws RefusedChange {
    return registers.get(number).setter.with(HartState.of(state), GdbRegisters.toLong(value));
  }

  private void addSupervisor() {
    csr(
        "sstatus",
        it -> it.csr(0x100),
        (state, value) -> bits(state, MSTATUS, SUPERVISOR_STATUS, value));
    csr(
        "sie",
        it -> it.csr(0x104),
        (state, value) -> bits(state, MIE, state.csrs().get(MIDELEG), value));
    stored(0x105, "stvec", "scounteren");
    stored(0x10a, "senvcfg");
    stored(0x140, "sscratch", "sepc", "scause", "stval");
    csr(
        "sip",
        it -> it.csr(0x144),
        (state, value) -> bits(state, MIP, state.csrs().get(MIDELEG) & 2, value));
    fixed("stimecmp", it -> it.board().supervisorTimer(it.hart.number()));
    stored(0x180, "satp");
  }

  private void addMachine() {
    stored(MSTATUS, "mstatus");
    fixed("misa", it -> it.csr(0x301));
    stored(0x302, "medeleg", "mideleg", "mie", "mtvec", "mcounteren");
    stored(0x30a, "menvcfg");
    fixed("mcountinhibit", it -> 0);
    stored(0x340, "mscratch", "mepc", "mcause", "mtval", "mip");
    stored(0x3a0, "pmpcfg0");
    stored(0x3a2, "pmpcfg2");
    for (int i = 0; i < PMP_ENTRIES; i++) {
      stored(PMP_ADDRESS + i, "pmpaddr" + i);
    }
    stored(0x747, "mseccfg");
    List.of("mvendorid", "marchid", "mimpid").forEach(name -> fixed(name, it -> 0));
    fixed("mhartid", it -> it.hart.number());
  }

  private void addCounters() {
    stored(MCYCLE, "mcycle");
    stored(MINSTRET, "minstret");
    fixed("cycle", it -> it.csr(MCYCLE));
    fixed("time", it -> it.board().lastTime());
    fixed("instret", it -> it.csr(MINSTRET));
  }

  private void add(
      Feature feature,
      String name,
      int bits,
      String type,
      ToLongFunction<Subject> value,
      Setter setter) {
    registers.add(new Register(feature, name, bits, type, value, setter));
    descriptions.add(
        new Description(
            "org.gnu.gdb.riscv." + feature.name().toLowerCase(Locale.ROOT), name, bits, type));
  }

  private void partOfFcsr(String name, int address, int mask, int shift) {
    Setter setter = (state, value) -> bits(state, FCSR, mask << shift, value << shift);
    add(Feature.FPU, name, 32, "int", it -> it.csr(address), setter);
  }

  private void csr(String name, ToLongFunction<Subject> value, Setter setter) {
    add(Feature.CSR, name, 64, "int", value, setter);
  }

  /** Registers that a hart's state has, at this address and the next ones. */
  private void stored(int first, String... names) {
    for (int i = 0; i < names.length; i++) {
      int address = first + i;
      csr(names[i], it -> it.csr(address), (state, value) -> bits(state, address, -1, value));
    }
  }

  private void fixed(String name, ToLongFunction<Subject> value) {
    csr(
        name,
        value,
        (state, ignored) -> {
          throw new RefusedChange("gdb cannot write " + name);
        });
  }

  private static HartState set(HartState state, long[] file, int number, long value) {
    file[number] = value;
    return state;
  }

  private static HartState bits(HartState state, int csr, long mask, long value)
      throws RefusedChange {
    if (state.csrs().computeIfPresent(csr, (address, old) -> old & ~mask | value & mask) == null) {
      throw new RefusedChange("a hart with --cpu rv64gc lacks this register");
    }
    return state;
  }

  private static HartState at(HartState state, long pc, int privilege) {
    return new HartState(
        state.count(), pc, privilege, state.x(), state.f(), state.csrs(), -1, 0, false);
  }

  private static long privilege(Hart hart) {
    return switch (hart.mode()) {
      case USER -> 0;
      case SUPERVISOR -> 1;
      case MACHINE -> 3;
    };
  }
}
