package vmft.demo.scenario;

import java.io.IOException;
import java.util.Map;

/**
 * The clients of a guest: they work while a fault strikes, and afterwards know what must hold.
 * Called by one thread, in the order of the methods below.
 */
public interface Workload extends AutoCloseable {
  /** What {@link #answers} counts, for example "requests". */
  String unit();

  /** When clients received answers. */
  AnswerTimes answers();

  /** Starts the clients. Returns once the fault may be scheduled. */
  void start(LiveView view) throws IOException, InterruptedException;

  /** What has gone wrong already, in one line; empty if nothing has. */
  default String failure() {
    return "";
  }

  /** Called just before the fault. */
  default void beforeFault(LiveView view) throws IOException, InterruptedException {}

  /** Called right after the fault, usually before a survivor is live. */
  default void afterFault(Fault fault) throws IOException, InterruptedException {}

  /** Called before a frozen primary is thawed. */
  default void beforeThaw(LiveView view) throws IOException, InterruptedException {}

  /** Lets the clients finish and checks what they saw. */
  void finish(Incident incident, Proof proof) throws IOException, InterruptedException;

  /** Adds steps to the timeline that replicas do not know about. */
  default void addSteps(FaultTimeline timeline) {}

  /** More to show on the status line. */
  default String status() {
    return "";
  }

  /** More figures for {@code --json}. */
  default Map<String, Number> figures() {
    return Map.of();
  }

  @Override
  void close();
}
