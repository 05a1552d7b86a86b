package vmft.replica.runtime;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import vmft.replay.MachineSnapshot;

class ReadAheadTest {
  @Test
  void errorOfTheReaderReachesTheReplica() throws Exception {
    MachineSnapshot unreadable =
        new MachineSnapshot() {
          @Override
          public byte[] nextPart() {
            throw new UnsatisfiedLinkError("no libzstd");
          }

          @Override
          public void close() {}
        };
    CountDownLatch woken = new CountDownLatch(1);
    try (ReadAhead reading = new ReadAhead(unreadable, woken::countDown)) {
      woken.await(1, TimeUnit.MINUTES);
      assertThatThrownBy(reading::nextPart)
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("no libzstd");
    }
  }
}
