package vmft.debug;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import vmft.amd64.Amd64Hart;
import vmft.amd64.jit.isa.OpDecoder;
import vmft.api.Hart;
import vmft.api.MachineView;
import vmft.riscv64.jit.isa.Instruction;

/**
 * The function that the guest is in, and those that have called it. Callers are found through frame
 * pointers, which kernels have for this purpose.
 *
 * @param functions names by address, and an empty one where code ends; may be empty
 */
public record Backtrace(MachineView machine, Hart hart, NavigableMap<Long, String> functions) {
  private static final int MAX_CALLERS = 32;
  private static final int RETURN_ADDRESS = 1;
  private static final int FRAME_POINTER = 8;
  private static final int RBP = 5;
  private static final int LONGEST_INSTRUCTION = 15;

  public static Backtrace of(MachineView machine, NavigableMap<Long, String> functions) {
    return new Backtrace(machine, machine.hart(), functions);
  }

  /** Whether the next instruction writes to memory. */
  public boolean writes() {
    if (hart instanceof Amd64Hart) {
      byte[] code = new byte[LONGEST_INSTRUCTION];
      for (int i = 0; i < code.length; i++) {
        code[i] = machine.memory().read(machine.translate(hart, hart.pc() + i).orElse(0), 1)[0];
      }
      return OpDecoder.writesMemory(code);
    }
    long low = machine.translate(hart, hart.pc()).orElse(0);
    long high = machine.translate(hart, hart.pc() + 2).orElse(0);
    if (low == 0) {
      return false;
    }
    int word = halfWord(low) | (high == 0 ? 0 : halfWord(high) << 16);
    Instruction.Op op = Instruction.decode(word).op();
    return op.isStore() || op == Instruction.Op.ATOMIC || op == Instruction.Op.CACHE_BLOCK;
  }

  private int halfWord(long physical) {
    byte[] bytes = machine.memory().read(physical, 2);
    return bytes[0] & 0xff | (bytes[1] & 0xff) << 8;
  }

  /** One line for each function. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add("in " + name(hart.pc()));
    if (hart instanceof Amd64Hart) {
      for (long frame = hart.x(RBP); isCode(read(frame + 8)) && lines.size() <= MAX_CALLERS; ) {
        lines.add("called from " + name(read(frame + 8)));
        frame = read(frame) > frame ? read(frame) : -16;
      }
      return lines;
    }
    long frame = hart.x(FRAME_POINTER);
    long caller = read(frame - 8);
    long next = read(frame - 16);
    if (!isCode(caller)) { // a function that calls no other saves only the frame pointer
      next = caller;
      caller = hart.x(RETURN_ADDRESS);
      if (Objects.equals(functions.floorKey(caller), functions.floorKey(hart.pc()))) {
        return lines; // it has called others, so there are no frame pointers
      }
    }
    while (isCode(caller) && lines.size() <= MAX_CALLERS) {
      lines.add("called from " + name(caller));
      caller = next > frame ? read(next - 8) : 0;
      frame = next;
      next = read(frame - 16);
    }
    return lines;
  }

  private boolean isCode(long address) {
    Map.Entry<Long, String> function = functions.floorEntry(address);
    return function != null && !function.getValue().isEmpty();
  }

  private long read(long address) {
    long physical = (address & 7) == 0 ? machine.translate(hart, address).orElse(0) : 0;
    return physical == 0 ? 0 : machine.memory().readLong(physical);
  }

  private String name(long address) {
    if (!isCode(address)) {
      return String.format("0x%x", address);
    }
    Map.Entry<Long, String> function = functions.floorEntry(address);
    return String.format(
        "%s+0x%x (0x%x)", function.getValue(), address - function.getKey(), address);
  }
}
