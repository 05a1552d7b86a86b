package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaState;
import vmft.replay.ScriptedMachine;

class FollowerReplicaTest {
  private static final long MILLISECOND = 1_000_000;

  @Test
  void batchesWaitTwoMillisecondsForTheirReplay() {
    FollowerReplica backup = backupOf(new ScriptedMachine().waits(1));

    assertThat(backup.needsTurn(MILLISECOND)).isFalse();
    assertThat(backup.needsTurn(2 * MILLISECOND)).isTrue();
  }

  @Test
  void batchesAreReplayedAtOnceIfOutputsMayWaitForTheDisk() {
    FollowerReplica backup = backupOf(new ScriptedMachine().withDisk(Use.SEPARATE).waits(1));
    assertThat(backup.needsTurn(0)).isFalse();

    byte[] done = EntryCodec.pack(List.of(new LogEntry.DiskDone(1, 0, true)));
    backup.onMessage(
        ReplicaId.NONE, new Message.Batch(LogPosition.START, 1, done, 1, LogPosition.START, 0), 0);

    assertThat(backup.state()).isEqualTo(ReplicaState.BACKUP);
    assertThat(backup.needsTurn(0)).isTrue();
  }

  private static FollowerReplica backupOf(ScriptedMachine machine) {
    MachineIdentity identity =
        new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);
    FollowerReplica backup =
        new FollowerReplica(
            machine, identity, ProtocolSettings.defaults(), new RecordedPorts(), entry -> {});
    backup.onMessage(ReplicaId.NONE, new Message.Hello(identity, 0, "", false), 0);
    backup.onMessage(ReplicaId.NONE, new Message.SnapshotPart(new byte[1]), 0);
    backup.onMessage(ReplicaId.NONE, new Message.Begin(LogPosition.START), 0);
    backup.turn(0);
    assertThat(backup.state()).isEqualTo(ReplicaState.BACKUP);
    return backup;
  }
}
