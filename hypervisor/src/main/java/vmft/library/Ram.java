package vmft.library;

import java.util.function.Supplier;
import vmft.api.Memory;
import vmft.engine.GuestMemory;

/** Reads guest memory. Asks for it at each access, because it may have been freed. */
class Ram implements Memory {
  private final Supplier<GuestMemory> memory;

  Ram(Supplier<GuestMemory> memory) {
    this.memory = memory;
  }

  @Override
  public long base() {
    return memory.get().base();
  }

  @Override
  public long size() {
    return memory.get().size();
  }

  @Override
  public boolean contains(long address, long length) {
    return memory.get().contains(address, length);
  }

  @Override
  public byte[] read(long address, int length) {
    if (!contains(address, length)) { // before a guest's number sizes an array
      throw new IndexOutOfBoundsException(
          "cannot read %d bytes at 0x%x: RAM is at 0x%x..0x%x"
              .formatted(length, address, base(), base() + size()));
    }
    byte[] bytes = new byte[length];
    memory.get().read(address, bytes, 0, length);
    return bytes;
  }

  @Override
  public int readInt(long address) {
    return memory.get().getInt(address);
  }

  @Override
  public long readLong(long address) {
    return memory.get().getLong(address);
  }

  /** The guest's memory as a device sees it, which may also write. */
  static final class ForDevice extends Ram implements Writable {
    ForDevice(Supplier<GuestMemory> memory) {
      super(memory);
    }

    @Override
    public void write(long address, byte[] bytes) {
      super.memory.get().write(address, bytes, 0, bytes.length);
    }
  }
}
