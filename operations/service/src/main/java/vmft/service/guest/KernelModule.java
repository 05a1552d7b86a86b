package vmft.service.guest;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Makes one of Debian's kernel modules quick to load. Its code and data stay as they are.
 *
 * <p>Four fifths of a module for RISC-V are labels that nothing refers to. Linux would copy, hash
 * and keep them all. They are left out, and so are the type information and the signature. A host
 * with only vmft's package has no {@code strip} for RISC-V.
 */
final class KernelModule {
  // The layout of ELF64: the file's header, a section's header, a symbol and a relocation.
  private static final int HEADER_BYTES = 64;
  private static final int SECTIONS_AT = 40;
  private static final int SECTION_COUNT_AT = 60;
  private static final int SECTION_NAMES_AT = 62;
  private static final int TYPE_AT = 4;
  private static final int OFFSET_AT = 24;
  private static final int SIZE_AT = 32;
  private static final int LINK_AT = 40;
  private static final int FIRST_GLOBAL_AT = 44;
  private static final int ENTRY_BYTES = 24;
  private static final int KIND_AT = 8;
  private static final int SYMBOL_AT = 12;

  private static final int SHT_SYMTAB = 2;
  private static final int SHT_RELA = 4;
  private static final int SHT_NOBITS = 8;
  private static final int R_RISCV_CALL_PLT = 19;

  private static final class Section {
    final ByteBuffer header;
    ByteBuffer content;

    Section(ByteBuffer file, int at) {
      header = part(file, at, HEADER_BYTES);
      content = part(file, header.getLong(OFFSET_AT), is(SHT_NOBITS) ? 0 : header.getLong(SIZE_AT));
    }

    boolean is(int type) {
      return header.getInt(TYPE_AT) == type;
    }

    List<ByteBuffer> entries() {
      List<ByteBuffer> entries = new ArrayList<>();
      for (int at = 0; at < content.limit(); at += ENTRY_BYTES) {
        entries.add(part(content, at, ENTRY_BYTES));
      }
      return entries;
    }

    void replace(List<ByteBuffer> parts) {
      content = ByteBuffer.allocate(parts.stream().mapToInt(ByteBuffer::limit).sum());
      parts.forEach(it -> content.put(it.duplicate()));
      content.flip();
      header.putLong(SIZE_AT, content.limit());
    }

    /** Returns a name from this table of strings, with its final 0. */
    ByteBuffer nameOf(ByteBuffer named) {
      int start = named.getInt(0);
      int end = start;
      while (content.get(end) != 0) {
        end++;
      }
      return content.slice(start, end + 1 - start);
    }

    boolean nameStartsWith(ByteBuffer named, String prefix) {
      return US_ASCII.decode(nameOf(named)).toString().startsWith(prefix);
    }
  }

  private final ByteBuffer header;
  private final List<Section> sections = new ArrayList<>();

  private KernelModule(ByteBuffer file) {
    header = part(file, 0, HEADER_BYTES);
    for (int i = 0; i < header.getChar(SECTION_COUNT_AT); i++) {
      sections.add(
          new Section(file, Math.toIntExact(header.getLong(SECTIONS_AT)) + i * HEADER_BYTES));
    }
  }

  /**
   * @throws IOException with one line if the file is no module
   */
  static byte[] stripped(String name, byte[] file) throws IOException {
    try {
      KernelModule module = new KernelModule(ByteBuffer.wrap(file.clone()));
      module.dropUnusedLabels();
      module.dropTypes();
      module.all(SHT_RELA).forEach(KernelModule::putFirstCallsFirst);
      return module.bytes();
    } catch (IndexOutOfBoundsException | ArithmeticException e) {
      throw new IOException(
          "the kernel module %s is damaged; repeat the command with --refresh".formatted(name), e);
    }
  }

  private static ByteBuffer part(ByteBuffer whole, long at, long bytes) {
    return whole.slice(Math.toIntExact(at), Math.toIntExact(bytes)).order(ByteOrder.LITTLE_ENDIAN);
  }

  private List<Section> all(int type) {
    return sections.stream().filter(it -> it.is(type)).toList();
  }

  private void dropUnusedLabels() {
    Section table = all(SHT_SYMTAB).get(0);
    Section strings = sections.get(table.header.getInt(LINK_AT));
    List<ByteBuffer> relocations =
        all(SHT_RELA).stream().flatMap(it -> it.entries().stream()).toList();
    BitSet used = new BitSet();
    relocations.forEach(it -> used.set(it.getInt(SYMBOL_AT)));

    List<ByteBuffer> symbols = table.entries();
    List<ByteBuffer> kept = new ArrayList<>();
    List<ByteBuffer> names = new ArrayList<>();
    int[] newNumbers = new int[symbols.size()];
    int firstGlobal = table.header.getInt(FIRST_GLOBAL_AT);
    int nameBytes = 0;
    for (int i = 0; i < symbols.size(); i++) {
      ByteBuffer symbol = symbols.get(i);
      if (i >= firstGlobal || used.get(i) || !strings.nameStartsWith(symbol, ".L")) {
        ByteBuffer name = strings.nameOf(symbol);
        newNumbers[i] = kept.size();
        kept.add(symbol.putInt(0, nameBytes));
        names.add(name);
        nameBytes += name.limit();
      }
    }
    relocations.forEach(it -> it.putInt(SYMBOL_AT, newNumbers[it.getInt(SYMBOL_AT)]));
    table.header.putInt(FIRST_GLOBAL_AT, firstGlobal - (symbols.size() - kept.size()));
    table.replace(kept);
    strings.replace(names);
  }

  private void dropTypes() {
    Section names = sections.get(header.getChar(SECTION_NAMES_AT));
    sections.stream()
        .filter(it -> names.nameStartsWith(it.header, ".BTF\0")) // not .BTF_ids, which is data
        .forEach(it -> it.replace(List.of()));
  }

  /**
   * Moves the first call of each target to the front of the relocations. For each call, Linux
   * searches them from their start for one with the same target.
   */
  private static void putFirstCallsFirst(Section relocations) {
    Set<Integer> targets = new HashSet<>();
    List<ByteBuffer> ordered = new ArrayList<>();
    List<ByteBuffer> rest = new ArrayList<>();
    for (ByteBuffer entry : relocations.entries()) {
      boolean isFirst =
          entry.getInt(KIND_AT) == R_RISCV_CALL_PLT && targets.add(entry.getInt(SYMBOL_AT));
      (isFirst ? ordered : rest).add(entry);
    }
    ordered.addAll(rest);
    relocations.replace(ordered);
  }

  private byte[] bytes() {
    int end = HEADER_BYTES;
    for (Section section : sections.subList(1, sections.size())) {
      section.header.putLong(OFFSET_AT, end);
      end += (section.content.limit() + Long.BYTES - 1) & -Long.BYTES;
    }
    ByteBuffer file = ByteBuffer.allocate(end + sections.size() * HEADER_BYTES);
    file.put(header.putLong(SECTIONS_AT, end));
    sections.forEach(it -> file.position((int) it.header.getLong(OFFSET_AT)).put(it.content));
    file.position(end);
    sections.forEach(it -> file.put(it.header));
    return file.array();
  }
}
