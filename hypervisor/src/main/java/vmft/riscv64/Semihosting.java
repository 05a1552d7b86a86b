package vmft.riscv64;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import vmft.device.Device.OutputSink;
import vmft.device.Finisher;
import vmft.engine.GuestMemory;
import vmft.log.LogEntry.OutputKind;
import vmft.machine.Devices;

/**
 * Lets a test program print text and exit with a code, by Arm's semihosting as RISC-V has adopted
 * it. The guest reaches no file of the host. Each answer is a function of the machine's state.
 *
 * <p>Only {@code :tt} opens, and reading it gives the end of input. SYS_CLOCK and SYS_ELAPSED count
 * an instruction as a nanosecond. The command line is the boot arguments. Calls that would need the
 * host fail.
 */
final class Semihosting {
  private static final int OPEN = 0x01;
  private static final int CLOSE = 0x02;
  private static final int WRITE_CHARACTER = 0x03;
  private static final int WRITE_TEXT = 0x04;
  private static final int WRITE = 0x05;
  private static final int READ = 0x06;
  private static final int IS_ERROR = 0x08;
  private static final int IS_TERMINAL = 0x09;
  private static final int CLOCK = 0x10;
  private static final int ERRNO = 0x13;
  private static final int COMMAND_LINE = 0x15;
  private static final int EXIT = 0x18;
  private static final int EXIT_EXTENDED = 0x20;
  private static final int ELAPSED = 0x30;
  private static final int TICK_FREQUENCY = 0x31;

  private static final long FAILED = -1;
  private static final long APPLICATION_EXIT = 0x20026;
  private static final int NO_SUCH_FILE = 2;

  /** The name of the console, and its handles for input, output and errors. */
  private static final String CONSOLE = ":tt";

  private static final int LAST_HANDLE = 2;

  /** The rate of the semihosting clocks. They count instructions, as if each took a nanosecond. */
  private static final long TICKS_PER_SECOND = 1_000_000_000;

  /**
   * The most bytes that one call transfers. The guest learns how many bytes of a longer write are
   * left.
   */
  private static final int MAX_BYTES = 64 << 10;

  private static final int A0 = 10;

  private final RiscvEngine engine;
  private final Devices devices;
  private final OutputSink outputs;
  private final byte[] commandLine;

  Semihosting(RiscvEngine engine, Devices devices, OutputSink outputs, String commandLine) {
    this.engine = engine;
    this.devices = devices;
    this.outputs = outputs;
    this.commandLine = (commandLine + '\0').getBytes(US_ASCII);
  }

  /** Answers the call at which the present hart has stopped. */
  void answerCall() {
    HartState hart = engine.exportState();
    long result;
    try {
      result = new Call(hart, engine.memory(), hart.x()[A0 + 1]).answer((int) hart.x()[A0]);
    } catch (Unmapped e) {
      result = FAILED;
    }
    engine.writeRegister(A0, result);
  }

  /** The guest has named an address outside its RAM. */
  private static final class Unmapped extends Exception {}

  private final class Call {
    private final HartState hart;
    private final GuestMemory memory;
    private final long argument;

    Call(HartState hart, GuestMemory memory, long argument) {
      this.hart = hart;
      this.memory = memory;
      this.argument = argument;
    }

    long answer(int operation) throws Unmapped {
      return switch (operation) {
        case OPEN -> opensConsole() ? 1 + (field(1) >>> 3 & 1) : FAILED;
        case CLOSE -> isConsole() ? 0 : FAILED;
        case IS_TERMINAL -> isConsole() ? 1 : FAILED;
        case WRITE_CHARACTER -> print(read(argument, 1));
        case WRITE_TEXT -> print(text());
        case WRITE -> isConsole() ? write(field(1), field(2)) : FAILED;
        case READ -> isConsole() ? field(2) : FAILED; // all bytes are left: the input has ended
        case IS_ERROR -> field(0) < 0 ? 1 : 0;
        case ERRNO -> NO_SUCH_FILE;
        case CLOCK -> hart.count() / (TICKS_PER_SECOND / 100);
        case ELAPSED -> store(argument, bytesOf(hart.count()));
        case TICK_FREQUENCY -> TICKS_PER_SECOND;
        case COMMAND_LINE -> commandLine();
        case EXIT, EXIT_EXTENDED -> exit(field(0), (int) field(1) & 0xff);
        default -> FAILED;
      };
    }

    private boolean opensConsole() throws Unmapped {
      return field(2) == CONSOLE.length()
          && new String(read(field(0), CONSOLE.length()), US_ASCII).equals(CONSOLE);
    }

    private boolean isConsole() throws Unmapped {
      return field(0) >= 0 && field(0) <= LAST_HANDLE;
    }

    private long write(long address, long length) throws Unmapped {
      int taken = length < 0 || length > MAX_BYTES ? MAX_BYTES : (int) length;
      print(read(address, taken));
      return length - taken;
    }

    private long print(byte[] bytes) {
      if (bytes.length > 0) {
        devices.uart.send(); // keeps the order
        outputs.produce(OutputKind.CONSOLE, bytes);
      }
      return 0;
    }

    private long commandLine() throws Unmapped {
      if (field(1) < commandLine.length) {
        return FAILED;
      }
      store(field(0), commandLine);
      return store(argument + Long.BYTES, bytesOf(commandLine.length - 1));
    }

    /** C libraries name another reason than an exit if its code is not 0. */
    private long exit(long reason, int code) {
      boolean failed = reason != APPLICATION_EXIT && code == 0;
      devices.finisher.request(Finisher.Kind.POWER_OFF, failed ? 1 : code);
      return 0;
    }

    private long field(int number) throws Unmapped {
      byte[] bytes = read(argument + (long) number * Long.BYTES, Long.BYTES);
      return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getLong();
    }

    private byte[] text() throws Unmapped {
      ByteArrayOutputStream text = new ByteArrayOutputStream();
      int next;
      while (text.size() < MAX_BYTES
          && (next = memory.getByte(physical(argument + text.size()))) != 0) {
        text.write(next);
      }
      return text.toByteArray();
    }

    private byte[] read(long address, int length) throws Unmapped {
      byte[] bytes = new byte[length];
      for (int i = 0; i < length; i++) {
        bytes[i] = (byte) memory.getByte(physical(address + i));
      }
      return bytes;
    }

    private long store(long address, byte[] bytes) throws Unmapped {
      for (int i = 0; i < bytes.length; i++) {
        memory.putByte(physical(address + i), bytes[i]);
      }
      return 0;
    }

    private long physical(long address) throws Unmapped {
      long physical = GuestAddresses.physical(address, hart, memory);
      if (physical == 0) {
        throw new Unmapped();
      }
      return physical;
    }
  }

  private static byte[] bytesOf(long value) {
    return ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).putLong(value).array();
  }
}
