package vmft.event;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;
import vmft.json.Json;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.replica.Facts;
import vmft.replica.Milestone;
import vmft.replica.ReplicaStatus;

/** Programs that start vmft read its events as JSON. */
final class EventTest {
  private static final ReplicaStatus STATUS =
      new ReplicaStatus(
          ReplicaState.HALTED,
          "why",
          null,
          true,
          1,
          new ReplicaStatus.Pace(2, 3, 0.5, 10),
          new ReplicaStatus.Log(4, 5, 8),
          new ReplicaStatus.Pending(6, 7, 9),
          ReplicaStatus.Work.NONE,
          "kv-1",
          1,
          false,
          null,
          "weak",
          new ReplicaStatus.Tolerance(11, 12),
          Roster.UNKNOWN);

  @Test
  void survivesJson() {
    Event event = Event.status(STATUS, 10, 11);
    assertThat(Event.parse(event.toJson())).contains(event);
    assertThat(event.toJson()).contains("\"isProtected\":true").doesNotContain("\n");
  }

  @Test
  void statusHasTheReleasedFields() throws Exception {
    String released =
        """
        {"state":"HALTED","reason":"why","isProtected":true,"count":1,"lagInstructions":2,
         "lagNanos":3,"cpuShare":0.5,"entries":4,"logBytes":5,"heldOutputs":6,
         "unacknowledgedBytes":7,"digestsCompared":8,"diskRequests":9,"machine":"kv-1",
         "generation":1,"protectionOff":false,"weakness":"weak","holdNanos":10,
         "silenceLimitNanos":11,"maxSilenceNanos":12}
        """;
    assertThat(
            ((ObjectNode) Json.MAPPER.readTree(Json.line(STATUS)))
                .without(List.of("roster", "batches", "returnsToJava")))
        .isEqualTo(Json.MAPPER.readTree(released));
    assertThat(Json.read(released.replace("{", "{\"ofALaterRelease\":{},"), ReplicaStatus.class))
        .contains(STATUS);
    assertThat(Json.read("{}", ReplicaStatus.class).orElseThrow().pace().holdNanos()).isZero();
  }

  @Test
  void factsStandBesideTheReleasedFields() {
    Facts facts = Facts.transition(ReplicaState.PAIRING, ReplicaState.PRIMARY);
    Event event = Event.of(new Milestone(Milestone.Kind.STATE_CHANGED, 0, "why", facts));
    assertThat(event.toJson()).contains("\"from\":\"PAIRING\"", "\"to\":\"PRIMARY\"");
    assertThat(Event.parse(event.toJson())).contains(event);
    assertThat(Event.note("text").toJson()).doesNotContain("facts", "from", "topic");
    assertThat(Event.parse("{\"name\":\"NOTE\"}").orElseThrow().facts()).isEqualTo(Facts.NONE);
  }

  @Test
  void wonTermKeepsItsReleasedNameInJson() {
    Event event = Event.of(new Milestone(Milestone.Kind.TERM_WON, 0, "why"));
    assertThat(event.toJson()).contains("\"name\":\"FLAG_WON\"");
    assertThat(event.toString()).endsWith(" term won: why");
  }

  @Test
  void missingDetailIsEmpty() {
    assertThat(Event.parse("{\"name\":\"LIVE\"}").orElseThrow().toString()).endsWith(" live");
  }

  @Test
  void eventWithoutNameIsRefusedInsideOtherJson() {
    assertThat(Json.read("[{\"detail\":\"no name\"}]", Event[].class)).isEmpty();
  }

  @Test
  void ignoresOtherOutput() {
    assertThat(Event.parse("")).isEmpty();
    assertThat(Event.parse("Killed")).isEmpty();
    assertThat(Event.parse("5 apples")).isEmpty();
    assertThat(Event.parse("{\"detail\":\"no name\"}")).isEmpty();
  }
}
