package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.*;
import static com.github.icedland.iced.x86.Mnemonic.CVTPI2PD;
import static com.github.icedland.iced.x86.Mnemonic.CVTPI2PS;
import static com.github.icedland.iced.x86.Mnemonic.FSCALE;

import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.RflagsBits;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.memory.X87Loan;

/**
 * Interprets x87 and MMX. The host computes, and Java executes the control instructions. Condition
 * codes that an instruction leaves undefined keep their value. The addresses of the last
 * instruction and operand are always 0.
 */
public final class X87 {
  // These are bits of the status word (Intel SDM 1, "x87 FPU Status Register").
  static final int INVALID = 1;
  static final int DENORMAL = 2;
  static final int UNDERFLOW = 0x10;
  public static final int EXCEPTIONS = 0x3f;
  static final int C1 = 1 << 9;
  public static final int C2 = 1 << 10;
  private static final int C0 = 1 << 8;
  private static final int C3 = 1 << 14;

  /** The condition codes that comparisons define; see {@link Cpu#X87_CODES}. */
  public static final int CODES = C0 | C2 | C3;

  private static final int ERROR_SUMMARY = 0x8080;
  private static final int TOP_SHIFT = 11;

  /**
   * The exceptions that prevent a store to memory if they are unmasked: invalid operation, denormal
   * operand, division by zero, overflow and underflow.
   */
  private static final int PREVENT_A_STORE = 0x1f;

  public static final int CONTROL_BITS = 0x1f3f;
  public static final int CONTROL_SET = 0x40;
  private static final int REGISTERS = 8;
  private static final int REGISTER_BYTES = 10;
  private static final int ENVIRONMENT_FIELDS = 7;
  private static final int IMAGE_BYTES = 108;
  private static final int EMPTY_TAG = 3;

  /**
   * An upper limit for the parts of one remainder. Each part reduces the exponent by at least 32
   * (Intel SDM 2, "FPREM"), and exponents differ by less than 33,000.
   */
  public static final int MAX_REMAINDER_PARTS = 1100;

  private final Operands operands;
  private final Cpu cpu;
  private final DataPath path;
  private final Vectors vectors;

  /** A view of {@link Cpu#X87_IMAGE}. */
  private final ByteBuffer loanImage;

  X87(Operands operands, DataPath path, Vectors vectors) {
    this.operands = operands;
    this.cpu = operands.cpu;
    this.path = path;
    this.vectors = vectors;
    loanImage = cpu.bytes.slice(Cpu.X87_IMAGE, IMAGE_BYTES);
  }

  // Loans of the host's unit

  /** Returns the largest loan that the hart's state allows. */
  public X87Loan possibleLoan() {
    if (unmasked() != 0) {
      return X87Loan.NONE;
    }
    return (~cpu.get(Reg.FCW) & EXCEPTIONS) == 0 ? X87Loan.ARITHMETIC : X87Loan.HARMLESS;
  }

  /** Lets the next entry into generated code load the hart's registers into the host's unit. */
  public void beginLoan(X87Loan loan) {
    save(loanImage.clear(), Integer.BYTES, true);
    cpu.setField(Cpu.X87_CODES, cpu.get(Reg.FSW));
    cpu.setField(Cpu.X87_LOAN, loan.ordinal());
  }

  /**
   * Takes the registers back after generated code has returned. Returns the loan that has ended.
   */
  public X87Loan endLoan() {
    X87Loan loan = X87Loan.of(cpu.field(Cpu.X87_LOAN));
    if (loan != X87Loan.NONE) {
      takeBack();
      cpu.replace(Reg.FSW, CODES, cpu.field(Cpu.X87_CODES));
    }
    return loan;
  }

  private void takeBack() {
    load(loanImage, Integer.BYTES, true);
    cpu.setField(Cpu.X87_LOAN, X87Loan.NONE.ordinal());
  }

  // Instructions

  /** Returns the exceptions that have occurred, and that the guest has not masked. */
  private int unmasked() {
    return (int) (cpu.get(Reg.FSW) & ~cpu.get(Reg.FCW) & EXCEPTIONS);
  }

  /** Brings the control word and the status word into the form that a processor would show. */
  static void normalize(Cpu cpu) {
    cpu.set(Reg.FCW, cpu.get(Reg.FCW) & CONTROL_BITS | CONTROL_SET);
    cpu.replace(
        Reg.FSW, ERROR_SUMMARY, (cpu.get(Reg.FSW) & ~cpu.get(Reg.FCW) & EXCEPTIONS) != 0 ? -1 : 0);
  }

  private void requireUnit() {
    Fault.require(!cpu.has(Reg.CR0, Bits.CR0_EM | Bits.CR0_TS), Fault.NO_FPU, 0);
  }

  /**
   * Raises #MF if an unmasked exception is pending. This precedes each use of the host's unit,
   * which would otherwise raise it in the host (Intel SDM 1, "x87 FPU Exception Synchronization").
   */
  private void requireNoException() {
    Fault.require(unmasked() == 0, Fault.X87, 0);
  }

  /** Executes an instruction of {@link InstructionSet.Kind#X87}. */
  void compute(Op op) {
    if (op.memory != Op.NONE && (op.mnemonic == CVTPI2PS || op.mnemonic == CVTPI2PD)) {
      // These forms do not use the unit, so the host gets a blank one.
      path.requireVectors(op);
      path.load(op);
      loanImage.put(0, new byte[IMAGE_BYTES]);
      cpu.setField(Cpu.X87_LOAN, X87Loan.ARITHMETIC.ordinal());
      try {
        path.compute(op);
      } finally {
        cpu.setField(Cpu.X87_LOAN, X87Loan.NONE.ordinal());
      }
      return;
    }
    Fault.requireDefined(!op.isMmx() || !cpu.has(Reg.CR0, Bits.CR0_EM));
    requireUnit();
    requireNoException();
    long address = path.load(op);
    long before = cpu.get(Reg.FSW);
    Optional<Transcendental> exact = Transcendental.of(op.mnemonic, cpu);
    long control = cpu.get(Reg.FCW);
    cpu.set(Reg.FCW, passesDenormal(op) ? control | UNDERFLOW : control);
    try {
      runOnHost(op);
    } finally {
      cpu.set(Reg.FCW, control);
    }
    for (int i = 0; i < MAX_REMAINDER_PARTS && isUnfinishedRemainder(op); i++) {
      runOnHost(op); // processors take parts of different sizes
    }
    if ((unmasked() & (INVALID | DENORMAL)) == 0) {
      exact.ifPresent(it -> it.replaceResults(cpu, before));
    }
    int undefined = op.instruction.getRflagsUndefined();
    int kept =
        ((undefined & RflagsBits.C0) != 0 ? C0 : 0)
            | ((undefined & RflagsBits.C1) != 0 ? C1 : 0)
            | ((undefined & RflagsBits.C2) != 0 ? C2 : 0)
            | ((undefined & RflagsBits.C3) != 0 ? C3 : 0);
    cpu.replace(Reg.FSW, kept, before);
    normalize(cpu);
    if ((unmasked() & PREVENT_A_STORE) == 0) {
      path.store(op, address);
    }
  }

  /**
   * Whether st1 makes the instruction return st0 as it is: a scale by 0, or a remainder by
   * infinity. If st0 is denormal, only AMD's processors then raise an unmasked underflow (observed
   * on Zen).
   */
  private boolean passesDenormal(Op op) {
    long significand = cpu.word(Amd64State.X87 + 2);
    long exponent = cpu.word(Amd64State.X87 + 3) & 0x7fff;
    return switch (op.mnemonic) {
      case FSCALE -> exponent == 0 && significand == 0;
      case FPREM, FPREM1 -> exponent == 0x7fff && significand == Long.MIN_VALUE;
      default -> false;
    };
  }

  private boolean isUnfinishedRemainder(Op op) {
    return (op.mnemonic == FPREM || op.mnemonic == FPREM1)
        && cpu.has(Reg.FSW, C2)
        && unmasked() == 0;
  }

  private void runOnHost(Op op) {
    beginLoan(X87Loan.ARITHMETIC); // an exception stays pending, because the exit does not wait
    try {
      path.compute(op);
      // only a conversion to or from SSE faults here, and it leaves the registers alone
    } catch (Fault fault) {
      cpu.setField(Cpu.X87_LOAN, X87Loan.NONE.ordinal());
      throw fault;
    }
    takeBack();
  }

  /** Executes a control instruction. Returns false for other instructions. */
  boolean control(Op op) {
    Runnable action =
        switch (op.mnemonic) {
          case FNINIT -> this::initialize;
          case FNCLEX -> () -> cpu.replace(Reg.FSW, 0xff, 0);
          case FNSTCW -> () -> operands.set(op, 0, cpu.get(Reg.FCW));
          case FNSTSW -> () -> operands.set(op, 0, cpu.get(Reg.FSW));
          case FLDCW -> () -> loadControlWord(op);
          case FNSTENV, FNSAVE -> () -> store(op);
          case FLDENV, FRSTOR -> () -> restore(op);
          case FNENI, FNDISI, FNSETPM -> () -> {};
          case MASKMOVQ -> () -> storeBytes(op);
          default -> null;
        };
    if (op.mnemonic == WAIT) {
      Fault.require(
          !cpu.has(Reg.CR0, Bits.CR0_MP) || !cpu.has(Reg.CR0, Bits.CR0_TS), Fault.NO_FPU, 0);
      requireNoException();
    } else if (action != null) {
      requireUnit();
      action.run();
      normalize(cpu);
    }
    return action != null || op.mnemonic == WAIT;
  }

  private void loadControlWord(Op op) {
    requireNoException();
    cpu.set(Reg.FCW, operands.get(op, 0));
  }

  private void initialize() {
    setStatusWord(0);
    cpu.set(Reg.FCW, Bits.FCW_DEFAULT);
    cpu.set(Reg.FTW, 0);
  }

  private int top() {
    return (int) cpu.get(Reg.FSW) >> TOP_SHIFT & REGISTERS - 1;
  }

  /**
   * Sets the status word. The hart stores its registers in the order of the stack, so they rotate
   * when the top changes.
   */
  private void setStatusWord(long value) {
    int oldTop = top();
    cpu.set(Reg.FSW, value);
    if (top() == oldTop) {
      return;
    }
    long[] old = cpu.export();
    for (int i = 0; i < 2 * REGISTERS; i++) {
      cpu.setWord(
          Amd64State.X87 + i, old[Amd64State.X87 + (i + 2 * (top() - oldTop) & 2 * REGISTERS - 1)]);
    }
  }

  /** Returns the offset in the {@link Cpu} of the MMX register that an operand names. */
  private int offsetOf(Op op, int operand) {
    int place = Register.getNumber(op.instruction.getOpRegister(operand)) - top() & REGISTERS - 1;
    return (Amd64State.X87 + 2 * place) * Long.BYTES;
  }

  private void storeBytes(Op op) {
    requireNoException();
    vectors.storeBytes(op, offsetOf(op, 1), offsetOf(op, 2), Long.BYTES);
    setStatusWord(cpu.get(Reg.FSW) & ~(REGISTERS - 1 << TOP_SHIFT));
    cpu.set(Reg.FTW, 0xff);
  }

  // The environment: seven fields of two or four bytes, which the registers may follow

  private static boolean hasRegisters(Op op) {
    return op.size > REGISTERS * REGISTER_BYTES;
  }

  private static int fieldBytes(Op op) {
    return op.size % (REGISTERS * REGISTER_BYTES) / ENVIRONMENT_FIELDS;
  }

  private void store(Op op) {
    ByteBuffer image = ByteBuffer.allocate(op.size);
    save(image, fieldBytes(op), hasRegisters(op));
    operands.mmu.write(operands.address(op), image.array(), op.size);
    if (hasRegisters(op)) {
      initialize();
    } else {
      cpu.replace(Reg.FCW, EXCEPTIONS, -1);
    }
  }

  private void restore(Op op) {
    requireNoException();
    byte[] image = new byte[op.size];
    operands.mmu.read(operands.address(op), image, op.size);
    load(ByteBuffer.wrap(image), fieldBytes(op), hasRegisters(op));
  }

  private void save(ByteBuffer image, int fieldBytes, boolean withRegisters) {
    image.order(ByteOrder.LITTLE_ENDIAN);
    int unused = 0xffff_0000;
    long[] fields = {
      unused | cpu.get(Reg.FCW), unused | cpu.get(Reg.FSW), unused | tags(), 0, 0, 0, unused
    };
    for (long field : fields) {
      if (fieldBytes == Integer.BYTES) {
        image.putInt((int) field);
      } else {
        image.putShort((short) field);
      }
    }
    for (int i = 0; i < REGISTERS && withRegisters; i++) {
      image
          .putLong(cpu.word(Amd64State.X87 + 2 * i))
          .putShort((short) cpu.word(Amd64State.X87 + 2 * i + 1));
    }
  }

  /**
   * Computes the full tag word, with two bits for each register: valid, zero, special or empty
   * (Intel SDM 1, "x87 FPU Tag Word").
   */
  private int tags() {
    int tags = 0;
    for (int i = 0; i < REGISTERS; i++) {
      int at = Amd64State.X87 + 2 * (i - top() & REGISTERS - 1);
      long exponent = cpu.word(at + 1) & 0x7fff;
      boolean isValid = exponent != 0 && exponent != 0x7fff && cpu.word(at) < 0;
      int tag = isValid ? 0 : exponent == 0 && cpu.word(at) == 0 ? 1 : 2;
      tags |= (cpu.has(Reg.FTW, 1L << i) ? tag : EMPTY_TAG) << 2 * i;
    }
    return tags;
  }

  private void load(ByteBuffer image, int fieldBytes, boolean withRegisters) {
    image.order(ByteOrder.LITTLE_ENDIAN);
    cpu.set(Reg.FCW, image.getChar(0));
    if (withRegisters) {
      cpu.set(Reg.FSW, image.getChar(fieldBytes));
    } else {
      setStatusWord(image.getChar(fieldBytes));
    }
    int tags = image.getChar(2 * fieldBytes);
    image.position(ENVIRONMENT_FIELDS * fieldBytes);
    for (int i = 0; i < REGISTERS; i++) {
      cpu.replace(Reg.FTW, 1L << i, (tags >> 2 * i & 3) == EMPTY_TAG ? 0 : -1);
      if (withRegisters) {
        cpu.setWord(Amd64State.X87 + 2 * i, image.getLong());
        cpu.setWord(Amd64State.X87 + 2 * i + 1, image.getChar());
      }
    }
  }
}
