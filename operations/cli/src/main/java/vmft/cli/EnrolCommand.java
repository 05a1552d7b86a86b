package vmft.cli;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.cli.terminal.Terminal;
import vmft.control.HostNames;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.FreePorts;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.HostService;
import vmft.host.decisions.Identity;
import vmft.host.loops.Notes;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.host.records.TimeSpan;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterServer;
import vmft.tls.Enrolment;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;
import vmft.tls.Token;

/**
 * Makes this computer a host, and starts its service. A second run completes an interrupted one.
 * Until a joining host has voted, that run may choose another name or address.
 */
abstract class EnrolCommand extends Subcommand {
  private static final Duration PATIENCE = TimeLimit.ofSeconds(90);
  private static final Duration READ = Duration.ofSeconds(2);
  private static final long POLL_MILLIS = 300;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Name of this host (default: its host name).")
  private String name;

  @Option(
      names = "--address",
      paramLabel = "ADDRESS",
      description =
          "Name or IP address at which the other hosts reach this one. It must not change (default: its IP address).")
  private String address;

  @Option(names = "--witness", description = "Only vote: run no replicas, and publish no ports.")
  private boolean witness;

  @Option(
      names = "--http",
      paramLabel = "[HOST:]PORT",
      converter = HostCommand.LocalPort.class,
      description = "Serve the status page; see ${vmft} host --help.")
  private HostAndPort http;

  /** The route to it gives this host's address. */
  abstract InetSocketAddress peer();

  abstract void enrol(Enrolment enrolment) throws IOException, InterruptedException;

  /** Refuses a host that an earlier run of this command cannot have set up. */
  void requireOwn(Hosts hosts) throws IOException {}

  /** Whether this command may replace the folder of an earlier run. */
  boolean mayReplace(Path certs) {
    return false;
  }

  abstract void conclude(HostStart service, Hosts hosts, List<String> members) throws IOException;

  @Override
  public final Integer call() throws InterruptedException {
    HostStart service = HostStart.here();
    try {
      Optional<Hosts> known = Hosts.read(service.certs());
      if (known.isPresent() && mayReplace(service.certs()) && !isSameHost(known.get())) {
        service.stop();
        Host former = selfIn(known.get());
        try (Registry registry =
            new Registry(known.get(), TlsSettings.betweenHosts(service.certs()))) {
          new HostNames(registry).release(former.name(), former.address()::equals);
        }
        enrol(new Enrolment(service.certs(), self(Optional.of(former.name()))));
      } else if (known.isPresent()) {
        requireSameHost(known.get());
        requireOwn(known.get());
        new Enrolment(service.certs(), selfIn(known.get())).requireValidCertificate();
      } else {
        enrol(new Enrolment(service.certs(), self(Optional.empty())));
      }
      note(service.start(serviceOptions()));
      Hosts hosts = Hosts.read(service.certs()).orElseThrow();
      conclude(service, hosts, awaitVote(hosts, service));
      return ExitStatus.OK.code();
    } catch (IOException | IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  private static Host selfIn(Hosts hosts) {
    return hosts.members().stream()
        .filter(it -> it.name().equals(hosts.self()))
        .findFirst()
        .orElseGet(() -> new Host(hosts.self(), hosts.self()));
  }

  private boolean isSameHost(Hosts hosts) {
    return (name == null || name.equals(hosts.self()))
        && (address == null || hosts.members().contains(new Host(hosts.self(), address)));
  }

  private void requireSameHost(Hosts hosts) throws IOException {
    if (!isSameHost(hosts)) {
      throw new IOException(
          "this computer is already the host %s at %s; leave out --name and --address, or see 'Leave a cluster' in docs/reference/INSTALL.md"
              .formatted(hosts.self(), ThisHost.address(hosts)));
    }
  }

  private static String hostName() throws IOException {
    return Files.readAllLines(Path.of("/proc/sys/kernel/hostname"))
        .get(0)
        .replaceFirst("\\..*", "");
  }

  /**
   * @param former the name in an earlier run
   */
  private Host self(Optional<String> former) throws IOException {
    String own = name != null ? name : former.isPresent() ? former.get() : hostName();
    Host self = new Host(own, address != null ? address : ownAddress());
    HostAndPort arbiter = new HostAndPort(self.host(), self.port(ArbiterGroup.PORT));
    if (!canListen(arbiter)) {
      throw new IOException(
          "cannot listen on %s; free that port, or name an --address of this computer"
              .formatted(arbiter));
    }
    if (http != null && !canListen(http)) {
      throw new IOException("cannot listen on %s; choose another --http".formatted(http));
    }
    return self;
  }

  private static boolean canListen(HostAndPort address) {
    InetSocketAddress resolved = address.toListenAddress();
    return !resolved.isUnresolved() && FreePorts.isFree(resolved);
  }

  /**
   * Returns this computer's address towards its peer. It only asks the routing table, and no packet
   * leaves.
   */
  private String ownAddress() throws IOException {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(peer());
      return socket.getLocalAddress().getHostAddress().replaceFirst("%.*", "");
    } catch (SocketException e) {
      throw new IOException(
          "cannot find this computer's address (%s); name it with --address"
              .formatted(e.getMessage()),
          e);
    }
  }

  private List<String> serviceOptions() {
    return Stream.concat(
            Stream.of("--witness").filter(it -> witness),
            Stream.ofNullable(http).map(it -> "--http=" + it))
        .toList();
  }

  /** Returns the names of all hosts. */
  private List<String> awaitVote(Hosts hosts, HostStart service)
      throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, this::note);
    try (Registry registry = new Registry(hosts, TlsSettings.betweenHosts(service.certs()))) {
      for (long end = System.nanoTime() + PATIENCE.toNanos();
          System.nanoTime() - end < 0;
          TimeUnit.MILLISECONDS.sleep(POLL_MILLIS)) {
        Optional<String> failure = service.failure();
        if (failure.isPresent()) {
          throw new VmftException(Failure.UNREACHABLE, failure.get());
        }
        try {
          Fleet fleet = registry.read(READ);
          boolean nameVotes = fleet.host(hosts.self()).filter(HostRecord::votes).isPresent();
          if (nameVotes && mayReplace(service.certs()) && registry.identity() == Identity.CLONE) {
            service.stop();
            throw VmftException.badInput(
                "another host has joined as %s meanwhile; repeat this command with another --name",
                hosts.self());
          }
          if (nameVotes && registry.voting(fleet).contains(hosts.self())) {
            HostService.refuseClone(registry);
            List<String> members =
                ArbiterServer.members(
                    ArbiterGroup.of(Hosts.read(service.certs()).orElse(hosts)), registry.tls());
            if (members.contains(hosts.self())) {
              return members;
            }
          }
        } catch (IOException e) {
          // The service is starting, and its log says what it waits for.
        }
        notes.onceItLasts("WAITING until %s votes; see %s".formatted(hosts.self(), service.log()));
      }
    }
    throw new VmftException(
        Failure.UNREACHABLE,
        "%s does not vote yet; see %s, and check that the hosts reach each other's ports%s"
            .formatted(
                hosts.self(),
                service.log(),
                mayReplace(service.certs())
                    ? ". If %s is the wrong address, repeat this command with another --address"
                        .formatted(selfIn(hosts).address())
                    : ""));
  }

  @Command(
      name = "init",
      description =
          "Create a cluster on this computer, and start its service. Prints the command for the other hosts.")
  static final class Init extends EnrolCommand {
    /** Reserved for documentation, so it takes the default route. */
    @Override
    InetSocketAddress peer() {
      return new InetSocketAddress("203.0.113.1", ArbiterGroup.PORT);
    }

    @Override
    void enrol(Enrolment enrolment) throws IOException {
      enrolment.found();
    }

    @Override
    void requireOwn(Hosts hosts) throws IOException {
      if (hosts.members().size() > 1) {
        throw new IOException(
            Program.named(
                    "this computer is already one of the hosts %s; to add another: ./vmft host invite")
                .formatted(hosts));
      }
    }

    @Override
    void conclude(HostStart service, Hosts hosts, List<String> members) throws IOException {
      printf("%s is the first host. A machine is protected once there are three.%n", hosts.self());
      println(InviteCommand.invitation(service, hosts, TimeSpan.parse(InviteCommand.LIFE)));
    }
  }

  @Command(
      name = "join",
      description =
          "Add this computer to a cluster, and start its service. 'host init' and 'host invite' print the whole command.")
  static final class Join extends EnrolCommand {
    @Parameters(
        index = "0",
        paramLabel = "HOST:PORT",
        description = "The host that has made the token.")
    private HostAndPort server;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "TOKEN",
        description =
            "Proves each side to the other (default: a line of the standard input, which other users cannot see).")
    private String token;

    @Override
    InetSocketAddress peer() {
      return server.toSocketAddress();
    }

    @Override
    void enrol(Enrolment enrolment) throws IOException, InterruptedException {
      enrolment.join(peer(), Token.parse(token != null ? token : typedToken()));
    }

    private String typedToken() {
      if (Terminal.isTerminal(0)) {
        note("type the token of the invitation");
      }
      return Objects.requireNonNullElse(IO.readln(), "").strip();
    }

    @Override
    boolean mayReplace(Path certs) {
      return Enrolment.isPending(certs);
    }

    @Override
    void requireOwn(Hosts hosts) throws IOException {
      if (hosts.members().stream()
          .noneMatch(it -> !it.name().equals(hosts.self()) && it.host().equals(server.host()))) {
        throw new IOException(
            "this computer is already the host %s, and %s is none of its peers; see 'Leave a cluster' in docs/reference/INSTALL.md"
                .formatted(hosts.self(), server.host()));
      }
    }

    @Override
    void conclude(HostStart service, Hosts hosts, List<String> members) {
      printf(
          "%s has joined. The hosts are %s.%s%n",
          hosts.self(), String.join(", ", members), members.size() < 3 ? " Add a third one." : "");
    }
  }
}
