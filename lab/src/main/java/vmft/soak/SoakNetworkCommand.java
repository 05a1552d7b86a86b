package vmft.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cli.TlsOptions;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.demo.kv.KvWorkload;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.event.Event;
import vmft.picture.PictureData.Check;
import vmft.replica.Milestone;
import vmft.replica.ReplicaStatus;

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
      "Prints one line for each fault. At the end all answers are checked, as in ./vmft demo.",
      "",
      "Example: tools/lab up ./vmft soak network --minutes 60",
      "",
      "Exit codes: 0 nothing was lost, and no replica took over without a cause; 1 otherwise; 2"
          + " wrong usage."
    },
    mixinStandardHelpOptions = true)
public final class SoakNetworkCommand extends Demo {
  private static final int CLIENTS = 4;
  private static final List<String> HOSTS = List.of("a", "b");

  /** Answers that show that a machine works again. */
  private static final int ANSWERS = 100;

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The history of all requests stays in memory. */
  private static final int MAX_MINUTES = 240;

  private enum Fault {
    DELAY("delayed what %s sends", true),
    CUT("cut %s off", false),
    CUT_OUT("dropped what %s sends", false),
    CUT_IN("dropped what %s receives", false),
    FLAP("cut %s off again and again", false),
    NO_CLIENTS("cut %s off from the clients", false),
    NO_ARBITER("cut %s off from the arbiter", true),
    NO_ARBITER_AND_KILL("cut %s off from the arbiter and killed the other replica", false),
    KILL("killed the replica on %s", false);

    private final String action;

    /** Whether both replicas must continue. */
    private final boolean isHarmless;

    Fault(String action, boolean isHarmless) {
      this.action = action;
      this.isHarmless = isHarmless;
    }
  }

  @Option(
      names = "--minutes",
      paramLabel = "N",
      defaultValue = "60",
      description = "Minutes of faults, 1 to " + MAX_MINUTES + " (default ${DEFAULT-VALUE}).")
  private int minutes;

  private Random random;
  private Cluster cluster;
  private Pair pair;
  private KvWorkload clients;

  /** How often the present replicas had gone live when the newer one started. */
  private long livesBefore;

  private int faults;
  private int takeovers;
  private int withoutCause;
  private int twoLive;

  private record Results(
      boolean verdict, int faults, int takeovers, int withoutCause, int answers, List<Check> checks)
      implements Result {}

  @Override
  protected void checkOptions() {
    Ranges.require("--minutes", minutes, 1, MAX_MINUTES);
    if (!Cluster.isInLab()) {
      throw new VmftException(
          Failure.BAD_INPUT,
          "this needs hosts whose links can be cut; type: tools/lab up ./vmft soak network");
    }
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    random = new Random(seed());
    screen().line("%d min of faults, seed %d; files go to %s".formatted(minutes, seed(), folder()));
    try (Cluster started = new Cluster(folder())) {
      cluster = started;
      cluster.startServices(false);
      pair = startPair(cluster, new Pair.Settings("kv"), screen());
      try (KvWorkload attached =
          KvWorkload.attach(
              cluster.switchAddress().toSocketAddress(), TlsOptions.usual(), CLIENTS, seed())) {
        clients = attached;
        clients.awaitGuest();
        clients.start();
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
        while (System.nanoTime() < end) {
          awaitProtection();
          rest();
          playRound();
        }
        awaitProtection();
        clients.stop();
        return results();
      }
    }
  }

  /** Nothing happens for some seconds, so no replica may take over. */
  private void rest() throws IOException, InterruptedException {
    TimeUnit.MILLISECONDS.sleep(2_000 + random.nextInt(8_000));
    if (reportNewLive()) {
      awaitProtection();
    }
  }

  /** Reports a replica that has gone live without a cause. */
  private boolean reportNewLive() {
    boolean found = lives() > livesBefore;
    if (found) {
      withoutCause++;
      screen().line("       a replica went live WITHOUT A CAUSE: " + lastSuspicion());
    }
    return found;
  }

  private void playRound() throws IOException, InterruptedException {
    Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
    String host = HOSTS.get(random.nextInt(HOSTS.size()));
    long start = System.nanoTime();
    strike(fault, host);
    for (String each : HOSTS) {
      cluster.changeLink("mend", each);
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    if (fault.isHarmless) {
      reportNewLive();
    }
    int before = takeovers;
    awaitProtection();
    faults++;
    screen()
        .line(
            String.format(
                Locale.ROOT,
                "%5d  %s for %.1f s: %s, pause %.1f s, protected after %.1f s",
                faults,
                fault.action.formatted(host),
                seconds,
                takeovers == before ? "both replicas continued" : "one replica continued",
                clients.answers().longestPauseMillis(start, Long.MAX_VALUE) / 1e3,
                (System.nanoTime() - start) / 1e9));
  }

  /** Returns when the fault is to end. */
  private void strike(Fault fault, String host) throws IOException, InterruptedException {
    int millis = 200 + random.nextInt(8_000);
    switch (fault) {
      case DELAY -> cluster.changeLink("delay", host, "" + random.nextInt(101));
      case CUT -> cluster.changeLink("cut", host);
      case CUT_OUT -> cluster.changeLink("cut", host, "out");
      case CUT_IN -> cluster.changeLink("cut", host, "in");
      case FLAP -> flap(host);
      case NO_CLIENTS -> block(host, List.of(cluster.switchAddress()));
      case NO_ARBITER -> block(host, cluster.arbiterAddresses());
      case NO_ARBITER_AND_KILL -> {
        block(host, cluster.arbiterAddresses());
        (host.equals("a") ? pair.backup() : pair.primary()).kill();
      }
      case KILL -> (host.equals("a") ? pair.primary() : pair.backup()).kill();
    }
    TimeUnit.MILLISECONDS.sleep(millis);
  }

  private void flap(String host) throws IOException, InterruptedException {
    for (int times = 2 + random.nextInt(8); times > 0; times--) {
      cluster.changeLink("cut", host);
      TimeUnit.MILLISECONDS.sleep(random.nextInt(1_000));
      cluster.changeLink("mend", host);
      TimeUnit.MILLISECONDS.sleep(random.nextInt(1_000));
    }
  }

  private void block(String host, List<HostAndPort> servers)
      throws IOException, InterruptedException {
    Stream<String> ports = servers.stream().map(server -> "" + server.port());
    cluster.changeLink(Stream.concat(Stream.of("block", host), ports).toArray(String[]::new));
  }

  /** Replaces dead replicas until the machine is protected and clients get answers. */
  private void awaitProtection() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    int answers = clients.answers().count() + ANSWERS;
    while (!pair.isProtected() || clients.answers().count() < answers) {
      if (System.nanoTime() > deadline) {
        throw new ClusterException(
            "not protected within %d s after fault %d of seed %d; primary: %s; backup: %s"
                .formatted(
                    TIMEOUT.toSeconds(),
                    faults + 1,
                    seed(),
                    lastEvent(pair.primary()),
                    lastEvent(pair.backup())));
      }
      long lives = lives();
      if (replaceDead()) {
        takeovers += lives > livesBefore ? 1 : 0;
        twoLive += lives > livesBefore + 1 ? 1 : 0;
        livesBefore = lives();
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
  }

  /** Returns whether there is a new backup, although it may still fail. */
  private boolean replaceDead() throws IOException, InterruptedException {
    try {
      return pair.replaceDead();
    } catch (ClusterException e) {
      screen().line("       the new backup is late: " + e.getMessage());
      return true;
    }
  }

  /** How often the present replicas have gone live without a partner. */
  private long lives() {
    return events(Milestone.Kind.LIVE).count();
  }

  private String lastSuspicion() {
    return events(Milestone.Kind.SUSPECTED)
        .max(Comparator.comparingLong(Event::atMicros))
        .map(Event::toString)
        .orElse("no suspicion");
  }

  private Stream<Event> events(Milestone.Kind kind) {
    return Stream.of(pair.primary(), pair.backup())
        .flatMap(replica -> replica.events().stream())
        .filter(event -> event.is(kind));
  }

  private static String lastEvent(VmftProcess replica) {
    return replica.name() + ", " + replica.status().map(ReplicaStatus::reason).orElse("no status");
  }

  private Result results() throws IOException, InterruptedException {
    // Thousands of requests follow, one after the other.
    for (String host : HOSTS) {
      cluster.changeLink("delay", host, "0");
    }
    Proof proof = new Proof();
    proof.check(
        twoLive == 0,
        "never were both replicas live",
        "%d takeovers, %d of them by both".formatted(takeovers, twoLive));
    proof.check(
        withoutCause == 0,
        "no replica went live without a cause",
        "%d of %d takeovers".formatted(withoutCause, takeovers));
    clients.check(proof);
    screen().heading("%d faults, %d takeovers".formatted(faults, takeovers));
    proof.checks().forEach(screen()::check);
    printVerdict(proof.passed(), "whatever happened to the network, clients lost nothing.");
    return new Results(
        proof.passed(), faults, takeovers, withoutCause, clients.answers().count(), proof.checks());
  }
}
