package vmft.channel;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import vmft.channel.Heartbeat.Sender;
import vmft.core.Term;
import vmft.testing.HostileInput;

class HeartbeatTest {
  private static final Heartbeat HEARTBEAT =
      new Heartbeat(new Term("demo-5f0c", 2), Sender.BACKUP, 1L << 40);

  @Test
  void heartbeatRoundTrips() {
    byte[] datagram = HEARTBEAT.encode();
    assertThat(Heartbeat.decode(ByteBuffer.wrap(datagram))).contains(HEARTBEAT);
  }

  @Test
  void rejectsAnyFlippedBit() {
    byte[] datagram = HEARTBEAT.encode();
    for (int bit = 0; bit < datagram.length * 8; bit++) {
      byte[] damaged = datagram.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      assertThat(Heartbeat.decode(ByteBuffer.wrap(damaged))).as("bit=%d", bit).isEmpty();
    }
  }

  /** With a valid checksum, as an attacker would make it. */
  @Test
  void hostileDatagramIsIgnored() {
    byte[] valid = HEARTBEAT.encode();
    HostileInput.from(Arrays.copyOfRange(valid, Integer.BYTES, valid.length))
        .feedTo(message -> {
          CRC32C crc = new CRC32C();
          crc.update(message);
          ByteBuffer datagram = ByteBuffer.allocate(Integer.BYTES + message.length);
          datagram.putInt((int) crc.getValue()).put(message).flip();
          Heartbeat.decode(datagram).ifPresent(Heartbeat::encode);
        });
  }

  @Test
  void rejectsGarbage() {
    Random random = new Random(4);
    for (int round = 0; round < 10_000; round++) {
      byte[] garbage = new byte[random.nextInt(40)];
      random.nextBytes(garbage);
      assertThat(Heartbeat.decode(ByteBuffer.wrap(garbage))).isEmpty();
    }
  }
}
