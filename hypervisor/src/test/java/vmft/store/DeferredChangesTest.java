package vmft.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;

class DeferredChangesTest {
  private static final int SECTOR = 512;
  private static final int SECTORS = 64;

  @TempDir private Path folder;

  private static class Image implements StoredVolume {
    final byte[] content = new byte[SECTORS * SECTOR];

    @Override
    public long bytes() {
      return content.length;
    }

    @Override
    public int blockBytes() {
      return SECTOR;
    }

    @Override
    public Optional<byte[]> read(long offset, int length) {
      return Optional.of(part(offset, length));
    }

    byte[] part(long offset, int length) {
      return Arrays.copyOfRange(content, (int) offset, (int) offset + length);
    }

    @Override
    public void change(DiskRequest request) {
      byte[] data =
          request.operation() == Operation.WRITE ? request.data() : new byte[request.length()];
      System.arraycopy(data, 0, content, (int) request.offset(), request.length());
    }

    @Override
    public void flush() {}
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20 * SECTOR, DeferredChanges.HEAP_BYTES})
  void recoveryThatIsInterruptedTakesNoSectorBack(int heapBytes) {
    Random random = new Random(heapBytes);
    StoreFolder files = new StoreFolder(folder);
    Image last = new Image();
    Image recovered =
        new Image() {
          @Override
          public void change(DiskRequest request) {
            super.change(request);
            assertThat(part(request.offset(), request.length()))
                .isEqualTo(last.part(request.offset(), request.length()));
          }
        };
    try (DeferredChanges changes = new DeferredChanges(files, heapBytes)) {
      for (int number = 0; number < 40; number++) {
        int first = random.nextInt(SECTORS);
        byte[] data = new byte[SECTOR * (1 + random.nextInt(Math.min(12, SECTORS - first)))];
        random.nextBytes(data);
        long offset = (long) first * SECTOR;
        DiskRequest request =
            random.nextInt(4) == 0
                ? new DiskRequest(number, Operation.DISCARD, offset, data.length)
                : new DiskRequest(number, Operation.WRITE, offset, data.length, data);
        last.change(request);
        changes.add(request);
      }
      changes.applyTo(recovered);
    }

    assertThat(recovered.content).isEqualTo(last.content);
    assertThat(files.names()).isEmpty();
  }
}
