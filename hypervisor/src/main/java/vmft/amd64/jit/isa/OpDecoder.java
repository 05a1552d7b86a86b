package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.dec.CodeReader;
import com.github.icedland.iced.x86.dec.Decoder;
import com.github.icedland.iced.x86.dec.DecoderError;
import com.github.icedland.iced.x86.info.InstructionInfoFactory;
import com.github.icedland.iced.x86.info.OpAccess;
import com.github.icedland.iced.x86.info.UsedMemory;
import java.util.Arrays;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.memory.Ram;

/** Decodes the guest's bytes. */
public final class OpDecoder {
  private static final int CACHED = 1 << 12;

  private record Known(Op op, byte[] bytes) {}

  private final Ram ram;
  private final InstructionInfoFactory infos = new InstructionInfoFactory();
  private final byte[] window = new byte[Op.MAX_BYTES];
  private int position;
  private int end;

  private final Decoder decoder =
      new Decoder(
          64,
          new CodeReader() {
            @Override
            public int readByte() {
              return position < end ? window[position++] & 0xff : -1;
            }
          });

  /** By a hash of the physical address. An entry counts only if RAM still has its bytes. */
  private final Known[] known = new Known[CACHED];

  public OpDecoder(Ram ram) {
    this.ram = ram;
  }

  /** Whether the first instruction of these bytes may write to memory, also to the stack. */
  public static boolean writesMemory(byte[] code) {
    Instruction instruction = new Decoder(64, code).decode();
    for (UsedMemory used : new InstructionInfoFactory().getInfo(instruction).getUsedMemory()) {
      if (used.getAccess() >= OpAccess.WRITE && used.getAccess() <= OpAccess.READ_COND_WRITE) {
        return true;
      }
    }
    return false;
  }

  /** The instruction at an address in RAM; null if it continues in the next page. */
  public Op decode(long physical) {
    fetch(physical);
    return decodeWindow();
  }

  /** As {@link #decode}, for instructions that the interpreter may meet again. */
  public Op decodeOften(long physical) {
    fetch(physical);
    int slot = (int) (physical ^ physical >> 12) & CACHED - 1;
    Known entry = known[slot];
    if (entry != null
        && entry.bytes.length <= end
        && Arrays.equals(entry.bytes, 0, entry.bytes.length, window, 0, entry.bytes.length)) {
      return entry.op;
    }
    Op op = decodeWindow();
    if (op != null && !op.instruction.isInvalid()) {
      known[slot] = new Known(op, Arrays.copyOf(window, op.length));
    }
    return op;
  }

  /**
   * Decodes an instruction in two pages.
   *
   * @param rest the start of the second one
   */
  public Op decodeAcross(long physical, long rest) {
    fetch(physical);
    ram.bytes.get(rest, window, end, Op.MAX_BYTES - end);
    end = Op.MAX_BYTES;
    return decodeWindow();
  }

  private void fetch(long physical) {
    end = Math.min(Op.MAX_BYTES, Mmu.room(physical));
    ram.bytes.get(physical, window, 0, end);
  }

  private Op decodeWindow() {
    position = 0;
    decoder.setIP(0);
    Instruction instruction = decoder.decode();
    boolean isCut = decoder.getLastError() == DecoderError.NO_MORE_BYTES && end < Op.MAX_BYTES;
    return isCut ? null : new Op(instruction, infos);
  }
}
