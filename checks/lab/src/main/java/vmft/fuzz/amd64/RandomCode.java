package vmft.fuzz.amd64;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.ConstantOffsets;
import com.github.icedland.iced.x86.EncodingKind;
import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.MemorySize;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.dec.Decoder;
import com.github.icedland.iced.x86.dec.DecoderOptions;
import com.github.icedland.iced.x86.info.InstructionInfo;
import com.github.icedland.iced.x86.info.InstructionInfoFactory;
import com.github.icedland.iced.x86.info.MandatoryPrefix;
import com.github.icedland.iced.x86.info.OpCodeInfo;
import com.github.icedland.iced.x86.info.OpCodeOperandKind;
import com.github.icedland.iced.x86.info.OpCodeTableKind;
import com.github.icedland.iced.x86.info.UsedMemory;
import com.github.icedland.iced.x86.info.UsedRegister;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.verifier.Iced;

/** Draws encodings of instructions, and the moves before them that make their operands useful. */
final class RandomCode {
  /** An upper limit for the size of an instruction together with its moves. */
  static final int MAX_BYTES = 112;

  private static final int ATTEMPTS = 3000;
  private static final int[] PREFIXES = {
    0x66, 0x67, 0x67, 0xf0, 0xf0, 0xf2, 0xf3, 0x26, 0x2e, 0x36, 0x3e, 0x64, 0x65, 0x41, 0x48
  };
  private static final BitSet IN_OPCODE = Iced.named(OpCodeOperandKind.class, ".*_OPCODE");
  private static final BitSet BIT_TESTS = Iced.named(Mnemonic.class, "BT[CRS]?");
  private static final BitSet RESTORES = Iced.named(Mnemonic.class, "F?XRSTOR(64)?");
  private static final BitSet EXTENDED_SAVES = Iced.named(Mnemonic.class, "X(SAVE|RSTOR)(64)?");
  private static final int[] MSRS = {
    0x10,
    0x1b,
    0x3b,
    0x277,
    0x6e0,
    0x808,
    0x80b,
    0x80f,
    0x830,
    0x832,
    0x838,
    0x83f,
    0xc000_0080,
    0xc000_0081,
    0xc000_0082,
    0xc000_0084,
    0xc000_0100,
    0xc000_0101,
    0xc000_0102
  };

  /** Where a program wants its operands and jumps. */
  interface Places {
    long operand();

    /** The target of a jump that lies before {@code end}. A short jump reaches only 128 bytes. */
    long target(long end, boolean isShort);
  }

  private final RandomValues values;
  private final Places places;
  private final InstructionInfoFactory infos = new InstructionInfoFactory();

  /** Where calls have left their return addresses. */
  private final Deque<Long> calls = new ArrayDeque<>();

  // These fields describe the present instruction.
  private final Map<Integer, Long> registers = new TreeMap<>();
  private final List<byte[]> pieces = new ArrayList<>();
  private long address;
  private long displacement;

  RandomCode(RandomValues values, Places places) {
    this.values = values;
    this.places = places;
  }

  /**
   * Returns the moves, and then an instruction with this code.
   *
   * @param pc of the first move
   * @return nothing if no encoding was found
   */
  List<byte[]> draw(int code, long pc) {
    int options = values.oneIn(40) ? DecoderOptions.NO_INVALID_CHECK : DecoderOptions.NONE;
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      byte[] bytes = candidate(Code.toOpCode(code));
      Decoder decoder = Iced.decoder(bytes, 0, options);
      Instruction instruction = decoder.decode();
      if (instruction.getCode() == code) {
        return complete(
            instruction,
            decoder.getConstantOffsets(instruction),
            Arrays.copyOf(bytes, instruction.getLength()),
            pc);
      }
    }
    return List.of();
  }

  // Encodings

  /** Random bytes that often have the code. */
  private byte[] candidate(OpCodeInfo info) {
    ByteBuffer out = ByteBuffer.allocate(32);
    boolean jumps = Code.flowControl(info.getCode()) != FlowControl.NEXT;
    for (int i = values.oneIn(4) ? values.of(1, 1, 1, 2, 3, 9) : 0; i > 0; i--) {
      int prefix = values.of(PREFIXES);
      out.put((byte) (jumps && prefix == 0x66 ? 0x3e : prefix)); // vendors differ about these jumps
    }
    if (Code.isStringInstruction(info.getCode()) && !values.oneIn(3)) {
      out.put((byte) values.of(0xf3, 0xf3, 0xf2));
    }
    if (info.getAddressSize() == 32) {
      out.put((byte) 0x67);
    }
    int mandatory = Math.max(0, info.getMandatoryPrefix() - MandatoryPrefix.PNP);
    if (info.getEncoding() == EncodingKind.VEX) {
      int last = values.below(64) << 2 | (values.oneIn(3) ? 0x78 : 0) | mandatory;
      boolean isShort = info.getTable() == OpCodeTableKind.T0F && values.oneIn(2);
      out.put(bytes(isShort, 0xc5, last));
      out.put(bytes(!isShort, 0xc4, values.below(8) << 5 | info.getTable(), last));
    } else {
      out.put(bytes(info.getOperandSize() == 16, 0x66));
      out.put(bytes(mandatory != 0, mandatory == 1 ? 0x66 : mandatory == 2 ? 0xf3 : 0xf2));
      out.put(bytes(values.oneIn(2), 0x40 | values.below(16)));
      out.put(bytes(info.getTable() != OpCodeTableKind.NORMAL, 0x0f));
      out.put(bytes(info.getTable() == OpCodeTableKind.T0F38, 0x38));
      out.put(bytes(info.getTable() == OpCodeTableKind.T0F3A, 0x3a));
    }
    boolean hasRegister =
        IntStream.range(0, info.getOpCount()).map(info::getOpKind).anyMatch(IN_OPCODE::get);
    out.put(bytes(info.getOpCodeLength() == 2, info.getOpCode() >> 8));
    out.put((byte) (info.getOpCode() | (hasRegister ? values.below(8) : 0)));
    int modRm = values.below(256) | (values.oneIn(3) ? 0xc0 : 0);
    modRm = values.oneIn(5) ? modRm & ~7 | 4 : modRm;
    out.put((byte) (info.isGroup() ? modRm & ~0x38 | info.getGroupIndex() << 3 : modRm));
    while (out.hasRemaining()) {
      out.put(
          (byte) (values.oneIn(2) ? values.of(0, 0, 0, 1, 0xff, values.below(66)) : values.bits()));
    }
    return out.array();
  }

  private static byte[] bytes(boolean present, int... numbers) {
    byte[] bytes = new byte[present ? numbers.length : 0];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) numbers[i];
    }
    return bytes;
  }

  // Operands

  private List<byte[]> complete(Instruction i, ConstantOffsets offsets, byte[] bytes, long pc) {
    registers.clear();
    pieces.clear();
    InstructionInfo info = infos.getInfo(i);
    for (UsedRegister used : info.getUsedRegisters()) {
      if (Register.isGPR(used.getRegister()) && values.oneIn(6)) {
        registers.put(Iced.number(used.getRegister()), values.word());
      }
    }
    chooseCounts(i);
    long firstAddress = 0;
    displacement = i.getMemoryDisplacement64();
    for (UsedMemory memory : info.getUsedMemory()) {
      aim(i, memory);
      firstAddress = firstAddress == 0 ? address : firstAddress;
    }
    if ((i.getMnemonic() == Mnemonic.POPF || i.getMnemonic() == Mnemonic.POPFQ)
        && !values.oneIn(4)) {
      store(address, values.bits() & (Bits.STATUS | Bits.DF | Bits.IF | Bits.IOPL));
    }
    aimIndirectJump(i, firstAddress, places.target(pc + MAX_BYTES, false));
    if (values.oneIn(16)
        && !EXTENDED_SAVES.get(i.getMnemonic())
        && i.getFlowControl() == FlowControl.NEXT) {
      registers.clear();
    }
    registers.forEach((register, value) -> pieces.add(move(register, value)));
    long end = pc + pieces.stream().mapToInt(piece -> piece.length).sum() + bytes.length;
    if (i.isIPRelativeMemoryOperand() || i.getMemoryBase() == Register.NONE) {
      long distance = displacement - (i.isIPRelativeMemoryOperand() ? end : 0);
      patch(bytes, offsets.displacementOffset, offsets.displacementSize, distance);
    }
    if (i.getOp0Kind() == OpKind.NEAR_BRANCH64) {
      long target = places.target(end, offsets.immediateSize == 1);
      patch(bytes, offsets.immediateOffset, offsets.immediateSize, target - end);
    }
    pieces.add(bytes);
    return List.copyOf(pieces);
  }

  private static void patch(byte[] bytes, int offset, int size, long value) {
    for (int i = 0; i < size; i++) {
      bytes[offset + i] = (byte) (value >> 8 * i);
    }
  }

  private static byte[] move(int register, long value) {
    byte[] bytes = Arrays.copyOf(bytes(true, 0x48 | register >> 3, 0xb8 | register & 7), 10);
    patch(bytes, 2, Long.BYTES, value);
    return bytes;
  }

  private void store(long at, long value) {
    pieces.add(Image.assemble("48c70425%08x%08x", (int) at, (int) value));
  }

  private void set(Reg register, long value) {
    registers.put(register.ordinal(), value);
  }

  private void chooseCounts(Instruction i) {
    int mnemonic = i.getMnemonic();
    if (i.isStringInstruction() || i.isLoop() || i.isLoopcc() || i.isJcxShort()) {
      set(Reg.RCX, values.below(values.of(2, 8, 70, 5000)) | (values.oneIn(12) ? 1L << 32 : 0));
    } else if ((mnemonic == Mnemonic.DIV || mnemonic == Mnemonic.IDIV) && !values.oneIn(4)) {
      set(Reg.RDX, values.of(0, 0, -1, 1));
      set(Reg.RAX, values.word());
    } else if (BIT_TESTS.get(mnemonic) && i.getOp1Kind() == OpKind.REGISTER) {
      registers.put(Iced.number(i.getOp1Register()), values.below(4000) - 2000L);
    } else if (mnemonic == Mnemonic.ENTER) {
      set(Reg.RBP, places.operand());
    } else if (mnemonic == Mnemonic.RDMSR || mnemonic == Mnemonic.WRMSR) {
      set(Reg.RCX, values.of(MSRS));
      set(Reg.RDX, values.oneIn(4) ? values.word() : 0);
      set(Reg.RAX, values.of(values.below(1 << 12), 0x4_0000 | values.below(1 << 11), Image.CODE));
    } else if (EXTENDED_SAVES.get(mnemonic)) {
      set(Reg.RAX, values.below(8));
      set(Reg.RDX, 0);
    } else if (mnemonic == Mnemonic.MOV
        && i.getOp1Kind() == OpKind.REGISTER
        && Register.isGPR(i.getOp1Register())) {
      int to = i.getOp0Register();
      if (Register.isCR(to) || Register.isSegmentRegister(to)) {
        registers.put(Iced.number(i.getOp1Register()), systemValue(to));
      }
    }
  }

  private long systemValue(int register) {
    return switch (register) {
      case Register.CR0 -> Amd64State.initial(0).get(Reg.CR0) ^ 1L << values.of(1, 2, 3, 16, 18);
      case Register.CR4 -> Amd64State.initial(0).get(Reg.CR4) ^ 1L << values.below(22);
      case Register.CR3 -> values.of(0, 0, values.below(Image.BYTES));
      default -> values.below(values.of(16, 128));
    };
  }

  /** Chooses the registers or the displacement that lead an access to a new {@link #address}. */
  private void aim(Instruction i, UsedMemory memory) {
    int size = Math.max(1, MemorySize.getSize(memory.getMemorySize()));
    address = places.operand();
    if (RESTORES.get(i.getMnemonic())) {
      address = Image.SAVE_AREA;
    } else if (i.getMnemonic() == Mnemonic.LDMXCSR || i.getMnemonic() == Mnemonic.VLDMXCSR) {
      address = values.oneIn(4) ? address : Image.SAVE_AREA + 24;
    } else if (i.getMnemonic() == Mnemonic.FLDCW && !values.oneIn(4)) {
      address = Image.CONTROL_WORDS + (long) Short.BYTES * values.below(8);
    } else if (i.getMnemonic() == Mnemonic.RET && !calls.isEmpty()) {
      address = calls.peek();
    } else if (!values.oneIn(size < 16 ? 2 : 5)) {
      address &= EXTENDED_SAVES.get(i.getMnemonic()) ? -64 : -Integer.highestOneBit(size);
    }
    int segment = memory.getSegment();
    long offset =
        address
            - (segment == Register.FS ? Image.FS_BASE : segment == Register.GS ? Image.GS_BASE : 0);
    int base = memory.getBase();
    int index = memory.getIndex();
    if (Register.isVectorRegister(index)) {
      int number = Register.getNumber(index); // vmovdqu ymm,[INDEXES]
      String digits = "c5%02x6f%02x25".formatted(number < 8 ? 0xfe : 0x7e, (number & 7) << 3 | 4);
      pieces.add(Image.assemble(digits + "%08x", Image.INDEXES));
    } else if (Register.isGPR32(index) || Register.isGPR64(index)) {
      long value =
          base == index
              ? (offset - memory.getDisplacement()) / (1 + memory.getScale())
              : base == Register.NONE ? values.below(99) - 9 : values.word();
      registers.put(Iced.number(index), value);
      offset -= value * memory.getScale();
    }
    if (base == Register.NONE) {
      displacement = offset;
    } else if (base != index) {
      long noise = Register.isGPR32(base) ? values.bits() << 32 : 0;
      registers.put(Iced.number(base), offset - memory.getDisplacement() + noise);
    }
  }

  /**
   * @param operand the address of the first access to memory
   */
  private void aimIndirectJump(Instruction i, long operand, long target) {
    boolean isIndirect = i.isJmpNearIndirect() || i.isCallNearIndirect();
    if (i.getMnemonic() == Mnemonic.RET && !calls.isEmpty()) {
      calls.pop();
    } else if (isIndirect && i.getOp0Kind() == OpKind.REGISTER) {
      registers.put(Iced.number(i.getOp0Register()), target);
    } else if (isIndirect || i.getMnemonic() == Mnemonic.RET) {
      store(operand, target);
    } else if (i.getFlowControl() == FlowControl.RETURN && i.isStackInstruction()) {
      long top = places.operand();
      boolean toUser = values.oneIn(2);
      int cs = toUser ? Image.USER_CS : Image.KERNEL_CS;
      int ss = toUser ? Image.USER_SS : Image.KERNEL_SS;
      pieces.add(move(Reg.RSP.ordinal(), top)); // and pushes of a frame for iretq
      pieces.add(Image.assemble("68%08x 54 9c 68%08x 68%08x", ss, cs, (int) target));
      registers.remove(Reg.RSP.ordinal());
    }
    if (i.isCallNear() || i.isCallNearIndirect()) {
      calls.push(address);
    }
  }
}
