package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import vmft.channel.Heartbeat;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.log.MachineIdentity;
import vmft.protocol.FailureDetector.Signal;
import vmft.protocol.ProtocolSettings.Silence;

class FailureDetectorTest {
  private static final long MS = 1_000_000;
  private static final long HOUR = 3_600_000 * MS;
  private static final Silence LIMITS = ProtocolSettings.withSilenceLimit(500).silence();
  private static final Silence NO_GRACE =
      new Silence(
          LIMITS.heartbeatInterval(),
          LIMITS.limit(),
          LIMITS.firstLimit(),
          Duration.ZERO,
          Duration.ZERO);

  /** The limit of silence between hosts that do not know each other yet. */
  private static final long LIMIT = LIMITS.firstLimit().toNanos();

  private final Patience patience = new Patience(LIMITS);
  private final FailureDetector detector =
      new FailureDetector(NO_GRACE, patience, 0, Signal.HEARTBEAT, Signal.LOG_TRAFFIC);
  private final FailureDetector detectorWithGrace =
      new FailureDetector(LIMITS, patience, 0, Signal.HEARTBEAT);

  @Test
  void replicaRemembersTheLastHostThatHasFallenSilent() {
    PatienceByHost hosts = new PatienceByHost(LIMITS);
    Patience withA = hosts.with(new Peer(ReplicaId.NONE, "a"));
    Patience withB = hosts.with(new Peer(ReplicaId.NONE, "b"));
    assertThat(hosts.lastSuspect()).isEmpty();

    withB.onSuspicion(new Term("m", 1), ReplicaId.NONE, -HOUR);
    assertThat(hosts.lastSuspect()).isEqualTo("b");
    withA.onSuspicion(new Term("m", 2), ReplicaId.NONE, 0);
    assertThat(hosts.lastSuspect()).isEqualTo("a");
  }

  @Test
  void replicaWithAllSignalsIsNotSuspected() {
    for (long now = 25 * MS; now < 10 * LIMIT; now += 25 * MS) {
      detector.onSignal(Signal.HEARTBEAT, now);
      detector.onSignal(Signal.LOG_TRAFFIC, now);
      assertThat(detector.suspicion(now)).isEmpty();
    }
  }

  @Test
  void missingHeartbeatIsEnough() {
    checkUntil(LIMIT, Signal.LOG_TRAFFIC);
    assertThat(detector.suspicion(LIMIT + 1)).get().asString().startsWith("no heartbeat");
  }

  @Test
  void logMayBeSilentForLongerThanHeartbeats() {
    checkUntil(3 * LIMIT, Signal.HEARTBEAT);
    assertThat(detector.suspicion(3 * LIMIT + 1)).get().asString().startsWith("no log traffic");
  }

  @Test
  void unexpectedSignalIsNotMissed() {
    FailureDetector heartbeatsOnly = new FailureDetector(NO_GRACE, patience, 0, Signal.HEARTBEAT);
    for (long now = 25 * MS; now < 5 * LIMIT; now += 25 * MS) {
      heartbeatsOnly.onSignal(Signal.HEARTBEAT, now);
      heartbeatsOnly.onSignal(Signal.ACKNOWLEDGEMENTS, 0);
      assertThat(heartbeatsOnly.suspicion(now)).isEmpty();
    }
  }

  // ---- this process stands still ---------------------------------------------------------------

  @Test
  void thawedProcessDoesNotSuspectAtOnce() {
    detector.suspicion(25 * MS);
    assertThat(detector.suspicion(50 * LIMIT)).isEmpty();
  }

  @Test
  void thawedProcessSuspectsSilentPartner() {
    detector.suspicion(25 * MS);
    long thawed = 50 * LIMIT;
    for (long now = thawed; now < thawed + LIMIT - 200 * MS; now += 25 * MS) {
      assertThat(detector.suspicion(now)).isEmpty();
    }
    assertThat(detector.suspicion(thawed + LIMIT)).isPresent();
  }

  @Test
  void slowProcessSuspectsDeadPartnerAfterSomeChecks() {
    int checks = 0;
    while (detector.suspicion((checks + 1) * LIMIT).isEmpty()) {
      checks++;
    }
    assertThat(checks).isBetween(5, 10);
  }

  @Test
  void ownPauseMakesNoReplicaMorePatient() {
    detector.onSignal(Signal.HEARTBEAT, 25 * MS);
    detector.onSignal(Signal.HEARTBEAT, 10 * LIMIT);
    assertThat(patience.limit(10 * LIMIT)).isEqualTo(LIMIT);
  }

  // ---- time ------------------------------------------------------------------------------------

  @Test
  void silenceRightAfterPairingDoesNotCount() {
    long end = LIMITS.startGrace().toNanos() + LIMIT;
    for (long now = 25 * MS; now <= end; now += 25 * MS) {
      assertThat(detectorWithGrace.suspicion(now)).isEmpty();
    }
    assertThat(detectorWithGrace.nextDeadline()).isEqualTo(end + 1);
    assertThat(detectorWithGrace.suspicion(end + 1)).isPresent();
  }

  @Test
  void deadlineIsWhenFirstSignalExpires() {
    detector.onSignal(Signal.LOG_TRAFFIC, 20 * MS);
    detector.onSignal(Signal.HEARTBEAT, 30 * MS);
    assertThat(detector.nextDeadline()).isEqualTo(30 * MS + LIMIT + 1);
  }

  private void checkUntil(long end, Signal heard) {
    for (long now = 25 * MS; now <= end; now += 25 * MS) {
      detector.onSignal(heard, now);
      assertThat(detector.suspicion(now)).isEmpty();
    }
  }

  // ---- patience --------------------------------------------------------------------------------

  @Test
  void quietHostsAreReplacedSooner() {
    assertThat(patience.limit(0)).isEqualTo(1_000 * MS);
    assertThat(patience.limit(HOUR)).isEqualTo(500 * MS);
  }

  @Test
  void busyHostGetsMoreTime() {
    patience.onSilence(700 * MS, HOUR);
    assertThat(patience.limit(HOUR)).isEqualTo(2_800 * MS);
    assertThat(patience.limit(HOUR + HOUR / 6)).isEqualTo(1_400 * MS);
  }

  @Test
  void noHostGetsMoreThanTenSeconds() {
    patience.onSilence(HOUR, 0);
    assertThat(patience.limit(0)).isEqualTo(10_000 * MS);
  }

  @Test
  void lowestCapBoundsTheLimit() {
    patience.onSilence(HOUR, 0);
    patience.capAt(2_000 * MS);
    patience.capAt(3_000 * MS);
    patience.capAt(0);
    assertThat(patience.limit(0)).isEqualTo(2_000 * MS);
    assertThat(patience.limit(10 * HOUR)).as("quiet hosts").isEqualTo(500 * MS);
  }

  @Test
  void absurdCapOfAPeerCausesNoFalseAlarm() {
    patience.capAt(Long.MAX_VALUE - 1);
    checkUntil(LIMIT, Signal.LOG_TRAFFIC);
    patience.capAt(1);
    assertThat(patience.limit(0)).isEqualTo(75 * MS);
  }

  @Test
  void capShortensTheGraceAfterPairing() {
    patience.capAt(1_500 * MS);
    for (long now = 25 * MS; now <= 1_500 * MS; now += 25 * MS) {
      assertThat(detectorWithGrace.suspicion(now)).isEmpty();
    }
    assertThat(detectorWithGrace.nextDeadline()).isEqualTo(1_500 * MS + 1);
    assertThat(detectorWithGrace.suspicion(1_500 * MS + 1)).isPresent();
  }

  @Test
  void signalsGetRareWithALongLimitButSufficeForAPartnerWithTheDefault() {
    ProtocolSettings hasty = ProtocolSettings.withSilenceLimit(100);
    assertThat(hasty.withFewSignals().silence()).isEqualTo(hasty.silence());
    ProtocolSettings patient = ProtocolSettings.withSilenceLimit(60_000).withFewSignals();
    assertThat(patient.silence().heartbeatInterval())
        .isEqualTo(patient.log().keepAliveInterval())
        .isEqualTo(LIMITS.limit().dividedBy(2));
  }

  @Test
  void fewSignalsLeaveQuietHostsAtTheShortestLimit() {
    ProtocolSettings few = ProtocolSettings.defaults().withFewSignals();
    patience.onSilence(few.log().keepAliveInterval().toNanos(), 0);
    patience.onSilence(2 * few.log().keepAliveInterval().toNanos(), HOUR);
    patience.onSilence(few.silence().heartbeatInterval().toNanos(), HOUR);
    assertThat(patience.limit(HOUR)).isEqualTo(LIMITS.limit().toNanos());
  }

  @Test
  void capBelowTheLimitIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> ProtocolSettings.withSilenceLimit(500).withSilenceCap(Duration.ofMillis(499)));
  }

  /** A host that stalls every quarter of an hour, for longer than any replica waits at first. */
  @Test
  void repeatedStallsCauseFewFalseAlarms() {
    int alarms = 0;
    for (int stall = 1; stall <= 20; stall++) {
      long start = stall * (HOUR / 4);
      alarms += suspects(stall, start, start + 1_500 * MS) ? 1 : 0;
      patience.onHeartbeat(new Term("kv", stall), ReplicaId.NONE, start + 1_500 * MS);
    }
    assertThat(alarms).isEqualTo(1);
  }

  @Test
  void failuresDoNotDelayLaterTakeovers() {
    for (int term = 1; term <= 5; term++) {
      long start = term * 20_000L * MS;
      assertThat(suspects(term, start, start + 1_100 * MS)).isTrue();
      patience.onHeartbeat(
          new Term("kv", term + 1), ReplicaId.NONE, start + 3_000 * MS); // the next partner
      patience.onHeartbeat(
          new Term("kv", term), ReplicaId.NONE, start + 11_000 * MS); // too late for any limit
    }
  }

  /** Whether a partner that is silent between these times is suspected. */
  private boolean suspects(int term, long from, long to) {
    MachineIdentity identity = new MachineIdentity(new Term("kv", term), "image", "", "jit", 0);
    Partner partner =
        new Partner(Heartbeat.Sender.PRIMARY, ReplicaId.NONE, identity, NO_GRACE, patience, from);
    for (long now = from; now < to; now += 25 * MS) {
      if (partner.suspicion(now).isPresent()) {
        return true;
      }
    }
    partner.onSignal(Signal.HEARTBEAT, to);
    return false;
  }

  @Test
  void rareHeartbeatsDoNotLengthenTheLimitOfABusyHost() {
    ProtocolSettings.Silence few = ProtocolSettings.defaults().withFewSignals().silence();
    Patience withFew = new Patience(few);
    withFew.onSilence(few.heartbeatInterval().toNanos() + 400 * MS, 0);
    patience.onSilence(LIMITS.heartbeatInterval().toNanos() + 400 * MS, 0);
    assertThat(withFew.limit(0)).isEqualTo(patience.limit(0)).isEqualTo(1_700 * MS);
  }
}
