package vmft.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.host.records.Situation;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

class MachineReportTest {
  @ParameterizedTest
  @CsvSource({
    "PRIMARY, NOT PROTECTED",
    "CLAIMING_TO_STAY_LIVE, PAUSED",
    "CLAIMING_TO_TAKE_OVER, PAUSED"
  })
  void clientsWaitWhileAClaimFindsNoMajority(ReplicaState state, String word) {
    ReplicaStatus status = new Situation().status(state);
    ReplicaReport replica =
        new ReplicaReport(
            null, 0, "kv", 0, null, null, null, false, 0, null, status, null, null, null, null,
            null, 0);

    assertThat(new MachineReport("kv", List.of(replica)).withoutMajority())
        .startsWith("kv is " + word + ":");
  }
}
