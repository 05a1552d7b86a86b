package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.UserFolders;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;

/** {@code vmft soak upgrade}: the steps of docs/reference/UPGRADE.md, under pgbench. */
@Command(
    name = "upgrade",
    description = {
      "Upgrade three hosts one by one, under PostgreSQL and pgbench. No connection may break, and"
          + " the machine must keep every committed transaction.",
      ""
    },
    footer = {"", "Run it as root; it starts a lab. Example: ${vmft} soak upgrade 5d9c6994"})
public final class SoakUpgradeCommand extends Preset {
  @Parameters(paramLabel = "COMMIT", description = "The old release, from this clone's history.")
  private String commit;

  @Option(names = "--durable", description = "Make the machine durable.")
  private boolean durable;

  private Path guest;
  private Database database;
  private double pauseMillis;

  @Override
  protected void checkOptions() {
    guest = Database.requireGuest().toAbsolutePath();
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB_WITH_BRIDGES;
  }

  @Override
  protected void buildGuests() throws IOException, InterruptedException {
    Programs.output(new ProcessBuilder(oldRelease().apply(List.of("--version"))));
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    hosts.use(oldRelease());
    List<String> up = Programs.concat(Database.machine(guest, Database.VOLUME), Lab.ON_BRIDGE);
    screen.line(hosts.startAll().up("a", durable ? Programs.concat(up, "--durable") : up));
    database = Database.on(hosts, () -> new HostAndPort(Lab.GUEST_ADDRESS, Database.PORT));
    return database;
  }

  @Override
  protected Faults faults() {
    return Faults.inTurn(this::upgrade, this::cutPower);
  }

  private void upgrade() throws IOException, InterruptedException {
    hosts.use(HostGroup.withJava());
    for (String host : HostGroup.NAMES) {
      screen.line(hosts.type(host, "host", "drain"));
      hosts.restartService(host);
      screen.progress("%s has this release; %s", host, hosts.awaitProtection().sentence());
    }
    pauseMillis = database.finishWork().pauseMillis();
  }

  /** Lets the audit read what the upgrade has left on disk. */
  private void cutPower() throws IOException, InterruptedException {
    hosts.cutPower();
    hosts.bootAll();
    database.awaitAnswer();
    screen.progress("after a power cut of all hosts, %s", hosts.awaitProtection().sentence());
  }

  @Override
  protected String claim(Proof proof) {
    figures.put("pauseMillis", pauseMillis);
    return text(
        "upgraded from %s with open connections; longest pause %.1f s.", commit, pauseMillis / 1e3);
  }

  /** Turns the arguments of vmft into a command line of the old release. */
  private UnaryOperator<List<String>> oldRelease() {
    String cache = "XDG_CACHE_HOME=" + UserFolders.cache(System.getenv()).getParent();
    List<String> command = List.of("env", cache, HOME + "/tools/release", commit);
    return arguments -> Programs.concat(command, arguments);
  }
}
