package vmft.cli;

import java.io.PrintStream;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.cli.terminal.Terminal;

/** A range of random seeds, each of which decides about one run. Both ends are inclusive. */
public record Seeds(long first, long last) {
  /** Keeps random seeds short enough to type. */
  private static final long MAX_RANDOM = 1_000_000_000_000L;

  private static final Pattern TEXT = Pattern.compile("(\\d{1,18})\\.\\.(\\d{1,18})");

  public static Seeds random(long count) {
    long first = ThreadLocalRandom.current().nextLong(MAX_RANDOM);
    return new Seeds(first, first + count - 1);
  }

  /**
   * Reads a text such as {@code 0..999}.
   *
   * @throws IllegalArgumentException with one line
   */
  static Seeds parse(String text) {
    Matcher matcher = TEXT.matcher(text);
    if (matcher.matches()) {
      Seeds seeds = new Seeds(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2)));
      if (seeds.count() > 0) {
        return seeds;
      }
    }
    throw new IllegalArgumentException("expected a range such as 0..999, found '" + text + "'");
  }

  public long count() {
    return last - first + 1;
  }

  /** Reports progress on standard error: in place on a terminal, else as a line every 10 s. */
  public static final class Progress {
    private final PrintStream out = System.err;
    private final boolean terminal = Terminal.isTerminal(2);
    private final long interval = TimeUnit.MILLISECONDS.toNanos(terminal ? 250 : 10_000);
    private final long total;
    private final long start = System.nanoTime();
    private long printed = start;
    private long done;

    public Progress(Seeds seeds) {
      this.total = seeds.count();
    }

    public synchronized void seedDone() {
      done++;
      long now = System.nanoTime();
      if (now - printed >= interval) {
        printed = now;
        out.print((terminal ? "\r\033[K" : "") + this + (terminal ? "" : System.lineSeparator()));
        out.flush();
      }
    }

    public synchronized void clear() {
      if (terminal) {
        out.print("\r\033[K");
        out.flush();
      }
    }

    @Override
    public synchronized String toString() {
      double seconds = (System.nanoTime() - start) / 1e9;
      return String.format(Locale.ROOT, "%,d of %,d seeds, tried in %.1f s", done, total, seconds);
    }
  }
}
