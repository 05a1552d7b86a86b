package vmft.demo.bank;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;

/** Compares disks with the requests in a log. */
class ImpliedDiskTest {
  private static final int SECTOR = 512;

  private final byte[] disk = new byte[8 * SECTOR];
  private final ImpliedDisk implied = new ImpliedDisk(disk.clone());

  @Test
  void acceptsDiskThatExecutedEveryRequestInOrder() {
    implied.apply(write(1, 2, 7));
    implied.apply(write(2, 2, 8));
    implied.apply(new DiskRequest(3, Operation.WRITE_ZEROES, 3 * SECTOR, SECTOR));
    Arrays.fill(disk, 2 * SECTOR, 3 * SECTOR, (byte) 8);
    assertThat(findings()).isEmpty();
    assertThat(implied.requests()).isEqualTo(3);
  }

  @Test
  void findsMissingWrite() {
    implied.apply(write(5, 2, 7));
    assertThat(findings())
        .containsExactly("sector 2 differs from request #5 WRITE of 512 bytes at 1024");
  }

  @Test
  void findsWriteThatIsNotInTheLog() {
    disk[4 * SECTOR + 9] = 1;
    assertThat(findings()).containsExactly("sector 4 differs from what it was before");
  }

  @Test
  void findsLateOldWrite() {
    implied.apply(write(1, 2, 7));
    implied.apply(write(2, 2, 8));
    Arrays.fill(disk, 2 * SECTOR, 3 * SECTOR, (byte) 7);
    assertThat(findings()).hasSize(1);
  }

  @Test
  void discardedSectorsMayContainAnything() {
    implied.apply(write(1, 2, 7));
    implied.apply(new DiskRequest(2, Operation.DISCARD, 2 * SECTOR, SECTOR));
    disk[2 * SECTOR] = 99;
    assertThat(findings()).isEmpty();
  }

  private List<String> findings() {
    implied.compare(disk);
    return implied.findings();
  }

  private static DiskRequest write(long number, int sector, int value) {
    byte[] data = new byte[SECTOR];
    Arrays.fill(data, (byte) value);
    return new DiskRequest(number, Operation.WRITE, (long) sector * SECTOR, SECTOR, data);
  }

  @Test
  void countsOnlyCompleteHeadersOfWrites() {
    ByteBuffer held = ByteBuffer.allocate(5 + 28 + 28 + 512 + 10);
    held.put(new byte[5]); // The end of a request that had passed.
    putRequest(held, 3); // A flush.
    putRequest(held, 1);
    held.put(new byte[512]);
    held.putInt(0x25609513); // An incomplete header.
    assertThat(DiskFailover.countWrites(held.array())).isEqualTo(1);
    assertThat(DiskFailover.countWrites(new byte[0])).isZero();
  }

  private static void putRequest(ByteBuffer held, int type) {
    held.putInt(0x25609513).putShort((short) 0).putShort((short) type);
    held.putLong(1).putLong(4096).putInt(512);
  }
}
