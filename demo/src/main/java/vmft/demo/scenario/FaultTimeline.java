package vmft.demo.scenario;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import vmft.cluster.VmftProcess;
import vmft.event.Event;

/** What happened around a fault, in milliseconds after it. */
public final class FaultTimeline {
  /**
   * An entry of the timeline.
   *
   * @param millis after the fault; negative before it
   * @param who did it
   */
  public record Step(double millis, String who, String what) {
    @Override
    public String toString() {
      return String.format(Locale.ROOT, "%9.1f  %-8s %s", millis, who, what);
    }
  }

  private final List<Step> steps = new ArrayList<>();
  private final long faultMicros;

  FaultTimeline(Incident incident, OptionalLong firstAnswerMicros) {
    faultMicros = incident.atMicros();
    add(faultMicros, "demo", incident.fault().action());
    addAll(incident.survivor());
    addAll(incident.loser());
    firstAnswerMicros.ifPresent(at -> add(at, "client", "received the survivor's first answer"));
    if (incident.thawedAtMicros() != 0) {
      add(incident.thawedAtMicros(), "demo", "thawed the old primary (kill -CONT)");
    }
  }

  /** Adds a step, with the time of its event. */
  public void add(long atMicros, String who, String what) {
    steps.add(new Step((atMicros - faultMicros) / 1e3, who, what));
  }

  /** The steps in the order in which they happened. */
  List<Step> steps() {
    return steps.stream().sorted(Comparator.comparingDouble(Step::millis)).toList();
  }

  private void addAll(VmftProcess replica) {
    for (Event event : replica.events()) {
      event.step().ifPresent(what -> add(event.atMicros(), replica.name(), what));
    }
  }
}
