package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.HostGroup;
import vmft.core.FreePorts;
import vmft.demo.hosts.FiveHosts;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;

/** {@code vmft soak backups}: one connection to PostgreSQL, through drains and double failures. */
@Command(
    name = "backups",
    description = {
      "Five hosts on this computer run PostgreSQL under pgbench. First a host dies during each of N drains. Then the machine gets two backups, and loses two hosts N times. The one connection must stay, and no committed transaction may be lost.",
      ""
    })
public final class SoakBackupsCommand extends Preset {
  @Option(
      names = "--times",
      paramLabel = "N",
      description = "Number of drains, and of double failures (default 30).")
  private int times = 30;

  @Option(names = "--volume", description = "Keep the database on a volume, instead of in memory.")
  private boolean volume;

  @Option(names = "--durable", description = "Make the machine durable.")
  private boolean durable;

  private Path guest;
  private Pgbench client;

  @Override
  protected void checkOptions() {
    Ranges.require("--times", times, 1, 100_000);
    guest = Database.requireGuest();
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LOOPBACK;
  }

  @Override
  protected List<String> hostNames() {
    return FiveHosts.NAMES;
  }

  @Override
  @SuppressWarnings("UnnecessaryMethodReference") // the database would start clients of its own
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    HostAndPort server = new HostAndPort("127.0.0.1", FreePorts.next());
    HostAndPort network = hosts.startSwitch("--publish=%s:%d".formatted(server, Database.PORT));
    screen.line(hosts.startAll().up("a", machine(network)));
    Database database = Database.on(hosts, () -> server);
    client = database.load(server, 1);
    return database::audit;
  }

  @Override
  protected Faults faults() {
    return new Faults(round -> round <= 2 * times && client.broken().isEmpty(), this::strike);
  }

  private String strike(int round) throws IOException, InterruptedException {
    if (round == times + 1) {
      screen.line(hosts.up("a", List.of(Database.NAME, "--backups=2")));
    }
    FiveHosts five = new FiveHosts(hosts, random);
    String fault = round <= times ? five.drainAndLoseOne() : five.loseTwo();
    client.awaitCommits();
    return fault;
  }

  @Override
  protected String claim(Proof proof) throws IOException {
    proof.checkNo(client.broken(), "the connection stayed", 2 * times + " rounds");
    double pause = client.answers().delays(0, Long.MAX_VALUE).pauseMillis();
    figures.put("pauseMillis", pause);
    return text("%d drains and %<d double failures; longest pause %.1f s.", times, pause / 1e3);
  }

  private List<String> machine(HostAndPort network) {
    List<String> options = new ArrayList<>(Database.machine(guest, "--switch=" + network));
    if (volume) {
      options.add(Database.VOLUME);
    }
    if (durable) {
      options.add("--durable");
    }
    return options;
  }
}
