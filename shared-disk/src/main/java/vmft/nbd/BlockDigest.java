package vmft.nbd;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import vmft.core.Sha256;

/**
 * The first 128 bits of the SHA-256 of a block of {@value #BLOCK_BYTES} bytes; the last block of a
 * disk may be shorter. Disks are compared by exchanging digests instead of blocks.
 */
public record BlockDigest(long high, long low) {
  public static final int BLOCK_BYTES = 64 << 10;

  /**
   * The metadata contexts through which a server reports digests. The status of an extent has 32
   * bits, so each context carries a quarter of the digest, the first quarter first.
   */
  public static final List<String> CONTEXTS =
      List.of("vmft:sha256-0", "vmft:sha256-1", "vmft:sha256-2", "vmft:sha256-3");

  /** The digest of a whole block of zeros. */
  public static final BlockDigest ZEROS = of(ByteBuffer.allocate(BLOCK_BYTES));

  /** Computes the digest of the buffer's remaining bytes. */
  public static BlockDigest of(ByteBuffer block) {
    MessageDigest digest = Sha256.create();
    digest.update(block);
    ByteBuffer bytes = ByteBuffer.wrap(digest.digest());
    return new BlockDigest(bytes.getLong(), bytes.getLong());
  }

  /** Joins the four quarters. */
  public static BlockDigest join(int first, int second, int third, int fourth) {
    return new BlockDigest(join(first, second), join(third, fourth));
  }

  private static long join(int high, int low) {
    return (long) high << Integer.SIZE | Integer.toUnsignedLong(low);
  }

  /** Returns quarter 0 to 3. */
  public int quarter(int index) {
    long half = index < 2 ? high : low;
    return (int) (index % 2 == 0 ? half >>> Integer.SIZE : half);
  }
}
