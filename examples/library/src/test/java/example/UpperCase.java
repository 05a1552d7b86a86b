package example;

import java.nio.ByteBuffer;
import vmft.api.Device;
import vmft.api.Memory;

/** Turns a text in RAM into upper case. Register 0 takes its address, register 4 its length. */
class UpperCase implements Device {
  private static final int ADDRESS = 0, LENGTH = 4, DONE = 8, TOTAL = 12;
  private final ByteBuffer state = ByteBuffer.allocate(16);

  public int read(int offset, int size) { return state.getInt(TOTAL); }
  public void write(int offset, int size, int value) { state.putInt(offset & 4, value).put(DONE, (byte) 0); }
  public boolean hasWork() { return state.getInt(LENGTH) > 0; }
  public boolean interrupt() { return state.get(DONE) != 0; }
  public byte[] save() { return state.array().clone(); }
  public void restore(byte[] saved) { state.put(0, saved, 0, 16); }

  public void work(Memory.Writable memory) {
    long address = Integer.toUnsignedLong(state.getInt(ADDRESS));
    byte[] text = memory.read(address, state.getInt(LENGTH));
    for (int i = 0; i < text.length; i++) {
      text[i] -= text[i] >= 'a' && text[i] <= 'z' ? 'a' - 'A' : 0;
    }
    memory.write(address, text);
    state.putInt(LENGTH, 0).put(DONE, (byte) 1).putInt(TOTAL, state.getInt(TOTAL) + text.length);
  }
}
