package vmft.demo.scenario;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.stream.LongStream;

/**
 * When clients received answers, in nanoseconds of one clock, usually this process's monotonic one.
 * Shows the pause that a failover causes. Thread-safe.
 */
public final class AnswerTimes {
  private record Answer(long asked, long at) {}

  /**
   * @param pauseMillis the longest time in which clients waited and none got an answer
   * @param waitMillis the longest time that one client waited, also behind the others
   */
  public record Delays(double pauseMillis, double waitMillis) {}

  /** The answers in the order of their arrival. */
  private final List<Answer> answers = new ArrayList<>();

  /** Records an answer whose {@link #delays} do not matter. */
  public void add(long nanos) {
    add(nanos, nanos);
  }

  /** Records an answer. Client threads may add theirs slightly out of order. */
  public synchronized void add(long askedNanos, long nanos) {
    int place = answers.size();
    while (place > 0 && answers.get(place - 1).at > nanos) {
      place--;
    }
    answers.add(place, new Answer(askedNanos, nanos));
  }

  public synchronized int count() {
    return answers.size();
  }

  /** The answers at or after a moment, in order. */
  public synchronized LongStream since(long nanos) {
    return LongStream.of(
        answers.stream().mapToLong(Answer::at).filter(at -> at >= nanos).toArray());
  }

  /** The longest time between two successive answers, among the pauses that end in a period. */
  public synchronized double longestPauseMillis(long fromNanos, long toNanos) {
    return longestMillis(
        fromNanos, toNanos, i -> i == 0 ? answers.get(0).at : answers.get(i - 1).at);
  }

  /**
   * Returns the longest time between two successive answers, among the pauses that end after a
   * moment.
   */
  public double longestPauseMillis(long fromNanos) {
    return longestPauseMillis(fromNanos, Long.MAX_VALUE);
  }

  /**
   * Returns the delays of the requests that end in a period. The time in which no client asks does
   * not count.
   */
  public synchronized Delays delays(long fromNanos, long toNanos) {
    IntToLongFunction asked = i -> answers.get(i).asked;
    IntToLongFunction silent =
        i -> i == 0 ? asked.applyAsLong(0) : Math.max(asked.applyAsLong(i), answers.get(i - 1).at);
    return new Delays(
        longestMillis(fromNanos, toNanos, silent), longestMillis(fromNanos, toNanos, asked));
  }

  private double longestMillis(long fromNanos, long toNanos, IntToLongFunction start) {
    long longest = 0;
    for (int i = answers.size() - 1; i >= 0 && answers.get(i).at > fromNanos; i--) {
      if (answers.get(i).at <= toNanos) {
        longest = Math.max(longest, answers.get(i).at - start.applyAsLong(i));
      }
    }
    return longest / 1e6;
  }
}
