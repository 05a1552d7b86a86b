package vmft.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import vmft.core.Sha256;

class BlockHashTest {
  private static final int BYTES = Layout.BLOCK_BYTES;
  private static final long KEY = 42;

  private final BlockHash hash = new BlockHash(KEY, BYTES);

  /** The definition in {@link BlockHash}. Tables on disks depend on it. */
  private static BigInteger nh(byte[] block) {
    ByteBuffer words = ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
    BigInteger sum = BigInteger.ZERO;
    for (int counter = 0; words.hasRemaining(); counter++) {
      byte[] seed = ByteBuffer.allocate(12).putLong(KEY).putInt(counter).array();
      ByteBuffer pad = ByteBuffer.wrap(Sha256.create().digest(seed));
      while (pad.hasRemaining()) {
        BigInteger first = BigInteger.valueOf(words.getLong() + pad.getLong());
        sum = sum.add(first.multiply(BigInteger.valueOf(words.getLong() + pad.getLong())));
      }
    }
    return sum;
  }

  @Test
  void checksumIsAsDefined() {
    Random random = new Random(1);
    for (int round = 0; round < 20; round++) {
      byte[] block = new byte[BYTES];
      random.nextBytes(block);
      BigInteger expected = nh(block).subtract(nh(new byte[BYTES])).clearBit(0);

      assertThat(hash.of(ByteBuffer.wrap(block), 0))
          .isEqualTo(new BlockChecksum(expected.shiftRight(64).longValue(), expected.longValue()));
    }
  }

  @Test
  void eachBitOfABlockGivesAnotherChecksum() {
    byte[] block = new byte[BYTES];
    Set<BlockChecksum> found = new HashSet<>(Set.of(hash.of(ByteBuffer.wrap(block), 0)));
    assertThat(found).containsExactly(BlockChecksum.ZEROS);
    for (int bit = 0; bit < BYTES * 8; bit++) {
      block[bit / 8] = (byte) (1 << bit % 8);
      found.add(hash.of(ByteBuffer.wrap(block), 0));
      block[bit / 8] = 0;
    }
    assertThat(found).hasSize(BYTES * 8 + 1);
  }

  @Test
  void checksumDependsOnTheKeyAndAnUnknownOneMatchesNone() {
    ByteBuffer block = ByteBuffer.allocate(BYTES).put(7, (byte) 1);

    assertThat(hash.of(block, 0).matches(hash.of(block, 0).unproven(true))).isTrue();
    assertThat(hash.of(block, 0).matches(new BlockHash(KEY + 1, BYTES).of(block, 0))).isFalse();
    assertThat(BlockChecksum.UNKNOWN.matches(BlockChecksum.UNKNOWN)).isFalse();
  }
}
