package vmft.volume;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import vmft.core.Sha256;

/**
 * The keyed hash of blocks: NH with words of 64 bits, as in VMAC (Krovetz, 2006).
 *
 * <p>Two different blocks get the same checksum under at most one of 2^61 keys. No guest learns the
 * key or a checksum, so it cannot choose blocks that collide. SHA-256 would need no key, but takes
 * longer than the rest of a request on processors without instructions for it.
 *
 * <p>A checksum has 16 bytes. Each word of the block (8 bytes, little-endian) is added to a word of
 * the pad, modulo 2^64. Pairs of those sums are multiplied as signed numbers, and the products are
 * added, modulo 2^128. The value of a block of zeros is subtracted. The lowest bit instead marks a
 * checksum as unproven, and is 0 in summaries and their input. The pad is SHA-256 of the key and a
 * counter (4 bytes) from 0. Both copies of a volume have the same random key.
 */
final class BlockHash {
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final long key;
  private final long[] pad;

  /** Subtracted from each result, so that a hole in the table describes a hole in the image. */
  private final BlockChecksum ofZeros;

  BlockHash(long key, int blockBytes) {
    this.key = key;
    ByteBuffer stream = ByteBuffer.allocate(blockBytes);
    MessageDigest sha = Sha256.create();
    for (int counter = 0; stream.hasRemaining(); counter++) {
      stream.put(sha.digest(ByteBuffer.allocate(12).putLong(key).putInt(counter).array()));
    }
    pad = new long[blockBytes / Long.BYTES];
    stream.flip().asLongBuffer().get(pad);
    ofZeros = nh(new byte[blockBytes], 0);
  }

  long key() {
    return key;
  }

  /**
   * @param blocks whole ones from position 0 on, in the heap
   */
  BlockChecksum of(ByteBuffer blocks, int index) {
    BlockChecksum sum = nh(blocks.array(), blocks.arrayOffset() + index * pad.length * Long.BYTES);
    long borrow = Long.compareUnsigned(sum.low(), ofZeros.low()) < 0 ? 1 : 0;
    return new BlockChecksum(sum.high() - ofZeros.high() - borrow, sum.low() - ofZeros.low())
        .unproven(false);
  }

  /** The page of a region with this content. */
  Checksums pageOf(ByteBuffer blocks) {
    int blockBytes = pad.length * Long.BYTES;
    Checksums page = new Checksums(blockBytes / BlockChecksum.BYTES);
    for (int index = 0; index < blocks.limit() / blockBytes; index++) {
      page.set(index, of(blocks, index));
    }
    return page;
  }

  /**
   * Returns the summary of a region's checksums. It does not depend on which are unproven, so that
   * equal regions compare equal.
   */
  BlockChecksum summaryOf(Checksums page) {
    Checksums plain = new Checksums(page.count());
    for (int index = 0; index < page.count(); index++) {
      plain.set(index, page.get(index).unproven(false));
    }
    return of(ByteBuffer.wrap(plain.toBytes()), 0);
  }

  private BlockChecksum nh(byte[] data, int start) {
    long high = 0;
    long low = 0;
    // Java has no carry flag. The upper halves of the low words tell all carries at the end.
    long upperHalves = 0;
    for (int word = 0; word < pad.length; word += 2) {
      long first = (long) WORDS.get(data, start + word * Long.BYTES) + pad[word];
      long second = (long) WORDS.get(data, start + (word + 1) * Long.BYTES) + pad[word + 1];
      long product = first * second;
      high += Math.multiplyHigh(first, second);
      low += product;
      upperHalves += product >>> Integer.SIZE;
    }
    long lowerHalves = low - (upperHalves << Integer.SIZE);
    long carries = (upperHalves + (lowerHalves >>> Integer.SIZE)) >>> Integer.SIZE;
    return new BlockChecksum(high + carries, low);
  }
}
