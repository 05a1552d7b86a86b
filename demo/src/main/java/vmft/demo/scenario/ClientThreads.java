package vmft.demo.scenario;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import vmft.cluster.ClusterException;
import vmft.core.Daemon;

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
  private final Deque<Runnable> closers = new ArrayDeque<>();
  private final AnswerTimes answers = new AnswerTimes();
  private volatile Throwable failure;
  private volatile String broken = "";

  /** What a client uses, and what can be closed without an exception. */
  public interface Connection extends AutoCloseable {
    @Override
    void close();
  }

  /** Keeps a connection open after {@link #stop}, for an audit, and closes it with the threads. */
  public <T extends Connection> T keep(T connection) {
    closers.push(connection::close);
    return connection;
  }

  /** Starts a client that sends at most so many requests a second. */
  public void start(int requestsPerSecond, Requester requester) {
    Thread thread = Daemon.unstarted("client", () -> work(requestsPerSecond, requester));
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
        answers.add(sent, System.nanoTime());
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

  /** Ends a run in which a connection has broken. */
  public void requireUnbroken() {
    if (!broken.isEmpty()) {
      throw new ClusterException(broken);
    }
  }

  /** When requests have ended. */
  public AnswerTimes answers() {
    return answers;
  }

  /** Lets every client finish its request; interrupts those that take longer than the timeout. */
  public void stop(Duration timeout) throws InterruptedException {
    stopping.countDown();
    long deadline = System.nanoTime() + timeout.toNanos();
    for (Thread thread : threads) {
      thread.join(Math.max(1, (deadline - System.nanoTime()) / 1_000_000));
    }
    threads.forEach(Thread::interrupt);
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

  /** Interrupts every client, and closes the connections. */
  @Override
  public void close() {
    stopping.countDown();
    threads.forEach(Thread::interrupt);
    closers.forEach(Runnable::run);
  }
}
