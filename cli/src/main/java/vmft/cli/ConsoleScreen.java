package vmft.cli;

import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import vmft.channel.HostAndPort;
import vmft.cli.terminal.TerminalQueries;
import vmft.console.netty.ConsoleClient;
import vmft.core.Failure;
import vmft.core.VmftException;

/** Shows output and decides when the session ends. */
final class ConsoleScreen implements ConsoleClient.Listener {
  static final int MAX_UNACCEPTED = 64 << 10;

  private final PrintStream out = System.out;
  private final boolean terminal;
  private final boolean follows;
  private final TerminalQueries queries;

  /** One permit for each byte that may be typed before the machine accepts it. */
  final Semaphore unaccepted = new Semaphore(MAX_UNACCEPTED);

  private boolean ended;
  private boolean reachable;
  private long reachableSince = System.nanoTime();
  private long lastOutput = System.nanoTime();
  private long lingerNanos = Long.MAX_VALUE;

  /**
   * @param terminal whether stdin is a terminal; it is then in raw mode, and its answers to queries
   *     reach the guest
   * @param follows whether it stays after the output so far
   */
  ConsoleScreen(boolean terminal, boolean follows) {
    this.follows = follows;
    this.terminal = terminal;
    this.queries = terminal ? null : TerminalQueries.filterForStdout();
  }

  synchronized void note(String text) {
    System.err.print("vmft console: " + text + (terminal ? "\r\n" : "\n"));
    System.err.flush();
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
    note("your certificate is an observer's: you can watch, but what you type is ignored");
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
