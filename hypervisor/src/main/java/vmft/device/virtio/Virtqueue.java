package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import vmft.device.Device;
import vmft.device.StateWriter;
import vmft.engine.GuestMemory;

/** The device's side of a split virtqueue (§2.7), without event indexes. */
final class Virtqueue {
  /** QEMU's limit, which some drivers count on. */
  static final int MAX_SIZE = 1024;

  // Descriptor flags
  private static final int NEXT = 1;
  private static final int WRITE = 2;
  private static final int INDIRECT = 4;

  /** Flag of the available ring. */
  private static final int NO_INTERRUPT = 1;

  /** Flag of the used ring. */
  private static final int NO_NOTIFY = 1;

  private static final int DESCRIPTOR_BYTES = 16;
  private static final int USED_BYTES = 8;
  private static final int INDEX_OFFSET = 2;
  private static final int RING_OFFSET = 4;
  private static final int INDEX_MASK = 0xffff;

  /** The used ring has 32 bits for a length. A device may write more than it says (§2.7.8.2). */
  private static final long MAX_USED_BYTES = 0xffff_ffffL;

  /** What a buffer costs beside its bytes, in bytes. */
  static final long BUFFER_COST = 512;

  // Flags in the saved state
  private static final int READY = 1;
  private static final int POSTPONED = 2;

  private final GuestMemory memory;

  /** Whether the driver may use indirect descriptors. */
  private final BooleanSupplier indirect;

  private int size = MAX_SIZE;
  private boolean ready;
  private boolean postponed;
  private long descriptorTable;
  private long availableRing;
  private long usedRing;
  private int nextAvailable;
  private int nextUsed;
  private boolean interruptDue;

  Virtqueue(GuestMemory memory, BooleanSupplier indirect) {
    this.memory = memory;
    this.indirect = indirect;
  }

  boolean ready() {
    return ready;
  }

  // Setup through the transport's registers. A ready queue ignores changes.

  /** Any size up to the limit will do. A queue whose driver sets none has the largest. */
  void setSize(long value) {
    size = ready || value == 0 ? size : (int) Math.min(value, Integer.MAX_VALUE);
  }

  void setDescriptorTable(boolean high, long word) {
    descriptorTable = ready ? descriptorTable : Device.withWord(descriptorTable, high, word);
  }

  void setAvailableRing(boolean high, long word) {
    availableRing = ready ? availableRing : Device.withWord(availableRing, high, word);
  }

  void setUsedRing(boolean high, long word) {
    usedRing = ready ? usedRing : Device.withWord(usedRing, high, word);
  }

  /**
   * Sets all addresses as legacy drivers place the parts of a queue: one behind the other, the used
   * ring aligned (§2.7.2).
   */
  void setAddresses(long start, long alignment) {
    if (!ready) {
      descriptorTable = start;
      availableRing = start + (long) DESCRIPTOR_BYTES * size;
      long end = availableRing + RING_OFFSET + 2L * size + 2;
      usedRing = (end + alignment - 1) / alignment * alignment;
    }
  }

  int size() {
    return size;
  }

  long availableRing() {
    return availableRing;
  }

  long usedRing() {
    return usedRing;
  }

  long descriptorTable() {
    return descriptorTable;
  }

  /** Starts or stops the queue. Does not access guest memory. */
  void setReady(boolean value) throws MalformedQueueException {
    if (value && !ready) {
      checkSetup();
      nextAvailable = 0;
      nextUsed = 0;
    }
    ready = value;
    postponed = false;
  }

  /** Accepts any alignment, like QEMU. */
  private void checkSetup() throws MalformedQueueException {
    if (size < 1 || size > MAX_SIZE) {
      throw new MalformedQueueException("queue size: expected 1 to %d, found %d", MAX_SIZE, size);
    }
    checkPart("descriptor table", descriptorTable, (long) DESCRIPTOR_BYTES * size);
    checkPart("available ring", availableRing, RING_OFFSET + 2L * size);
    checkPart("used ring", usedRing, RING_OFFSET + (long) USED_BYTES * size);
  }

  private void checkPart(String part, long address, long length) throws MalformedQueueException {
    if (!memory.contains(address, length)) {
      throw new MalformedQueueException(
          "%s: expected %d bytes in RAM, found address 0x%x", part, length, address);
    }
  }

  /** Whether the device serves the available requests at a later stop. */
  boolean postponed() {
    return postponed;
  }

  void setPostponed(boolean value) {
    postponed = value && ready;
  }

  /** Whether the driver has made a chain available that has not been {@linkplain #take taken}. */
  boolean hasAvailable() {
    return ready && memory.getShort(availableRing + INDEX_OFFSET) != nextAvailable;
  }

  /** Number of available chains that have not been {@linkplain #take taken}. */
  int available() throws MalformedQueueException {
    if (!hasAvailable()) {
      return 0;
    }
    int waiting = (memory.getShort(availableRing + INDEX_OFFSET) - nextAvailable) & INDEX_MASK;
    if (waiting > size) {
      throw new MalformedQueueException(
          "available index: expected at most %d requests, found %d", size, waiting);
    }
    return waiting;
  }

  /** Whether the driver cannot make another chain available. */
  boolean isFull() throws MalformedQueueException {
    return available() == size;
  }

  /**
   * An available chain, which stays in the queue.
   *
   * @param position 0 for the oldest one, below {@link #available}
   */
  Chain peek(int position) throws MalformedQueueException {
    int slot = ((nextAvailable + position) & INDEX_MASK) % size;
    return chainFrom(memory.getShort(availableRing + RING_OFFSET + 2L * slot));
  }

  /** The oldest available chain, which stays in the queue, for a device that only fills buffers. */
  Optional<Chain> peekWritable() throws MalformedQueueException {
    return available() == 0 ? Optional.empty() : Optional.of(peekWritable(0));
  }

  Chain peekWritable(int position) throws MalformedQueueException {
    Chain chain = peek(position);
    if (!chain.readable().isEmpty()) {
      throw new MalformedQueueException("request: expected writable buffers, found readable ones");
    }
    return chain;
  }

  private Chain chainFrom(int head) throws MalformedQueueException {
    List<Buffer> readable = new ArrayList<>();
    List<Buffer> writable = new ArrayList<>();
    long table = descriptorTable;
    int entries = size;
    int index = head;
    boolean inIndirectTable = false;
    for (int length = 1; ; length++) {
      if (index >= entries || length > entries) {
        throw new MalformedQueueException(
            "descriptor chain: expected at most %d descriptors below %d, found index %d",
            entries, entries, index);
      }
      long descriptor = table + (long) DESCRIPTOR_BYTES * index;
      int flags = memory.getShort(descriptor + 12);
      Buffer buffer = bufferOf(descriptor);
      if ((flags & INDIRECT) != 0) {
        checkIndirect(buffer, flags, inIndirectTable);
        inIndirectTable = true;
        table = buffer.address();
        entries = buffer.length() / DESCRIPTOR_BYTES;
        index = 0;
        length = 0;
        continue;
      }
      if ((flags & WRITE) != 0) {
        writable.add(buffer);
      } else if (writable.isEmpty()) {
        readable.add(buffer);
      } else {
        throw new MalformedQueueException("descriptor %d: readable after a writable one", index);
      }
      if ((flags & NEXT) == 0) {
        return new Chain(head, readable, writable);
      }
      index = memory.getShort(descriptor + 14);
    }
  }

  /** The rest of a chain may stand in a table of its own, which ends it (§2.7.5.3). */
  private void checkIndirect(Buffer table, int flags, boolean nested)
      throws MalformedQueueException {
    if (!indirect.getAsBoolean()) {
      throw new MalformedQueueException("descriptor: indirect, which was not negotiated");
    }
    if (nested || (flags & NEXT) != 0) {
      throw new MalformedQueueException(
          "indirect descriptor: expected the last one of the queue's");
    }
    if (table.length() % DESCRIPTOR_BYTES != 0 || table.length() > MAX_SIZE * DESCRIPTOR_BYTES) {
      throw new MalformedQueueException(
          "indirect table: expected 1 to %d descriptors of %d bytes, found %d bytes",
          MAX_SIZE, DESCRIPTOR_BYTES, table.length());
    }
  }

  private Buffer bufferOf(long descriptor) throws MalformedQueueException {
    long address = memory.getLong(descriptor);
    long length = Integer.toUnsignedLong(memory.getInt(descriptor + 8));
    if (length == 0 || !memory.contains(address, length)) {
      throw new MalformedQueueException(
          "buffer: expected at least one byte in RAM, found %d bytes at 0x%x", length, address);
    }
    if (length > Integer.MAX_VALUE) {
      throw new MalformedQueueException("buffer: expected less than 2 GiB, found %d bytes", length);
    }
    return new Buffer(address, (int) length);
  }

  /**
   * Removes the oldest available chain. {@link #putUsed} returns it to the driver, in any order.
   */
  void take() {
    nextAvailable = (nextAvailable + 1) & INDEX_MASK;
  }

  /**
   * @param written bytes written to the chain, counted from its first writable byte
   */
  void putUsed(Chain chain, long written) {
    long element = usedRing + RING_OFFSET + (long) USED_BYTES * (nextUsed % size);
    memory.putInt(element, chain.head());
    memory.putInt(element + 4, (int) Math.min(written, MAX_USED_BYTES));
    nextUsed = (nextUsed + 1) & INDEX_MASK;
    memory.putShort(usedRing + INDEX_OFFSET, nextUsed);
    interruptDue = true;
  }

  /** Tells the driver whether the device looks for requests by itself (§2.7.10). */
  void suppressNotifications(boolean suppressed) {
    if (ready) {
      memory.putShort(usedRing, suppressed ? NO_NOTIFY : 0);
    }
  }

  /** Whether to interrupt the driver for chains used since the last call. */
  boolean takeInterrupt() {
    boolean due = interruptDue && (memory.getShort(availableRing) & NO_INTERRUPT) == 0;
    interruptDue = false;
    return due;
  }

  void reset() {
    size = MAX_SIZE;
    ready = false;
    postponed = false;
    descriptorTable = 0;
    availableRing = 0;
    usedRing = 0;
    nextAvailable = 0;
    nextUsed = 0;
    interruptDue = false;
  }

  void save(StateWriter out) {
    int flags = (ready ? READY : 0) | (postponed ? POSTPONED : 0);
    out.putInt(size).putBytes(new byte[] {(byte) flags});
    out.putLong(descriptorTable).putLong(availableRing).putLong(usedRing);
    out.putInt(nextAvailable).putInt(nextUsed);
  }

  void restore(ByteBuffer in) {
    setSize(in.getInt());
    int flags = in.get();
    ready = (flags & READY) != 0;
    postponed = (flags & POSTPONED) != 0;
    descriptorTable = in.getLong();
    availableRing = in.getLong();
    usedRing = in.getLong();
    nextAvailable = in.getInt() & INDEX_MASK;
    nextUsed = in.getInt() & INDEX_MASK;
    interruptDue = false;
    if (ready) {
      try {
        checkSetup();
      } catch (MalformedQueueException e) {
        throw new IllegalArgumentException(e.getMessage(), e);
      }
    }
  }

  /** A contiguous, non-empty range of RAM. */
  record Buffer(long address, int length) {}

  /**
   * A request by the driver. The device must ignore how its data is split into buffers (§2.7.4).
   *
   * @param head index of the first descriptor
   */
  record Chain(int head, List<Buffer> readable, List<Buffer> writable) {

    long readableBytes() {
      return bytesIn(readable);
    }

    long writableBytes() {
      return bytesIn(writable);
    }

    private static long bytesIn(List<Buffer> buffers) {
      long bytes = 0;
      for (Buffer buffer : buffers) { // several times for each frame, so without a stream
        bytes += buffer.length();
      }
      return bytes;
    }

    /** Roughly how long the request occupies the device, as a number of bytes to copy. */
    long cost() {
      return readableBytes() + writableBytes() + BUFFER_COST * (readable.size() + writable.size());
    }

    /** Copies {@code length} readable bytes, starting at an offset into them. */
    byte[] read(GuestMemory memory, long offset, int length) {
      byte[] data = new byte[length];
      forEachPart(
          readable, offset, length, (address, at, count) -> memory.read(address, data, at, count));
      return data;
    }

    /** Writes data to the writable bytes, starting at an offset into them. Drops what overflows. */
    void write(GuestMemory memory, long offset, byte[] data) {
      write(memory, offset, data, 0, data.length);
    }

    /**
     * Writes a part of the data to the writable bytes, starting at an offset into them. Drops what
     * overflows.
     */
    void write(GuestMemory memory, long offset, byte[] data, int from, int length) {
      forEachPart(
          writable,
          offset,
          length,
          (address, at, count) -> memory.write(address, data, from + at, count));
    }

    boolean liesIn(GuestMemory memory) {
      return Stream.concat(readable.stream(), writable.stream())
          .allMatch(buffer -> memory.contains(buffer.address(), buffer.length()));
    }

    void save(StateWriter out) {
      out.putInt(head);
      for (List<Buffer> buffers : List.of(readable, writable)) {
        out.putInt(buffers.size());
        buffers.forEach(buffer -> out.putLong(buffer.address()).putInt(buffer.length()));
      }
    }

    static Chain restore(ByteBuffer in) {
      return new Chain(in.getInt(), restoreBuffers(in), restoreBuffers(in));
    }

    private static List<Buffer> restoreBuffers(ByteBuffer in) {
      List<Buffer> buffers = new ArrayList<>();
      for (int left = in.getInt(); left > 0; left--) {
        buffers.add(new Buffer(in.getLong(), in.getInt()));
      }
      return buffers;
    }

    private interface Part {
      void copy(long address, int at, int count);
    }

    private static void forEachPart(List<Buffer> buffers, long offset, int length, Part part) {
      int done = 0;
      long start = 0;
      for (Buffer buffer : buffers) {
        long from = Math.max(0, offset + done - start);
        int count = (int) Math.min(Math.max(0, buffer.length() - from), length - done);
        if (count > 0) {
          part.copy(buffer.address() + from, done, count);
          done += count;
        }
        start += buffer.length();
      }
    }
  }
}
