package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.ParseResult;
import vmft.cli.relay.Fingerprint;
import vmft.cli.relay.Parcel;
import vmft.cli.relay.RelayServer;
import vmft.host.commands.ListedRoute;
import vmft.mail.GuestCommand;

/**
 * Runs {@link RelayedCommand relayed commands} in the process of a host, with the code that they
 * would run themselves.
 *
 * <p>The host runs {@code status}, {@code ps} and {@code logs} for a command with the same user,
 * code and folders, and passes on the requests of {@code exec}. If the host ends, or is silent for
 * 2 s, the command does the work itself. So does a command with {@code --certs}, {@code
 * --insecure}, {@code --follow} or {@code VMFT_DEBUG=1}.
 */
final class HostedCommands implements RelayServer.Handler, AutoCloseable {
  /** They need the caller's folder or terminal, or last longer than a host may. */
  private static final Set<String> DECLINED = Set.of("--certs", "--insecure", "--help", "--follow");

  /** A command whose route is forgotten opens its own. */
  private static final int MAX_ROUTES = 64;

  private final Map<String, ListedRoute> routes = new ConcurrentHashMap<>();

  private Optional<RelayServer> server = Optional.empty();

  /** Answers until it is closed. */
  static HostedCommands serve(Consumer<String> notes) {
    HostedCommands commands = new HostedCommands();
    ListedHosts.keepConnections();
    try {
      commands.server = Optional.of(new RelayServer(Fingerprint.ofProcess(), commands));
    } catch (IOException e) {
      notes.accept("WARNING: commands cannot ask this host, and take longer: " + e.getMessage());
    }
    return commands;
  }

  @Override
  public void close() {
    server.ifPresent(RelayServer::close);
    ListedHosts.releaseConnections();
  }

  @Override
  public Optional<Parcel> answer(Parcel request) throws IOException {
    List<String> words = request.words();
    if (words.get(0).equals(RelayedCommand.MAIL)) {
      ListedRoute route = routes.get(words.get(1));
      return route == null
          ? Optional.empty()
          : Optional.of(new Parcel(List.of(), route.exchange(request.data())));
    }
    boolean readsFile = !words.contains("--") && words.stream().anyMatch(it -> it.startsWith("@"));
    return readsFile || !RelayedCommand.NAMES.contains(words.get(0))
        ? Optional.empty()
        : new Run().execute(words.toArray(String[]::new));
  }

  private final class Run implements IExecutionStrategy {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final List<String> exec = new ArrayList<>();
    private boolean declined;

    Optional<Parcel> execute(String[] args) {
      int code =
          Main.commandLineFor(args)
              .setOut(new PrintWriter(out, true, UTF_8))
              .setErr(new PrintWriter(err, true, UTF_8))
              .setExecutionStrategy(this)
              .execute(args);
      return declined
          ? Optional.empty()
          : Optional.of(
              new RelayedCommand.Result(code, out.toByteArray(), err.toString(UTF_8), exec)
                  .toParcel());
    }

    @Override
    public int execute(ParseResult parsed) {
      declined =
          parsed.subcommand().matchedOptions().stream()
              .anyMatch(it -> DECLINED.contains(it.longestName()));
      Object command = parsed.subcommand().commandSpec().userObject();
      if (command instanceof LogsCommand logs) {
        logs.printOn(new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
      } else if (command instanceof ExecCommand inGuest) {
        inGuest.leaveTo(this::keep);
      }
      return declined ? ExitStatus.OK.code() : new CommandLine.RunLast().execute(parsed);
    }

    private int keep(GuestCommand.Route route, List<String> words) {
      if (route instanceof ListedRoute listed) {
        if (routes.size() >= MAX_ROUTES) {
          routes.clear();
        }
        String name = UUID.randomUUID().toString();
        routes.put(name, listed);
        exec.addAll(List.of(name, listed.machine()));
        exec.addAll(words);
      } else {
        declined = true;
      }
      return ExitStatus.OK.code();
    }
  }
}
