package vmft.fuzz.amd64;

import static vmft.fuzz.amd64.NativeProcessor.RETIRED;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.dec.DecoderOptions;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.Amd64Engine;
import vmft.amd64.jit.codegen.HostModel;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.verifier.Iced;
import vmft.fuzz.amd64.NativeProcessor.Result;
import vmft.fuzz.amd64.Variants.Episode;

/**
 * Compares random programs in ring 3 with the real processor.
 *
 * <p>A program grows while the interpreter runs it: wherever it arrives, it gets a new instruction.
 * The real processor executes that instruction from the same state, so an undefined result cannot
 * spread, and the processor never runs other bytes. The finished program then has to give the
 * interpreter's results on all {@link Variants}.
 */
public final class UserFuzzer implements Amd64Fuzzer {
  private static final int DRAWS = 128;

  /** Ends a program that is caught in a loop. */
  private static final int MAX_INSTRUCTIONS = 1500;

  private static final int JUMP_BYTES = 5;

  /** Flags that would disturb the child, or that it cannot set for an instruction. */
  private static final int FOREIGN_FLAGS = Bits.TF | Bits.AC | Bits.NT | Bits.ID;

  private final NativeProcessor processor;
  private final Amd64Engine engine;
  private final Variants variants;

  /** The codes that have retired on both sides with equal results, or have faulted as they must. */
  private final BitSet tried = new BitSet();

  private final Waivers waivers = new Waivers();
  private long executed;

  public UserFuzzer() throws IOException, InterruptedException {
    this(HostModel.REAL);
  }

  /**
   * @param host on which the machine's side runs
   */
  UserFuzzer(HostModel host) throws IOException, InterruptedException {
    processor = new NativeProcessor();
    engine = Variants.create(Variants.REFERENCE.on(host));
    variants = new Variants();
  }

  @Override
  public String run(long seed) {
    Program program = new Program(seed);
    String difference = program.grow();
    executed += engine.count();
    if (difference.isEmpty() && !waivers.excesses().isEmpty()) {
      return "too many differences from the processor are waived: "
          + String.join("; ", waivers.excesses());
    }
    difference = difference.isEmpty() ? variants.compare(program.episodes(), seed) : difference;
    return difference.isEmpty()
        ? variants.compare(List.of(new RandomLoop(seed).episode()), seed)
        : difference;
  }

  @Override
  public long executed() {
    return executed;
  }

  @Override
  public List<String> untried() {
    return IntStream.of(Model.USER)
        .filter(code -> !tried.get(code))
        .mapToObj(Code::toOpCode)
        .map(info -> info.toInstructionString() + " (" + info.toOpCodeString() + ")")
        .toList();
  }

  @Override
  public List<String> remarks() {
    return List.of(waivers.toString());
  }

  @Override
  public void close() {
    processor.close();
    engine.close();
    variants.close();
  }

  private final class Program implements RandomCode.Places {
    private final RandomValues values;
    private final RandomCode code;
    private final Image image;
    private final Amd64State start;

    // By offset in the code
    private final BitSet used = new BitSet();
    private final BitSet starts = new BitSet();

    /** Successive seeds go through all of {@link Model#USER}. They overlap, as some end early. */
    private long turn;

    Program(long seed) {
      values = new RandomValues(seed);
      code = new RandomCode(values, this);
      image = new Image(values);
      start = Image.start(values, freePlace());
      turn = seed * (DRAWS / 2 - 11);
    }

    @Override
    public long operand() {
      return Image.operand(values);
    }

    @Override
    public long target(long end, boolean isShort) {
      int earlier = starts.nextSetBit(Math.max(0, offset(end) - 20 - values.below(100)));
      if (values.oneIn(16) && earlier >= 0 && earlier < offset(end)) {
        return (long) Image.CODE + earlier;
      }
      return isShort || values.oneIn(3) ? end + values.below(24) : freePlace();
    }

    private int offset(long pc) {
      return (int) (pc - Image.CODE);
    }

    private boolean isCode(long pc) {
      return pc >= Image.CODE && pc < Image.CODE + Image.CODE_BYTES;
    }

    private int room(long pc) {
      if (!isCode(pc)) {
        return 0;
      }
      int next = used.nextSetBit(offset(pc));
      return (next < 0 ? Image.CODE_BYTES : next) - offset(pc);
    }

    private long freePlace() {
      long pc = 0;
      for (int i = 0; i < 100 && room(pc) < 3 * RandomCode.MAX_BYTES; i++) {
        pc = (long) Image.CODE + values.below(Image.CODE_BYTES);
        pc = values.oneIn(4) ? (pc | Image.PAGE - 1) - values.below(100) : pc;
      }
      return pc;
    }

    private int nextCode(int drawn, int[] favourites) {
      if (drawn % 2 == 0) {
        return Model.USER[Math.floorMod(turn++ * 7919, Model.USER.length)];
      }
      return values.of(
          values.oneIn(4) ? (values.oneIn(2) ? Model.FLOW : Model.BRANCHES) : favourites);
    }

    /** Returns the first difference from the real processor, or an empty text. */
    String grow() {
      engine.clearMemory();
      engine.memory().write(0, image.ram, 0, Image.BYTES);
      engine.importState(start);
      int[] favourites =
          switch (values.below(8)) {
            case 0, 1 -> Model.X87;
            case 2 -> Model.MMX;
            case 3 -> Model.VECTOR;
            default -> Model.INTEGER;
          };
      for (int drawn = 0; drawn < DRAWS && engine.count() < MAX_INSTRUCTIONS; ) {
        long pc = engine.exportState().pc();
        if (!isCode(pc) && !starts.get((int) (pc & Image.CODE_BYTES - 1))) {
          resume(pc, freePlace());
        }
        if (!isCode(pc) || starts.get(offset(pc))) {
          step();
        } else if (room(pc) <= JUMP_BYTES) {
          break;
        } else if (room(pc) < RandomCode.MAX_BYTES + 32) {
          append(pc, Image.assemble("e9%08x", (int) (freePlace() - pc - JUMP_BYTES)));
        } else {
          // Flags matter most between neighbours, so integer instructions come in runs.
          int next = nextCode(drawn++ / 4, favourites);
          String difference = appendAndCompare(pc, code.draw(next, pc));
          if (!difference.isEmpty()) {
            return difference;
          }
        }
      }
      return "";
    }

    /**
     * Returns three episodes: the same one twice, so that linked code runs too, and one with other
     * registers.
     */
    List<Episode> episodes() {
      Episode same = new Episode(image.ram, start, engine.count());
      return List.of(
          same, same, new Episode(image.ram, Image.start(values, start.pc()), engine.count() / 2));
    }

    private void write(long address, byte[] bytes) {
      image.put(address, bytes);
      for (int i = 0; i < bytes.length; i++) {
        engine.memory().putByte(Image.physical(address + i), bytes[i]);
      }
    }

    private void resume(long fault, long pc) {
      write(Image.resumption(fault), new byte[] {(byte) offset(pc), (byte) (offset(pc) >> 8)});
    }

    private void append(long pc, byte[] bytes) {
      write(pc, bytes);
      resume(pc, pc + bytes.length);
      used.set(offset(pc), offset(pc) + bytes.length);
      starts.set(offset(pc));
    }

    private String appendAndCompare(long first, List<byte[]> pieces) {
      long pc = first;
      for (int i = 0; i < pieces.size(); i++) {
        append(pc, pieces.get(i));
        if (i == pieces.size() - 1) {
          return compare(pieces.get(i));
        }
        step();
        pc += pieces.get(i).length;
      }
      return "";
    }

    private String compare(byte[] bytes) {
      Amd64State before = engine.exportState();
      Instruction instruction =
          Iced.decoder(bytes, before.pc(), DecoderOptions.NO_INVALID_CHECK).decode();
      if (Arrays.binarySearch(Model.USER, instruction.getCode()) < 0) {
        throw new IllegalStateException(
            "fuzzer: drew the unlisted " + Iced.line(bytes, before.pc()));
      }
      processor.load(engine.memory());
      Result machine = step();
      while (instruction.isStringInstruction()
          && machine.vector() == RETIRED
          && machine.words()[Reg.RIP.ordinal()] == before.pc()) {
        machine = step();
      }
      Amd64State after = new Amd64State(0, machine.words());
      if (!isComparable(before, after, machine.vector())) {
        engine.importState(
            engine.exportState().with(Reg.RFLAGS, after.get(Reg.RFLAGS) & ~FOREIGN_FLAGS));
        return "";
      }
      boolean jumps = instruction.getFlowControl() != FlowControl.NEXT;
      Result real = processor.execute(before, jumps);
      Leeway leeway = new Leeway(instruction, before, machine, real, waivers);
      if (leeway.isMissing()) {
        tried.set(instruction.getCode());
        return "";
      }
      if (leeway.isOpen()) {
        return "";
      }
      leeway.apply();
      String difference = difference(before, machine, real);
      if (difference.isEmpty()) {
        if (real.vector() == RETIRED || Model.alwaysFaults(instruction.getCode())) {
          tried.set(instruction.getCode());
        }
        return "";
      }
      return "processor and machine differ after\n  %s\n%sbefore it:\n%s"
          .formatted(
              Iced.line(bytes, before.pc()), difference, String.join("\n", before.registerDump()));
    }

    /**
     * The child has memory of its own above 4 GiB. The machine faults only at the target of a jump
     * to a non-canonical address.
     */
    private boolean isComparable(Amd64State before, Amd64State after, int vector) {
      return (vector != Fault.PAGE || after.get(Reg.CR2) < 1L << 32)
          && ((before.get(Reg.RFLAGS) | after.get(Reg.RFLAGS)) & FOREIGN_FLAGS) == 0
          && PageEntry.isCanonical(after.pc());
    }

    private String difference(Amd64State before, Result machine, Result real) {
      int data = Image.DATA - Image.BASE;
      return (real.vector() == machine.vector()
              ? ""
              : "  vector of the fault (-1 for none): %d, %d\n"
                  .formatted(real.vector(), machine.vector()))
          + Variants.difference(
              new Amd64State(before.count(), real.words()),
              new Amd64State(before.count(), machine.words()),
              before)
          + Variants.difference(real.ram(), machine.ram(), data, data + Image.DATA_BYTES);
    }

    /** Executes an instruction, and the handler of its fault. Returns what the handler has seen. */
    private Result step() {
      Amd64State state = Variants.step(engine);
      long[] words = state.words();
      int vector = RETIRED;
      if (state.get(Reg.CS) == Image.KERNEL_CS) {
        vector = (int) (state.pc() - Image.HANDLERS) / Image.HANDLER_BYTES;
        List<Reg> frame = List.of(Reg.SS, Reg.RSP, Reg.RFLAGS, Reg.CS, Reg.RIP);
        for (int i = 0; i < frame.size(); i++) {
          int slot = Image.physical(Image.KERNEL_STACK_END - (i + 1) * Long.BYTES);
          words[frame.get(i).ordinal()] = engine.memory().getLong(slot);
        }
        words[Reg.RFLAGS.ordinal()] &= ~Bits.RF;
        do {
          state = Variants.step(engine);
        } while (state.get(Reg.CS) == Image.KERNEL_CS);
      }
      return new Result(vector, words, engine.memory().view());
    }
  }
}
