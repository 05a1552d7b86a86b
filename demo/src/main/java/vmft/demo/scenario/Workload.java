package vmft.demo.scenario;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import vmft.cluster.Await;

/**
 * The clients of a guest: they work while a fault strikes, and afterwards know what must hold.
 * Called by one thread, in the order of the methods below.
 */
public abstract class Workload implements ClientThreads.Connection {
  protected final ClientThreads threads = new ClientThreads();
  private final AnswerTimes answers = new AnswerTimes();

  /** What {@link #answers} counts. */
  public String unit() {
    return "answers";
  }

  /** When clients received answers. */
  public AnswerTimes answers() {
    return answers;
  }

  /** Starts the clients. Returns once the fault may be scheduled. */
  public abstract void start(LiveView view) throws IOException, InterruptedException;

  /** Called just before the fault. */
  public void beforeFault(LiveView view) throws IOException, InterruptedException {}

  /** Called right after the fault, usually before a survivor is live. */
  public void afterFault(Fault fault) throws IOException, InterruptedException {}

  /** Called before a frozen primary is thawed. */
  public void beforeThaw(LiveView view) throws IOException, InterruptedException {}

  /** Lets the clients finish and checks what they saw, unless their caller does that. */
  public void finish(Incident incident, Proof proof) throws IOException, InterruptedException {}

  /** More to show on the status line. */
  public String status() {
    return "";
  }

  /** More figures for {@code --json}. */
  public Map<String, Number> figures() {
    return Map.of();
  }

  /** Waits for further answers, and fails at once if a client has lost its connection. */
  public final void awaitAnswers(int count, Duration timeout) throws InterruptedException {
    int wanted = answers().count() + count;
    Await.until(
        () -> answers().count() >= wanted || !threads.broken().isEmpty(),
        timeout,
        () -> "the machine did not give %d %s".formatted(count, unit()));
    threads.requireUnbroken();
  }

  @Override
  public final void close() {
    threads.close();
  }
}
