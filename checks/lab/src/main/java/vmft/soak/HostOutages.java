package vmft.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import vmft.channel.HostAndPort;
import vmft.cluster.HostGroup;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Screen;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.host.records.HostDisk;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.protocol.ReplicaState;

/** One host after the other fails while pgbench works, and returns. */
final class HostOutages implements FaultLoop.Clients {
  /** Shared among the addresses. */
  private static final int CLIENTS = 3;

  /**
   * The length of a spare host's outage. It is longer than a takeover would take, so that a
   * needless one shows.
   */
  private static final long SPARE_OUTAGE_MILLIS = 2_000;

  /** Replicas connect to a host that is back with their next probe. Until then it votes slowly. */
  private static final long BETWEEN_FAULTS_SECONDS = 5;

  /** A host notices a disk that hangs after 13 s at most, and then tells the arbiter. */
  private static final Duration TO_NOTICE_A_DISK = Duration.ofSeconds(20);

  /**
   * One fault. Its times are those of the clients whose connections have to survive, until the next
   * fault.
   *
   * @param role what the host was for the machine
   */
  record Round(String host, String fault, String role, double pauseMillis, double waitMillis) {}

  /**
   * @param nanos since 1970
   */
  private record Strike(
      String host, HostFault fault, String role, long nanos, List<Pgbench> others) {}

  private final List<Map.Entry<String, HostFault>> plan = new ArrayList<>();
  private final Map<String, Pgbench> clients = new TreeMap<>();
  private final List<Strike> strikes = new ArrayList<>();
  private final HostGroup hosts;
  private final Database database;
  private final List<String> addresses;
  private final Random random;

  /** The first status that has hidden a sick disk; empty if there was none. */
  private String falseStatus = "";

  /**
   * @param addresses the hosts that publish the port, or the machine's own address
   * @param times that each host meets each fault
   */
  HostOutages(
      HostGroup hosts,
      Database database,
      List<String> addresses,
      List<HostFault> faults,
      int times,
      Random random) {
    this.hosts = hosts;
    this.database = database;
    this.addresses = addresses;
    this.random = random;
    for (String host : HostGroup.NAMES) {
      for (HostFault fault : faults) {
        plan.addAll(Collections.nCopies(times, Map.entry(host, fault)));
      }
    }
    // In a fixed order, each fault would hit the primary, or each the spare.
    Collections.shuffle(plan, random);
  }

  Faults faults() {
    return Faults.times(plan.size(), this::strike);
  }

  @Override
  public void work() throws IOException, InterruptedException {
    hosts.awaitProtection();
    for (String address : addresses) {
      if (!clients.containsKey(address)) {
        clients.put(
            address,
            database.load(new HostAndPort(address, Database.PORT), CLIENTS / addresses.size()));
      }
    }
    TimeUnit.MILLISECONDS.sleep(random.nextInt(500));
  }

  private String strike(int round) throws IOException, InterruptedException {
    String host = plan.get(round - 1).getKey();
    HostFault fault = plan.get(round - 1).getValue();
    Checkup before = hosts.awaitProtection();
    Pgbench through = clients.remove(host);
    String role = HostGroup.roleOf(host, before.machine());
    long now = System.currentTimeMillis() * 1_000_000;
    strikes.add(new Strike(host, fault, role, now, List.copyOf(clients.values())));
    fault.strike(hosts, host, before, random);
    try {
      if (HostFault.SICK_DISKS.contains(fault)) {
        watchStatus(host);
      }
      if (role.equals("spare")) {
        TimeUnit.MILLISECONDS.sleep(SPARE_OUTAGE_MILLIS);
      } else {
        hosts.awaitHolder(
            Database.NAME,
            "no new backup joined the machine",
            it -> it.term() > before.machine().term() && it.state() != ReplicaState.UNPROTECTED);
      }
      for (Pgbench others : clients.values()) {
        others.awaitCommits(); // while the host is still gone
      }
    } finally {
      fault.repair(hosts, host);
    }
    TimeUnit.SECONDS.sleep(BETWEEN_FAULTS_SECONDS);
    if (through != null) {
      through.stop();
    }
    return "%s (%s) %s".formatted(host, role, fault.text);
  }

  /** Follows the status until it knows of the sick disk, and both replicas are on other hosts. */
  private void watchStatus(String host) throws InterruptedException {
    long noticed = System.nanoTime() + TO_NOTICE_A_DISK.toNanos();
    hosts.awaitFleet(
        "the machine did not leave the sick disk of " + host,
        fleet -> {
          boolean late = System.nanoTime() > noticed;
          Checkup status = hosts.status(fleet, Database.NAME);
          MachineRecord machine = status.machine();
          boolean left = !machine.hasReplicaOn(host);
          boolean known =
              fleet.host(host).flatMap(HostRecord::disk).filter(HostDisk::isSick).isPresent();
          boolean isTrue =
              status.health().level() == Health.Level.PROTECTED
                  ? left
                  : status.health().gaps().stream()
                      .anyMatch(it -> it.kind() == Health.Kind.HOST_DISK);
          if ((late || known) && !isTrue && falseStatus.isEmpty()) {
            falseStatus = status.sentence();
          }
          return known && left && machine.backup().isPresent();
        });
  }

  @Override
  public void check(Proof proof) {
    String which = addresses.size() == 1 ? "no connection" : "no connection through another host";
    proof.checkNo(
        Pgbench.firstBroken(clients.values()), which + " broke", strikes.size() + " faults");
    if (HostFault.SICK_DISKS.contains(plan.get(0).getValue())) {
      proof.checkNo(falseStatus, "status named each sick disk", strikes.size() + " faults");
    }
  }

  @Override
  public void audit(Proof proof) throws IOException, InterruptedException {
    hosts.awaitProtection();
    database.audit(proof);
    check(proof);
  }

  /** Prints the pause of each fault, and returns the claim. */
  String claim(Screen screen, Map<String, Object> figures)
      throws IOException, InterruptedException {
    List<Round> rounds = rounds();
    figures.put("rounds", rounds);
    screen.heading("Pause, and slowest transaction");
    for (Round it : rounds) {
      screen.progress(
          "%-7s %-10s %5.2f s %5.2f s",
          it.role, it.fault, it.pauseMillis / 1e3, it.waitMillis / 1e3);
    }
    double longest = rounds.stream().mapToDouble(Round::pauseMillis).max().orElse(0);
    return Demo.text("%d faults; longest pause %.2f s.", rounds.size(), longest / 1e3);
  }

  /** Ends the clients first, because pgbench writes its log in large blocks. */
  private List<Round> rounds() throws IOException, InterruptedException {
    database.stop();
    List<Round> rounds = new ArrayList<>();
    for (Strike strike : strikes) {
      int next = rounds.size() + 1;
      long end = next < strikes.size() ? strikes.get(next).nanos : Long.MAX_VALUE;
      double pause = 0;
      double wait = 0;
      for (Pgbench other : strike.others) {
        AnswerTimes.Delays delays = other.answers().delays(strike.nanos, end);
        pause = Math.max(pause, delays.pauseMillis());
        wait = Math.max(wait, delays.waitMillis());
      }
      String fault = strike.fault.name().toLowerCase(Locale.ROOT);
      rounds.add(new Round(strike.host, fault, strike.role, pause, wait));
    }
    return rounds;
  }
}
