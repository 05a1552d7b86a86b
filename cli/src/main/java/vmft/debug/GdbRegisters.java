package vmft.debug;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import vmft.api.Hart;

/** A hart's registers by gdb's numbers, and the target description that gives gdb their names. */
final class GdbRegisters {
  private static final int FFLAGS = 0x001;
  private static final int FRM = 0x002;
  private static final int FCSR = 0x003;

  private static final String[] X_NAMES =
      ("zero ra sp gp tp t0 t1 t2 fp s1 a0 a1 a2 a3 a4 a5 a6 a7 s2 s3 s4 s5 s6 s7 s8 s9 s10 s11"
              + " t3 t4 t5 t6")
          .split(" ");
  private static final String[] F_NAMES =
      ("ft0 ft1 ft2 ft3 ft4 ft5 ft6 ft7 fs0 fs1 fa0 fa1 fa2 fa3 fa4 fa5 fa6 fa7 fs2 fs3 fs4 fs5"
              + " fs6 fs7 fs8 fs9 fs10 fs11 ft8 ft9 ft10 ft11")
          .split(" ");

  private static final Map<Integer, String> CSR_NAMES =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry(0x100, "sstatus"),
              Map.entry(0x104, "sie"),
              Map.entry(0x105, "stvec"),
              Map.entry(0x106, "scounteren"),
              Map.entry(0x10a, "senvcfg"),
              Map.entry(0x140, "sscratch"),
              Map.entry(0x141, "sepc"),
              Map.entry(0x142, "scause"),
              Map.entry(0x143, "stval"),
              Map.entry(0x144, "sip"),
              Map.entry(0x180, "satp"),
              Map.entry(0x300, "mstatus"),
              Map.entry(0x301, "misa"),
              Map.entry(0x302, "medeleg"),
              Map.entry(0x303, "mideleg"),
              Map.entry(0x304, "mie"),
              Map.entry(0x305, "mtvec"),
              Map.entry(0x306, "mcounteren"),
              Map.entry(0x30a, "menvcfg"),
              Map.entry(0x340, "mscratch"),
              Map.entry(0x341, "mepc"),
              Map.entry(0x342, "mcause"),
              Map.entry(0x343, "mtval"),
              Map.entry(0x344, "mip"),
              Map.entry(0xb00, "mcycle"),
              Map.entry(0xb02, "minstret"),
              Map.entry(0xf14, "mhartid")));

  private record Register(String name, int bits, String type, ToLongFunction<Hart> value) {
    String hex(Hart hart) {
      StringBuilder text = new StringBuilder();
      long left = value.applyAsLong(hart);
      for (int i = 0; i < bits; i += 8) {
        text.append(String.format("%02x", left >>> i & 0xff));
      }
      return text.toString();
    }
  }

  private final List<Register> registers = new ArrayList<>();
  private final StringBuilder xml = new StringBuilder();

  GdbRegisters() {
    xml.append("<?xml version=\"1.0\"?><!DOCTYPE target SYSTEM \"gdb-target.dtd\"><target>");
    xml.append("<architecture>riscv:rv64</architecture>");
    xml.append("<osabi>none</osabi>"); // else gdb steps over traps instead of into them
    feature("cpu");
    for (int i = 0; i < X_NAMES.length; i++) {
      int number = i;
      String type = i == 1 ? "code_ptr" : i >= 2 && i <= 4 ? "data_ptr" : "int";
      add(X_NAMES[i], 64, type, hart -> hart.x(number));
    }
    add("pc", 64, "code_ptr", Hart::pc);
    feature("fpu");
    xml.append("<union id=\"riscv_double\"><field name=\"float\" type=\"ieee_single\"/>");
    xml.append("<field name=\"double\" type=\"ieee_double\"/></union>");
    for (int i = 0; i < F_NAMES.length; i++) {
      int number = i;
      add(F_NAMES[i], 64, "riscv_double", hart -> hart.f(number));
    }
    add("fflags", 32, "int", hart -> csr(hart, FFLAGS));
    add("frm", 32, "int", hart -> csr(hart, FRM));
    add("fcsr", 32, "int", hart -> csr(hart, FCSR));
    feature("virtual");
    add("priv", 64, "int", GdbRegisters::privilege);
    feature("csr");
    CSR_NAMES.forEach((address, name) -> add(name, 64, "int", hart -> csr(hart, address)));
    xml.append("</feature></target>");
  }

  private void feature(String name) {
    xml.append(registers.isEmpty() ? "" : "</feature>");
    xml.append("<feature name=\"org.gnu.gdb.riscv.").append(name).append("\">");
  }

  private void add(String name, int bits, String type, ToLongFunction<Hart> value) {
    xml.append(
        String.format(
            "<reg name=\"%s\" bitsize=\"%d\" type=\"%s\" regnum=\"%d\"/>",
            name, bits, type, registers.size()));
    registers.add(new Register(name, bits, type, value));
  }

  private static long csr(Hart hart, int address) {
    return hart.csr(address).orElse(0);
  }

  private static long privilege(Hart hart) {
    return switch (hart.mode()) {
      case USER -> 0;
      case SUPERVISOR -> 1;
      case MACHINE -> 3;
    };
  }

  /** The target description. */
  String xml() {
    return xml.toString();
  }

  /** Integer registers and the pc, as packet {@code g} has them. */
  String general(Hart hart) {
    StringBuilder text = new StringBuilder();
    registers.subList(0, X_NAMES.length + 1).forEach(each -> text.append(each.hex(hart)));
    return text.toString();
  }

  /** One register; empty if there is none with this number. */
  String one(long number, Hart hart) {
    return number >= 0 && number < registers.size() ? registers.get((int) number).hex(hart) : "";
  }
}
