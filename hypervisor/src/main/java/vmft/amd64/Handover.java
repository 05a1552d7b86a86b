package vmft.amd64;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import vmft.core.Note;
import vmft.device.Device;
import vmft.device.StateWriter;
import vmft.engine.GuestMemory;
import vmft.engine.MemorySnapshot;
import vmft.image.BadImageException;
import vmft.image.GuestImage;

/**
 * The device through which a boot loader in the guest gives the board a kernel, an initrd and their
 * arguments. The board then resets, and starts those in place of the guest's own image. Unlike
 * after kexec, all harts and devices are new.
 *
 * <p>The loader writes the number of a page to four ports. That page has words of 32 bits: the
 * sizes of arguments, kernel and initrd, and then the numbers of index pages. Those have the
 * numbers of the pages with the three parts, each of which begins in a page of its own.
 */
final class Handover implements Device {
  /** What the board starts next. */
  record Kernel(GuestImage image, String arguments) {}

  private static final int PAGE = MemorySnapshot.PAGE_BYTES;
  private static final int WORDS = PAGE / Integer.BYTES;
  private static final int SIZES = 3;

  /** The longest command line in bytes. Linux takes 2,047, and the board may add some. */
  private static final int MAX_ARGUMENTS = 2000;

  /**
   * The limit for kernel and initrd together. They pass through the heap while the guest stands
   * still.
   */
  private static final long MAX_BYTES = 512 << 20;

  private static final String NAME = "the kernel of the disk";

  private final GuestMemory memory;
  private final Boot.Successor successor;
  private final Consumer<Kernel> board;
  private final Consumer<Note> notes;

  private int root;
  private boolean isRequested;

  /** The position among the pages of the three parts, while they are read. */
  private int nextPage;

  Handover(
      GuestMemory memory, Boot.Successor successor, Consumer<Kernel> board, Consumer<Note> notes) {
    this.successor = successor;
    this.memory = memory;
    this.board = board;
    this.notes = notes;
  }

  @Override
  public long read(int port, int size) {
    return 0;
  }

  @Override
  public void write(int port, int size, long value) {
    root = root & ~(0xff << Byte.SIZE * port) | (int) value << Byte.SIZE * port;
    isRequested |= port == Integer.BYTES - 1;
  }

  @Override
  public boolean needsService() {
    return isRequested;
  }

  @Override
  public void service() {
    isRequested = false;
    nextPage = 0;
    try {
      long limit = Math.min(MAX_BYTES, memory.size() / 2);
      byte[] arguments = part(0, MAX_ARGUMENTS, "its arguments");
      byte[] kernel = part(1, limit, "it");
      byte[] initrd = part(2, limit - kernel.length, "its initrd, in half of the machine's memory");
      board.accept(
          new Kernel(
              successor.of(NAME, kernel, initrd, memory.size()),
              new String(arguments, StandardCharsets.ISO_8859_1)));
    } catch (BadImageException e) {
      notes.accept(new Note(Note.Kind.DEVICE_STOPPED, e.getMessage()));
    }
  }

  private byte[] part(int index, long limit, String what) throws BadImageException {
    long size = Integer.toUnsignedLong(word(root, index));
    if (size > limit) {
      throw new BadImageException(
          NAME, "expected at most %d bytes for %s, found %d".formatted(limit, what, size));
    }
    byte[] part = new byte[(int) size];
    for (int at = 0; at < size; at += PAGE, nextPage++) {
      int page = word(word(root, SIZES + nextPage / WORDS), nextPage % WORDS);
      memory.read(addressOf(page), part, at, Math.min(PAGE, part.length - at));
    }
    return part;
  }

  private int word(int page, int index) throws BadImageException {
    return memory.getInt(addressOf(page) + (long) index * Integer.BYTES);
  }

  private long addressOf(int page) throws BadImageException {
    long address = Integer.toUnsignedLong(page) * PAGE;
    if (!memory.contains(address, PAGE)) {
      throw new BadImageException(
          NAME, "expected pages in RAM, found one at 0x%x".formatted(address));
    }
    return address;
  }

  @Override
  public void reset() {
    root = 0;
    isRequested = false;
  }

  @Override
  public void save(StateWriter out) {
    out.putInt(root);
  }

  @Override
  public void restore(ByteBuffer in) {
    reset();
    root = in.getInt();
  }
}
