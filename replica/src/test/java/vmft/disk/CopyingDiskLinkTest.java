package vmft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.ByteRange;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.disk.CopyingDiskLink.Copier;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;
import vmft.replica.runtime.DiskLink;

@Timeout(60)
class CopyingDiskLinkTest {
  private static final int BYTES = (5 << 20) + 512;
  private static final DiskRequest FIRST = new DiskRequest(-1, Operation.FLUSH, 0, 0);

  @TempDir private Path folder;

  private final BlockingQueue<Object> heard = new LinkedBlockingQueue<>();
  private final CountDownLatch liveDiskAnswers = new CountDownLatch(1);
  private byte[] live;
  private Path own;
  private FileDiskLink plain;
  private CopyingDiskLink link;

  @BeforeEach
  void createDisks() throws IOException {
    live = new byte[BYTES];
    new Random(3).nextBytes(live);
    Files.write(folder.resolve("live"), live);
    byte[] old = live.clone();
    new Random(4).nextBytes(old);
    System.arraycopy(live, 0, old, 0, BYTES / 2);
    own = Files.write(folder.resolve("own"), old);
  }

  private interface Opening {
    BlockStore open() throws IOException;
  }

  private void connect(Opening source) throws IOException {
    FileStore store = FileStore.open(own, false);
    plain = new FileDiskLink(store);
    link =
        new CopyingDiskLink(
            plain, store.bytes(), () -> Copier.between(source.open(), store), line -> {});
    link.listen(
        new DiskLink.Listener() {
          @Override
          public void onAnswer(DiskAnswer answer) {
            heard.add(answer.request());
          }

          @Override
          public void onOpened() {}

          @Override
          public void onLost(String reason) {
            heard.add(reason);
          }
        });
  }

  private BlockStore openLive() throws IOException {
    try {
      liveDiskAnswers.await();
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
    return FileStore.open(folder.resolve("live"), true);
  }

  @AfterEach
  void disconnect() {
    link.close();
    plain.close();
  }

  private Object next() throws InterruptedException {
    return heard.poll(30, TimeUnit.SECONDS);
  }

  @Test
  void guestsWritesOutliveTheCopy() throws Exception {
    connect(this::openLive);
    byte[] written = new byte[4096];
    new Random(5).nextBytes(written);
    link.submit(FIRST);
    link.submit(new DiskRequest(7, Operation.WRITE, 4 << 20, written.length, written));
    assertThat(heard.poll(100, TimeUnit.MILLISECONDS)).as("it waits for the copy").isNull();
    liveDiskAnswers.countDown();
    assertThat(next()).isEqualTo(7L);
    assertThat(next()).isEqualTo(-1L);
    ByteBuffer.wrap(live).position(4 << 20).put(written);
    assertThat(Files.readAllBytes(own)).isEqualTo(live);
  }

  @Test
  void copySkipsOnlyHolesThatBothDisksHave() throws Exception {
    long bytes = 64L << 30;
    long onlyLive = (30L << 30) + 12_345;
    long onlyOwn = bytes - (700 << 20);
    writeSparse(folder.resolve("live"), bytes, onlyLive);
    writeSparse(own, bytes, onlyOwn);
    List<ByteRange> holes = new ArrayList<>();
    try (BlockStore one = FileStore.open(own, true);
        BlockStore other = FileStore.open(folder.resolve("live"), true)) {
      DiskCopy.findCommonHoles(one, other, holes::add);
    }
    assertThat(holes.stream().mapToLong(it -> it.end() - it.offset()).sum())
        .isBetween(bytes - (16 << 20), bytes - 2);

    connect(this::openLive);
    liveDiskAnswers.countDown();
    link.submit(FIRST);
    assertThat(next()).isEqualTo(-1L);
    try (RandomAccessFile copy = new RandomAccessFile(own.toFile(), "r")) {
      copy.seek(onlyLive);
      assertThat(copy.read()).isOne();
      copy.seek(onlyOwn);
      assertThat(copy.read()).isZero();
    }
  }

  private static void writeSparse(Path image, long bytes, long placeOfOne) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(0);
      file.setLength(bytes);
      file.seek(placeOfOne);
      file.write(1);
    }
  }

  @Test
  void furtherCopyTakesOnlyTheNamedRanges() throws Exception {
    connect(this::openLive);
    liveDiskAnswers.countDown();
    link.submit(FIRST);
    assertThat(next()).isEqualTo(-1L);
    live[(1 << 20) - 1]++;
    live[1 << 20]++;
    live[BYTES - 1]++;
    byte[] expected = live.clone();
    live[3 << 20]++;
    Files.write(folder.resolve("live"), live);

    link.copyAgain(
        List.of(
            new ByteRange((1 << 20) - 1, (1 << 20) + 1), new ByteRange(BYTES - 1, Long.MAX_VALUE)),
        FIRST);
    assertThat(next()).isEqualTo(-1L);
    link.copyAgain(List.of(new ByteRange(2L * BYTES, 3L * BYTES)), FIRST);
    assertThat(next()).as("nothing is on the disk").isEqualTo(-1L);
    assertThat(Files.readAllBytes(own)).isEqualTo(expected);
  }

  @Test
  void replicaEndsIfTheLiveDiskIsLost() throws Exception {
    connect(() -> {
      throw new IOException("it burns");
    });
    link.submit(FIRST);
    assertThat(next()).isEqualTo("cannot copy the live replica's disk: it burns");
    assertThat(heard.poll(100, TimeUnit.MILLISECONDS)).as("once").isNull();
  }
}
