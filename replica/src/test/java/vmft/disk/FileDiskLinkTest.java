package vmft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.replica.runtime.DiskLink;

class FileDiskLinkTest {
  private static final int SECTOR = 512;

  private final BlockingQueue<DiskAnswer> answers = new LinkedBlockingQueue<>();

  /** The reads, writes and flushes that a {@link #slow} store has begun. */
  private final BlockingQueue<String> begun = new LinkedBlockingQueue<>();

  private final CountDownLatch released = new CountDownLatch(1);
  private final AtomicLong now = new AtomicLong();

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
    assertThat(answers)
        .extracting(DiskAnswer::request)
        .startsWith(0L, 1L, 2L)
        .contains(3L, 4L)
        .hasSize(5);
    assertThat(answers).allMatch(DiskAnswer::ok);
    assertThat(answers)
        .filteredOn(it -> it.request() == 4)
        .extracting(DiskAnswer::data)
        .containsExactly(expected);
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
  void readsAndWritesPassAFlushButLaterFlushesDoNot() throws Exception {
    try (FileDiskLink link = slow("flush", true)) {
      link.submit(new DiskRequest(0, Operation.FLUSH, 0, 0));
      link.submit(write(1));
      link.submit(new DiskRequest(2, Operation.FLUSH, 0, 0));
      link.submit(new DiskRequest(3, Operation.READ, 0, SECTOR));
      assertThat(next(answers).request()).isEqualTo(1);
      assertThat(next(answers).request()).isEqualTo(3);
      released.countDown();
    }
    assertThat(answers).extracting(DiskAnswer::request).containsExactly(0L, 2L);
  }

  @Test
  void flushWaitsForAllEarlierWrites() throws Exception {
    try (FileDiskLink link = slow("write", false)) {
      link.submit(write(0));
      link.submit(write(1));
      link.submit(new DiskRequest(2, Operation.FLUSH, 0, 0));
      assertThat(next(begun)).isEqualTo("write");
      assertThat(begun.poll(100, TimeUnit.MILLISECONDS)).isNull();
      released.countDown();
    }
    assertThat(begun).containsExactly("write", "flush");
    assertThat(answers).extracting(DiskAnswer::request).containsExactly(0L, 1L, 2L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"flush", "write"})
  void hangingRequestMakesTheDiskSickAlthoughAnotherSucceeds(String hanging) throws Exception {
    FileDiskLink link = slow(hanging, false);
    try (link) {
      link.submit(new DiskRequest(0, Operation.FLUSH, 0, 0));
      link.submit(write(1));
      assertThat(List.of(next(begun), next(begun))).contains(hanging);
      assertThat(next(answers).ok()).isTrue();
      assertThat(link.isSick()).isFalse();
      now.set(TimeUnit.SECONDS.toNanos(10));
      assertThat(link.isSick()).isTrue();
      assertThat(link.fault()).contains("the storage has not answered for 10 s");
      released.countDown();
    }
    assertThat(link.isSick()).isFalse();
  }

  private static DiskRequest write(long number) {
    return new DiskRequest(number, Operation.WRITE, 0, SECTOR, new byte[SECTOR]);
  }

  private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    return Objects.requireNonNull(queue.poll(1, TimeUnit.MINUTES), "nothing has arrived");
  }

  /**
   * A link to a store in which one method waits for {@link #released}. The caller stands for the
   * replica, which must not touch that store.
   */
  private FileDiskLink slow(String waiting, boolean cached) {
    Thread replica = Thread.currentThread();
    Object store =
        Proxy.newProxyInstance(
            BlockStore.class.getClassLoader(),
            new Class<?>[] {BlockStore.class},
            (proxy, method, arguments) -> {
              if (List.of("read", "write", "flush").contains(method.getName())) {
                assertThat(Thread.currentThread()).isNotSameAs(replica);
                begun.add(method.getName());
              }
              if (method.getName().equals(waiting)) {
                released.await();
              }
              if (method.getName().endsWith("AtOnce")) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
              }
              return method.getName().equals("isCached") ? cached : null;
            });
    FileDiskLink link = new FileDiskLink((BlockStore) store, now::get);
    link.listen(listener);
    return link;
  }
}
