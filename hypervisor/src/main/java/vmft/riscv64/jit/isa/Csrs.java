package vmft.riscv64.jit.isa;

import static vmft.riscv64.jit.memory.Mstatus.FS;
import static vmft.riscv64.jit.memory.Mstatus.MIE;
import static vmft.riscv64.jit.memory.Mstatus.MPIE;
import static vmft.riscv64.jit.memory.Mstatus.MPP;
import static vmft.riscv64.jit.memory.Mstatus.MPP_SHIFT;
import static vmft.riscv64.jit.memory.Mstatus.MPRV;
import static vmft.riscv64.jit.memory.Mstatus.MXR;
import static vmft.riscv64.jit.memory.Mstatus.SIE;
import static vmft.riscv64.jit.memory.Mstatus.SPIE;
import static vmft.riscv64.jit.memory.Mstatus.SPP;
import static vmft.riscv64.jit.memory.Mstatus.SUM;
import static vmft.riscv64.jit.memory.Mstatus.TSR;
import static vmft.riscv64.jit.memory.Mstatus.TVM;
import static vmft.riscv64.jit.memory.Mstatus.TW;
import static vmft.riscv64.jit.memory.Privilege.MACHINE;
import static vmft.riscv64.jit.memory.Privilege.SUPERVISOR;
import static vmft.riscv64.jit.memory.Privilege.USER;

import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import vmft.engine.AnswerQueue;
import vmft.riscv64.HartState;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Pmp;
import vmft.riscv64.jit.memory.Translations;

/** Control and status registers: who may access them, and what a write changes. */
public final class Csrs {
  private static final long SEED_VALID = 2L << 30;

  public static final int SSTATUS = 0x100;
  public static final int STVEC = 0x105;
  public static final int SSCRATCH = 0x140;
  public static final int SEPC = 0x141;
  public static final int SCAUSE = 0x142;
  public static final int STVAL = 0x143;
  public static final int MTVEC = 0x305;
  static final int MEPC = 0x341;
  public static final int MCAUSE = 0x342;
  static final int MTVAL = 0x343;
  public static final int FFLAGS = 0x001;
  public static final int FRM = 0x002;
  public static final int FCSR = 0x003;
  private static final int SEED = 0x015;
  private static final int SIE_REGISTER = 0x104;
  public static final int SCOUNTEREN = 0x106;
  public static final int SENVCFG = 0x10a;
  private static final int SIP = 0x144;
  private static final int STIMECMP = 0x14d;
  private static final int SATP = 0x180;
  private static final int MSTATUS = 0x300;
  private static final int MISA = 0x301;
  private static final int MEDELEG = 0x302;
  private static final int MIDELEG = 0x303;
  private static final int MIE_REGISTER = 0x304;
  public static final int MCOUNTEREN = 0x306;
  public static final int MENVCFG = 0x30a;
  private static final int MSCRATCH = 0x340;
  private static final int MIP = 0x344;
  private static final int MSECCFG = 0x747;

  /** The name that states have for software's part of {@code mip}. The guest has no such CSR. */
  private static final int MVIP = 0x309;

  private static final int TINFO = 0x7a4;
  private static final int MCYCLE = 0xb00;
  private static final int MINSTRET = 0xb02;
  private static final int CYCLE = 0xc00;
  private static final int TIME = 0xc01;
  private static final int INSTRET = 0xc02;
  private static final int MHARTID = 0xf14;
  private static final int MCONFIGPTR = 0xf15;

  /** What a {@link HartState} holds besides PMP, in the order of addresses. */
  private static final int[] SAVED = {
    FCSR,
    STVEC,
    SCOUNTEREN,
    SSCRATCH,
    SEPC,
    SCAUSE,
    STVAL,
    SATP,
    MSTATUS,
    MISA,
    MEDELEG,
    MIDELEG,
    MIE_REGISTER,
    MTVEC,
    MCOUNTEREN,
    MSCRATCH,
    MEPC,
    MCAUSE,
    MTVAL,
    MIP,
    MCYCLE,
    MINSTRET
  };

  /** The further registers that a {@link HartState} holds for a hart with extensions. */
  private static final int[] SAVED_WITH_EXTENSIONS = {SENVCFG, MVIP, MENVCFG, MSECCFG};

  // Parts of mstatus
  private static final long SD = 1L << 63;
  private static final long XLEN_64 = 0xaL << 32;
  public static final long SSTATUS_WRITABLE = SIE | SPIE | SPP | FS | SUM | MXR;
  public static final long SSTATUS_READABLE = SSTATUS_WRITABLE | 3L << 32;
  private static final long MSTATUS_WRITABLE =
      SSTATUS_WRITABLE | MIE | MPIE | MPP | MPRV | TVM | TW | TSR;

  // Bits of menvcfg and senvcfg
  private static final long FIOM = 1;
  private static final long CBIE = 3 << 4;
  private static final long CBCFE = 1 << 6;
  public static final long CBZE = 1 << 7;
  private static final long ADUE = 1L << 61;
  private static final long PBMTE = 1L << 62;
  private static final long STCE = 1L << 63;
  private static final long SENVCFG_WRITABLE = FIOM | CBIE | CBCFE | CBZE;
  private static final long MENVCFG_WRITABLE = SENVCFG_WRITABLE | ADUE | PBMTE | STCE;

  // Bits of mseccfg: who may read the seed CSR besides machine mode
  private static final long USEED = 1 << 8;
  private static final long SSEED = 1 << 9;

  private static final long RV64GC = 2L << 62 | 0x14112d; // with S and U

  /** The bit of {@code misa} for Zba, Zbb and Zbs. All other extensions come and go with them. */
  private static final long B = 1 << 1;

  private static final int SSIP = 1 << 1;
  private static final int SEIP = 1 << 9;
  private static final long INTERRUPTS = 0xaaa;
  private static final long SUPERVISOR_INTERRUPTS = 0x222;
  private static final long DELEGABLE_EXCEPTIONS = 0xb3ff;

  private final Hart hart;
  private final AddressSpaces spaces;
  private final AnswerQueue answers;
  private final RiscvBus bus;
  public final Pmp pmp = new Pmp();

  private long satp;
  private long medeleg;
  private long mideleg;
  private long mie;
  private long mip;
  private long lines; // as last set by the platform
  private long virtualLines; // SEIP, if software has set it. Without extensions, mip alone has it
  private long cycleOffset;
  private long instretOffset;

  public Csrs(int number, Hart hart, AddressSpaces spaces, AnswerQueue answers, RiscvBus bus) {
    this.hart = hart;
    this.spaces = spaces;
    this.answers = answers;
    this.bus = bus;
    hart.set(Hart.MSTATUS, XLEN_64);
    put(MHARTID, number);
    put(MISA, RV64GC | B);
    put(MENVCFG, ADUE);
  }

  public void removeExtensions() {
    put(MISA, RV64GC);
    pmp.beLenient();
  }

  /** Whether the guest may use more than RV64GC. */
  public static boolean hasExtensions(Hart hart) {
    return (hart.get(Hart.CSRS + 8 * MISA) & B) != 0;
  }

  public boolean hasExtensions() {
    return hasExtensions(hart);
  }

  long get(int csr) {
    return hart.get(Hart.CSRS + 8 * csr);
  }

  void put(int csr, long value) {
    hart.set(Hart.CSRS + 8 * csr, value);
  }

  public long satp() {
    return satp;
  }

  /** Whether the MMU sets accessed and dirty bits, rather than raising page faults. */
  boolean updatesPageTable() {
    return (get(MENVCFG) & ADUE) != 0;
  }

  /** Whether page table entries may name a memory type. */
  boolean allowsMemoryTypes() {
    return (get(MENVCFG) & PBMTE) != 0;
  }

  /** Whether the supervisor's timer drives STIP, so that software cannot. */
  public boolean hasSupervisorTimer() {
    return get(MENVCFG) < 0;
  }

  /**
   * @param operation immediate operand of the instruction
   */
  boolean allowsCacheBlock(int operation) {
    long bits =
        switch (operation) {
          case Interpreter.INVALIDATE_BLOCK -> CBIE;
          case Interpreter.ZERO_BLOCK -> CBZE;
          default -> CBCFE;
        };
    return (hart.privilege() == MACHINE || (get(MENVCFG) & bits) != 0)
        && (hart.privilege() != USER || (get(SENVCFG) & bits) != 0);
  }

  boolean delegated(long cause) {
    return ((cause < 0 ? mideleg : medeleg) >>> cause & 1) != 0;
  }

  /** A reservation is a virtual address, which may mean another page now. Unicorn ignores that. */
  void forgetReservation() {
    if (hasExtensions()) {
      hart.set(Hart.RESERVATION, -1);
    }
  }

  /** Other harts have retired instructions, which {@code instret} does not count. */
  public void othersRetired(long instructions) {
    instretOffset -= instructions;
  }

  // Interrupts

  public void setLines(long levels, long driven) {
    long moved = (levels ^ lines) & driven;
    lines = levels & driven;
    mip = mip & ~moved | levels & moved | virtualLines;
  }

  public void raiseSupervisorSoftwareInterrupt() {
    mip |= SSIP;
  }

  /** Pending and enabled interrupts, whether or not they can be taken now. */
  public long pending() {
    return mip & mie;
  }

  /** The interrupts to take now; those for machine mode precede delegated ones. */
  long deliverable() {
    long pending = pending();
    if (pending == 0) {
      return 0;
    }
    int privilege = hart.privilege();
    long status = hart.get(Hart.MSTATUS);
    boolean machine = privilege < MACHINE || (status & MIE) != 0;
    boolean supervisor = privilege < SUPERVISOR || privilege == SUPERVISOR && (status & SIE) != 0;
    long forMachine = machine ? pending & ~mideleg : 0;
    return forMachine != 0 ? forMachine : supervisor ? pending & mideleg : 0;
  }

  // Floating-point status

  boolean floatIsOn() {
    return (hart.get(Hart.MSTATUS) & FS) != 0;
  }

  /** An operating system saves the registers only if they are dirty. */
  void markFloatDirty() {
    hart.set(Hart.MSTATUS, hart.get(Hart.MSTATUS) | FS);
  }

  /**
   * Returns the value for {@link Hart#FLOAT_MODE}. It is 0 for rounding to nearest away from zero,
   * which x86 cannot do, and unless FS is dirty.
   */
  public int floatMode() {
    return (hart.get(Hart.MSTATUS) & FS) == FS && roundingMode() < 4 ? roundingMode() + 1 : 0;
  }

  void raiseFloatFlags(int flags) {
    if ((flags & ~hart.get(Hart.FCSR)) != 0) {
      addCollectedFlags(flags);
      markFloatDirty();
    }
  }

  /**
   * Adds the flags that generated code has collected. Its floating-point state was dirty, and may
   * have been switched off since.
   */
  public void addCollectedFlags(int flags) {
    hart.set(Hart.FCSR, hart.get(Hart.FCSR) | flags);
  }

  public int roundingMode() {
    return (int) hart.get(Hart.FCSR) >> 5;
  }

  // Instructions

  /**
   * Executes a CSR instruction.
   *
   * @throws Trap if the access is illegal
   */
  void execute(Instruction i) {
    int csr = i.imm() >>> 20;
    int operation = i.imm() >>> 12 & 3;
    boolean immediate = (i.imm() >>> 14 & 1) != 0;
    long operand = immediate ? i.rs1() : hart.x(i.rs1());
    boolean writes = operation == 1 || i.rs1() != 0;
    if (hart.privilege() < (csr >> 8 & 3)
        || writes && csr >>> 10 == 3
        || !accessible(csr, writes)) {
      throw Trap.illegal(i.word());
    }
    long old = read(csr);
    if (writes && answers.divergence() == null) {
      long kept = csr == MIP && hasExtensions() ? old & ~SEIP | virtualLines : old;
      long combined =
          switch (operation) {
            case 1 -> operand;
            case 2 -> kept | operand;
            default -> kept & ~operand;
          };
      write(csr, combined);
    }
    hart.setX(i.rd(), old);
  }

  /** Executes {@code rdtime}. Returns false if that is illegal or diverges from the log. */
  public boolean readTime(int rd) {
    if (!counterEnabled(TIME)) {
      return false;
    }
    long time = answers.time(hart.count());
    if (answers.divergence() != null) {
      return false;
    }
    hart.setX(rd, time);
    return true;
  }

  private boolean accessible(int csr, boolean writes) {
    return switch (csr) {
      case FFLAGS, FRM, FCSR -> (hart.get(Hart.MSTATUS) & FS) != 0;
      case CYCLE, TIME, INSTRET -> counterEnabled(csr);
      case SEED -> writes && seedReadable();
      case SATP -> hart.privilege() == MACHINE || (hart.get(Hart.MSTATUS) & TVM) == 0;
      case SSTATUS, SIE_REGISTER, STVEC, SCOUNTEREN, SSCRATCH, SEPC, SCAUSE, STVAL, SIP -> true;
      case MSTATUS, MISA, MEDELEG, MIDELEG, MIE_REGISTER, MTVEC, MCOUNTEREN -> true;
      case MSCRATCH, MEPC, MCAUSE, MTVAL, MIP, MCYCLE, MINSTRET -> true;
      case SENVCFG, MENVCFG, MSECCFG, MCONFIGPTR -> hasExtensions();
      case STIMECMP ->
          hasExtensions()
              && (hart.privilege() == MACHINE || hasSupervisorTimer() && counterEnabled(TIME));
      default -> pmp.accessible(csr) || csr == TINFO || isZero(csr) && zeroVisible(csr);
    };
  }

  private boolean seedReadable() {
    return switch (hart.privilege()) {
      case MACHINE -> true;
      case SUPERVISOR -> (get(MSECCFG) & SSEED) != 0;
      default -> (get(MSECCFG) & USEED) != 0;
    };
  }

  /** Unicorn lets every mode read unused counters, so a machine with only RV64GC does the same. */
  private boolean zeroVisible(int csr) {
    return csr < CYCLE || !hasExtensions() || counterEnabled(csr);
  }

  private boolean counterEnabled(int csr) {
    int bit = csr & 31;
    return (hart.privilege() == MACHINE || (get(MCOUNTEREN) >>> bit & 1) != 0)
        && (hart.privilege() != USER || (get(SCOUNTEREN) >>> bit & 1) != 0);
  }

  /** Registers that exist and are always 0: identity, unused counters and triggers. */
  private static boolean isZero(int csr) {
    return csr >= 0xf11 && csr <= 0xf14
        || csr >= 0xb03 && csr < 0xb20
        || csr >= 0xc03 && csr < 0xc20
        || csr == 0x320
        || csr >= 0x323 && csr < 0x340
        || csr >= 0x7a0 && csr < TINFO;
  }

  private static long withDirtyBit(long status) {
    return (status & FS) == FS ? status | SD : status;
  }

  private long read(int csr) {
    return switch (csr) {
      case FFLAGS -> hart.get(Hart.FCSR) & 31;
      case FRM -> roundingMode();
      case FCSR -> hart.get(Hart.FCSR);
      case SEED -> answers.seed(hart.count()) | SEED_VALID;
      case TIME -> answers.time(hart.count());
      case CYCLE, MCYCLE -> hart.count() + cycleOffset;
      case INSTRET, MINSTRET -> hart.count() + instretOffset;
      case SSTATUS -> withDirtyBit(hart.get(Hart.MSTATUS) & SSTATUS_READABLE);
      case MSTATUS -> withDirtyBit(hart.get(Hart.MSTATUS));
      case SIE_REGISTER -> mie & mideleg;
      case SIP -> mip & mideleg;
      case SATP -> satp;
      case MEDELEG -> medeleg;
      case MIDELEG -> mideleg;
      case MIE_REGISTER -> mie;
      case MIP -> mip;
      case MVIP -> virtualLines;
      case STIMECMP -> bus.supervisorTimer();
      case TINFO -> 1; // no trigger exists
      default -> Pmp.isRegister(csr) ? pmp.read(csr) : get(csr);
    };
  }

  private void write(int csr, long value) {
    switch (csr) {
      case FFLAGS, FRM, FCSR -> writeFloat(csr, value);
      // The write does not count itself, so the next instruction reads the value.
      case MCYCLE -> cycleOffset = value - (hart.count() + 1);
      case MINSTRET -> instretOffset = value - (hart.count() + 1);
      case SSTATUS -> writeStatus(value, SSTATUS_WRITABLE);
      case MSTATUS -> writeStatus(value, MSTATUS_WRITABLE);
      case SIE_REGISTER -> mie = mie & ~mideleg | value & mideleg;
      case SIP -> mip = mip & ~(SSIP & mideleg) | value & SSIP & mideleg;
      case SATP -> {
        if (legal(csr, value, satp) == value) {
          satp = value;
          forgetReservation();
          spaces.satpWritten(satp);
        }
      }
      case MEDELEG -> medeleg = legal(csr, value, medeleg);
      case MIDELEG -> mideleg = legal(csr, value, mideleg);
      case MIE_REGISTER -> mie = legal(csr, value, mie);
      case MIP -> {
        long writable = SUPERVISOR_INTERRUPTS & ~(hasSupervisorTimer() ? RiscvEngine.STIP : 0);
        virtualLines = hasExtensions() ? value & SEIP : 0;
        // Software cannot clear the external interrupt.
        mip = mip & ~writable | value & writable | lines & SEIP;
      }
      case STIMECMP -> setSupervisorTimer(value);
      case MENVCFG -> {
        boolean timer = hasSupervisorTimer();
        put(csr, legal(csr, value, get(csr)));
        spaces.forgetTranslations();
        if (hasSupervisorTimer() != timer) {
          setSupervisorTimer(bus.supervisorTimer());
        }
      }
      case SEPC, STVEC, SENVCFG, SCOUNTEREN, SSCRATCH, SCAUSE, STVAL ->
          put(csr, legal(csr, value, get(csr)));
      case MEPC, MTVEC, MSECCFG, MCOUNTEREN, MSCRATCH, MCAUSE, MTVAL ->
          put(csr, legal(csr, value, get(csr)));
      default -> {
        if (Pmp.isRegister(csr)) {
          pmp.write(csr, value);
          spaces.forgetTranslations();
        }
      }
    }
  }

  /** What a register holds after a write: it never takes a value that the hart does not have. */
  private long legal(int csr, long value, long old) {
    return switch (csr) {
      case SATP -> value >>> 60 == 0 || Translations.pageTableLevels(value) > 0 ? value : old;
      case MSTATUS -> {
        long status = value & MSTATUS_WRITABLE | XLEN_64;
        boolean exists = (status & MPP) != 2 << MPP_SHIFT;
        yield exists ? status : status & ~MPP | old & MPP;
      }
      case MEDELEG -> value & DELEGABLE_EXCEPTIONS;
      case MIDELEG -> value & SUPERVISOR_INTERRUPTS;
      case MIE_REGISTER, MIP -> value & INTERRUPTS;
      case SEPC, MEPC -> value & ~1L;
      case STVEC, MTVEC -> (value & 2) == 0 ? value : old;
      case SENVCFG, MENVCFG -> {
        long writable = csr == SENVCFG ? SENVCFG_WRITABLE : MENVCFG_WRITABLE;
        boolean reserved = (value & CBIE) == 2 << 4;
        yield reserved ? value & writable & ~CBIE | old & CBIE : value & writable;
      }
      case MSECCFG -> value & (USEED | SSEED);
      case MVIP -> value & SEIP;
      case SCOUNTEREN, MCOUNTEREN -> hasExtensions() ? value & 0xffff_ffffL : value;
      default -> value;
    };
  }

  /** An interrupt ends at once. If the new time has passed already, it returns after a stop. */
  private void setSupervisorTimer(long ticks) {
    if (hasSupervisorTimer()) {
      mip &= ~RiscvEngine.STIP;
      lines &= ~RiscvEngine.STIP;
    }
    bus.setSupervisorTimer(ticks);
  }

  private void writeFloat(int csr, long value) {
    long flags = csr == FRM ? hart.get(Hart.FCSR) : value;
    long mode = csr == FFLAGS ? roundingMode() : csr == FRM ? value : value >>> 5;
    hart.set(Hart.FCSR, flags & 31 | (mode & 7) << 5);
    markFloatDirty();
  }

  private void writeStatus(long value, long writable) {
    long old = hart.get(Hart.MSTATUS);
    long status = legal(MSTATUS, old & ~writable | value & writable, old);
    hart.set(Hart.MSTATUS, status);
    if (((status ^ old) & MXR) != 0) {
      spaces.forgetTranslations();
    } else if (((status ^ old) & (SUM | MPRV | MPP)) != 0) {
      spaces.select();
    }
  }

  // Saving and restoring

  public SortedMap<Integer, Long> export() {
    SortedMap<Integer, Long> values = new TreeMap<>();
    for (int csr : SAVED) {
      values.put(csr, read(csr));
    }
    for (int csr : hasExtensions() ? SAVED_WITH_EXTENSIONS : new int[0]) {
      values.put(csr, read(csr));
    }
    for (int csr = Pmp.ADDRESS; csr < Pmp.ADDRESS + Pmp.ENTRIES; csr++) {
      values.put(csr, pmp.read(csr));
    }
    values.put(Pmp.CONFIG, pmp.read(Pmp.CONFIG));
    values.put(Pmp.CONFIG + 2, pmp.read(Pmp.CONFIG + 2));
    return values;
  }

  /**
   * Restores what {@link #export} returned. Expects the count to be restored, and caches to be
   * dropped afterwards.
   *
   * @throws IllegalArgumentException if the values are not those of this hart's registers
   */
  public void restore(SortedMap<Integer, Long> saved) {
    SortedMap<Integer, Long> values = new TreeMap<>(saved);
    // States of earlier releases lack mseccfg. There, the supervisor could read the seed, and
    // access all memory unless an entry of the PMP was active.
    boolean old = hasExtensions() && values.putIfAbsent(MSECCFG, SSEED) == null;
    if (old) {
      values.putIfAbsent(MVIP, 0L);
    }
    SortedSet<Integer> expected = new TreeSet<>(export().keySet());
    checkNone("expected a value for CSR 0x%x, found none", expected, values.keySet());
    checkNone("expected no value for CSR 0x%x", values.keySet(), expected);
    if (values.get(MISA) != get(MISA)) {
      throw new IllegalArgumentException(
          String.format(
              "hart state: expected the instruction set 0x%x, found 0x%x",
              get(MISA), values.get(MISA)));
    }
    values.forEach(this::restore);
    if (old) {
      pmp.openIfOff();
    }
  }

  private static void checkNone(String message, Set<Integer> csrs, Set<Integer> except) {
    for (int csr : csrs) {
      if (!except.contains(csr)) {
        throw new IllegalArgumentException(String.format("hart state: " + message, csr));
      }
    }
  }

  private void restore(int csr, long saved) {
    long value = legal(csr, saved, 0);
    switch (csr) {
      case FCSR -> hart.set(Hart.FCSR, value & 0xff);
      case SATP -> satp = value;
      case MSTATUS -> hart.set(Hart.MSTATUS, value);
      case MEDELEG -> medeleg = value;
      case MIDELEG -> mideleg = value;
      case MIE_REGISTER -> mie = value;
      case MIP -> mip = value;
      case MVIP -> virtualLines = value;
      case MCYCLE -> cycleOffset = value - hart.count();
      case MINSTRET -> instretOffset = value - hart.count();
      default -> {
        if (Pmp.isRegister(csr)) {
          pmp.restore(csr, value);
        } else {
          put(csr, value);
        }
      }
    }
  }
}
