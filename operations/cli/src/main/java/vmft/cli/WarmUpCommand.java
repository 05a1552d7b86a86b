package vmft.cli;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.core.Folders;
import vmft.core.FreePorts;
import vmft.machine.Architecture;
import vmft.net.netty.AttachedHost;
import vmft.net.netty.SwitchServer;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.setup.Engine;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterServer;
import vmft.tls.CertificateAuthority;
import vmft.tls.TlsSettings;

/**
 * Runs a small guest, alone, under gdb and through a failover, so that the launcher can record
 * which classes vmft loads. Its class data archive makes starts and takeovers faster (see
 * tools/launcher/java.sh). All parts run in this process, because the JVM records only its own
 * classes.
 */
@Command(name = "warm-up", hidden = true, description = "Load vmft's classes, for the launcher.")
final class WarmUpCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String GUEST = "hello";
  private static final List<String> GDB_PACKETS =
      List.of(
          "qSupported",
          "qXfer:features:read:target.xml:0,1000",
          "?",
          "qfThreadInfo",
          "g",
          "m80000000,4",
          "vCont;s",
          "c",
          "D");

  @Option(names = "--tls", description = "Connect as different hosts do. It takes seconds longer.")
  private boolean encrypts;

  @Option(
      names = "--host",
      paramLabel = "DIR",
      description = "Also be a host, with its list there.")
  private Path host;

  private TlsSettings tls = TlsSettings.LOCAL_ONLY;

  @Override
  public Integer call() throws Exception {
    Path folder = Files.createTempDirectory("vmft-warm-up");
    if (encrypts) {
      CertificateAuthority authority = CertificateAuthority.in(folder.resolve("certs"));
      tls = TlsSettings.everywhere(authority.certify(List.of("warm-up")));
    }
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (SwitchServer ethernet = SwitchServer.start(anyPort, tls, Optional.empty())) {
      ping(ethernet);
      if (host != null) {
        WarmUpHost.run(host, folder.resolve("host"));
      }
      String group =
          Stream.of("t1=", "t2=", "t3=")
              .map(id -> id + freeAddress())
              .collect(Collectors.joining(","));
      List<ArbiterServer> arbiter = startArbiter(ArbiterGroup.parse(group), folder);
      try {
        return IntStream.of(
                run("run", GUEST, "--json", "--console", folder.resolve("alone").toString()),
                runAmd64(folder),
                debug(folder),
                failOver(group, HostAndPort.of(ethernet.address()).toString(), folder))
            .max()
            .orElseThrow();
      } finally {
        arbiter.forEach(ArbiterServer::close);
      }
    } finally {
      Folders.delete(folder);
    }
  }

  private void ping(SwitchServer ethernet) throws IOException, InterruptedException {
    try (AttachedHost one = attach(ethernet, 1);
        AttachedHost two = attach(ethernet, 2)) {
      one.stack().ping(two.stack().address(), TIMEOUT);
    }
  }

  private AttachedHost attach(SwitchServer ethernet, int number)
      throws IOException, InterruptedException {
    MacAddress mac = new MacAddress(0x02_00_00_00_00_00L + number);
    Ipv4Address address = Ipv4Address.parse("10.0.2." + number);
    return AttachedHost.attach(ethernet.address(), tls, mac, address, TIMEOUT);
  }

  /** Runs the guest for amd64, if this host can. One that cannot still gets its archive. */
  private static int runAmd64(Path folder) {
    return Engine.obstacleTo(Architecture.AMD64).isPresent()
        ? ExitStatus.OK.code()
        : run("run", GUEST, "--arch", "amd64", "--console", folder.resolve("amd64").toString());
  }

  /** Sends what gdb sends to look at a guest, step it and let it run to its end. */
  private static int debug(Path folder) throws Exception {
    int port = FreePorts.next();
    String console = folder.resolve("debugged").toString();
    FutureTask<Integer> machine =
        new FutureTask<>(
            () -> run("run", GUEST, "--gdb", "" + port, "--stopped", "--console", console));
    new Thread(machine, "debugged").start();
    while (!machine.isDone()) {
      try (Socket gdb = new Socket(InetAddress.getLoopbackAddress(), port)) {
        for (String packet : GDB_PACKETS) {
          ask(gdb, packet);
        }
        gdb.getInputStream().readAllBytes(); // until the machine closes the connection
        break;
      } catch (ConnectException e) {
        TimeUnit.MILLISECONDS.sleep(10);
      } catch (IOException e) {
        machine.cancel(true); // it would wait for the next gdb
        throw e;
      }
    }
    return machine.get();
  }

  /** Sends a packet and skips the next one that arrives. */
  private static void ask(Socket gdb, String packet) throws IOException {
    String framed = "$%s#%02x".formatted(packet, packet.chars().sum() & 0xff);
    gdb.getOutputStream().write(framed.getBytes(StandardCharsets.US_ASCII));
    int next;
    do {
      next = gdb.getInputStream().read();
    } while (next >= 0 && next != '#');
  }

  /** Ends the primary while the guest runs. */
  private int failOver(String group, String ethernet, Path folder) throws Exception {
    String address = freeAddress();
    List<String> pair =
        List.of(GUEST, "--tas", group, "--switch", ethernet, "--silence-limit", "60000");
    FutureTask<Integer> backup = start(pair, "backup", "--listen", address, folder);
    FutureTask<Integer> primary = start(pair, "primary", "--backup", address, folder);
    Path console = folder.resolve("primary");
    while (!primary.isDone() && !(Files.exists(console) && Files.size(console) > 0)) {
      TimeUnit.MILLISECONDS.sleep(1);
    }
    if (!primary.cancel(true) && primary.get() != ExitStatus.OK.code()) {
      backup.cancel(true); // it would wait for a primary for ever
      return primary.get();
    }
    return backup.get();
  }

  private FutureTask<Integer> start(
      List<String> pair, String role, String option, String address, Path folder) {
    List<String> args = new ArrayList<>(List.of(role, option, address));
    args.addAll(pair);
    tls.folder().ifPresent(certs -> args.addAll(List.of("--certs", certs.toString())));
    args.addAll(List.of("--console", folder.resolve(role).toString()));
    FutureTask<Integer> replica = new FutureTask<>(() -> run(args.toArray(String[]::new)));
    new Thread(replica, role).start();
    return replica;
  }

  private static int run(String... args) {
    return Main.commandLineFor(args).execute(args);
  }

  private List<ArbiterServer> startArbiter(ArbiterGroup group, Path folder) throws IOException {
    List<ArbiterServer> replicas = new ArrayList<>();
    for (ArbiterGroup.Member member : group.members()) {
      replicas.add(ArbiterServer.start(group, tls, member.id(), folder.resolve(member.id())));
    }
    return replicas;
  }

  static String freeAddress() {
    return "127.0.0.1:" + FreePorts.next();
  }
}
