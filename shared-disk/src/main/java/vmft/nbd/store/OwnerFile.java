package vmft.nbd.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import vmft.core.DurableFile;
import vmft.core.Term;
import vmft.nbd.sparse.SparseFile;

/**
 * The durable record of an export's owner. The file has two slots, which are overwritten in turn.
 * So a crash leaves one of them intact, and a full file system prevents no takeover. For one thread
 * at a time.
 */
public final class OwnerFile {
  private static final String SUFFIX = ".fence";

  /** A page, so that a write that is cut off damages only one slot. */
  private static final int SLOT_BYTES = 4096;

  private static final int SLOTS = 2;

  private static final String OWNER = "machine ([A-Za-z0-9-]{1,64})\\nepoch ([1-9]\\d{0,17})\\n";
  private static final Pattern SLOT =
      Pattern.compile(
          "(vmft fence 2\\n" + OWNER + "change (\\d{1,18})\\n)checksum ([0-9a-f]{8})\\n\\x00*");

  /** The whole file of releases that replaced it at each change. They refuse the present format. */
  private static final Pattern FORMAT_1 = Pattern.compile("vmft fence 1\\n" + OWNER);

  private final Path file;

  /**
   * An owner as recorded.
   *
   * @param change counts the changes of the owner
   * @param slot where it is; {@link #SLOTS} if the file has none
   */
  private record Entry(Term owner, long change, int slot) {}

  public OwnerFile(Path file) {
    this.file = file;
  }

  /** The file next to an image; the same for every link to the image. */
  public static OwnerFile beside(Path image) throws IOException {
    Path real = image.toRealPath();
    return new OwnerFile(real.resolveSibling(real.getFileName() + SUFFIX));
  }

  /** Where the file is. */
  public Path folder() {
    return file.toAbsolutePath().getParent();
  }

  /**
   * Returns the owner; empty if no machine ever owned the export.
   *
   * @throws IOException if the file is damaged. The export must then not be served
   */
  public Optional<Term> load() throws IOException {
    return newest().map(Entry::owner);
  }

  /** Gives a file of an earlier release its two slots, while there is space. */
  public void reserveSpace() throws IOException {
    Optional<Entry> newest = newest();
    if (newest.isPresent() && newest.get().slot() == SLOTS) {
      create(newest.get().owner());
    }
  }

  /** Records a new owner, which is durable when this method returns. */
  public void save(Term owner) throws IOException {
    Optional<Entry> newest = newest();
    if (newest.isEmpty() || newest.get().slot() == SLOTS) {
      create(owner);
      return;
    }
    int slot = SLOTS - 1 - newest.get().slot();
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      write(channel, slot, encode(owner, newest.get().change() + 1));
    }
  }

  // ---- reading ---------------------------------------------------------------------------------

  private Optional<Entry> newest() throws IOException {
    String text = "";
    try {
      if (Files.size(file) <= SLOTS * SLOT_BYTES) {
        text = new String(readUncached(), StandardCharsets.ISO_8859_1);
      }
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw new IOException("fence file %s: cannot read it: %s".formatted(file, e), e);
    }
    Matcher old = FORMAT_1.matcher(text);
    if (old.matches()) {
      return Optional.of(new Entry(owner(old, 1), 0, SLOTS));
    }
    String slots = text;
    Optional<Entry> newest =
        IntStream.range(0, slots.length() / SLOT_BYTES)
            .mapToObj(
                slot -> parse(slots.substring(slot * SLOT_BYTES, (slot + 1) * SLOT_BYTES), slot))
            .flatMap(Optional::stream)
            .max(Comparator.comparingLong(Entry::change));
    if (newest.isEmpty()) {
      throw new IOException(
          "fence file %s is damaged; remove it if no machine uses this disk any more"
              .formatted(file));
    }
    return newest;
  }

  /** The page cache may have an owner that a failed {@link #save} has left there. */
  private byte[] readUncached() throws IOException {
    try (SparseFile opened = SparseFile.open(file, true)) {
      ByteBuffer content = ByteBuffer.allocate((int) opened.uncached().bytes());
      opened.uncached().read(0, content);
      return content.array();
    }
  }

  private static Optional<Entry> parse(String text, int slot) {
    Matcher match = SLOT.matcher(text);
    return match.matches() && checksum(match.group(1)).equals(match.group(5))
        ? Optional.of(new Entry(owner(match, 2), Long.parseLong(match.group(4)), slot))
        : Optional.empty();
  }

  private static Term owner(Matcher match, int group) {
    return new Term(match.group(group), Long.parseLong(match.group(group + 1)));
  }

  // ---- writing ---------------------------------------------------------------------------------

  /** Replaces the file by one of full size. */
  private void create(Term owner) throws IOException {
    DurableFile.replace(file, Arrays.copyOf(encode(owner, 1), SLOTS * SLOT_BYTES));
  }

  private static void write(FileChannel channel, int slot, byte[] content) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(content);
    while (bytes.hasRemaining()) {
      channel.write(bytes, (long) slot * SLOT_BYTES + bytes.position());
    }
    channel.force(true);
  }

  private static byte[] encode(Term owner, long change) {
    String text =
        "vmft fence 2\nmachine %s\nepoch %d\nchange %d\n"
            .formatted(owner.machine(), owner.number(), change);
    String checked = text + "checksum " + checksum(text) + "\n";
    return Arrays.copyOf(checked.getBytes(StandardCharsets.US_ASCII), SLOT_BYTES);
  }

  private static String checksum(String text) {
    CRC32 crc = new CRC32();
    crc.update(text.getBytes(StandardCharsets.US_ASCII));
    return "%08x".formatted(crc.getValue());
  }
}
