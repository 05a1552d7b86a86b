package vmft.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.console.ConsoleMessage.Attach;
import vmft.console.netty.ConsoleClient;
import vmft.control.ReplicaReport;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.find.FoundMachine;
import vmft.find.KeptLogs;
import vmft.host.files.ConsoleLog.Piece;
import vmft.host.files.ConsoleRooms;
import vmft.host.records.Blueprint;
import vmft.mail.ServicesReport;

/** Prints what a guest has written to its console: what its hosts have kept, and then the rest. */
@Command(
    name = "logs",
    description = {
      "Print the console output of a machine, also while it is off.",
      "",
      "The host of each replica keeps the last 4 to 8 MB of each service, or what its 'logging' says. A machine without hosts has only the last 256 KiB, while it runs."
    })
final class LogsCommand extends Subcommand {
  private static final int PATIENCE_SECONDS = 30;

  /** The last output that a live replica surely has in its memory. */
  private static final int RECENT_BYTES = 128 << 10;

  @Parameters(paramLabel = "NAME", description = "Name of the machine, or its beginning.")
  private String name;

  @Option(
      names = {"--follow", "-f"},
      description = "Keep printing, also after a takeover.")
  private boolean follow;

  @Option(
      names = "--service",
      paramLabel = "SERVICE",
      description = "Print only the lines of this service of the Compose file.")
  private String service;

  @Option(
      names = {"--timestamps", "-t"},
      description = "Begin each line with its time in UTC.")
  private boolean timestamps;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Print only lines since this time, such as 42m, 14:03 or 2026-12-24T14:03:20Z.")
  private String since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "Print only lines before this time.")
  private String until;

  @Option(
      names = {"--tail", "-n"},
      paramLabel = "N",
      description = "Print only the last N lines (default: all).")
  private String tail = "all";

  @Mixin private TlsOptions tls;

  private PrintStream stdout = System.out;
  private PrintStream stderr = System.err;

  /** Prints on these streams, because this process does not have the user's output. */
  void printOn(PrintStream out, PrintStream err) {
    stdout = out;
    stderr = err;
  }

  @Override
  public Integer call() throws InterruptedException {
    Instant start = since == null ? Instant.MIN : PastTime.ofOption("--since", since);
    if (until != null && follow) {
      throw VmftException.badInput("choose one of --until and --follow");
    }
    int lines = lines();
    if (name.contains(":")) {
      requireNoTimes();
      LogPrinter printer = printer(List.of(), start, lines);
      try (ConsoleTarget replica = ConsoleTarget.find(List.of(name), tls.machines(this::note))) {
        printRest(replica, printer, Attach.EVERYTHING);
      }
      return ExitStatus.OK.code();
    }
    FoundMachine machine = tls.machines(this::note).find(name);
    KeptLogs kept;
    try {
      kept = KeptLogs.of(machine, (room, newer) -> needsMore(room, newer, start), this::note);
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED, "cannot read the logs of %s: %s".formatted(name, e.getMessage()), e);
    }
    Optional<ReplicaReport> live = live(machine, kept);
    if (live.filter(it -> it.consoleRun() == 0).isPresent()) {
      requireNoTimes();
    }
    LogPrinter printer = printer(services(kept, live), start, lines);
    long from = printKept(kept, printer, live.map(ReplicaReport::consoleRun).orElse(0L));
    if (live.isEmpty()) {
      printer.endPast();
      return ExitStatus.OK.code();
    }
    try (ConsoleTarget replicas = ConsoleTarget.of(machine)) {
      printRest(replicas, printer, from);
    }
    return ExitStatus.OK.code();
  }

  /** Returns the live replica, or empty if the machine has only its past to show. */
  private Optional<ReplicaReport> live(FoundMachine machine, KeptLogs kept) {
    try {
      return Optional.of(machine.live());
    } catch (VmftException e) {
      if (kept.pieces().isEmpty()) {
        throw e;
      }
      note(e.getMessage());
      return Optional.empty();
    }
  }

  /** Returns the offset at which the present run continues. */
  private long printKept(KeptLogs kept, LogPrinter printer, long presentRun) {
    ConsoleScreen screen = screen(printer, false);
    long run = 0;
    long end = 0;
    List<Piece> pieces = kept.withoutRecentGaps(presentRun, RECENT_BYTES);
    Optional<Piece> afterLastGap = KeptLogs.afterLastGap(pieces);
    for (Piece piece : pieces) {
      if (piece.run() != run || piece.offset() != end) {
        printer.endLine();
      }
      printer.setTime(Optional.of(Instant.ofEpochMilli(piece.millis())));
      if (afterLastGap.equals(Optional.of(piece)) && lines() == Integer.MAX_VALUE) {
        screen.onOutput(
            "vmft: some earlier lines are missing: their room was used up, or their host is down\r\n"
                .getBytes(UTF_8));
      }
      byte[] bytes = new byte[piece.output().remaining()];
      piece.output().duplicate().get(bytes);
      screen.onOutput(bytes);
      run = piece.run();
      end = piece.end();
    }
    printer.setTime(Optional.empty());
    if (presentRun != 0 && run == presentRun) {
      return end;
    }
    printer.endLine();
    return Attach.EVERYTHING;
  }

  private void printRest(ConsoleTarget replicas, LogPrinter printer, long from)
      throws InterruptedException {
    long end;
    try {
      end = watch(replicas, screen(printer, false), from);
    } finally {
      printer.endPast();
    }
    if (follow) {
      var _ = watch(replicas, screen(printer, true), end);
    }
  }

  /** Returns the offset after the last output. */
  private static long watch(ConsoleTarget replicas, ConsoleScreen screen, long from)
      throws InterruptedException {
    ConsoleClient client = replicas.attach(screen, from);
    try (client) {
      screen.awaitEnd(client, replicas.addresses(), PATIENCE_SECONDS);
    }
    return client.shownEnd();
  }

  private ConsoleScreen screen(LogPrinter printer, boolean follows) {
    return new ConsoleScreen(new PrintStream(printer, false, UTF_8), stderr, follows);
  }

  private static List<String> services(KeptLogs kept, Optional<ReplicaReport> live) {
    return live.map(ReplicaReport::services)
        .map(it -> it.services().stream().map(ServicesReport.Service::name).toList())
        .or(() -> kept.blueprint().map(Blueprint::serviceNames))
        .orElse(List.of());
  }

  /** The lines of a machine's only service have no label. */
  private LogPrinter printer(List<String> services, Instant start, int lines) {
    if (service != null && !services.contains(service)) {
      throw VmftException.badInput(
          "%s has no service '%s'; %s",
          name,
          service,
          services.isEmpty()
              ? "leave --service out"
              : "choose one of " + String.join(", ", services));
    }
    Optional<String> label = Optional.ofNullable(service).filter(it -> services.size() > 1);
    Instant end = until == null ? Instant.MAX : PastTime.ofOption("--until", until);
    return new LogPrinter(stdout, new LogPrinter.Selection(label, start, end, lines, timestamps));
  }

  private void requireNoTimes() {
    if (timestamps || since != null || until != null) {
      throw VmftException.badInput(
          "%s was started by hand or by an older release, so its output has no times; leave out --timestamps, --since and --until",
          name);
    }
  }

  private boolean needsMore(String room, List<Piece> newer, Instant start) {
    long lines =
        newer.stream()
            .mapToLong(it ->
                ISO_8859_1.decode(it.output().duplicate()).chars().filter(c -> c == '\n').count())
            .sum();
    return (service == null || room.equals(service) || room.equals(ConsoleRooms.COMMON))
        && (until != null || lines <= lines())
        && newer.stream().noneMatch(it -> Instant.ofEpochMilli(it.millis()).isBefore(start));
  }

  private int lines() {
    if (!tail.matches("all|\\d{1,9}")) {
      throw VmftException.badInput("--tail: expected a number of lines or 'all', found '%s'", tail);
    }
    return tail.equals("all") ? Integer.MAX_VALUE : Integer.parseInt(tail);
  }
}
