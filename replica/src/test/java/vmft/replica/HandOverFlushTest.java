package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;

class HandOverFlushTest {
  private static final byte[] NONE = {};

  private final HandOverFlush flush = new HandOverFlush();
  private final List<DiskRequest> asked = new ArrayList<>();

  private boolean isDone(boolean resting) {
    return flush.isDone(resting, asked::add);
  }

  @Test
  void waitsForTheFlushOfTheLastRest() {
    assertThat(isDone(false)).isTrue();
    assertThat(isDone(true)).isFalse();
    assertThat(isDone(true)).isFalse();
    assertThat(asked).extracting(DiskRequest::operation).containsExactly(Operation.FLUSH);
    assertThat(isDone(false)).as("given up; the guest runs on").isTrue();
    assertThat(isDone(true)).isFalse();
    assertThat(flush.takes(new DiskAnswer(asked.get(0).number(), true, NONE))).isTrue();
    assertThat(isDone(true)).isFalse();
    assertThat(flush.takes(new DiskAnswer(asked.get(1).number(), true, NONE))).isTrue();
    assertThat(isDone(true)).isTrue();
    assertThat(flush.takes(new DiskAnswer(0, true, NONE))).as("the guest's").isFalse();
  }

  @Test
  void failureIsReportedToTheGuestsNextFlush() {
    assertThat(isDone(true)).isFalse();
    assertThat(flush.takes(DiskAnswer.failed(asked.get(0).number()))).isTrue();
    assertThat(isDone(true)).isFalse();
    DiskAnswer answer = new DiskAnswer(7, true, NONE);
    assertThat(flush.adjust(answer, new DiskRequest(7, Operation.READ, 0, 512)).ok()).isTrue();
    assertThat(flush.adjust(answer, new DiskRequest(7, Operation.FLUSH, 0, 0)).ok()).isFalse();
    assertThat(flush.adjust(answer, new DiskRequest(7, Operation.FLUSH, 0, 0)).ok()).isTrue();
  }
}
