package vmft.amd64.jit;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.icedland.iced.x86.asm.CodeAssembler;
import java.io.ByteArrayOutputStream;
import java.util.HexFormat;
import java.util.function.Consumer;
import vmft.amd64.Amd64State;
import vmft.amd64.NoDevices;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.engine.GuestMemory;
import vmft.engine.StopReason;

/**
 * One hart without devices, in ring 0. Its first 2 MiB are mapped to themselves in small pages, and
 * the handler of each exception halts.
 */
final class Guest implements AutoCloseable {
  static final int PAGE = 4096;
  static final int CODE = 0x10_000;
  static final int DATA = 0x20_000;
  static final int OPEN = PageEntry.PRESENT | PageEntry.WRITABLE;

  /** The result of a run in which the program itself has halted, in place of a vector. */
  static final int NO_EXCEPTION = -1;

  private static final int TABLES = 0x1000;
  private static final int LAST_TABLE = TABLES + 3 * PAGE;
  static final int GDT = 0x5000;
  private static final int IDT = 0x6000;
  private static final int HANDLERS = 0x7000;
  private static final int STACK = 0x9000;
  private static final int RAM_BYTES = 2 << 20;

  /** A selector of 32-bit code. */
  static final int OLD_CODE = 0x10;

  final Amd64Engine engine;
  final GuestMemory memory;

  Guest(Amd64Engine.Tuning tuning) {
    this(tuning, RAM_BYTES);
  }

  Guest(Amd64Engine.Tuning tuning, int ramBytes) {
    engine = tuning.withCode(4 << 20).create(ramBytes, 1, new NoDevices());
    memory = engine.memory();
    for (int table = TABLES; table < LAST_TABLE; table += PAGE) {
      memory.putLong(table, table + PAGE | OPEN);
    }
    for (int page = 0; page < RAM_BYTES; page += PAGE) {
      memory.putLong(entryOf(page), page | OPEN);
    }
    memory.putLong(GDT + 8, 0x00af_9b00_0000_ffffL);
    memory.putLong(GDT + OLD_CODE, 0x00cf_9b00_0000_ffffL);
    for (int vector = 0; vector < 32; vector++) {
      memory.putLong(IDT + 16 * vector, 0x8e00_0008_0000L | HANDLERS + vector);
      memory.putByte(HANDLERS + vector, 0xf4);
    }
    engine.importState(
        Amd64State.initial(0)
            .with(Reg.RIP, CODE)
            .with(Reg.RSP, STACK)
            .with(Reg.CS, 8)
            .with(Reg.CR3, TABLES)
            .with(Reg.GDT_BASE, GDT)
            .with(Reg.GDT_LIMIT, 23)
            .with(Reg.IDT_BASE, IDT)
            .with(Reg.IDT_LIMIT, 511));
  }

  /** Address of the entry that maps a page. */
  static int entryOf(int address) {
    return LAST_TABLE + address / PAGE * Long.BYTES;
  }

  /** Lets ring 3 use all pages. */
  void openToPrograms() {
    for (int at = TABLES; at < LAST_TABLE + PAGE; at += Long.BYTES) {
      memory.putLong(at, memory.getLong(at) | PageEntry.USER);
    }
  }

  /** Writes a program, which ends with {@code hlt}. */
  Guest assemble(int address, Consumer<CodeAssembler> program) {
    CodeAssembler assembler = new CodeAssembler(64);
    program.accept(assembler);
    assembler.hlt();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    assertThat(assembler.assemble(bytes::write, address)).isNotInstanceOf(String.class);
    memory.write(address, bytes.toByteArray(), 0, bytes.size());
    return this;
  }

  Guest write(int address, String hex) {
    byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", ""));
    memory.write(address, bytes, 0, bytes.length);
    return this;
  }

  Guest set(Reg register, long value) {
    engine.importState(engine.exportState().with(register, value));
    return this;
  }

  long get(Reg register) {
    return engine.exportState().get(register);
  }

  /** Runs until the hart halts. Returns the vector of its exception. */
  int run() {
    assertThat(engine.run(engine.count() + 1_000_000)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
    long vector = get(Reg.RIP) - 1 - HANDLERS;
    return vector >= 0 && vector < 32 ? (int) vector : NO_EXCEPTION;
  }

  /** The rip in the frame of the last exception. */
  long interruptedAt() {
    return memory.getLong(STACK - 5 * Long.BYTES);
  }

  long interruptedFlags() {
    return memory.getLong(STACK - 3 * Long.BYTES);
  }

  long errorCode() {
    return memory.getLong(STACK - 6 * Long.BYTES);
  }

  @Override
  public void close() {
    engine.close();
  }
}
