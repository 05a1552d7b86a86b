package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.log.Invariants.InvariantViolation;

class ProtocolPartsTest {

  // ---- claim -----------------------------------------------------------------------------------

  @Test
  void claimAsksOneQuestionAtATime() {
    Claim claim = newClaim();
    assertThat(claim.takeIfDue(5)).isTrue();
    assertThat(claim.takeIfDue(1000)).isFalse();
    assertThat(claim.nextDeadline()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void unansweredClaimIsRetriedAfterEachPause() {
    Claim claim = newClaim();
    for (long now = 0; now < 5000; now += 100) {
      assertThat(claim.takeIfDue(now)).isTrue();
      claim.onNoAnswer(now);
      assertThat(claim.takeIfDue(now + 99)).isFalse();
      assertThat(claim.nextDeadline()).isEqualTo(now + 100);
    }
  }

  private static Claim newClaim() {
    return new Claim(new Term("machine", 1), ReplicaId.NONE, 100);
  }

  // ---- lag -------------------------------------------------------------------------------------

  @Test
  void lagIsTheAgeOfTheOldestPendingHorizon() {
    LagMeter lag = new LagMeter();
    lag.onHorizon(100, 10);
    lag.onHorizon(200, 20);
    assertThat(lag.lag(50)).isEqualTo(40);
    lag.onExecuted(100);
    assertThat(lag.lag(50)).isEqualTo(30);
    lag.onExecuted(200);
    assertThat(lag.lag(50)).isZero();
  }

  @Test
  void constantHorizonCausesNoLag() {
    LagMeter lag = new LagMeter();
    lag.onHorizon(100, 10);
    lag.onExecuted(100);
    lag.onHorizon(100, 20);
    assertThat(lag.lag(1000)).isLessThanOrEqualTo(980);
    lag.onExecuted(100);
    assertThat(lag.lag(1000)).isZero();
  }

  @Test
  void hugeLagIsReportedInBoundedMemory() {
    LagMeter lag = new LagMeter();
    for (int i = 1; i < 100_000; i++) {
      lag.onHorizon(i, i);
    }
    assertThat(lag.lag(100_000)).isEqualTo(99_999);
  }

  // ---- states ----------------------------------------------------------------------------------

  @Test
  void onlyWinnersAndUnprotectedReplicasBecomeUnprotected() {
    for (ReplicaState state : ReplicaState.values()) {
      boolean becomesUnprotected = state.successors().contains(ReplicaState.UNPROTECTED);
      boolean hasClaimed =
          state == ReplicaState.CLAIMING_TO_STAY_LIVE || state == ReplicaState.CATCHING_UP;
      assertThat(becomesUnprotected)
          .as(state.name())
          .isEqualTo(hasClaimed || state == ReplicaState.ADDING_BACKUP);
    }
  }

  @Test
  void finalStatesHaveNoSuccessors() {
    assertThat(ReplicaState.HALTED.successors()).isEmpty();
    assertThat(ReplicaState.POWERED_OFF.successors()).isEmpty();
  }

  @Test
  void illegalTransitionNamesBothStates() {
    Lifecycle lifecycle = new Lifecycle(ReplicaState.PAIRING, "started", (from, to, reason) -> {});
    assertThatThrownBy(() -> lifecycle.transition(ReplicaState.UNPROTECTED, "wishful thinking"))
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining("from=PAIRING to=UNPROTECTED: wishful thinking");
  }

  // ---- settings --------------------------------------------------------------------------------

  @Test
  void tooShortSilenceLimitIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ProtocolSettings.withSilenceLimit(10))
        .withMessageMatching("[^\\n]*silence limit[^\\n]*");
  }
}
