package vmft.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import vmft.log.MalformedDataException;

class RecordCodecTest {
  private static final int SALT = 0x1234;

  private static StoreFiles.Input file(byte[] bytes) {
    return new StoreFiles.Input() {
      @Override
      public long bytes() {
        return bytes.length;
      }

      @Override
      public void read(long offset, byte[] into, int at, int length) {
        System.arraycopy(bytes, (int) offset, into, at, length);
      }

      @Override
      public void close() {}
    };
  }

  /** Every later release has to read these bytes. */
  @Test
  void formatOneStaysAsItIs() {
    List<LogRecord> records =
        List.of(
            new LogRecord.Header(1, "v", "9/8", 7),
            new LogRecord.Entries(1, new byte[] {0, 5}, 6, 7, 8),
            new LogRecord.Overwritten(2, 4096, 1, new byte[] {9}),
            new LogRecord.VolumeSince(2),
            new LogRecord.Continued());

    assertThat(records)
        .map(it -> HexFormat.of().formatHex(RecordCodec.encode(it, SALT, 0, 3)))
        .containsExactly(
            "d56c6f67ccd1ddc300000000000000030000000038000000387b22666f726d6174223a312c22766d6674223a2276222c227265706c6179223a22392f38222c2270726576696f75734279746573223a377d",
            "d56c6f67f13337d50000000000000003010000001e0000001e000000010000000000000006000000000000000700000000000000080005",
            "d56c6f67385593720000000000000003020000001500000015000000000000000200000000000010000000000109",
            "d56c6f67ff743b9700000000000000030300000008000000080000000000000002",
            "d56c6f6740e9d99b0000000000000003040000000000000000");
  }

  @Test
  void recordCountsOnlyInItsOwnFileAndPlace() {
    byte[] record = RecordCodec.encode(new LogRecord.Continued(), SALT, 0, 0);
    byte[] moved = ByteBuffer.allocate(1 + record.length).put((byte) 0).put(record).array();

    assertThat(RecordCodec.read(file(record), SALT, 0, record.length)).isPresent();
    assertThat(RecordCodec.read(file(record), SALT + 1, 0, record.length)).isEmpty();
    assertThat(RecordCodec.read(file(moved), SALT, 1, moved.length)).isEmpty();
  }

  @Test
  void anyBodyIsARecordOrMalformed() {
    Random random = new Random(1);
    int refused = 0;
    for (int i = 0; i < 5_000; i++) {
      byte[] body = new byte[random.nextInt(60)];
      random.nextBytes(body);
      int size = body.length + random.nextInt(2) * random.nextInt(100);
      try {
        assertThat(new RecordCodec.Found(0, 0, random.nextInt(6), size, body).decode()).isNotNull();
      } catch (MalformedDataException e) {
        refused++;
      }
    }
    assertThat(refused).isBetween(1, 4_999);
  }
}
