package vmft.demo.scenario;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Client threads that each send one request after another until they are stopped, or until their
 * connection breaks.
 */
public final class ClientThreads implements AutoCloseable {
  /** Sends a request and waits for its answer. */
  @FunctionalInterface
  public interface Requester {
    void request() throws IOException, InterruptedException;
  }

  private final List<Thread> threads = new ArrayList<>();
  private final CountDownLatch stopping = new CountDownLatch(1);
  private int answers;
  private long longestWait;
  private long longestPause;
  private long lastAnswerAt = System.nanoTime();
  private volatile Throwable failure;
  private volatile String broken = "";

  /** Starts a client that sends at most so many requests a second. */
  public void start(int requestsPerSecond, Requester requester) {
    Thread thread = new Thread(() -> work(requestsPerSecond, requester), "client");
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler((which, thrown) -> failure = thrown);
    threads.add(thread);
    thread.start();
  }

  private void work(int requestsPerSecond, Requester requester) {
    long periodNanos = TimeUnit.SECONDS.toNanos(1) / requestsPerSecond;
    long due = System.nanoTime();
    try {
      while (!stopping.await(due - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        long sent = System.nanoTime();
        requester.request();
        onAnswer(sent);
        // After a pause of the guest, clients do not catch up on missed requests.
        due = Math.max(due + periodNanos, System.nanoTime());
      }
    } catch (IOException e) {
      broken = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The request ran out of time, see stop.
    }
  }

  /** Why a client's connection broke; empty while all of them work. */
  public String broken() {
    return broken;
  }

  private synchronized void onAnswer(long sent) {
    long now = System.nanoTime();
    longestWait = Math.max(longestWait, now - sent);
    longestPause = Math.max(longestPause, now - Math.max(sent, lastAnswerAt));
    lastAnswerAt = now;
    answers++;
  }

  public synchronized int answers() {
    return answers;
  }

  /**
   * @param pauseMillis the longest time in which clients waited and none got an answer
   * @param waitMillis the longest time that one client waited, also behind the others
   */
  public record Delays(double pauseMillis, double waitMillis) {}

  /** The delays since the last call. */
  public synchronized Delays takeDelays() {
    Delays delays = new Delays(longestPause / 1e6, longestWait / 1e6);
    longestPause = 0;
    longestWait = 0;
    return delays;
  }

  /** Lets every client finish its request; interrupts those that take longer than the timeout. */
  public void stop(Duration timeout) throws InterruptedException {
    stopping.countDown();
    long deadline = System.nanoTime() + timeout.toNanos();
    for (Thread thread : threads) {
      thread.join(Math.max(1, (deadline - System.nanoTime()) / 1_000_000));
    }
    close();
    for (Thread thread : threads) {
      thread.join(5_000);
      if (thread.isAlive()) {
        throw new IllegalStateException("a client thread did not stop");
      }
    }
    if (failure != null) {
      throw new IllegalStateException("a client thread failed: " + failure, failure);
    }
  }

  /** Interrupts every client. */
  @Override
  public void close() {
    stopping.countDown();
    threads.forEach(Thread::interrupt);
  }
}
