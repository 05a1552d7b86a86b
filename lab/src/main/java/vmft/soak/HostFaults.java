package vmft.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import vmft.demo.hosts.LabHosts;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Screen;
import vmft.fleet.MachineRecord;
import vmft.protocol.ReplicaState;

/** One host after the other fails while pgbench works, and returns. */
final class HostFaults {
  /** Shared among the addresses. */
  private static final int CLIENTS = 3;

  /** Longer than a takeover would take, so that a needless one shows. */
  private static final long SPARE_OUTAGE_MILLIS = 2_000;

  /** Replicas connect to a host that is back with their next probe. Until then it votes slowly. */
  private static final Duration BETWEEN_FAULTS = Duration.ofSeconds(5);

  /** What befalls a host. */
  private enum Fault {
    POWER("loses power"),
    FREEZE("is frozen"),
    CUT("is cut off");

    private final String text;

    Fault(String text) {
      this.text = text;
    }
  }

  /**
   * One fault. Its times are those of the clients whose connections have to survive, until the next
   * fault.
   *
   * @param role what the host was for the machine
   */
  record Round(String host, String fault, String role, double pauseMillis, double waitMillis) {}

  /**
   * How the faults went.
   *
   * @param broken why a connection broke that had to survive; empty if none did
   */
  record Totals(List<Round> rounds, String broken) {}

  /**
   * A fault whose transactions may not be in pgbench's logs yet.
   *
   * @param micros since 1970
   */
  private record Strike(String host, Fault fault, String role, long micros, List<Pgbench> others) {}

  private final Map<String, Pgbench> clients = new TreeMap<>();
  private final List<Strike> strikes = new ArrayList<>();
  private final List<Round> rounds = new ArrayList<>();
  private final LabHosts hosts;
  private final Database database;
  private final List<String> service;
  private final List<String> addresses;
  private final Random random;

  /**
   * @param service the command of every host
   * @param addresses the hosts that publish the port, or the machine's own address
   */
  HostFaults(
      LabHosts hosts, Database database, List<String> service, List<String> addresses, long seed) {
    this.hosts = hosts;
    this.database = database;
    this.service = service;
    this.addresses = addresses;
    this.random = new Random(seed);
  }

  /** Each host meets each fault so many times. Stops at a connection that must not break. */
  Totals run(int times, Screen screen) throws IOException, InterruptedException {
    List<Map.Entry<String, Fault>> plan = new ArrayList<>();
    for (String host : LabHosts.NAMES) {
      for (Fault fault : Fault.values()) {
        plan.addAll(Collections.nCopies(times, Map.entry(host, fault)));
      }
    }
    // In a fixed order, each fault would hit the primary, or each the spare.
    Collections.shuffle(plan, random);
    Optional<String> broken = Optional.empty();
    for (int next = 0; next < plan.size() && broken.isEmpty(); next++) {
      strike(plan.get(next).getKey(), plan.get(next).getValue());
      report(screen, false);
      broken = broken();
    }
    var unused = hosts.awaitProtection();
    for (Pgbench last : clients.values()) {
      last.stop();
    }
    report(screen, true);
    return new Totals(rounds, broken().orElse(""));
  }

  private Optional<String> broken() {
    return clients.values().stream().flatMap(it -> it.broken().stream()).findFirst();
  }

  private void strike(String host, Fault fault) throws IOException, InterruptedException {
    var unused = hosts.awaitProtection();
    for (String address : addresses) {
      if (!clients.containsKey(address)) {
        clients.put(address, database.load(address, CLIENTS / addresses.size()));
        clients.get(address).awaitCommits();
      }
    }
    TimeUnit.MILLISECONDS.sleep(random.nextInt(500));
    MachineRecord before = hosts.awaitProtection().machine();
    Optional<Pgbench> through = Optional.ofNullable(clients.remove(host));
    String role = roleOf(host, before);
    strikes.add(
        new Strike(
            host, fault, role, System.currentTimeMillis() * 1_000, List.copyOf(clients.values())));
    switch (fault) {
      case POWER -> hosts.cutPower(host);
      case FREEZE -> hosts.lab("freeze", host);
      case CUT -> hosts.lab("cut", host);
    }
    if (role.equals("spare")) {
      TimeUnit.MILLISECONDS.sleep(SPARE_OUTAGE_MILLIS);
    } else {
      awaitJoin(before);
    }
    for (Pgbench others : clients.values()) {
      others.awaitCommits(); // while the host is still gone
    }
    switch (fault) {
      case POWER -> hosts.boot(host, service);
      case FREEZE -> hosts.lab("thaw", host);
      case CUT -> hosts.lab("mend", host);
    }
    long back = System.nanoTime();
    if (through.isPresent()) {
      through.get().stop();
    }
    TimeUnit.NANOSECONDS.sleep(back + BETWEEN_FAULTS.toNanos() - System.nanoTime());
  }

  /** Prints the faults whose transactions pgbench has written. It does so in large blocks. */
  private void report(Screen screen, boolean all) throws IOException {
    while (rounds.size() < strikes.size()) {
      Strike strike = strikes.get(rounds.size());
      long end =
          rounds.size() + 1 < strikes.size()
              ? strikes.get(rounds.size() + 1).micros
              : Long.MAX_VALUE;
      double pause = 0;
      double wait = 0;
      for (Pgbench other : strike.others) {
        if (!all && !other.hasLogged(end)) {
          return;
        }
        ClientThreads.Delays delays = other.delays(strike.micros, end);
        pause = Math.max(pause, delays.pauseMillis());
        wait = Math.max(wait, delays.waitMillis());
      }
      rounds.add(
          new Round(
              strike.host, strike.fault.name().toLowerCase(Locale.ROOT), strike.role, pause, wait));
      screen.line(
          String.format(
              Locale.ROOT,
              "%4d  %s (%s) %s: pause %.2f s, slowest transaction %.2f s",
              rounds.size(),
              strike.host,
              strike.role,
              strike.fault.text,
              pause / 1e3,
              wait / 1e3));
    }
  }

  private static String roleOf(String host, MachineRecord machine) {
    if (machine.holder().host().equals(host)) {
      return "primary";
    }
    return machine.backup().orElseThrow().host().equals(host) ? "backup" : "spare";
  }

  /** The spare has begun to take the place of the failed host. */
  private void awaitJoin(MachineRecord before) throws InterruptedException {
    var unused =
        hosts.await(
            "no new backup joined the machine",
            () ->
                hosts
                    .holder(before.name())
                    .filter(
                        it -> it.term() > before.term() && it.state() != ReplicaState.UNPROTECTED));
  }
}
