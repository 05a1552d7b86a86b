package vmft.cli;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.cli.relay.Fingerprint;
import vmft.control.ThisHost;
import vmft.core.Program;
import vmft.core.UserFolders;
import vmft.host.Alarms;
import vmft.host.ExportArgument;
import vmft.host.HostService;
import vmft.host.Standby;
import vmft.host.commands.HostDrain;
import vmft.linux.LateProfiling;
import vmft.tls.TlsSettings;

/** Runs the {@link HostService} until the process ends. */
@Command(
    name = "host",
    subcommands = {
      EnrolCommand.Init.class,
      EnrolCommand.Join.class,
      InviteCommand.class,
      HostListCommand.class
    },
    description = {
      "Run this host's service: arbiter, replicas, published ports and alarms.",
      "",
      "'host init' and 'host join' set a host up, and start this command. With ${vmft} certs instead,"
          + " type it on every host, in any order. Replicas keep running when this command ends. On a computer"
          + " without a list of hosts, it only watches the machines there."
    },
    footer = {
      "",
      "Examples:",
      "  ${vmft} host init",
      "  ${vmft} host",
      "  ${vmft} host drain",
      "  ${vmft} host --on-event 'mail -s \"$$VMFT_TEXT\" root </dev/null'",
      "  ${vmft} host remove old-host"
    })
final class HostCommand extends Subcommand {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Folder for this host's copy of the arbiter's state (default ~/.local/share/vmft/arbiter). Keep it"
              + " across restarts.")
  private Path directory = UserFolders.data(System.getenv()).resolve("arbiter");

  @Option(names = "--witness", description = "Only vote: run no replicas, and publish no ports.")
  private boolean witness;

  @Option(
      names = "--no-standby",
      description =
          "Keep no process ready for the next replica. That saves memory, and protection returns seconds later.")
  private boolean noStandby;

  @Option(
      names = "--disk",
      paramLabel = "NAME=FILE[,ro]",
      description = "Serve an image file as a disk; see ${vmft} disk serve. Repeatable.")
  private List<ExportArgument> disks = List.of();

  @Option(
      names = "--disk-port",
      paramLabel = "PORT",
      defaultValue = "10809",
      description = "Port of the disk server (default ${DEFAULT-VALUE}).")
  private int diskPort;

  @Option(
      names = "--http",
      paramLabel = "[HOST:]PORT",
      converter = LocalPort.class,
      description =
          "Show on a web page whether the machines of all hosts are protected. Prometheus reads"
              + " /metrics, other monitoring /health. HOST is an address of this host (default:"
              + " 127.0.0.1).")
  private HostAndPort http;

  @Option(
      names = "--on-event",
      paramLabel = "COMMAND",
      description =
          "Run this in a shell when something happens to a machine, and once for each at the start."
              + " $$VMFT_EVENT is protected, unprotected, moved, restarted, silent, off, stopped,"
              + " died, down, up, filling, repaired, damaged or unknown, $$VMFT_MACHINE the machine, and $$VMFT_TEXT says what happened and why.")
  private String onEvent;

  @Mixin private ProtocolOptions protocol;
  @Mixin private EventOptions events;
  @Mixin private TlsOptions tls;

  /** A port without an address is for this host only. */
  static final class LocalPort implements ITypeConverter<HostAndPort> {
    @Override
    public HostAndPort convert(String text) {
      return new Main.Parser<>(HostAndPort::parse)
          .convert(text.contains(":") ? text : "127.0.0.1:" + text);
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    Duration silenceLimit = protocol.settings().silence().limit();
    LateProfiling.begin();
    TlsSettings.ignoreSystemAuthorities();
    events.watchStdin();

    HostService.Launcher cold =
        ReplicaOfHostCommand.launcher(replicaOptions(spec), Optional.empty());
    try (HostedCommands commands = HostedCommands.serve(events.sink()::note);
        Standby launcher =
            new Standby(
                ReplicaOfHostCommand.standby(replicaOptions(spec)),
                cold,
                Fingerprint::ofCode,
                events.sink()::note)) {
      if (!witness && !noStandby && ThisHost.list(tls.settings()).isPresent()) {
        launcher.keepReady();
      }
      new HostService(
              directory,
              disks,
              diskPort,
              new Alarms(http, onEvent),
              witness,
              silenceLimit,
              launcher,
              Optional.empty())
          .run(tls.settings(), events.sink());
    }
    return ExitStatus.OK.code();
  }

  /** The options that the replicas share with a command. */
  static List<String> replicaOptions(CommandSpec spec) {
    List<String> options = new ArrayList<>();
    for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
      if (MachineOptions.belongsTo(ProtocolOptions.class, option)
          || MachineOptions.belongsTo(TlsOptions.class, option)
          || option.longestName().equals("--stop-with-stdin")) {
        Object value = option.getValue();
        options.add(
            option.longestName()
                + "="
                + (value instanceof Path path ? path.toAbsolutePath() : value));
      }
    }
    return options;
  }

  @Command(
      name = "drain",
      description = {
        "Move all replicas to other hosts, before maintenance.",
        "",
        "A machine that no other host can take is saved here. The host takes replicas again after"
            + " --cancel, or when ${vmft} host starts again."
      },
      mixinStandardHelpOptions = true)
  int drain(
      @Option(names = "--cancel", description = "Take replicas again.") boolean cancel,
      @Mixin TlsOptions options)
      throws InterruptedException {
    String line =
        ListedHosts.with(
            options.settings(),
            registry -> {
              HostService.requireRunning(registry.hosts());
              if (cancel) {
                new HostDrain(registry.hosts()).cancel();
                return registry.hosts().self() + " takes replicas again.";
              }
              HostService.refuseClone(registry);
              HostDrain.run(registry, this::println);
              return registry.hosts().self() + " has no replicas.";
            });
    println(line);
    if (!cancel) {
      err()
          .println(
              Program.named(
                  "Wait until ./vmft status says PROTECTED before you maintain another host."));
    }
    return ExitStatus.OK.code();
  }

  @Command(
      name = "remove",
      description = "Remove a dead or retired host from the list of all hosts.",
      mixinStandardHelpOptions = true)
  int remove(
      @Parameters(paramLabel = "NAME", description = "Its name in ${vmft} host list.") String name,
      @Mixin TlsOptions options) {
    println(HostService.remove(name, options.settings()));
    return ExitStatus.OK.code();
  }
}
