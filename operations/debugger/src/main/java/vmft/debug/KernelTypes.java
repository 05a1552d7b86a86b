package vmft.debug;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.core.VmftException;
import vmft.engine.GuestMemory;

/**
 * The layout of a Linux kernel's structures, from the description that it keeps in its own memory
 * (Documentation/bpf/btf.rst). So no debug information has to be downloaded.
 */
final class KernelTypes {
  /** The magic number, version 1, no flags, and the length of the header. */
  private static final long START = 0x18_0001_eb9fL;

  private static final int HEADER_BYTES = 24;
  private static final int MAX_BYTES = 64 << 20;

  /** The descriptions of modules are smaller. */
  private static final int MIN_BYTES = 1 << 20;

  private static final int MAX_NESTING = 8;

  // Kinds of types
  private static final int STRUCT = 4;
  private static final int UNION = 5;
  private static final int SECTION = 15;

  /**
   * The bytes that follow a type once, indexed by its kind. The next array has those for each of
   * its items.
   */
  private static final int[] ONCE = {0, 4, 0, 12, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 4, 0, 0};

  private static final int[] EACH = {
    0, 0, 0, 0, 12, 12, 8, 0, 0, 0, 0, 0, 0, 8, 0, 12, 0, 0, 0, 12
  };

  private static final int TYPE_BYTES = 12;

  private final ByteBuffer bytes;
  private final int names;

  /** Where each type begins, by its number. */
  private final List<Integer> types = new ArrayList<>(List.of(0));

  /**
   * The offsets of members, by "structure.member", and of the variables that each processor has, by
   * their name.
   */
  private final Map<String, Integer> offsets = new HashMap<>();

  private KernelTypes(ByteBuffer bytes, Set<String> structures) {
    this.bytes = bytes;
    names = HEADER_BYTES + bytes.getInt(16);
    for (int at = HEADER_BYTES;
        at < names;
        at += TYPE_BYTES + ONCE[kind(at)] + EACH[kind(at)] * items(at)) {
      types.add(at);
    }
    for (int at : types.subList(1, types.size())) {
      if (kind(at) == STRUCT && structures.contains(name(at))) {
        addMembers(name(at), at, 0, 0);
      }
      for (int i = 0; kind(at) == SECTION && i < items(at); i++) {
        int item = at + TYPE_BYTES * (1 + i);
        offsets.put(name(types.get(bytes.getInt(item))), bytes.getInt(item + 4));
      }
    }
  }

  /** Searches RAM for the kernel's description of its types. Returns empty if there is none. */
  static Optional<KernelTypes> find(GuestMemory memory, Set<String> structures) {
    for (long at = memory.base(); memory.contains(at, HEADER_BYTES); at += Integer.BYTES) {
      if (memory.getLong(at) == START) {
        long length = HEADER_BYTES + (long) memory.getInt(at + 16) + memory.getInt(at + 20);
        if (length >= MIN_BYTES && length <= MAX_BYTES && memory.contains(at, length)) {
          byte[] content = new byte[(int) length];
          memory.read(at, content, 0, content.length);
          try {
            return Optional.of(
                new KernelTypes(
                    ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN), structures));
          } catch (IndexOutOfBoundsException e) {
            return Optional.empty(); // the guest has damaged it
          }
        }
      }
    }
    return Optional.empty();
  }

  private int kind(int type) {
    return bytes.getInt(type + 4) >> 24 & 31;
  }

  private int items(int type) {
    return bytes.getChar(type + 4);
  }

  /** Returns the name of a type or a member. */
  private String name(int at) {
    StringBuilder name = new StringBuilder();
    for (int i = names + bytes.getInt(at); bytes.get(i) != 0 && name.length() < 100; i++) {
      name.append((char) bytes.get(i));
    }
    return name.toString();
  }

  /** The members of a part without a name count as those of the structure. */
  private void addMembers(String structure, int type, int offset, int depth) {
    for (int i = 0; i < items(type) && offsets.size() < MIN_BYTES; i++) {
      int member = type + TYPE_BYTES * (1 + i);
      int at = offset + (bytes.getInt(member + 8) & 0xff_ffff) / Byte.SIZE;
      int inner = types.get(bytes.getInt(member + 4));
      offsets.put(
          structure + "." + name(member) + (name(member).isEmpty() ? offsets.size() : ""), at);
      if (name(member).isEmpty()
          && depth < MAX_NESTING
          && (kind(inner) == STRUCT || kind(inner) == UNION)) {
        addMembers(structure, inner, at, depth + 1);
      }
    }
  }

  /**
   * @param name such as {@code task_struct.pid}
   */
  int offset(String name) {
    Integer offset = offsets.get(name);
    if (offset == null) {
      throw VmftException.badInput(
          "--process: the guest's kernel has no %s; expected Linux 6.2 to 6.14, as in Debian 13",
          name);
    }
    return offset;
  }
}
