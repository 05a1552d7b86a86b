package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Register;
import java.util.function.LongSupplier;
import vmft.amd64.Bits;
import vmft.amd64.LocalApic;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;

/**
 * Reads and writes control registers, debug registers and MSRs. A write that would leave 64-bit
 * mode raises #GP.
 */
final class SystemRegisters {
  private static final long CR0_WRITABLE = 0xe005_002fL;
  private static final long CR0_REQUIRED = Bits.CR0_PE | Bits.CR0_PG;
  private static final long CR4_WRITABLE = 0x15_07fc;
  private static final long DR6_WRITABLE = 0xe00f;
  private static final long DR7_WRITABLE = 0xffff_23ffL;

  /** DR7.GD makes each access to a debug register fault. DR6.BD, the same bit, reports that. */
  private static final long GENERAL_DETECT = 1 << 13;

  /**
   * The bit CR4.DE. While it is clear, DR4 and DR5 are aliases of DR6 and DR7 (Intel SDM 3B, "Debug
   * Registers DR4 and DR5").
   */
  private static final long DEBUG_EXTENSIONS = 1 << 3;

  private static final int TSC = 0x10;
  private static final int PLATFORM_ID = 0x17;
  private static final int APIC_BASE = 0x1b;
  private static final int FEATURE_CONTROL = 0x3a;
  private static final int MICROCODE = 0x8b;
  private static final int ARCH_CAPABILITIES = 0x10a;
  private static final int MISC_ENABLE = 0x1a0;
  private static final int DEBUG_CONTROL = 0x1d9;
  private static final int TSC_DEADLINE = 0x6e0;

  /** The bits that tell a kernel which leaks by speculation it need not work around. */
  private static final long NOT_AFFECTED = 0x4000_0000_0d10_e171L;

  private static final int FAST_STRINGS = 1;

  private final Cpu cpu;
  private final LocalApic apic;
  private final LongSupplier clock;

  /**
   * Creates the registers of one hart.
   *
   * @param clock guest time in ticks; the engine records each reading
   */
  SystemRegisters(Cpu cpu, LocalApic apic, LongSupplier clock) {
    this.cpu = cpu;
    this.apic = apic;
    this.clock = clock;
  }

  long timeStamp() {
    return clock.getAsLong() * LocalApic.CYCLES_PER_TICK + cpu.get(Reg.TSC_ADJUST);
  }

  /**
   * Returns the control or debug register with this name in iced, or raises the fault of an access
   * to it.
   */
  private Reg named(int register) {
    Fault.requireDefined(
        register != Register.DR4 && register != Register.DR5
            || !cpu.has(Reg.CR4, DEBUG_EXTENSIONS));
    if (Register.isDR(register) && cpu.has(Reg.DR7, GENERAL_DETECT)) {
      cpu.replace(Reg.DR7, GENERAL_DETECT, 0);
      cpu.replace(Reg.DR6, GENERAL_DETECT | 0xf, GENERAL_DETECT);
      throw new Fault(Fault.DEBUG);
    }
    return switch (register) {
      case Register.CR0 -> Reg.CR0;
      case Register.CR2 -> Reg.CR2;
      case Register.CR3 -> Reg.CR3;
      case Register.CR4 -> Reg.CR4;
      case Register.DR0, Register.DR1, Register.DR2, Register.DR3 ->
          Reg.DR0.plus(register - Register.DR0);
      case Register.DR4, Register.DR6 -> Reg.DR6;
      case Register.DR5, Register.DR7 -> Reg.DR7;
      default -> throw new Fault(Fault.INVALID_OPCODE);
    };
  }

  long get(int register) {
    return register == Register.CR8 ? apic.priorityClass() : cpu.get(named(register));
  }

  void set(int register, long value) {
    if (register == Register.CR8) {
      Fault.require(value >>> 4 == 0);
      apic.setPriorityClass((int) value);
      return;
    }
    store(named(register), value);
  }

  /** Writes a register that an instruction or an MSR names. */
  void store(Reg register, long value) {
    cpu.set(register, accepted(register, value));
  }

  /** Returns the value that a register has after a write, or raises #GP for an invalid value. */
  long accepted(Reg target, long value) {
    Fault.require(
        switch (target) {
          case CR0 -> value >>> 32 == 0 && (value & CR0_REQUIRED) == CR0_REQUIRED;
          case CR3 -> value >>> PageEntry.PHYSICAL_BITS == 0;
          case CR4 -> (value & ~CR4_WRITABLE) == 0 && (value & Bits.CR4_PAE) != 0;
          case DR6, DR7, FMASK, TSC_AUX -> value >>> 32 == 0;
          case LSTAR, CSTAR, FS_BASE, GS_BASE, KERNEL_GS_BASE -> PageEntry.isCanonical(value);
          case EFER -> (value & ~(Bits.EFER_SCE | Bits.EFER_NXE) | 1 << 10) == Bits.EFER_LONG_MODE;
          default -> true;
        });
    return switch (target) {
      case CR0 -> value & CR0_WRITABLE | Bits.CR0_ET;
      case DR6 -> value & DR6_WRITABLE | Bits.DR6_DEFAULT;
      case DR7 -> value & DR7_WRITABLE | Bits.DR7_DEFAULT;
      case EFER -> value | Bits.EFER_LONG_MODE;
      default -> value;
    };
  }

  /** Returns the register that stores this MSR, or null. */
  private static Reg stored(int msr) {
    return switch (msr) {
      case 0x3b -> Reg.TSC_ADJUST;
      case 0x277 -> Reg.PAT;
      case 0xc000_0080 -> Reg.EFER;
      case 0xc000_0081 -> Reg.STAR;
      case 0xc000_0082 -> Reg.LSTAR;
      case 0xc000_0083 -> Reg.CSTAR;
      case 0xc000_0084 -> Reg.FMASK;
      case 0xc000_0100 -> Reg.FS_BASE;
      case 0xc000_0101 -> Reg.GS_BASE;
      case 0xc000_0102 -> Reg.KERNEL_GS_BASE;
      case 0xc000_0103 -> Reg.TSC_AUX;
      default -> null;
    };
  }

  long readMsr(int msr) {
    if (stored(msr) != null) {
      return cpu.get(stored(msr));
    }
    return switch (msr) {
      case TSC -> timeStamp();
      case APIC_BASE -> apic.base();
      case TSC_DEADLINE -> apic.deadlineCycles();
      case ARCH_CAPABILITIES -> NOT_AFFECTED;
      case MISC_ENABLE -> FAST_STRINGS;
      case FEATURE_CONTROL -> 1; // locked, with nothing enabled
      case PLATFORM_ID, MICROCODE, DEBUG_CONTROL -> 0;
      default ->
          apic.read(msr - LocalApic.FIRST_MSR).orElseThrow(() -> new Fault(Fault.PROTECTION));
    };
  }

  void writeMsr(int msr, long value) {
    if (stored(msr) != null) {
      store(stored(msr), value);
      return;
    }
    switch (msr) {
      case TSC -> cpu.set(Reg.TSC_ADJUST, cpu.get(Reg.TSC_ADJUST) + value - timeStamp());
      case APIC_BASE -> Fault.require(value == apic.base());
      case TSC_DEADLINE -> apic.setDeadlineCycles(value, cpu.get(Reg.TSC_ADJUST));
      case MISC_ENABLE, MICROCODE, DEBUG_CONTROL -> {}
      default -> Fault.require(apic.write(msr - LocalApic.FIRST_MSR, value));
    }
  }
}
