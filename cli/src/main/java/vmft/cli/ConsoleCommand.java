package vmft.cli;

import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.cli.terminal.Terminal;
import vmft.cli.terminal.TerminalQueries;
import vmft.console.netty.ConsoleClient;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.VmftException;

/** Connects this terminal to a running machine, whichever replica is live. */
@Command(
    name = "console",
    description = {
      "Connect this terminal to the console of a running machine.",
      "Name both replicas to stay connected after a takeover. Ctrl-] quits.",
    },
    mixinStandardHelpOptions = true)
final class ConsoleCommand implements Callable<Integer> {
  private static final byte QUIT_KEY = 0x1d; // Ctrl-]
  private static final int CHUNK_BYTES = 1024;

  @Parameters(
      arity = "1..*",
      split = ",",
      paramLabel = "HOST:PORT",
      description = "The --console-listen address of each replica.")
  private List<HostAndPort> replicas;

  @Option(
      names = "--patience",
      paramLabel = "SECONDS",
      defaultValue = "30",
      description = "Give up if no replica answers for this long (default ${DEFAULT-VALUE}).")
  private int patienceSeconds;

  @Option(
      names = "--linger",
      paramLabel = "SECONDS",
      description =
          "After the end of piped input, quit once the guest has printed nothing for this long"
              + " (default: wait until the machine is switched off).")
  private Integer lingerSeconds;

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    try (Terminal terminal = Terminal.raw()) {
      Session session = new Session(terminal.isTerminal());
      if (terminal.isTerminal()) {
        session.note("Ctrl-] quits");
      }
      List<InetSocketAddress> addresses =
          replicas.stream().map(HostAndPort::toSocketAddress).toList();
      try (ConsoleClient client = ConsoleClient.attach(addresses, tls.settings(), session)) {
        Daemon.start("console-input", () -> forwardInput(client, session));
        session.awaitEnd(client);
      }
    }
    return ExitStatus.OK.code();
  }

  private void forwardInput(ConsoleClient client, Session session) {
    try {
      byte[] chunk = new byte[CHUNK_BYTES];
      for (int length = System.in.read(chunk); length >= 0; length = System.in.read(chunk)) {
        int end = session.terminal ? indexOfQuitKey(chunk, length) : length;
        session.unaccepted.acquire(end);
        client.type(Arrays.copyOf(chunk, end));
        if (end < length) {
          session.quit();
          return;
        }
      }
      if (lingerSeconds != null) {
        session.unaccepted.acquire(Session.MAX_UNACCEPTED);
        session.quitWhenSilent(lingerSeconds);
      }
    } catch (IOException e) {
      session.note("cannot read stdin: " + e.getMessage() + "; input is no longer forwarded");
    } catch (RejectedExecutionException e) {
      // the session has ended
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static int indexOfQuitKey(byte[] chunk, int length) {
    for (int i = 0; i < length; i++) {
      if (chunk[i] == QUIT_KEY) {
        return i;
      }
    }
    return length;
  }

  /** Shows output and decides when the session ends. */
  private final class Session implements ConsoleClient.Listener {
    static final int MAX_UNACCEPTED = 64 << 10;

    private final PrintStream out = System.out;
    private final boolean terminal;
    private final TerminalQueries queries;

    /** One permit for each byte that may be typed before the machine accepts it. */
    private final Semaphore unaccepted = new Semaphore(MAX_UNACCEPTED);

    private boolean ended;
    private boolean reachable;
    private long reachableSince = System.nanoTime();
    private long lastOutput = System.nanoTime();
    private long lingerNanos = Long.MAX_VALUE;

    /**
     * @param terminal whether stdin is a terminal; it is then in raw mode, and its answers to
     *     queries reach the guest
     */
    Session(boolean terminal) {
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
      note("the machine is live at " + HostAndPort.of(replica));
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
    synchronized void awaitEnd(ConsoleClient client) throws InterruptedException {
      long patienceNanos = TimeUnit.SECONDS.toNanos(patienceSeconds);
      while (!ended) {
        long now = System.nanoTime();
        long silentFor = now - lastOutput;
        long unreachableFor = reachable ? 0 : now - reachableSince;
        if (silentFor >= lingerNanos) {
          return;
        }
        if (unreachableFor >= patienceNanos) {
          throw new VmftException(Failure.UNREACHABLE, unreachable(client.lastFailure()));
        }
        TimeUnit.NANOSECONDS.timedWait(
            this, Math.min(lingerNanos - silentFor, patienceNanos - unreachableFor));
      }
    }

    private String unreachable(String reason) {
      return String.format(
          "No replica answers at %s after %d seconds: %s. Start one with --console-listen.",
          replicas.stream().map(HostAndPort::toString).collect(Collectors.joining(" or ")),
          patienceSeconds,
          reason);
    }
  }
}
