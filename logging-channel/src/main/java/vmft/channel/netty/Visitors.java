package vmft.channel.netty;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import vmft.channel.Message.Answer;
import vmft.channel.Message.Question;
import vmft.channel.Message.Refusal;
import vmft.tls.Sockets;

/**
 * Answers questions of hosts that are no partners. Each has a thread of its own, because an answer
 * can be a large file.
 */
final class Visitors implements AutoCloseable {
  /** Bounds threads and open files. Most answers take milliseconds. */
  static final int MAX = 16;

  /** Must fit into the first frame of a connection. */
  static final int PART_BYTES = 32 << 10;

  /** Queued for the network thread, on which the log must not wait for long. */
  private static final int AHEAD_BYTES = 8 * PART_BYTES;

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long LAST_ANSWERS_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Responder answers;
  private final ExecutorService threads =
      new ThreadPoolExecutor(
          0,
          MAX,
          1,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          new DefaultThreadFactory("visitor", true));

  Visitors(Responder answers) {
    this.answers = answers;
  }

  /**
   * Answers without blocking the caller.
   *
   * @param done called when the whole answer has left, unless the connection breaks
   */
  void answer(Question question, LogChannel channel, Runnable done) {
    try {
      threads.execute(() -> {
        try {
          if (answer(question.subject(), channel)) {
            done.run();
          }
        } catch (RejectedExecutionException e) {
          // the server has just closed
        }
      });
    } catch (RejectedExecutionException e) {
      refuse(
          channel,
          threads.isShutdown()
              ? "it is ending"
              : "too many hosts ask this replica at the same time; try again");
    }
  }

  private boolean answer(String subject, LogChannel channel) {
    try (InputStream answer = answers.to(subject)) {
      byte[] part = answer.readNBytes(PART_BYTES);
      boolean last = false;
      while (!last && awaitQueue(channel, AHEAD_BYTES)) {
        byte[] next = answer.readNBytes(PART_BYTES);
        last = next.length == 0;
        channel.send(new Answer(part, last));
        part = next;
      }
      return last && awaitQueue(channel, 0);
    } catch (IOException | RuntimeException e) {
      refuse(channel, Sockets.describe(e));
      return false;
    }
  }

  private static void refuse(LogChannel channel, String reason) {
    channel.send(new Refusal(reason));
    channel.close(reason);
  }

  /**
   * Waits until at most this many bytes are queued.
   *
   * @return whether the other end still reads
   */
  private static boolean awaitQueue(LogChannel channel, long bytes) {
    long before = channel.queuedBytes();
    long progress = System.nanoTime();
    while (channel.queuedBytes() > bytes) {
      if (channel.queuedBytes() != before) {
        before = channel.queuedBytes();
        progress = System.nanoTime();
      }
      if (!channel.isOpen() || Thread.currentThread().isInterrupted()) {
        return false;
      }
      if (System.nanoTime() - progress > STALLED_NANOS) {
        channel.close("it does not read the answer");
        return false;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    return channel.isOpen();
  }

  /** Lets short answers leave first: a replica ends as soon as it has obeyed a failover. */
  @Override
  public void close() {
    threads.shutdown();
    try {
      var _ = threads.awaitTermination(LAST_ANSWERS_NANOS, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    threads.shutdownNow();
  }
}
