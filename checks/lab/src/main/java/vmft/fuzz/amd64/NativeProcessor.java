package vmft.fuzz.amd64;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Fault;
import vmft.cluster.Programs;
import vmft.engine.GuestMemory;

/** The host's processor, which executes single instructions in a child process; see step.c. */
final class NativeProcessor implements AutoCloseable {
  /** The result for an instruction that has retired, in place of a fault's vector. */
  static final int RETIRED = -1;

  // Words of step.c's struct exchange
  private static final int GENERAL = 18;
  private static final int VECTOR = 18;
  private static final int FAULT_ADDRESS = 19;
  private static final int CONTROLS = 20;
  private static final int X87 = 24;
  private static final int UNIT_WORDS = Amd64State.WORDS - Amd64State.X87;

  /**
   * What an instruction has left behind.
   *
   * @param words as in {@link Amd64State}; after a page fault, CR2 has its address
   * @param ram valid until the next instruction
   */
  record Result(int vector, long[] words, ByteBuffer ram) {}

  private final Process child;
  private final ByteBuffer ram;
  private final LongBuffer exchange;

  NativeProcessor() throws IOException, InterruptedException {
    Path folder = Files.createTempDirectory("vmft-fuzz");
    Path source = folder.resolve("step.c");
    Path program = folder.resolve("step");
    Path memory = folder.resolve("memory");
    try (FileChannel file = FileChannel.open(memory, CREATE, READ, WRITE)) {
      Files.writeString(source, Programs.source(NativeProcessor.class, "step.c"));
      // As a position-independent program it lies above 4 GiB, where no operand leads.
      Programs.run(
          "cc", "-O1", "-fPIE", "-pie", "-fno-stack-protector", "-o", "" + program, "" + source);
      ByteBuffer all = file.map(FileChannel.MapMode.READ_WRITE, 0, Image.BYTES + Image.PAGE);
      ram = all.slice(0, Image.BYTES);
      exchange = all.slice(Image.BYTES, Image.PAGE).order(ByteOrder.LITTLE_ENDIAN).asLongBuffer();
      child =
          new ProcessBuilder(
                  "" + program,
                  "" + memory,
                  "" + Image.BASE,
                  "" + Image.FS_BASE,
                  "" + Image.GS_BASE,
                  Image.PAGES)
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      awaitChild();
    } finally {
      for (Path each : List.of(source, program, memory, folder)) {
        Files.deleteIfExists(each);
      }
    }
  }

  private void awaitChild() throws IOException {
    if (child.getInputStream().read() < 0) {
      throw new IOException("the process for native instructions has ended");
    }
  }

  /** Takes the memory for the next instruction. An {@code int3} has to follow that instruction. */
  void load(GuestMemory memory) {
    int start = Image.CODE - Image.BASE;
    ram.put(start, memory.view(), start, Image.READ_ONLY + 2 * Image.PAGE - Image.CODE);
  }

  /**
   * @param jumps whether the trap flag has to stop the processor, instead of the {@code int3}
   */
  Result execute(Amd64State before, boolean jumps) {
    long[] words = before.with(Reg.RFLAGS, before.get(Reg.RFLAGS) | (jumps ? Bits.TF : 0)).words();
    exchange.put(0, words, 0, GENERAL);
    exchange.put(CONTROLS, words, Reg.MXCSR.ordinal(), X87 - CONTROLS);
    exchange.put(X87, words, Amd64State.X87, UNIT_WORDS);
    try {
      child.getOutputStream().write(0);
      child.getOutputStream().flush();
      awaitChild();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    exchange.get(0, words, 0, GENERAL);
    exchange.get(CONTROLS, words, Reg.MXCSR.ordinal(), X87 - CONTROLS);
    exchange.get(X87, words, Amd64State.X87, UNIT_WORDS);
    int vector = (int) exchange.get(VECTOR);
    words[Reg.CR2.ordinal()] =
        vector == Fault.PAGE ? exchange.get(FAULT_ADDRESS) : before.get(Reg.CR2);
    words[Reg.RIP.ordinal()] -= vector == Fault.BREAKPOINT ? 1 : 0;
    words[Reg.RFLAGS.ordinal()] &= ~(Bits.RF | (jumps ? Bits.TF : 0));
    return new Result(
        vector == (jumps ? Fault.DEBUG : Fault.BREAKPOINT) ? RETIRED : vector, words, ram);
  }

  @Override
  public void close() {
    child.destroyForcibly();
  }
}
