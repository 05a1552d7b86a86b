package vmft.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Random;
import vmft.log.MalformedDataException;
import vmft.testing.HostileInput;

/**
 * Checks for any device that a restored state is equal and behaves the same from then on, and that
 * a forged one does no harm.
 */
public final class RoundTrip {
  private static final int ACCESSES = 2_000;

  private RoundTrip() {}

  /**
   * @param fresh of the same kind, in the state after power-on
   * @param windowBytes part of the window that has registers
   */
  public static void check(Device used, Device fresh, int windowBytes, long seed) {
    byte[] saved = save(used);
    ByteBuffer reader = ByteBuffer.wrap(saved);
    fresh.restore(reader);
    assertThat(reader.remaining()).isZero();
    assertThat(save(fresh)).isEqualTo(saved);
    sameFuture(used, fresh, windowBytes, new Random(seed));
    used.reset();
    fresh.reset();
    assertThat(save(fresh)).isEqualTo(save(used));
    survivesHostileState(saved, fresh, windowBytes);
  }

  /** A state from a forged snapshot is refused, or leads to a device that works. */
  private static void survivesHostileState(byte[] saved, Device restored, int windowBytes) {
    HostileInput.from(saved)
        .refusedWith(MalformedDataException.class)
        .inputs(100)
        .feedTo(state -> {
          try {
            restored.restore(ByteBuffer.wrap(state));
          } catch (RuntimeException e) {
            throw new MalformedDataException("refused");
          }
          access(restored, windowBytes, new Random(state.length));
          save(restored);
        });
  }

  private static void access(Device device, int windowBytes, Random random) {
    for (int i = 0; i < 50; i++) {
      int size = 1 << random.nextInt(3);
      int offset = random.nextInt(windowBytes / size) * size;
      long limit = 1L << 8 * size;
      if (random.nextInt(4) > 0) {
        assertThat(device.read(offset, size)).as("offset 0x%x", offset).isBetween(0L, limit - 1);
      } else {
        device.write(offset, size, random.nextLong() & limit - 1);
      }
      if (device instanceof Device.ConsoleInput console && console.acceptsInput()) {
        console.receive(i);
      }
      device.service();
    }
  }

  public static byte[] save(Device device) {
    StateWriter out = new StateWriter();
    device.save(out);
    return out.toBytes();
  }

  private static void sameFuture(Device one, Device other, int windowBytes, Random random) {
    for (int i = 0; i < ACCESSES; i++) {
      int offset = random.nextInt(windowBytes / 4) * 4;
      if (random.nextBoolean()) {
        assertThat(one.read(offset, 4)).as("offset 0x%x", offset).isEqualTo(other.read(offset, 4));
      } else {
        long value = Integer.toUnsignedLong(random.nextInt());
        one.write(offset, 4, value);
        other.write(offset, 4, value);
      }
      one.service();
      other.service();
      assertThat(save(one)).isEqualTo(save(other));
    }
  }
}
