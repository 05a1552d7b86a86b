package vmft.testing;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Writes what {@link Steps} reads. */
public final class Seed {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  /** Appends choices. A flag is a choice too, with 1 for true. */
  public Seed pick(int... choices) {
    for (int choice : choices) {
      out.write(choice);
    }
    return this;
  }

  /** Appends numbers, which {@link Steps#upTo} can read too. */
  public Seed number(long... values) {
    for (long value : values) {
      out.write(0);
      out.writeBytes(ByteBuffer.allocate(Long.BYTES).putLong(Long.reverseBytes(value)).array());
    }
    return this;
  }

  public Seed bytes(byte[] bytes) {
    out.writeBytes(bytes);
    out.writeBytes(Steps.END);
    return this;
  }

  /** All buffers as one byte string. */
  public Seed bytes(ByteBuffer... buffers) {
    for (ByteBuffer buffer : buffers) {
      while (buffer.hasRemaining()) {
        out.write(buffer.get());
      }
    }
    return bytes(new byte[0]);
  }

  public Seed text(String text) {
    return bytes(text.getBytes(StandardCharsets.UTF_8));
  }

  public byte[] build() {
    return out.toByteArray();
  }
}
