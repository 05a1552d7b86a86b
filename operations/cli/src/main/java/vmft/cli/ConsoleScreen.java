package vmft.cli;

import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import vmft.channel.HostAndPort;
import vmft.cli.terminal.TerminalQueries;
import vmft.console.netty.ConsoleClient;
import vmft.core.Failure;
import vmft.core.VmftException;

/** Shows output and decides when the session ends. */
final class ConsoleScreen implements ConsoleClient.Listener {
  private static final int MAX_UNACCEPTED = 64 << 10;
  private static final byte QUIT_KEY = 0x1d; // Ctrl-]
  private static final int CHUNK_BYTES = 1024;

  private final PrintStream out;
  private final PrintStream err;
  private final boolean terminal;
  private final boolean follows;
  private final TerminalQueries queries;

  /** One permit for each byte that may be typed before the machine accepts it. */
  private final Semaphore unaccepted = new Semaphore(MAX_UNACCEPTED);

  private boolean ended;
  private boolean reachable;
  private long reachableSince = System.nanoTime();
  private long lastOutput = System.nanoTime();
  private long lingerNanos = Long.MAX_VALUE;

  /**
   * @param terminal whether stdin is a terminal; it is then in raw mode, and its answers to queries
   *     reach the guest
   */
  ConsoleScreen(boolean terminal) {
    this.out = System.out;
    this.err = System.err;
    this.follows = true;
    this.terminal = terminal;
    this.queries = terminal ? null : TerminalQueries.filterForStdout();
    if (terminal) {
      note("Ctrl-] quits");
    }
  }

  /**
   * Shows a log. Its queries are removed for a pipe, too, because that often ends at a terminal.
   *
   * @param follows whether it stays after the output so far
   */
  ConsoleScreen(PrintStream out, PrintStream err, boolean follows) {
    this.out = out;
    this.err = err;
    this.follows = follows;
    this.terminal = false;
    this.queries = new TerminalQueries();
  }

  /**
   * Types what arrives at stdin, until that ends and the machine has accepted all of it.
   *
   * @return whether the user has pressed Ctrl-] instead
   */
  boolean forwardInput(Consumer<byte[]> machine) {
    try {
      byte[] chunk = new byte[CHUNK_BYTES];
      for (int length = System.in.read(chunk); length >= 0; length = System.in.read(chunk)) {
        int end = terminal ? indexOfQuitKey(chunk, length) : length;
        unaccepted.acquireUninterruptibly(end);
        machine.accept(Arrays.copyOf(chunk, end));
        if (end < length) {
          return true;
        }
      }
      unaccepted.acquireUninterruptibly(MAX_UNACCEPTED);
    } catch (IOException e) {
      note("cannot read stdin: " + e.getMessage() + "; input is no longer forwarded");
    } catch (RejectedExecutionException e) {
      // the session has ended
    }
    return false;
  }

  private static int indexOfQuitKey(byte[] chunk, int length) {
    for (int i = 0; i < length; i++) {
      if (chunk[i] == QUIT_KEY) {
        return i;
      }
    }
    return length;
  }

  boolean follows() {
    return follows;
  }

  synchronized void note(String text) {
    err.print("vmft console: " + text + (terminal ? "\r\n" : "\n"));
    err.flush();
  }

  @Override
  public synchronized void onOutput(byte[] bytes) {
    out.writeBytes(queries == null ? bytes : queries.removeFrom(bytes));
    out.flush();
    lastOutput = System.nanoTime();
  }

  @Override
  public void onMissed(long bytes) {
    note(bytes + " bytes of output are missing: no replica had stored them long enough");
  }

  @Override
  public void onLive(InetSocketAddress replica) {
    if (follows) {
      note("the machine is live at " + HostAndPort.of(replica));
    } else {
      quit(); // a replica sends its state after its output
    }
  }

  @Override
  public void onReadOnly() {
    if (follows) {
      note("your certificate is an observer's: you can watch, but what you type is ignored");
    } else {
      quit();
    }
  }

  @Override
  public void onAccepted(int bytes) {
    unaccepted.release(bytes);
  }

  @Override
  public synchronized void onReachable(boolean nowReachable) {
    reachable = nowReachable;
    reachableSince = System.nanoTime();
    notifyAll();
  }

  @Override
  public void onMachineOff() {
    quit();
  }

  synchronized void quit() {
    ended = true;
    notifyAll();
  }

  synchronized void quitWhenSilent(int seconds) {
    lingerNanos = TimeUnit.SECONDS.toNanos(seconds);
    lastOutput = System.nanoTime();
    notifyAll();
  }

  /** Waits until a replica has said that the machine is off. Returns false after the timeout. */
  synchronized boolean awaitEnd(Duration patience) throws InterruptedException {
    long deadline = System.nanoTime() + patience.toNanos();
    while (!ended && System.nanoTime() < deadline) {
      TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
    return ended;
  }

  /**
   * @throws VmftException if no replica answered for too long
   */
  synchronized void awaitEnd(ConsoleClient client, List<HostAndPort> replicas, int patienceSeconds)
      throws InterruptedException {
    long patienceNanos = TimeUnit.SECONDS.toNanos(patienceSeconds);
    while (!ended) {
      long now = System.nanoTime();
      long silentFor = now - lastOutput;
      long unreachableFor = reachable ? 0 : now - reachableSince;
      if (silentFor >= lingerNanos) {
        return;
      }
      if (unreachableFor >= patienceNanos) {
        throw new VmftException(
            Failure.UNREACHABLE, unreachable(replicas, patienceSeconds, client.lastFailure()));
      }
      TimeUnit.NANOSECONDS.timedWait(
          this, Math.min(lingerNanos - silentFor, patienceNanos - unreachableFor));
    }
  }

  private static String unreachable(
      List<HostAndPort> replicas, int patienceSeconds, String reason) {
    return String.format(
        "No replica answers at %s after %d seconds: %s. Start one with --console-listen.",
        replicas.stream().map(HostAndPort::toString).collect(Collectors.joining(" or ")),
        patienceSeconds,
        reason);
  }
}
