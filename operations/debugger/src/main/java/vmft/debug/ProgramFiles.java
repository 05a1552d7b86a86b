package vmft.debug;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import vmft.engine.MemorySnapshot;

/**
 * Gives gdb the program of a process, its libraries and their debug information, from the disk with
 * the images of a guest's services. Several images may have a path, so the memory of the process
 * decides among them.
 */
final class ProgramFiles {
  // Entries of the auxiliary vector, of program headers, and of the dynamic section
  private static final long AT_PHDR = 3;
  private static final long AT_PHNUM = 5;
  private static final long AT_EXECFN = 31;
  private static final int PROGRAM_HEADER_BYTES = 56;
  private static final int PT_DYNAMIC = 2;
  private static final int PT_PHDR = 6;
  private static final long DT_DEBUG = 21;

  /** The start of a file has its headers and its build ID, and never changes in memory. */
  private static final int COMPARED_BYTES = 1024;

  private static final int MAX_PATH = 4096;
  private static final int MAX_ENTRIES = 1000;
  private static final int MAX_OPEN = 1000;
  private static final String MISSING = "F-1,2";

  private final Optional<ImageFiles> images;
  private final Supplier<GdbMemory> memory;
  private final byte[] auxiliary;
  private final String program;
  private final Map<String, Optional<byte[]>> contents = new HashMap<>();

  /** The contents of the open files, indexed by descriptor. */
  private final List<byte[]> open = new ArrayList<>();

  ProgramFiles(Optional<Path> disk, Supplier<GdbMemory> memory, byte[] auxiliary) {
    this.images = disk.map(ImageFiles::new);
    this.memory = memory;
    this.auxiliary = auxiliary;
    this.program = "/" + text(auxiliary(AT_EXECFN)).replaceFirst("^[./]*", "");
  }

  boolean exist() {
    return images.isPresent();
  }

  Map<String, byte[]> objects() {
    return exist()
        ? Map.of("auxv", auxiliary, "exec-file", program.getBytes(StandardCharsets.UTF_8))
        : Map.of("auxv", auxiliary);
  }

  private long auxiliary(long key) {
    ByteBuffer pairs = ByteBuffer.wrap(auxiliary).order(ByteOrder.LITTLE_ENDIAN);
    for (int at = 0; at + 16 <= auxiliary.length; at += 16) {
      if (pairs.getLong(at) == key) {
        return pairs.getLong(at + 8);
      }
    }
    return 0;
  }

  private long word(long address) {
    return GdbRegisters.toLong(memory.get().read(address, Long.BYTES));
  }

  private String text(long address) {
    return new String(memory.get().read(address, MAX_PATH), StandardCharsets.UTF_8)
        .replaceFirst("(?s)\0.*", "");
  }

  /** Where the process has the start of a file; 0 if it has not loaded it. */
  private long addressOf(String path) {
    long headers = auxiliary(AT_PHDR);
    if (path.equals(program)) {
      return headers & -MemorySnapshot.PAGE_BYTES;
    }
    Map<Integer, Long> segments = new HashMap<>();
    for (int i = 0; i < Math.min(auxiliary(AT_PHNUM), MAX_ENTRIES); i++) {
      long header = headers + (long) i * PROGRAM_HEADER_BYTES;
      segments.put((int) word(header), word(header + 16));
    }
    long entry =
        headers - segments.getOrDefault(PT_PHDR, 0L) + segments.getOrDefault(PT_DYNAMIC, 0L);
    for (int i = 0; i < MAX_ENTRIES && word(entry) != 0 && word(entry) != DT_DEBUG; i++) {
      entry += 16;
    }
    long library = word(word(entry + 8) + 8); // the loader's list
    for (int i = 0; i < MAX_ENTRIES && library != 0; i++, library = word(library + 24)) {
      if (text(word(library + 8)).equals(path)) {
        return word(library);
      }
    }
    return 0;
  }

  private Optional<byte[]> content(String path) throws IOException {
    if (!contents.containsKey(path)) {
      byte[] loaded = memory.get().read(addressOf(path), COMPARED_BYTES);
      contents.put(path, images.orElseThrow().read(path, loaded));
    }
    return contents.get(path);
  }

  /**
   * @param request what follows {@code vFile:}
   */
  String answer(String request) throws IOException {
    String[] words = request.split("[:,]", -1);
    if (!exist() || words.length < 2) {
      return "";
    }
    return switch (words[0]) {
      case "setfs", "close" -> "F0";
      case "open" -> open(new String(HexFormat.of().parseHex(words[1]), StandardCharsets.UTF_8));
      case "pread" -> words.length == 4 ? read(opened(words[1]), words[2], words[3]) : MISSING;
      case "fstat" -> data(status(opened(words[1]).length));
      default -> "";
    };
  }

  private String open(String path) throws IOException {
    Optional<byte[]> content = contents.size() < MAX_OPEN ? content(path) : Optional.empty();
    if (content.isPresent() && !open.contains(content.get())) {
      open.add(content.get());
    }
    return content.map(it -> "F%x".formatted(open.indexOf(it))).orElse(MISSING);
  }

  private byte[] opened(String descriptor) {
    int number = Integer.parseInt(descriptor, 16);
    if (number < 0 || number >= open.size()) {
      throw new IllegalArgumentException("no such file");
    }
    return open.get(number);
  }

  private static String read(byte[] file, String count, String offset) {
    int from = (int) Math.max(0, Math.min(file.length, Long.parseLong(offset, 16)));
    int most = Math.min(file.length - from, GdbPackets.MAX_BYTES / 2);
    return data(Arrays.copyOfRange(file, from, from + Math.min(most, Integer.parseInt(count, 16))));
  }

  /** gdb's {@code struct stat} of a regular file. */
  private static byte[] status(long size) {
    return ByteBuffer.allocate(64).putInt(8, 0x8124).putLong(28, size).array();
  }

  private static String data(byte[] bytes) {
    return "F%x;%s".formatted(bytes.length, GdbPackets.escape(bytes));
  }
}
