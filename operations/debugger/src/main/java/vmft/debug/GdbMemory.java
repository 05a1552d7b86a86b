package vmft.debug;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import vmft.engine.AddressRange;
import vmft.engine.CpuState;
import vmft.engine.MemorySnapshot;
import vmft.log.LogEntry.Edit;
import vmft.machine.Edits;
import vmft.machine.Machine;

/** A guest's memory and devices by the addresses that a debugger names. */
record GdbMemory(Machine machine, LongUnaryOperator mapping) {
  static GdbMemory physical(Machine machine) {
    return new GdbMemory(machine, address -> address);
  }

  /** Returns the memory by the virtual addresses of a hart. */
  static GdbMemory of(Machine machine, int hart) {
    CpuState state = machine.harts().get(hart);
    return new GdbMemory(machine, address -> state.physical(address, machine.memory()));
  }

  /** The physical ranges behind these bytes, up to the first page that is not mapped. */
  List<AddressRange> ranges(long address, long length) {
    List<AddressRange> ranges = new ArrayList<>();
    for (long done = 0; done < length; ) {
      long physical = mapping.applyAsLong(address + done);
      if (physical == CpuState.UNMAPPED) {
        break;
      }
      long inPage = MemorySnapshot.PAGE_BYTES - (physical & MemorySnapshot.PAGE_BYTES - 1);
      ranges.add(new AddressRange(physical, Math.min(length - done, inPage)));
      done += inPage;
    }
    return ranges;
  }

  /** Reads as many of these bytes as exist. */
  byte[] read(long address, int length) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (AddressRange range : ranges(address, length)) {
      if (machine.memory().contains(range.base(), range.length())) {
        bytes.writeBytes(content(range));
        continue;
      }
      for (long at = range.base(); at != range.end(); at++) {
        OptionalLong register = machine.board().devices().peek(at);
        if (register.isEmpty()) {
          return bytes.toByteArray();
        }
        bytes.write((int) register.getAsLong());
      }
    }
    return bytes.toByteArray();
  }

  private byte[] content(AddressRange ram) {
    byte[] content = new byte[(int) ram.length()];
    machine.memory().read(ram.base(), content, 0, content.length);
    return content;
  }

  /** The edits that give memory this content; none for what it has already. */
  List<Edit> edits(long address, byte[] bytes) throws RefusedChange {
    List<Edit> edits = new ArrayList<>();
    int done = 0;
    for (AddressRange range : ranges(address, bytes.length)) {
      if (!machine.memory().contains(range.base(), range.length())) {
        throw new RefusedChange(
            "gdb can write only to RAM, and 0x%x is none".formatted(address + done));
      }
      byte[] part = Arrays.copyOfRange(bytes, done, done + (int) range.length());
      if (!Arrays.equals(part, content(range))) {
        edits.add(Edits.ofMemory(machine.count(), range.base(), part));
      }
      done += part.length;
    }
    if (done < bytes.length) {
      throw new RefusedChange("the page table does not map 0x%x".formatted(address + done));
    }
    return edits;
  }
}
