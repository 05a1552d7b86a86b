package vmft.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.ClusterException;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;
import vmft.host.commands.Checkup;

/** {@code vmft soak applications}: the connections of real programs outlive every host. */
@Command(
    name = "applications",
    description = {
      "Let each host in turn lose power and return, under a RabbitMQ consumer, 3,000 idle MQTT"
          + " clients, a download and an open PostgreSQL transaction. The machines have addresses,"
          + " so no connection may break.",
      "Run it as root. It starts a lab, unless it runs in one.",
      ""
    })
public final class SoakApplicationsCommand extends Preset {
  private static final String BROKERS_ADDRESS = "10.77.0.51";
  private static final List<String> PACKAGES =
      List.of("--package=mosquitto", "--package=rabbitmq-server");

  @Option(
      names = "--times",
      paramLabel = "N",
      defaultValue = "1",
      description = "How often each host loses power (default ${DEFAULT-VALUE}).")
  private int times;

  private BrokerClients clients;
  private ConsoleProcess psql;

  /** The id of the transaction that stays open. */
  private String transaction;

  @Override
  protected void checkOptions() {
    Ranges.require("--times", times, 1, 100);
  }

  @Override
  protected void buildGuests() throws IOException, InterruptedException {
    installPackages(PACKAGES);
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB_WITH_DISKS;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    clients = keep(new BrokerClients(BROKERS_ADDRESS, folder));
    psql = keep(startMachines().session());
    clients.open();
    transaction = ask("begin; create table cuts (host text); select txid_current();");
    screen.progress("all clients are connected");
    return this::audit;
  }

  @Override
  protected Faults faults() {
    return Faults.times(cuts(), this::cutPower);
  }

  private int cuts() {
    return times * HostGroup.NAMES.size();
  }

  private String cutPower(int round) throws IOException, InterruptedException {
    String host = HostGroup.NAMES.get((round - 1) % HostGroup.NAMES.size());
    List<String> roles =
        hosts.awaitProtectionOfAll().stream()
            .map(Checkup::machine)
            .map(it -> HostGroup.roleOf(host, it) + " of " + it.name())
            .toList();
    long start = System.nanoTime();
    hosts.cutPower(host);
    ask("insert into cuts values ('%s') returning host;".formatted(host));
    clients.awaitMessage();
    double seconds = secondsSince(start);
    hosts.boot(host);
    hosts.process(host, "host").awaitReady(HostGroup.PATIENCE);
    return text(
        "%s (%s) is off; both machines answered within %.1f s",
        host, String.join(", ", roles), seconds);
  }

  private void audit(Proof proof) throws IOException, InterruptedException {
    hosts.awaitProtection();
    String rows = ask("commit; select count(*) from cuts where xmin = %s;".formatted(transaction));
    proof.check(
        rows.equals(Integer.toString(cuts())),
        "one transaction committed a row for each power cut",
        rows + " rows");
    clients.audit(proof);
  }

  @Override
  protected String claim(Proof proof) {
    return "no connection broke in " + cuts() + " power cuts";
  }

  private Database startMachines() throws IOException, InterruptedException {
    Path script = hosts.folder().resolve("brokers.sh");
    Files.writeString(script, Programs.source(getClass(), "brokers.sh"));
    hosts.use(withOwnCache());
    hosts.startAll();
    List<String> brokers =
        Programs.concat(
            PACKAGES, "brokers", "--address=" + BROKERS_ADDRESS, "--copy=" + script + ":/");
    screen.line(hosts.up("a", Programs.concat(brokers, "--", "sh", "/brokers.sh")));
    String address = "--address=" + Lab.GUEST_ADDRESS;
    screen.line(hosts.up("b", Database.machine(Database.requireGuest(), Database.VOLUME, address)));
    return Database.on(hosts, () -> new HostAndPort(Lab.GUEST_ADDRESS, Database.PORT));
  }

  private String ask(String statements) throws IOException, InterruptedException {
    return psql.ask(statements, Pattern.compile("(.+)"), HostGroup.PATIENCE)
        .orElseThrow(
            () -> new ClusterException("psql: " + psql.lastErrorLine().orElse("no answer")));
  }
}
