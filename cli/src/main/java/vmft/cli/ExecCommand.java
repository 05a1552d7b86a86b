package vmft.cli;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import vmft.cli.terminal.Terminal;
import vmft.control.ReplicaReport;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.VmftException;
import vmft.local.LocalMachine;
import vmft.mail.GuestCommand;
import vmft.mail.ServicesReport;
import vmft.tls.TlsSettings;
import vmft.up.Checkup;
import vmft.up.ListedRoute;

/** Runs a command in a service of a running machine. */
@Command(
    name = "exec",
    description = {
      "Run a command in a service of a running machine.",
      "",
      "It has this command's input, output and exit code, and continues through a takeover."
    },
    footer = {
      "",
      "Examples:",
      "  ./vmft exec shop -- sh",
      "  ./vmft exec blog --service db -- pg_dump -U postgres >backup.sql"
    },
    mixinStandardHelpOptions = true)
final class ExecCommand implements Callable<Integer> {
  /** The guest reports every second, also to a replica that has just taken over. */
  private static final Duration REPORT = Duration.ofSeconds(3);

  private static final long POLL_MILLIS = 100;

  /** As if SIGPIPE had ended it. */
  private static final int BROKEN_PIPE = 128 + 13;

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the machine.")
  private String name;

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "-- COMMAND",
      description = "The program and its arguments.")
  private List<String> command;

  @Option(
      names = "--service",
      paramLabel = "NAME",
      description = "The service of a Compose file (default: the only one).")
  private String service;

  @Option(
      names = "--user",
      paramLabel = "USER[:GROUP]",
      description = "Run it as this user (default: that of the service).")
  private String user;

  @Option(
      names = "--machine",
      description =
          "Run it outside the containers instead, in the folder of the volume. That also works while no service runs.")
  private boolean outside;

  @Mixin private TlsOptions tls;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    if (outside && (service != null || user != null)) {
      throw VmftException.badInput("--machine cannot be combined with --service or --user");
    }
    tls.select(name);
    TlsSettings settings = tls.settings();
    ListedMachines listed = ListedMachines.ask(settings, name);
    String plain = MachineId.displayName(name);
    if (listed.checkups().stream()
        .anyMatch(it -> it.machine().name().equals(name) || it.machine().name().equals(plain))) {
      Checkup checkup = listed.one(name);
      boolean hasServices =
          checkup.machine().described().filter(it -> it.blueprint().hasServices()).isPresent();
      List<String> words =
          words(
              hasServices,
              ListedMachines.live(checkup),
              () -> ListedMachines.live(ListedMachines.ask(settings, name).one(name)));
      return ListedHosts.with(
          settings, registry -> run(new ListedRoute(registry, checkup.machine().name()), words));
    }
    Supplier<ReplicaReport> local =
        () ->
            LocalRoute.replicas(name, spec).stream()
                .findFirst()
                .orElseThrow(
                    () -> {
                      StatusCommand.refuseIfStopped(plain);
                      listed.refuseUnknown(name);
                      return VmftException.badInput(
                          "no machine named '%s' runs on this computer; see ./vmft status", name);
                    });
    boolean hasVolume = LocalMachine.named(plain).volume().exists();
    return run(new LocalRoute(name, spec), words(hasVolume, local.get(), local));
  }

  /**
   * @param hasServices as far as is known without a report
   */
  private List<String> words(
      boolean hasServices, ReplicaReport first, Supplier<ReplicaReport> again)
      throws InterruptedException {
    ServicesReport report = first.services();
    for (long end = System.nanoTime() + REPORT.toNanos();
        report == null && hasServices && System.nanoTime() < end; ) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      report = again.get().services();
    }
    if (report == null) {
      throw hasServices
          ? new VmftException(Failure.UNREACHABLE, name + " is still booting; repeat the command")
          : VmftException.badInput(
              "%s has no services of --package, --container or --file; use ./vmft console", name);
    }
    List<String> words =
        new ArrayList<>(
            outside
                ? List.of("machine")
                : List.of("exec", chosen(report), Objects.toString(user, "")));
    words.addAll(command);
    return words;
  }

  private String chosen(ServicesReport report) {
    List<ServicesReport.Service> matches =
        report.services().stream()
            .filter(it -> service == null || it.name().equals(service))
            .toList();
    if (matches.size() != 1) {
      throw VmftException.badInput(
          "choose a service of %s with --service: %s",
          name,
          report.services().stream()
              .map(ServicesReport.Service::name)
              .collect(Collectors.joining(", ")));
    }
    if (!matches.get(0).runs()) {
      throw new VmftException(
          Failure.UNREACHABLE,
          "%s: %s. --machine reaches its files".formatted(name, matches.get(0).sentence()));
    }
    return matches.get(0).name();
  }

  private int run(GuestCommand.Route route, List<String> words) throws InterruptedException {
    GuestCommand.Window window =
        Terminal.isTerminal(0) && Terminal.isTerminal(1)
            ? Terminal.window()
            : GuestCommand.Window.NONE;
    try (Terminal terminal = window.equals(GuestCommand.Window.NONE) ? null : Terminal.raw()) {
      GuestCommand running = GuestCommand.start(route, window, words);
      Thread hangUp = new Thread(running::close, "exec-end");
      Runtime.getRuntime().addShutdownHook(hangUp);
      Daemon.start("exec-input", () -> forwardInput(running));
      try {
        return running.readInto(
            new FileOutputStream(FileDescriptor.out), new FileOutputStream(FileDescriptor.err));
      } finally {
        running.close();
        forget(hangUp);
      }
    } catch (IOException e) {
      if ("Broken pipe".equals(e.getMessage())) {
        return BROKEN_PIPE;
      }
      throw new VmftException(Failure.UNREACHABLE, "%s: %s".formatted(name, e.getMessage()), e);
    }
  }

  private static void forget(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // the process is ending
    }
  }

  private static void forwardInput(GuestCommand running) {
    try {
      running.writeFrom(System.in);
    } catch (IOException | InterruptedException | VmftException e) {
      running
          .close(); // it must not take a part of its input for the whole; the reader reports this
    }
  }
}
