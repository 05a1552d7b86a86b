package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.VmftException;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;
import vmft.protocol.ProtocolSettings;

/** {@code vmft soak hosts}: PostgreSQL under pgbench, on hosts that keep failing. */
@Command(
    name = "hosts",
    description = {
      "Let each host in turn lose power, freeze and be cut off, under PostgreSQL and pgbench. Only"
          + " connections through the failed host may break, and no committed transaction may be"
          + " lost.",
      ""
    },
    footer = {"", "A power cut loses what was not synced. Run it as root; it starts a lab."})
public final class SoakHostsCommand extends Preset {
  @Option(
      names = "--times",
      paramLabel = "N",
      description =
          "How often each host meets each fault (default 10, with --disks 5); with --all, the number of power cuts (default 50).")
  private Integer times;

  @Option(
      names = "--bridge",
      description = "Give the machine an address of its own, instead of a port on every host.")
  private boolean bridge;

  @Option(names = "--all", description = "Cut the power of all hosts instead, at random moments.")
  private boolean all;

  @Option(
      names = "--disks",
      description = "Let the disk of each host in turn be full, fail and hang instead.")
  private boolean disks;

  @Option(
      names = "--bank",
      description =
          "With --all: run the small guest 'bank' instead of PostgreSQL, in half the time.")
  private boolean bank;

  @Option(names = "--max-silence", paramLabel = "MS", description = "Passed on to 'vmft host'.")
  private Integer maxSilence;

  private Path guest;

  /** The faults of the run: one of the two is null. */
  private HostOutages outages;

  private PowerCuts cuts;

  @Override
  protected void checkOptions() {
    if (times == null) {
      times = all ? 50 : disks ? 5 : 10;
    }
    Ranges.require("--times", times, 1, 100_000);
    if (maxSilence != null) {
      Ranges.require("--max-silence", maxSilence, ProtocolSettings.DEFAULT_SILENCE_MILLIS, 60_000);
    }
    if (bank && (bridge || !all)) {
      throw VmftException.badInput("--bank needs --all, and cannot be combined with --bridge");
    }
    if (disks && all) {
      throw VmftException.badInput("--disks and --all are different faults; choose one");
    }
    guest = bank ? Path.of("bank") : Database.requireGuest();
  }

  @Override
  protected HostGroup.Site site() {
    return bridge ? HostGroup.Site.LAB_WITH_BRIDGES : HostGroup.Site.LAB_WITH_DISKS;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    List<String> addresses = bridge ? List.of(Lab.GUEST_ADDRESS) : HostGroup.NAMES;
    Supplier<HostAndPort> any =
        () ->
            new HostAndPort(
                addresses.get(random.nextInt(addresses.size())), bank ? Bank.PORT : Database.PORT);
    hosts.startAll(
        maxSilence == null ? new String[0] : new String[] {"--max-silence=" + maxSilence});
    screen.line(hosts.up("a", machine()));
    if (all) {
      GuestService service = bank ? new Bank(any) : Database.on(hosts, any);
      cuts = new PowerCuts(service, new Moments(hosts, false, 1, random), screen);
      return service;
    }
    List<HostFault> faults = disks ? HostFault.SICK_DISKS : HostFault.OUTAGES;
    outages = new HostOutages(hosts, Database.on(hosts, any), addresses, faults, times, random);
    return outages;
  }

  @Override
  protected Faults faults() {
    return all ? cuts.atRandom(times) : outages.faults();
  }

  @Override
  protected String claim(Proof proof) throws IOException, InterruptedException {
    return all ? cuts.claim(proof, figures) : outages.claim(screen, figures);
  }

  private List<String> machine() {
    String volume = "--volume=/data:" + (bank ? "16M" : "256M");
    String publish =
        bank
            ? "--publish=%d:%<d/udp".formatted(Bank.PORT)
            : "--publish=%d:%<d".formatted(Database.PORT);
    return Programs.concat(
        List.of(guest.toString(), "--name=" + Database.NAME, volume),
        bridge ? Lab.ON_BRIDGE : List.of(publish));
  }
}
