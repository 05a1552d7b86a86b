package vmft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.replica.runtime.DiskLink;

class FileDiskLinkTest {
  private static final int SECTOR = 512;

  private final List<DiskAnswer> answers = new CopyOnWriteArrayList<>();

  private final DiskLink.Listener listener =
      new DiskLink.Listener() {
        @Override
        public void onAnswer(DiskAnswer answer) {
          answers.add(answer);
        }

        @Override
        public void onOpened() {}

        @Override
        public void onLost(String reason) {
          throw new AssertionError(reason);
        }
      };

  @Test
  void guestChangesTheFile(@TempDir Path folder) throws Exception {
    Path file = Files.write(folder.resolve("disk.img"), new byte[4 * SECTOR]);
    byte[] data = new byte[SECTOR];
    Arrays.fill(data, (byte) 7);
    try (FileDiskLink link = new FileDiskLink(FileStore.open(file, false))) {
      link.listen(listener);
      link.submit(new DiskRequest(0, Operation.WRITE, SECTOR, SECTOR, data));
      link.submit(new DiskRequest(1, Operation.WRITE, 2 * SECTOR, SECTOR, data));
      link.submit(new DiskRequest(2, Operation.WRITE_ZEROES, 2 * SECTOR, SECTOR));
      link.submit(new DiskRequest(3, Operation.FLUSH, 0, 0));
      link.submit(new DiskRequest(4, Operation.READ, SECTOR, 2 * SECTOR));
    }
    byte[] expected = Arrays.copyOf(data, 2 * SECTOR);
    assertThat(answers).extracting(DiskAnswer::request).containsExactly(0L, 1L, 2L, 3L, 4L);
    assertThat(answers).allMatch(DiskAnswer::ok);
    assertThat(answers.get(4).data()).isEqualTo(expected);
    assertThat(Arrays.copyOfRange(Files.readAllBytes(file), SECTOR, 3 * SECTOR))
        .isEqualTo(expected);
  }

  @Test
  void failureOfTheFileReachesGuestAndOperator(@TempDir Path folder) throws Exception {
    Path file = Files.write(folder.resolve("disk.img"), new byte[4 * SECTOR]);
    List<String> faults = new CopyOnWriteArrayList<>();
    FileDiskLink link = new FileDiskLink(FileStore.open(file, false));
    try (link) {
      link.listen(listener);
      link.onFault(faults::add);
      assertThat(link.isSick()).isFalse();
      Files.write(file, new byte[SECTOR]); // truncated while in use
      link.submit(new DiskRequest(0, Operation.READ, 2 * SECTOR, SECTOR));
      link.submit(new DiskRequest(1, Operation.READ, 2 * SECTOR, SECTOR));
    }
    assertThat(answers).extracting(DiskAnswer::ok).containsExactly(false, false);
    assertThat(faults).hasSize(1);
    assertThat(link.isSick()).isTrue();
    assertThat(faults.get(0)).startsWith("disk: image").endsWith("the guest gets I/O errors");
  }

  @Test
  void replicaGoesOnWhileStorageFlushes() {
    CountDownLatch flushed = new CountDownLatch(1);
    BlockStore slow =
        (BlockStore)
            Proxy.newProxyInstance(
                BlockStore.class.getClassLoader(),
                new Class<?>[] {BlockStore.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("flush")) {
                    flushed.await();
                  }
                  return method.getReturnType() == boolean.class ? false : null;
                });
    try (FileDiskLink link = new FileDiskLink(slow)) {
      link.listen(listener);
      link.submit(new DiskRequest(0, Operation.FLUSH, 0, 0));
      link.submit(new DiskRequest(1, Operation.READ, 0, SECTOR));
      assertThat(answers).isEmpty();
      flushed.countDown();
    }
    assertThat(answers).extracting(DiskAnswer::request).containsExactly(0L, 1L);
  }
}
