package vmft.machine;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import vmft.core.Checksum;
import vmft.device.disk.OverlayDisk;
import vmft.engine.GuestMemory;
import vmft.engine.MemorySnapshot;

/**
 * The CRC32C of each page of RAM, to compare two machines and to find the pages in which they
 * differ. An update costs as much as the changed pages, however large RAM is.
 */
public final class PageChecksums {
  private static final int PAGE_BYTES = MemorySnapshot.PAGE_BYTES;
  private static final int ZERO_PAGE = Checksum.of(ByteBuffer.allocate(PAGE_BYTES));

  private final GuestMemory memory;

  /** The checksum of each page, which is 0 for a page of zeros. */
  private final int[] checksums;

  /** Sum over all pages that are not zero. */
  private long digest;

  /**
   * @param memory full of zeros when its changes began to be tracked
   */
  PageChecksums(GuestMemory memory) {
    this.memory = memory;
    checksums = new int[(int) (memory.size() / PAGE_BYTES)];
  }

  private PageChecksums(PageChecksums other) {
    memory = other.memory;
    checksums = other.checksums.clone();
    digest = other.digest;
  }

  PageChecksums copy() {
    return new PageChecksums(this);
  }

  /** Memory is full of zeros again. */
  void clear() {
    Arrays.fill(checksums, 0);
    digest = 0;
  }

  void update(BitSet changedPages) {
    changedPages.stream()
        .forEach(page -> {
          int checksum = Checksum.of(memory.page(page)) ^ ZERO_PAGE;
          digest += digest(page, checksum) - digest(page, checksums[page]);
          checksums[page] = checksum;
        });
  }

  private static long digest(int page, int checksum) {
    return checksum == 0 ? 0 : OverlayDisk.digest(page, checksum);
  }

  /** Digest of all pages. */
  long digest() {
    return digest;
  }

  /** Addresses of the pages that differ between two machines of equal size. */
  public List<Long> differencesFrom(PageChecksums other) {
    List<Long> addresses = new ArrayList<>();
    for (int page = 0; page < Math.min(checksums.length, other.checksums.length); page++) {
      if (checksums[page] != other.checksums[page]) {
        addresses.add(memory.base() + (long) page * PAGE_BYTES);
      }
    }
    return addresses;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PageChecksums that && Arrays.equals(checksums, that.checksums);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(checksums);
  }
}
