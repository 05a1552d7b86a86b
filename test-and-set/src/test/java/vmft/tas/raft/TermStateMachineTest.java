package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.tas.raft.Command.Reply;

class TermStateMachineTest {
  private static final byte[] CLAIM_BY_A = claimBy("a");
  private static final byte[] NONSENSE = {1, 99, 3};

  private final TermStateMachine machine =
      new TermStateMachine(() -> {}, stopped -> {}, (question, has) -> new byte[0]);

  @Test
  void answersCommandsFromTable() {
    assertThat(machine.apply(CLAIM_BY_A)).isEqualTo(Reply.WON.bytes());
    assertThat(machine.apply(claimBy("b"))).isEqualTo(Reply.LOST.bytes());
    assertThat(machine.apply(Command.Probe.create().encode())).isEqualTo(Reply.ALIVE.bytes());
  }

  @Test
  void readInAnOldLogChangesNothing() {
    machine.apply(CLAIM_BY_A);
    machine.apply(new byte[] {1, 3, 1, 'm', 1, 2});
    assertThat(machine.apply(claimBy("b"))).isEqualTo(Reply.LOST.bytes());
  }

  @Test
  void refusesNoiseWithoutEffect() {
    Random random = new Random(11);
    machine.apply(CLAIM_BY_A);
    for (int i = 0; i < 10_000; i++) {
      byte[] noise = new byte[random.nextInt(64)];
      random.nextBytes(noise);
      assertThat(machine.apply(noise)).isEqualTo(Reply.REFUSED.bytes());
    }
    assertThat(machine.apply(CLAIM_BY_A)).isEqualTo(Reply.WON.bytes());
  }

  @Test
  void rejectsMalformedCommandBeforeLogging() throws Exception {
    TransactionContext refused = machine.startTransaction(request(Arrays.copyOf(NONSENSE, 19)));

    assertThat(refused.getException())
        .isInstanceOf(StateMachineException.class)
        .hasMessageContaining("expected command kind 1, 2, 4 or 5, found 99");
  }

  @Test
  void onlyReplicasOfAMachineClaimItsTermsAndTheLogOmitsTheirKey() throws Exception {
    MachineId replica = MachineId.create("kv");
    Command claim = new Command.Set(new Term(replica, 1), "backup");
    Command forged = new Command.Set(new Term(replica.name(), 1), "stranger");

    TransactionContext accepted = machine.startTransaction(request(claim.encodeRequest()));
    assertThat(accepted.getException()).isNull();
    assertThat(accepted.getStateMachineLogEntry().getLogData().toByteArray())
        .isEqualTo(claim.encode());
    assertThat(machine.startTransaction(request(forged.encodeRequest())).getException())
        .isInstanceOf(StateMachineException.class)
        .hasMessageContaining("only replicas of machine " + replica);
  }

  private static byte[] claimBy(String claimant) {
    return new Command.Set(new Term("m", 1), claimant).encode();
  }

  private static RaftClientRequest request(byte[] content) {
    return RaftClientRequest.newBuilder()
        .setClientId(ClientId.randomId())
        .setGroupId(RaftGroupId.randomId())
        .setLeaderId(RaftPeerId.valueOf("t1"))
        .setMessage(Message.valueOf(ByteString.copyFrom(content)))
        .setType(RaftClientRequest.writeRequestType())
        .build();
  }
}
