package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Peer;
import vmft.core.Term;
import vmft.engine.GuestClock;
import vmft.log.EntryCodec;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;

class BackupLinkTest {
  private static final long MS = 1_000_000;
  private static final ProtocolSettings SETTINGS = ProtocolSettings.defaults();

  private final GuestClock clock = new GuestClock(0, 0);
  private final MachineIdentity identity =
      new MachineIdentity(new Term("machine", 1), "image", "", "engine", 0);
  private final BackupLink link =
      new BackupLink(
          Peer.UNNAMED, identity, false, SETTINGS, clock, new Patience(SETTINGS.silence()));
  private long horizon;

  @BeforeEach
  void pair() {
    link.onSnapshotTaken(LogPosition.START, 0, 0);
    link.acknowledge(new Acknowledgement(LogPosition.START, 0, true), 0);
    link.beginProtection();
  }

  @Test
  void batchContainsEverythingSinceThePreviousOne() throws Exception {
    append(1, 2);
    take();
    append(3);
    Batch batch = take();
    assertThat(batch.first()).isEqualTo(new LogPosition(2));
    assertThat(EntryCodec.unpack(batch.entries(), batch.entryCount()))
        .containsExactly(new TimerExpired(3));
  }

  @Test
  void longSeriesOfFlushesSharesBatchesUntilTheNextOutput() {
    for (int flush = 0; flush <= BatchSchedule.MAX_URGENT_FLUSHES; flush++) {
      link.schedule().onFlushRequested();
      assertThat(link.schedule().isDue(0, horizon, GuestMotion.STANDS))
          .isEqualTo(flush < BatchSchedule.MAX_URGENT_FLUSHES);
      take();
    }
    link.append(new OutputProduced(horizon, OutputKind.CONSOLE, 1, 0));
    take();
    link.schedule().onFlushRequested();
    assertThat(link.schedule().isDue(0, horizon, GuestMotion.STANDS)).isTrue();
  }

  @Test
  void outputsOfABusyGuestShareABatchForAMillisecond() {
    var _ = link.heartbeatIfDue(0);
    link.append(new OutputProduced(horizon, OutputKind.FRAME, 1, 0));
    assertThat(link.schedule().isDue(MS - 1, horizon, GuestMotion.RUNS)).isFalse();
    assertThat(link.nextDeadline()).isEqualTo(MS);
    link.append(new OutputProduced(horizon, OutputKind.FRAME, 1, 0));
    assertThat(link.schedule().isDue(MS, horizon, GuestMotion.RUNS)).isTrue();
    assertThat(link.takeBatch(MS, horizon, LogPosition.START, LogPosition.START).entryCount())
        .isEqualTo(2);
    assertThat(link.nextDeadline()).isGreaterThan(2 * MS);
  }

  @Test
  void guestsThreadSendsOnlyWhatTheSharingThreadHasMissed() {
    link.append(new OutputProduced(horizon, OutputKind.FRAME, 1, 0));
    assertThat(link.schedule().isDue(MS, horizon, GuestMotion.RUNS_SHARED))
        .as("the first")
        .isTrue();
    link.schedule().onDecided(GuestMotion.RUNS_SHARED, true);
    link.schedule().onDecided(GuestMotion.RUNS_SHARED, true);
    assertThat(link.schedule().isDue(2 * MS - 1, horizon, GuestMotion.RUNS_SHARED)).isFalse();
    assertThat(link.schedule().isDue(2 * MS, horizon, GuestMotion.RUNS_SHARED)).isTrue();
  }

  @Test
  void outputOfAGuestThatStandsNeedsABatchAtOnce() {
    link.append(new OutputProduced(horizon, OutputKind.FRAME, 1, 0));
    assertThat(link.schedule().isDue(0, horizon, GuestMotion.STANDS)).isTrue();
  }

  @Test
  void emptyBatchMovesTheHorizon() {
    Batch batch = link.takeBatch(0, 50, LogPosition.START, LogPosition.START);
    assertThat(batch.entryCount()).isZero();
    assertThat(batch.horizon()).isEqualTo(50);
    assertThat(link.unacknowledgedBytes()).isZero();
  }

  @Test
  void unacknowledgedBytesIncludeUnsentEntries() {
    append(1);
    long one = link.unacknowledgedBytes();
    take();
    append(2);
    assertThat(link.unacknowledgedBytes()).isEqualTo(2 * one);
  }

  @Test
  void acknowledgementsAreCumulative() {
    for (int i = 1; i <= 5; i++) {
      append(i);
      take();
    }
    assertThat(acknowledge(4)).isTrue();
    assertThat(acknowledge(2)).isTrue();
    assertThat(link.acknowledgedEnd()).isEqualTo(new LogPosition(4));
    assertThat(link.isInStep()).isFalse();
    acknowledge(5);
    assertThat(link.isInStep()).isTrue();
    assertThat(link.unacknowledgedBytes()).isZero();
  }

  @Test
  void refusesAcknowledgementOfUnsentEntries() {
    append(1);
    assertThat(acknowledge(1)).isFalse();
    take();
    assertThat(acknowledge(1)).isTrue();
  }

  @Test
  void longRoundTripIsNoLag() {
    long roundTrip = 400;
    for (long millis = 1; millis <= 2_000; millis++) {
      append(millis);
      link.takeBatch(millis * MS, millis, LogPosition.START, LogPosition.START);
      if (millis > roundTrip) {
        long executed = millis - roundTrip;
        link.acknowledge(
            new Acknowledgement(new LogPosition(executed), executed, true), millis * MS);
      }
    }
    assertThat(link.isCloseBehind(2_000 * MS)).isTrue();
    assertThat(link.isCloseBehind(2_200 * MS)).isFalse();
    assertThat(link.acknowledgedAfter()).isEqualTo(roundTrip * MS);
  }

  /** A large disk takes long, and the backup gives up itself if the copy stands still. */
  @Test
  void backupMayCopyItsDiskForAsLongAsItTakes() {
    long minute = 60_000 * MS;
    lack(Obstacle.DISK_INCOMPLETE, 0);
    lack(Obstacle.DISK_INCOMPLETE, minute);
    assertThat(link.isUselessFor(minute / 2, minute)).isFalse();
    assertThat(link.obstacle()).isEqualTo(Obstacle.DISK_INCOMPLETE);
    lack(Obstacle.DISK_UNREACHABLE, minute);
    lack(Obstacle.DISK_UNREACHABLE, 2 * minute);
    assertThat(link.isUselessFor(minute / 2, 2 * minute)).isTrue();
  }

  private void lack(Obstacle obstacle, long now) {
    link.acknowledge(new Acknowledgement(LogPosition.START, 0, true, obstacle.text()), now);
  }

  @Test
  void obstacleOfAnotherReleaseIsOne() {
    link.acknowledge(new Acknowledgement(LogPosition.START, 0, true, "the backup is on fire"), 0);
    assertThat(link.obstacle()).isEqualTo(Obstacle.OTHER);
  }

  private void append(long... counts) {
    for (long count : counts) {
      link.append(new TimerExpired(count));
    }
  }

  private Batch take() {
    return link.takeBatch(0, ++horizon, LogPosition.START, LogPosition.START);
  }

  private boolean acknowledge(long end) {
    return link.acknowledge(new Acknowledgement(new LogPosition(end), 0, true), 0);
  }

  @Test
  void batchesAreRareOnlyWhileTheyWouldSayNothingNew() {
    ProtocolSettings few = SETTINGS.withFewSignals();
    BackupLink idle =
        new BackupLink(Peer.UNNAMED, identity, false, few, clock, new Patience(few.silence()));
    idle.onSnapshotTaken(LogPosition.START, 0, 0);
    idle.beginProtection();
    idle.takeBatch(0, 50, LogPosition.START, LogPosition.START);
    assertThat(idle.schedule().isDue(374 * MS, 50, GuestMotion.STANDS)).isFalse();
    assertThat(idle.schedule().isDue(375 * MS, 50, GuestMotion.STANDS)).isTrue();
    assertThat(idle.heartbeatIfDue(300 * MS)).isPresent();
    assertThat(idle.nextDeadline()).as("the next heartbeat").isEqualTo(425 * MS);

    idle.schedule().onProgress(51, LogPosition.START);
    assertThat(idle.schedule().isDue(50 * MS, 51, GuestMotion.STANDS)).isTrue();
    idle.schedule().onProgress(50, new LogPosition(1));
    assertThat(idle.schedule().isDue(50 * MS, 50, GuestMotion.STANDS)).isTrue();
  }
}
