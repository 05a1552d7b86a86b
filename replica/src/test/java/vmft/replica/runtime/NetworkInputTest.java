package vmft.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.replay.InputQueue;

class NetworkInputTest {
  private final NetworkInput input = new NetworkInput();
  private final List<ReplicaAgent.Deposit> deposits = new ArrayList<>();

  @Test
  void framesThatArriveBeforeReplicaStartsWaitForIt() {
    input.accept(new byte[60]);
    input.accept(new byte[60]);
    input.connect(deposits::add);
    input.accept(new byte[60]);
    assertThat(deposits).hasSize(3);
  }

  @Test
  void earlyFramesAreBounded() {
    byte[] frame = new byte[InputQueue.MAX_FRAME_BYTES / 128];
    for (int i = 0; i < 1000; i++) {
      input.accept(frame);
    }
    input.connect(deposits::add);
    assertThat(deposits).hasSize(128);
  }
}
