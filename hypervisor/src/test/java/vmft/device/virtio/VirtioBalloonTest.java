package vmft.device.virtio;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.device.virtio.FakeDriver.NEXT;
import static vmft.device.virtio.FakeDriver.RAM;
import static vmft.device.virtio.FakeDriver.WRITE;
import static vmft.device.virtio.VirtioBalloon.REPORTS;
import static vmft.engine.GuestMemory.BLOCK_BYTES;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.device.RoundTrip;
import vmft.device.virtio.VirtioDevice.Slot;

class VirtioBalloonTest {
  private final FakeDriver driver = new FakeDriver(5 * BLOCK_BYTES);
  private boolean line;
  private final VirtioBalloon balloon =
      new VirtioBalloon(new Slot(high -> line = high, driver.dma, false));

  @BeforeEach
  void start() {
    driver.features = VirtioBalloon.FEATURE_PAGE_REPORTING;
    driver.drive(balloon);
    driver.start(REPORTS + 1);
    IntStream.range(1, 5).forEach(it -> driver.memory.putInt(block(it) + 8192, it));
  }

  @Test
  void reportedBlocksBecomeZerosOneBufferAtATime() {
    driver.descriptor(REPORTS, 0, block(1), BLOCK_BYTES, WRITE | NEXT, 1);
    driver.descriptor(REPORTS, 1, block(3), 2L * BLOCK_BYTES, WRITE, 0);
    offer(REPORTS);
    assertThat(contents()).containsExactly(0, 2, 3, 4);
    assertThat(line).isFalse();

    balloon.servicePostponed();
    assertThat(contents()).containsExactly(0, 2, 0, 0);
    assertThat(line).isTrue();
    assertThat(balloon.hasPostponed()).isFalse();
  }

  @Test
  void blocksThatAreReportedInPartStay() {
    driver.descriptor(REPORTS, 0, block(1) + 4096, 2L * BLOCK_BYTES, WRITE, 0);
    offer(REPORTS);
    assertThat(contents()).containsExactly(1, 0, 3, 4);
  }

  @Test
  void otherRequestsAreAnsweredWithoutEffect() {
    driver.descriptor(0, 0, block(1), BLOCK_BYTES, WRITE, 0);
    offer(0);
    driver.descriptor(REPORTS, 0, block(2), BLOCK_BYTES, 0, 0);
    offer(REPORTS);
    assertThat(contents()).containsExactly(1, 2, 3, 4);
    assertThat(line).isTrue();
    assertThat(balloon.hasPostponed()).isFalse();
  }

  @Test
  void savesAndRestoresAnUnfinishedReport() {
    driver.descriptor(REPORTS, 0, block(1), BLOCK_BYTES, WRITE | NEXT, 1);
    driver.descriptor(REPORTS, 1, block(3), BLOCK_BYTES, WRITE, 0);
    offer(REPORTS);
    RoundTrip.check(balloon, new VirtioBalloon(new Slot(high -> {}, driver.dma, false)), 0x200, 8);
  }

  private void offer(int queue) {
    driver.makeAvailable(queue, 0);
    driver.register(VirtioDevice.QUEUE_NOTIFY, queue);
    balloon.service();
  }

  private static long block(int number) {
    return RAM + (long) number * BLOCK_BYTES;
  }

  private List<Integer> contents() {
    return IntStream.range(1, 5).mapToObj(it -> driver.memory.getInt(block(it) + 8192)).toList();
  }
}
