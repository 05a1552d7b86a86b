package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.dec.CodeReader;
import com.github.icedland.iced.x86.dec.Decoder;
import com.github.icedland.iced.x86.dec.DecoderError;
import com.github.icedland.iced.x86.info.InstructionInfoFactory;
import com.github.icedland.iced.x86.info.OpAccess;
import com.github.icedland.iced.x86.info.UsedMemory;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.memory.Ram;

/** Decodes the guest's bytes. */
public final class OpDecoder {
  private static final int CACHED = 1 << 12;
  private static final long NOWHERE = -1;

  private record Known(Op op, byte[] bytes) {}

  private final Ram ram;
  private final InstructionInfoFactory infos = new InstructionInfoFactory();

  // These describe the instruction that is being decoded: its physical address, the bytes up to the
  // end of its page, and the index of its next byte.
  private long start;
  private int room;
  private int position;

  /** The physical address of the page in which that instruction continues, or {@link #NOWHERE}. */
  private long rest;

  private final Decoder decoder =
      new Decoder(
          64,
          new CodeReader() {
            @Override
            public int readByte() {
              return position < room
                  ? byteAt(start + position++)
                  : rest == NOWHERE ? -1 : byteAt(rest + position++ - room);
            }
          });

  /**
   * A cache of instructions, indexed by a hash of their physical address. An entry counts only if
   * RAM still has its bytes.
   */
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

  private int byteAt(long physical) {
    return (int) ram.read(physical, 1);
  }

  /**
   * Decodes the instruction at an address in RAM. Returns null if it continues in the next page.
   */
  public Op decode(long physical) {
    return decodeAcross(physical, NOWHERE);
  }

  /**
   * Decodes as {@link #decode} does, but through a cache, for instructions that the interpreter may
   * meet again.
   */
  public Op decodeOften(long physical) {
    int slot = (int) (physical ^ physical >> 12) & CACHED - 1;
    Known entry = known[slot];
    if (entry != null && startsWith(physical, entry.bytes)) {
      return entry.op;
    }
    Op op = decode(physical);
    if (op != null && !op.instruction.isInvalid()) {
      byte[] bytes = new byte[op.length];
      ram.bytes.get(physical, bytes, 0, bytes.length);
      known[slot] = new Known(op, bytes);
    }
    return op;
  }

  private boolean startsWith(long physical, byte[] bytes) {
    boolean isEqual = bytes.length <= Mmu.room(physical);
    for (int i = 0; isEqual && i < bytes.length; i++) {
      isEqual = (byte) byteAt(physical + i) == bytes[i];
    }
    return isEqual;
  }

  /**
   * Decodes an instruction that may cross into another page.
   *
   * @param second the physical address of that page
   */
  public Op decodeAcross(long physical, long second) {
    start = physical;
    room = Mmu.room(physical);
    rest = second;
    position = 0;
    decoder.setIP(0);
    Instruction instruction = decoder.decode();
    boolean isCut = decoder.getLastError() == DecoderError.NO_MORE_BYTES && room < Op.MAX_BYTES;
    return isCut ? null : new Op(instruction, infos);
  }
}
