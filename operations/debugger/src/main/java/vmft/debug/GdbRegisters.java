package vmft.debug;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import vmft.engine.CpuState;
import vmft.log.LogEntry.Edit;
import vmft.machine.Edits;
import vmft.machine.Machine;

/** Registers as gdb's packets have them, and the target description that gives gdb their names. */
record GdbRegisters(RegisterFile file, Machine machine, int hart, CpuState state) {
  static GdbRegisters of(Machine machine, int hart) {
    return new GdbRegisters(RegisterFile.of(machine), machine, hart, machine.harts().get(hart));
  }

  String describe() {
    StringBuilder xml = new StringBuilder();
    xml.append("<?xml version=\"1.0\"?><!DOCTYPE target SYSTEM \"gdb-target.dtd\"><target>");
    xml.append(file.architecture());
    for (String feature :
        file.all().stream().map(RegisterFile.Description::feature).distinct().toList()) {
      xml.append("<feature name=\"%s\">".formatted(feature)).append(file.types(feature));
      for (int number = 0; number < file.all().size(); number++) {
        RegisterFile.Description each = file.all().get(number);
        if (each.feature().equals(feature)) {
          xml.append(
              "<reg name=\"%s\" bitsize=\"%d\" type=\"%s\" regnum=\"%d\"/>"
                  .formatted(each.name(), each.bits(), each.type(), number));
        }
      }
      xml.append("</feature>");
    }
    return xml.append("</target>").toString();
  }

  /** Integer registers and the pc, as packet {@code g} has them. */
  String general() {
    return IntStream.rangeClosed(0, file.pc()).mapToObj(this::one).collect(Collectors.joining());
  }

  /** One register; empty if there is none with this number. */
  String one(long number) {
    return number < 0 || number >= file.all().size()
        ? ""
        : HexFormat.of().formatHex(file.read((int) number, machine, hart, state));
  }

  /** The low 64 bits of a register. */
  OptionalLong named(String name) {
    return IntStream.range(0, file.all().size())
        .filter(number ->
            file.all().get(number).name().equals(name)
                || (name.equals("pc") && number == file.pc()))
        .mapToLong(number -> toLong(file.read(number, machine, hart, state)))
        .findFirst();
  }

  static long toLong(byte[] value) {
    return ByteBuffer.wrap(Arrays.copyOf(value, Long.BYTES))
        .order(ByteOrder.LITTLE_ENDIAN)
        .getLong();
  }

  /** Returns the low {@code bits} of these words as bytes, the lowest first. */
  static byte[] toBytes(int bits, long... words) {
    ByteBuffer bytes =
        ByteBuffer.allocate(words.length * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asLongBuffer().put(words);
    return Arrays.copyOf(bytes.array(), bits / Byte.SIZE);
  }

  List<Edit> jumpTo(long pc) throws RefusedChange {
    return edits(file.pc(), HexFormat.of().formatHex(toBytes(Long.SIZE, pc)));
  }

  /**
   * The edits that give registers these values; none if they have them already.
   *
   * @param hex values of the register {@code first} and the next ones
   * @throws IllegalArgumentException if there are no such registers
   */
  List<Edit> edits(long first, String hex) throws RefusedChange {
    CpuState edited = machine.harts().get(hart);
    boolean changed = false;
    long number = first;
    for (int at = 0; at < hex.length(); number++) {
      String old = one(number);
      if (old.isEmpty() || at + old.length() > hex.length()) {
        throw new IllegalArgumentException("no such register");
      }
      String next = hex.substring(at, at + old.length());
      if (!next.equalsIgnoreCase(old)) {
        edited = file.write((int) number, edited, HexFormat.of().parseHex(next));
        changed = true;
      }
      at += old.length();
    }
    return changed ? List.of(Edits.ofHart(hart, edited)) : List.of();
  }
}
