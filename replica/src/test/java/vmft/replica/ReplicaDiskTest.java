package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.device.disk.DiskRequest.Operation.DISCARD;
import static vmft.device.disk.DiskRequest.Operation.FLUSH;
import static vmft.device.disk.DiskRequest.Operation.READ;
import static vmft.device.disk.DiskRequest.Operation.WRITE;
import static vmft.device.disk.DiskRequest.Operation.WRITE_ZEROES_AND_UNMAP;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.DiskData;
import vmft.log.LogEntry.DiskDataOmitted;
import vmft.log.LogEntry.DiskDone;
import vmft.replay.ScriptedMachine;

class ReplicaDiskTest {
  private static final int BLOCK = 4096;

  private final RecordedPorts ports = new RecordedPorts();
  private ScriptedMachine machine;
  private LiveDisk live;
  private FollowerDisk backup;

  private void useDisk(Use use) {
    machine = new ScriptedMachine().withDisk(use);
    live = LiveDisk.of(machine, ports);
    backup = new FollowerDisk(machine, ports);
    backup.submitNew();
    assertThat(ports.takeSubmitted()).hasSize(use == Use.SEPARATE ? 1 : 0);
  }

  private LogEntry dataOf(DiskRequest read) {
    byte[] bytes = new byte[read.length()];
    return live.forBackup(new DiskData(machine.count(), read.number(), 0, bytes));
  }

  /** The read is done, and the guest learns it. */
  private void complete(DiskRequest request) {
    DiskDone done = new DiskDone(machine.count(), request.number(), true);
    live.forBackup(done);
    machine.apply(done);
  }

  private void fail(DiskRequest request) {
    DiskDone failed = new DiskDone(machine.count(), request.number(), false);
    live.forBackup(failed);
    machine.apply(failed);
  }

  // ---- one disk, the live side reads ---------------------------------------------------------

  @Test
  void writesWaitForTheOutputRuleReadsAndFlushesDoNot() {
    useDisk(Use.SHARED);
    machine.ask(READ, 0, BLOCK);
    DiskRequest write = machine.ask(WRITE, 0, BLOCK);
    machine.ask(FLUSH, 0, 0);
    live.submitNew();
    assertThat(ports.takeSubmitted()).containsExactly(0L, 2L);
    live.release(write);
    assertThat(ports.takeSubmitted()).containsExactly(1L);
    live.submitNew();
    assertThat(ports.takeSubmitted()).as("once each").isEmpty();
  }

  @Test
  void takeoverResubmitsOutstandingRequestsOnceInOrder() {
    useDisk(Use.SHARED);
    DiskRequest done = machine.ask(WRITE, 0, BLOCK);
    DiskRequest write = machine.ask(WRITE, BLOCK, BLOCK);
    machine.ask(READ, 0, BLOCK);
    backup.submitNew();
    machine.apply(new DiskDone(0, done.number(), true));
    assertThat(ports.takeSubmitted()).as("a backup asks for nothing").isEmpty();
    assertThat(live.takeOver()).isEqualTo(2);
    assertThat(ports.takeSubmitted()).containsExactly(1L, 2L);
    live.release(write);
    live.submitNew();
    assertThat(ports.takeSubmitted()).as("released late by the output rule").isEmpty();
    live.release(machine.ask(WRITE, 0, BLOCK));
    assertThat(ports.takeSubmitted()).containsExactly(3L);
  }

  // ---- one disk, each side reads -------------------------------------------------------------

  @Test
  void overwritingWaitsUntilTheBackupHasRead() {
    useDisk(Use.SHARED_BACKUP_READS);
    DiskRequest read = machine.ask(READ, 0, 2 * BLOCK);
    live.submitNew();
    assertThat(dataOf(read)).isInstanceOf(DiskDataOmitted.class);
    complete(read);
    DiskRequest elsewhere = machine.ask(WRITE, 2 * BLOCK, BLOCK);
    DiskRequest overwrites = machine.ask(WRITE, BLOCK, BLOCK);
    live.submitNew();
    ports.takeSubmitted();
    live.release(elsewhere);
    live.release(overwrites);
    assertThat(ports.takeSubmitted()).containsExactly(elsewhere.number());
    live.onBackupExecuted(machine.count(), false);
    assertThat(ports.takeSubmitted()).as("it may still stand before the completion").isEmpty();
    live.onBackupExecuted(machine.count() + 1, false);
    assertThat(ports.takeSubmitted()).containsExactly(overwrites.number());
  }

  /** A power failure of the disk may change what a discarded range holds. */
  @Test
  void discardZeroesDiskThatTheBackupReads() {
    useDisk(Use.SHARED_BACKUP_READS);
    DiskRequest discard = machine.ask(DISCARD, 0, BLOCK);
    live.submitNew();
    live.release(discard);
    assertThat(ports.takeRequests())
        .extracting(DiskRequest::operation)
        .containsExactly(WRITE_ZEROES_AND_UNMAP);
  }

  @Test
  void dataOfARacingReadTravelsInTheLog() {
    useDisk(Use.SHARED_BACKUP_READS);
    DiskRequest write = machine.ask(WRITE, 0, BLOCK);
    DiskRequest read = machine.ask(READ, 0, 2 * BLOCK);
    DiskRequest other = machine.ask(READ, 2 * BLOCK, BLOCK);
    live.submitNew();
    assertThat(dataOf(read)).isInstanceOf(DiskData.class);
    assertThat(dataOf(other)).isInstanceOf(DiskDataOmitted.class);
    complete(read);
    ports.takeSubmitted();
    live.release(write);
    assertThat(ports.takeSubmitted()).as("the backup does not read it again").containsExactly(0L);
  }

  @Test
  void laterWriteMakesAnOutstandingReadARacingOne() {
    useDisk(Use.SHARED_BACKUP_READS);
    DiskRequest read = machine.ask(READ, 0, BLOCK);
    live.submitNew();
    machine.ask(WRITE, 0, BLOCK);
    live.submitNew();
    assertThat(dataOf(read)).isInstanceOf(DiskData.class);
  }

  @Test
  void writeWaitsForAReadPartlyLeftOutOfTheLog() {
    useDisk(Use.SHARED_BACKUP_READS);
    DiskRequest read = machine.ask(READ, 0, BLOCK);
    live.submitNew();
    assertThat(dataOf(read)).isInstanceOf(DiskDataOmitted.class);
    DiskRequest write = machine.ask(WRITE, 0, BLOCK);
    live.submitNew();
    assertThat(dataOf(read)).as("the rest as well").isInstanceOf(DiskDataOmitted.class);
    ports.takeSubmitted();
    live.release(write);
    assertThat(ports.takeSubmitted()).isEmpty();
    complete(read);
    live.onBackupExecuted(machine.count() + 1, false);
    assertThat(ports.takeSubmitted()).containsExactly(write.number());
  }

  @Test
  void nothingWaitsWithoutABackup() {
    useDisk(Use.SHARED_BACKUP_READS);
    DiskRequest read = machine.ask(READ, 0, BLOCK);
    live.submitNew();
    dataOf(read);
    complete(read);
    DiskRequest write = machine.ask(WRITE, 0, BLOCK);
    live.submitNew();
    live.release(write);
    ports.takeSubmitted();
    live.onBackupExecuted(Long.MAX_VALUE, false);
    assertThat(ports.takeSubmitted()).containsExactly(write.number());
  }

  @Test
  void backupRetriesItsFailedReads() {
    useDisk(Use.SHARED_BACKUP_READS);
    machine.ask(WRITE, 0, BLOCK);
    machine.ask(READ, 0, BLOCK);
    backup.submitNew();
    assertThat(ports.takeSubmitted()).containsExactly(1L);
    backup.onAnswer(DiskAnswer.failed(1), 0);
    backup.retryIfDue(0);
    assertThat(ports.takeSubmitted()).as("not at once").isEmpty();
    backup.retryIfDue(backup.nextDeadline());
    assertThat(ports.takeSubmitted()).containsExactly(1L);
    assertThat(backup.data(1)).isNull();
    backup.onAnswer(new DiskAnswer(1, true, new byte[BLOCK]), 0);
    assertThat(backup.data(1)).hasSize(BLOCK);
    backup.onCompleted(1);
    assertThat(backup.data(1)).isNull();
  }

  @Test
  void takeoverRepeatsReadsOfTheSharedDisk() {
    useDisk(Use.SHARED_BACKUP_READS);
    machine.ask(READ, 0, BLOCK);
    machine.ask(READ, BLOCK, BLOCK);
    machine.ask(WRITE, 0, BLOCK);
    backup.submitNew();
    ports.takeSubmitted();
    backup.onAnswer(new DiskAnswer(0, true, new byte[BLOCK]), 0);
    backup.onOpened();
    assertThat(ports.takeSubmitted()).as("forgotten when it was opened").containsExactly(1L);
    assertThat(backup.toLive().takeOver()).isEqualTo(3);
    assertThat(ports.takeSubmitted()).containsExactly(0L, 1L, 2L);
    assertThat(backup.takeUnusedAnswers()).isEmpty();
  }

  // ---- a disk for each side ------------------------------------------------------------------

  @Test
  void separateDisksRunConflictingRequestsInOrder() {
    useDisk(Use.SEPARATE);
    machine.ask(WRITE, 0, BLOCK);
    machine.ask(READ, 0, BLOCK);
    machine.ask(READ, BLOCK, BLOCK);
    live.submitNew();
    assertThat(ports.takeSubmitted()).containsExactly(0L, 2L);
    backup.submitNew();
    assertThat(ports.takeSubmitted()).containsExactly(0L, 2L);
    live.onAnswer(0);
    assertThat(ports.takeSubmitted()).containsExactly(1L);
    backup.onAnswer(DiskAnswer.done(0), 0);
    assertThat(ports.takeSubmitted()).containsExactly(1L);
  }

  @Test
  void replayedWriteCompletesOnceThisDiskHasIt() {
    useDisk(Use.SEPARATE);
    machine.ask(WRITE, 0, BLOCK);
    backup.submitNew();
    assertThat(backup.mayComplete(new DiskDone(0, 0, true))).isFalse();
    assertThat(backup.mayComplete(new DiskDone(0, 0, false))).as("failed there").isTrue();
    backup.onAnswer(DiskAnswer.done(0), 0);
    assertThat(backup.mayComplete(new DiskDone(0, 0, true))).isTrue();
  }

  @Test
  void outputsAwaitTheLastSuccessfulFlushThatTheGuestCanKnow() {
    useDisk(Use.SEPARATE);
    machine.block(10, guest -> {}).block(10, guest -> {}).block(10, guest -> {});
    complete(machine.ask(FLUSH, 0, 0));
    assertThat(live.awaitedCount()).as("the guest has not run since").isZero();
    machine.run(10);
    assertThat(live.awaitedCount()).isEqualTo(1);
    complete(machine.ask(FLUSH, 0, 0));
    complete(machine.ask(FLUSH, 0, 0));
    assertThat(live.awaitedCount()).isEqualTo(1);
    machine.run(20);
    fail(machine.ask(FLUSH, 0, 0));
    complete(machine.ask(WRITE, 0, BLOCK));
    machine.run(30);
    assertThat(live.awaitedCount()).isEqualTo(11);
  }

  @Test
  void bothReplicasHurryForAFlush() {
    useDisk(Use.SEPARATE);
    machine.block(10, guest -> {});
    machine.ask(WRITE, 0, BLOCK);
    live.submitNew();
    assertThat(live.takeFlushRequested()).isFalse();
    DiskRequest flush = machine.ask(FLUSH, 0, 0);
    live.submitNew();
    assertThat(live.takeFlushRequested()).isTrue();
    assertThat(live.takeFlushRequested()).as("once").isFalse();

    backup.onCompleted(flush.number());
    assertThat(backup.takeFlushPassed()).as("its count proves nothing yet").isFalse();
    machine.run(10);
    assertThat(backup.takeFlushPassed()).isTrue();
    assertThat(backup.takeFlushPassed()).as("once").isFalse();
  }

  @Test
  void writeThatFailedOnThePrimaryHoldsNothingUp() {
    useDisk(Use.SEPARATE);
    machine.ask(WRITE, 0, BLOCK);
    machine.ask(WRITE, 0, BLOCK);
    backup.submitNew();
    backup.onAnswer(DiskAnswer.failed(0), 0);
    backup.onCompleted(0);
    assertThat(ports.takeSubmitted()).containsExactly(0L, 1L);
    assertThat(backup.nextDeadline()).isNotZero();
  }

  @Test
  void takeoverResubmitsNothingToASeparateDisk() {
    useDisk(Use.SEPARATE);
    machine.ask(WRITE, 0, BLOCK);
    machine.ask(READ, 0, BLOCK);
    backup.submitNew();
    ports.takeSubmitted();
    LiveDisk successor = backup.toLive();
    assertThat(successor.takeOver()).isZero();
    successor.submitNew();
    assertThat(ports.takeSubmitted()).isEmpty();
    successor.onAnswer(0);
    assertThat(ports.takeSubmitted()).as("the order is kept").containsExactly(1L);
  }

  @Test
  void separateDiskIsCompleteOnceItHasAnsweredTheFirstRequest() {
    useDisk(Use.SEPARATE);
    assertThat(backup.isComplete()).isFalse();
    backup.onAnswer(DiskAnswer.failed(-1), 0);
    backup.retryIfDue(backup.nextDeadline());
    assertThat(ports.takeSubmitted()).containsExactly(-1L);
    assertThat(backup.isComplete()).isFalse();
    backup.onAnswer(DiskAnswer.done(-1), 0);
    assertThat(backup.isComplete()).isTrue();
  }

  /** A new backup may find newer data on the disk that it copies than this replica has read. */
  @Test
  void dataOfReadsMadeBeforeTheBackupCountsTravelsInTheLog() {
    useDisk(Use.SEPARATE);
    live.onBackupExecuted(Long.MAX_VALUE, false);
    assertThat(dataOf(machine.ask(READ, 0, BLOCK))).isInstanceOf(DiskData.class);
    DiskRequest outstanding = machine.ask(READ, 0, BLOCK);
    live.onBackupExecuted(machine.count(), false);
    DiskRequest later = machine.ask(READ, 0, BLOCK);
    assertThat(dataOf(outstanding)).isInstanceOf(DiskData.class);
    assertThat(dataOf(later)).isInstanceOf(DiskDataOmitted.class);
  }

  /** Whoever copies the disk waits for that, because a server without power loses writes. */
  @Test
  void snapshotFlushesSeparateDisk() {
    useDisk(Use.SEPARATE);
    live.forBackup(new Control(machine.count(), Command.CHECKPOINT));
    assertThat(ports.takeRequests()).extracting(DiskRequest::operation).containsExactly(FLUSH);
  }

  /** What a discard leaves is the disk's affair, and would be read differently on each side. */
  @Test
  void discardZeroesSeparateDisks() {
    useDisk(Use.SEPARATE);
    machine.ask(DISCARD, 0, BLOCK);
    live.submitNew();
    assertThat(ports.takeRequests())
        .extracting(DiskRequest::operation)
        .containsExactly(WRITE_ZEROES_AND_UNMAP);
    backup.submitNew();
    backup.onAnswer(DiskAnswer.failed(0), 0);
    backup.retryIfDue(backup.nextDeadline());
    assertThat(ports.takeRequests())
        .extracting(DiskRequest::operation)
        .containsExactly(WRITE_ZEROES_AND_UNMAP, WRITE_ZEROES_AND_UNMAP);
  }

  @Test
  void readsAfterAFailedWriteTravelInTheLogUntilRewritten() {
    useDisk(Use.SEPARATE);
    fail(machine.ask(WRITE, BLOCK, BLOCK));
    assertThat(dataOf(machine.ask(READ, 0, 2 * BLOCK))).isInstanceOf(DiskData.class);
    assertThat(dataOf(machine.ask(READ, 0, BLOCK))).isInstanceOf(DiskDataOmitted.class);
    complete(machine.ask(READ, BLOCK, BLOCK));
    assertThat(dataOf(machine.ask(READ, BLOCK, BLOCK))).isInstanceOf(DiskData.class);
    complete(machine.ask(WRITE, 0, 3 * BLOCK));
    assertThat(dataOf(machine.ask(READ, BLOCK, BLOCK))).isInstanceOf(DiskDataOmitted.class);
  }

  @Test
  void failedWritesAreRememberedInBoundedMemory() {
    useDisk(Use.SEPARATE);
    for (int i = 0; i < 2_000; i++) {
      fail(machine.ask(WRITE, (long) i * BLOCK, BLOCK));
    }
    assertThat(dataOf(machine.ask(READ, 1_999L * BLOCK, BLOCK))).isInstanceOf(DiskData.class);
  }

  // ---- a second backup -------------------------------------------------------------------------

  @ParameterizedTest
  @EnumSource(names = {"SEPARATE", "SHARED_BACKUP_READS"})
  void dataOfReadsMadeWhileASecondBackupJoinsTravelsInTheLog(Use use) {
    useDisk(use);
    live.onBackupExecuted(0, true);
    assertThat(dataOf(machine.ask(READ, 0, BLOCK))).isInstanceOf(DiskData.class);
    DiskRequest outstanding = machine.ask(READ, 0, BLOCK);

    live.onBackupExecuted(0, false);

    assertThat(dataOf(outstanding)).isInstanceOf(DiskData.class);
    assertThat(dataOf(machine.ask(READ, 0, BLOCK))).isInstanceOf(DiskDataOmitted.class);
  }

  @Test
  void overwritingStillWaitsForTheFirstBackupWhileASecondOneJoins() {
    useDisk(Use.SHARED_BACKUP_READS);
    DiskRequest read = machine.ask(READ, 0, BLOCK);
    dataOf(read);
    live.onBackupExecuted(0, true);
    complete(read);

    live.release(machine.ask(WRITE, 0, BLOCK));
    assertThat(ports.takeSubmitted()).isEmpty();
    live.onBackupExecuted(1, true);
    assertThat(ports.takeSubmitted()).containsExactly(1L);
  }
}
