package vmft.cli;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.terminal.ConsoleWriter;
import vmft.cli.terminal.Keys;
import vmft.cli.terminal.Terminal;
import vmft.cli.terminal.TerminalQueries;
import vmft.console.ConsoleHistory;
import vmft.console.ConsoleState;
import vmft.console.netty.ConsoleServer;
import vmft.core.Daemon;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.debug.ConsoleMonitor;
import vmft.event.EventSink;
import vmft.replica.runtime.RunningReplica;
import vmft.run.ReplicaConsole;
import vmft.tls.TlsSettings;
import vmft.trace.TraceException;

/** Where the guest's console output goes and its input comes from. */
public final class ConsoleOptions {
  @Option(
      names = "--console",
      paramLabel = "FILE",
      description = "Write the guest's console output to this file (default: stdout).")
  private Path file;

  @Option(
      names = "--interactive",
      description =
          "Forward stdin to the guest's console. Ctrl-A X switches the machine off, and Ctrl-A C opens the monitor.")
  private boolean interactive;

  @Option(
      names = "--console-listen",
      paramLabel = "HOST:PORT",
      description =
          "Accept 'vmft console' at this address (port 0 takes a free one). Everyone who can"
              + " connect can type.")
  private HostAndPort listen;

  boolean interactive() {
    return interactive;
  }

  /**
   * @param stdoutTaken whether stdout carries events instead of console output
   * @param otherwise where to listen if no option says so; supplies null for nowhere
   */
  public Console open(
      TlsSettings tls, boolean stdoutTaken, EventSink events, Supplier<HostAndPort> otherwise) {
    ConsoleHistory history = new ConsoleHistory();
    HostAndPort wanted = listen == null ? otherwise.get() : listen;
    ConsoleServer server = wanted == null ? null : listen(wanted, tls, history);
    HostAndPort address =
        wanted == null ? null : new HostAndPort(wanted.host(), server.port()).forOtherHosts();
    if (listen != null) {
      events.note(Program.named("To attach a console: ./vmft console ") + address);
    }
    try {
      if (file != null) {
        ConsoleWriter out =
            new ConsoleWriter(
                Channels.newOutputStream(DurableFile.overwrite(file)),
                file.toString(),
                events::note);
        return new Console(out, null, terminal(events), history, server, address);
      }
    } catch (IOException e) {
      throw new VmftException(
          Failure.BAD_INPUT,
          "--console: cannot write " + file + ": " + TraceException.reason(e),
          e);
    }
    Terminal terminal = terminal(events);
    if (stdoutTaken) {
      return new Console(null, null, terminal, history, server, address);
    }
    boolean answered = terminal != null && terminal.isTerminal();
    TerminalQueries queries = answered ? null : TerminalQueries.filterForStdout();
    ConsoleWriter out = new ConsoleWriter(new Stdout(), "stdout", events::note);
    return new Console(out, queries, terminal, history, server, address);
  }

  /** A stream to stdout that reports errors, unlike {@link System#out}. */
  private static final class Stdout extends FileOutputStream {
    Stdout() {
      super(FileDescriptor.out);
    }

    /** Leaves stdout open for the rest of the process. */
    @Override
    public void close() {}
  }

  /** The source of input; null without {@code --interactive}. */
  private Terminal terminal(EventSink events) {
    if (!interactive) {
      return null;
    }
    Terminal terminal = Terminal.raw();
    if (terminal.isTerminal()) {
      events.note("Ctrl-A X switches the machine off");
    }
    return terminal;
  }

  private static ConsoleServer listen(
      HostAndPort address, TlsSettings tls, ConsoleHistory history) {
    try {
      return ConsoleServer.listen(address.toListenAddress(), tls, history);
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  /**
   * The console of one machine.
   *
   * @param out null if no one wants to see the output
   * @param queries null if {@code out} is not a terminal, or if its answers reach the guest
   * @param terminal null without {@code --interactive}
   * @param history kept even without a server, because a joining backup gets it
   * @param server null without {@code --console-listen}, like its address
   */
  public record Console(
      ConsoleWriter out,
      TerminalQueries queries,
      Terminal terminal,
      ConsoleHistory history,
      ConsoleServer server,
      HostAndPort address)
      implements ReplicaConsole {
    /** How long a machine that has ended waits for a reader that pauses. */
    private static final Duration PATIENCE = TimeLimit.ofSeconds(2);

    private static final Duration FOREVER = Duration.ZERO;

    @Override
    public void write(byte[] bytes) {
      writtenElsewhere(bytes);
      if (out != null) {
        out.write(queries == null ? bytes : queries.removeFrom(bytes));
      }
    }

    @Override
    public boolean keepsUp() {
      return out == null || out.keepsUp();
    }

    @Override
    public boolean finish() {
      return out == null || out.close(FOREVER);
    }

    @Override
    public void writtenElsewhere(byte[] bytes) {
      if (server != null) {
        server.write(bytes);
      } else {
        history.append(bytes);
      }
    }

    @Override
    public long written() {
      return history.end();
    }

    @Override
    public byte[] recent() {
      return history.readAll();
    }

    @Override
    public void continueAt(long written) {
      history.continueAt(written);
    }

    @Override
    public void changed(ConsoleState state) {
      if (server != null) {
        server.changed(state);
      }
    }

    /** Forwards input from attached consoles and, with {@code --interactive}, from stdin. */
    @Override
    public void readInto(RunningReplica replica) {
      if (server != null) {
        server.connect(replica.keyboard());
      }
      if (terminal != null) {
        Keys keys = new Keys(replica::input, new ConsoleMonitor(replica), Console::show);
        Daemon.start("console-input", () -> forwardStdin(keys));
      }
    }

    private static void show(String text) {
      System.out.print(text);
      System.out.flush();
    }

    private static void forwardStdin(Keys keys) {
      try {
        keys.forward(System.in);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() {
      if (out != null) {
        out.close(PATIENCE);
      }
      if (terminal != null) {
        terminal.close();
      }
      if (server != null) {
        server.close();
      }
    }
  }
}
