package vmft.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import vmft.net.passt.Publication;
import vmft.tas.raft.ArbiterGroup;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;
import vmft.up.UpLoop;

/**
 * Runs a machine if no host does, protects it if one does, and otherwise waits until it is needed.
 * So the same command is right on every host, at every moment.
 */
@Command(
    name = "up",
    description = {
      "Run a machine that survives the loss of its host. Type the same command on every host.",
      "",
      "The first host runs the machine, the second protects it, and the others wait until one of"
          + " the two fails. Only the first one needs the guest and its options. On a computer"
          + " without a list of hosts (./vmft certs), everything runs there."
    },
    footer = {
      "",
      "Examples:",
      "  ./vmft up kv",
      "  ./vmft up linux-redis-server --publish 6379:6379"
    },
    mixinStandardHelpOptions = true)
final class UpCommand extends PairCommand {

  private static final String NEW = "--new";
  private static final String PUBLISH = "--publish";

  /** What {@code protect} does in any case: every start is a new one, and the console is there. */
  private static final Set<String> IMPLIED = Set.of(NEW, "--interactive");

  @Option(
      names = NEW,
      description =
          "Start the machine from the beginning if its last run has ended, or was lost with its"
              + " hosts.")
  private boolean anew;

  @Option(
      names = PUBLISH,
      paramLabel = "[HOST:]PORT:GUESTPORT[/udp]",
      converter = PublicationConverter.class,
      description =
          "Forward a port of the host that runs './vmft host --switch' to the guest. Repeatable."
              + " HOST is one of its addresses (default: all). A machine without this option has no"
              + " network, unless --switch or --bridge names one.")
  private List<Publication> ports = List.of();

  /** Clients are on other hosts, so that a port without an address is for all of them. */
  static final class PublicationConverter implements ITypeConverter<Publication> {
    @Override
    public Publication convert(String text) {
      Publication parsed = new Main.Parser<>(Publication::parse).convert(text);
      return text.split(":").length == 3
          ? parsed
          : new Publication("0.0.0.0", parsed.port(), parsed.guestPort(), parsed.protocol());
    }
  }

  private Hosts hosts;

  @Override
  public Integer call() throws InterruptedException {
    TlsSettings tls = options().tls();
    Optional<Hosts> listed = tls.folder().flatMap(Hosts::read);
    if (listed.isEmpty()) {
      return onThisComputer();
    }
    hosts = listed.get();
    String name = options().guestName();
    options().useMac(UpLoop.macOf(hosts.machine(name)));
    watchStdin();
    UpLoop.Request request =
        new UpLoop.Request(
            name,
            anew,
            ports,
            givenNetwork(),
            value("--disk"),
            options()::hasGuest,
            () -> described(null));
    return new UpLoop(hosts, servers(), protectedRun(), request)
        .run()
        .map(UpCommand::exitCode)
        .orElse(ExitStatus.OK.code());
  }

  /** Without other hosts, this one runs both replicas and all that they need. */
  private int onThisComputer() {
    refuse(
        option ->
            !MachineOptions.isSetting(option)
                && !MachineOptions.isFile(option)
                && !IMPLIED.contains(option.longestName())
                && !option.longestName().equals(PUBLISH),
        " needs a list of hosts, which './vmft certs' writes");
    List<String> given =
        new ArrayList<>(spec().root().commandLine().getParseResult().originalArgs());
    given.set(0, "protect");
    given.removeAll(IMPLIED);
    String[] arguments = given.toArray(String[]::new);
    return Main.commandLineFor(arguments).execute(arguments);
  }

  @Override
  String arbiter() {
    return ArbiterGroup.of(hosts).toString();
  }
}
