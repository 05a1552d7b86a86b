package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.core.VmftException;
import vmft.demo.hosts.LabHosts;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.picture.PictureData.Check;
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
    footer = {
      "",
      "A power cut loses what was not synced. Run it as root, in a lab:",
      "  tools/lab up --fast ./vmft soak hosts",
      "",
      "Exit codes: 0 proved; 1 not proved; 2 wrong usage; 3 no such guest."
    },
    mixinStandardHelpOptions = true)
public final class SoakHostsCommand extends Demo {
  @Option(
      names = "--times",
      paramLabel = "N",
      description =
          "How often each host meets each fault (default 10); with --all, the number of power cuts (default 50).")
  private Integer times;

  @Option(
      names = "--bridge",
      description = "Give the machine an address of its own, instead of a port on every host.")
  private boolean bridge;

  @Option(names = "--all", description = "Cut the power of all hosts instead, at random moments.")
  private boolean all;

  @Option(
      names = "--bank",
      description =
          "With --all: run the small guest 'bank' instead of PostgreSQL, in half the time.")
  private boolean bank;

  @Option(names = "--max-silence", paramLabel = "MS", description = "Passed on to 'vmft host'.")
  private Integer maxSilence;

  private Path guest;

  /** The outcome, also printed by {@code --json}. One of faults and power cuts is null. */
  private record Results(
      boolean verdict, HostFaults.Totals faults, PowerCuts.Totals powerCuts, List<Check> checks)
      implements Result {}

  @Override
  protected void checkOptions() {
    if (times == null) {
      times = all ? 50 : 10;
    }
    Ranges.require("--times", times, 1, 100_000);
    if (maxSilence != null) {
      Ranges.require("--max-silence", maxSilence, ProtocolSettings.DEFAULT_SILENCE_MILLIS, 60_000);
    }
    if (bank && (bridge || !all)) {
      throw VmftException.badInput("--bank needs --all, and cannot be combined with --bridge");
    }
    LabHosts.requireLab("soak hosts");
    guest = bank ? Path.of("bank") : Database.requireGuest();
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    screen().line("Seed %d; files go to %s".formatted(seed(), folder()));
    List<String> service =
        maxSilence == null ? List.of("host") : List.of("host", "--max-silence=" + maxSilence);
    List<String> addresses = bridge ? List.of(LabHosts.GUEST_ADDRESS) : LabHosts.NAMES;
    try (LabHosts hosts = new LabHosts(folder(), bridge)) {
      hosts.startAll(service);
      screen().line(hosts.type("a", up()));
      Proof proof = new Proof();
      HostFaults.Totals faults = null;
      PowerCuts.Totals cuts = null;
      if (all) {
        Books books = bank ? new Bank() : database(hosts, addresses.get(0));
        cuts =
            new PowerCuts(hosts, books, service, addresses, seed())
                .run(times, Moments.BLIND, screen());
        cuts.lastAudit().forEach(proof::add);
      } else {
        Database database = database(hosts, addresses.get(0));
        faults = new HostFaults(hosts, database, service, addresses, seed()).run(times, screen());
        proof.add(checkConnections(faults));
        database.audit(addresses.get(0)).forEach(proof::add);
      }
      var unused = hosts.awaitProtection();
      screen().heading("Proof");
      proof.checks().forEach(screen()::check);
      printVerdict(proof.passed(), all ? summary(cuts) : summary(faults.rounds()));
      return new Results(proof.passed(), faults, cuts, proof.checks());
    }
  }

  private Database database(LabHosts hosts, String address)
      throws IOException, InterruptedException {
    return new Database(
        hosts,
        folder(),
        () -> Optional.of(hosts.type("b", List.of("logs", Database.NAME))),
        address);
  }

  private List<String> up() {
    List<String> up = new ArrayList<>(List.of("up", guest.toString(), "--name", Database.NAME));
    up.addAll(List.of("--volume", bank ? "/data:16M" : "/data:256M", "--detach"));
    up.addAll(
        bridge
            ? List.of("--bridge", LabHosts.BRIDGE, "--address", LabHosts.GUEST_ADDRESS + "/24")
            : List.of("--publish", bank ? Bank.PUBLISH : Database.PUBLISH));
    return up;
  }

  private Check checkConnections(HostFaults.Totals faults) {
    String broken = faults.broken();
    return new Check(
        broken.isEmpty(),
        bridge ? "no connection broke" : "no connection through another host broke",
        broken.isEmpty() ? faults.rounds().size() + " faults" : broken);
  }

  private static String summary(List<HostFaults.Round> faults) {
    return String.format(
        Locale.ROOT,
        "%d faults; longest pause %.2f s, slowest transaction %.2f s.",
        faults.size(),
        faults.stream().mapToDouble(HostFaults.Round::pauseMillis).max().orElseThrow() / 1e3,
        faults.stream().mapToDouble(HostFaults.Round::waitMillis).max().orElseThrow() / 1e3);
  }

  private static String summary(PowerCuts.Totals cuts) {
    return String.format(
        Locale.ROOT,
        "%d power cuts; the machine answered again by itself after %.0f to %.0f s.",
        cuts.cuts(),
        Collections.min(cuts.secondsToAnswer()),
        Collections.max(cuts.secondsToAnswer()));
  }
}
