package vmft.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.control.ControlSocket;
import vmft.demo.kv.KvWorkload;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;
import vmft.host.commands.Checkup;

/** {@code vmft soak network}: one fault after the other between the hosts of tools/lab. */
@Command(
    name = "network",
    description = {
      "Delay, cut and kill the hosts of tools/lab at random while clients send requests. A new"
          + " backup joins the running machine after each failure.",
      ""
    },
    footer = {
      "",
      "Prints one line for each fault. At the end all answers are checked, as in ${vmft} demo.",
      "",
      "It starts a lab."
    })
public final class SoakNetworkCommand extends Preset {
  private static final int CLIENTS = 4;

  /** Answers that show that a machine works again. */
  private static final int ANSWERS = 100;

  /** The history of all requests stays in memory. */
  private static final int MAX_MINUTES = 240;

  private static final List<HostFault> FAULTS =
      List.copyOf(EnumSet.range(HostFault.CUT, HostFault.KILL));

  @Option(
      names = "--minutes",
      paramLabel = "N",
      defaultValue = "60",
      description = "Minutes of faults, 1 to " + MAX_MINUTES + " (default ${DEFAULT-VALUE}).")
  private int minutes;

  private KvWorkload clients;

  /** The term of the last protected pair. Each loss of a replica raises it. */
  private long term;

  private int faults;
  private int takeovers;
  private int withoutCause;
  private int twoLive;

  @Override
  protected void checkOptions() {
    Ranges.require("--minutes", minutes, 1, MAX_MINUTES);
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB;
  }

  /** Links that can be delayed, and cut in one direction. */
  @Override
  protected List<String> labOptions() {
    return List.of();
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    HostAndPort network = hosts.startSwitch();
    screen.line(hosts.startAll().up("a", List.of("kv", "--switch=" + network)));
    term = hosts.awaitProtection().machine().term();
    clients =
        keep(KvWorkload.attach(network, hosts.tls(), CLIENTS, seed)).patient(HostGroup.PATIENCE);
    clients.start();
    return this::audit;
  }

  @Override
  protected Faults faults() {
    long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
    return new Faults(_ -> System.nanoTime() < end, this::strike);
  }

  @Override
  protected String claim(Proof proof) {
    figures.putAll(Map.of("faults", faults, "takeovers", takeovers, "withoutCause", withoutCause));
    figures.put("answers", clients.answers().count());
    return "whatever happened to the network, clients lost nothing.";
  }

  private String strike(int round) throws IOException, InterruptedException {
    // No replica may take over meanwhile.
    TimeUnit.MILLISECONDS.sleep(2_000 + random.nextInt(8_000));
    Checkup machine = awaitProtection(false);
    HostFault fault = FAULTS.get(random.nextInt(FAULTS.size()));
    String host =
        random.nextBoolean()
            ? machine.machine().holder().host()
            : machine.machine().backup().orElseThrow().host();
    long start = System.nanoTime();
    faults = round;
    fault.strike(hosts, host, machine, random);
    TimeUnit.MILLISECONDS.sleep(200 + random.nextInt(8_000));
    // The hosts of a lab share the folder of the control sockets.
    long alone =
        ControlSocket.findReplicas(Duration.ofSeconds(1), silent -> {}).stream()
            .filter(it -> it.status().state().isUnprotected())
            .count();
    twoLive += alone > 1 ? 1 : 0;
    fault.repair(hosts, host);
    double seconds = secondsSince(start);
    boolean both =
        awaitProtection(!fault.isHarmless()).machine().term() == machine.machine().term();
    return text(
        "%s (%s) %s for %.1f s: %s continued, pause %.1f s, protected after %.1f s",
        host,
        HostGroup.roleOf(host, machine.machine()),
        fault.text,
        seconds,
        both ? "both replicas" : "one replica",
        clients.answers().longestPauseMillis(start) / 1e3,
        secondsSince(start));
  }

  /** Waits until clients get answers and the machine is protected, and counts a takeover. */
  private Checkup awaitProtection(boolean hasCause) throws InterruptedException {
    clients.awaitAnswers(ANSWERS, HostGroup.PATIENCE);
    Checkup machine = hosts.awaitProtection();
    if (machine.machine().term() > term) {
      term = machine.machine().term();
      takeovers++;
      if (!hasCause) {
        withoutCause++;
        screen.line("       a replica went live WITHOUT A CAUSE, before term " + term);
      }
    }
    return machine;
  }

  private void audit(Proof proof) throws IOException, InterruptedException {
    clients.stop();
    for (String host : HostGroup.NAMES) {
      Lab.run("delay", host, "0"); // thousands of requests follow, one after the other
    }

    proof.check(
        twoLive == 0,
        "never were both replicas live",
        "%d faults, %d takeovers, %d of them by both".formatted(faults, takeovers, twoLive));
    proof.check(
        withoutCause == 0,
        "no replica went live without a cause",
        "%d of %d takeovers".formatted(withoutCause, takeovers));
    clients.check(proof);
  }
}
