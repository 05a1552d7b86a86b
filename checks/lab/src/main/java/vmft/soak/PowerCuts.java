package vmft.soak;

import static vmft.demo.scenario.Demo.text;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import vmft.cluster.Await;
import vmft.cluster.FilesOfHost;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Screen;
import vmft.host.commands.Checkup;
import vmft.host.records.MachineRecord;
import vmft.soak.Moments.Moment;

/**
 * All hosts lose power, in any order and at any moment: under load, while a backup joins, and while
 * the machine recovers from the last time.
 */
final class PowerCuts {
  /** The longest time between the power cuts of two hosts. It is long enough for a takeover. */
  private static final int MAX_GAP_MILLIS = 1_500;

  /** Cuts interrupt the recoveries for only so long, because waiting clients would give up. */
  private static final int MAX_SERIES_SECONDS = 120;

  /**
   * The share of all cores below which the hosts count as quiet. A host that waits for the others
   * needs less.
   */
  private static final double QUIET_LOAD = 0.25;

  private final HostGroup hosts;
  private final GuestService service;
  private final Moments moments;
  private final Random random;
  private final Screen screen;
  private final TornLogs logs;
  private final TornVolumes volumes;

  /** Seconds from the return of the last host until an answer, for each recovery. */
  private final List<Double> recoveries = new ArrayList<>();

  /** How often the power has failed at each moment. */
  private final Map<String, Integer> counts = new TreeMap<>();

  private int cuts;

  PowerCuts(GuestService service, Moments moments, Screen screen) {
    this.screen = screen;
    this.hosts = moments.hosts();
    this.service = service;
    this.moments = moments;
    this.random = moments.random();
    this.logs = new TornLogs(random.nextLong());
    this.volumes = new TornVolumes(random.nextLong());
  }

  Faults atRandom(int times) {
    return new Faults(_ -> cuts < times, _ -> cutAtRandom(times));
  }

  /** See {@link #cutInTurn}. */
  Faults inTurn(int times) {
    return Faults.times(times, _ -> cutInTurn());
  }

  /** Completes the proof, prints when the power has failed, and returns the claim. */
  String claim(Proof proof, Map<String, Object> figures) throws IOException, InterruptedException {
    if (proof.passed()) {
      checkFindings(proof);
    }
    figures.putAll(
        Map.of(
            "cuts",
            cuts,
            "secondsToAnswer",
            recoveries,
            "moments",
            counts,
            "tornLogs",
            logs.torn()));
    screen.heading("The power has failed");
    counts.forEach((name, number) -> screen.line("%5d  %s".formatted(number, name)));
    screen.line("Torn log files: " + logs.torn());
    List<Double> seconds = recoveries.stream().sorted().toList();
    return text(
        "%d power cuts; the machine answered again after %.1f to %.1f s, median %.1f s.",
        cuts, seconds.getFirst(), seconds.getLast(), seconds.get(seconds.size() / 2));
  }

  /** A scrub looks at what the guest has not read. */
  private void checkFindings(Proof proof) throws IOException, InterruptedException {
    for (Checkup machine : hosts.awaitProtectionOfAll()) {
      hosts.type("a", "disk", "verify", machine.machine().name());
    }
    List<String> findings = new ArrayList<>();
    for (String host : HostGroup.NAMES) {
      new FilesOfHost(hosts, host).findings().forEach(it -> findings.add(it.sentence(host)));
    }
    proof.checkNo(findings, "no host took a power cut for damage", volumes.figures());
  }

  TornLogs logs() {
    return logs;
  }

  private String cutAtRandom(int times) throws IOException, InterruptedException {
    screen.line(cut(moments.duringWork()));
    long began = System.nanoTime();
    while (cuts < times && Demo.secondsSince(began) < MAX_SERIES_SECONDS && moments.interrupts()) {
      screen.line(cut(moments.duringRecovery()));
    }
    return awaitAnswer();
  }

  /**
   * The hosts return one after another, so that the one that recovers the machine has the cores to
   * itself, as on a computer of its own. The time runs from its return, which makes a majority.
   */
  private String cutInTurn() throws IOException, InterruptedException {
    MachineRecord machine = hosts.awaitProtection().machine();
    TimeUnit.MILLISECONDS.sleep(
        moments.stretch() * (long) Moments.WORK_MILLIS + random.nextInt(Moments.WORK_MILLIS));
    Map<String, String> byRole =
        HostGroup.NAMES.stream()
            .collect(Collectors.toMap(host -> HostGroup.roleOf(host, machine), host -> host));
    powerOff(new Moment("while protected"), true);
    boot(byRole.get("spare"));
    awaitFreeCores();
    boot(byRole.get("primary"));
    String answer = awaitAnswer();
    boot(byRole.get("backup"));
    hosts.awaitProtection(); // the audit types commands, and a join needs all cores
    return answer;
  }

  private static void awaitFreeCores() throws InterruptedException {
    OperatingSystemMXBean computer =
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    Await.until(
        () -> {
          var _ = computer.getCpuLoad(); // the next call tells the load since this one
          TimeUnit.SECONDS.sleep(2);
          return computer.getCpuLoad() < QUIET_LOAD;
        },
        HostGroup.PATIENCE,
        () -> "this computer stays busy");
  }

  private String awaitAnswer() throws IOException, InterruptedException {
    long back = System.nanoTime();
    service.awaitAnswer();
    recoveries.add(Demo.secondsSince(back));
    return text("answers after %.1f s", recoveries.getLast());
  }

  /** Takes the power of all hosts, gives it back, and says in which order. */
  private String cut(Moment moment) throws IOException, InterruptedException {
    boolean atOnce = moment.first().isEmpty() && random.nextBoolean();
    List<String> off = powerOff(moment, atOnce);
    List<String> on = shuffled();
    for (String host : on) {
      TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_GAP_MILLIS / 3));
      boot(host);
    }
    return "       %s: %s lose power %s; %s return"
        .formatted(
            moment.name(),
            String.join(", ", off),
            atOnce ? "at once" : "one by one",
            String.join(", ", on));
  }

  /** Returns the hosts in the order of their cuts. */
  private List<String> powerOff(Moment moment, boolean atOnce)
      throws IOException, InterruptedException {
    cuts++;
    counts.merge(moment.name(), 1, Integer::sum);
    List<String> order = shuffled();
    moment.first().ifPresent(first -> Collections.swap(order, 0, order.indexOf(first)));
    Lab.freeze(atOnce ? order : List.of());
    for (String host : order) {
      boolean leads = moment.first().equals(Optional.of(host));
      TimeUnit.MILLISECONDS.sleep(atOnce || leads ? 0 : random.nextInt(MAX_GAP_MILLIS));
      Lab.run("freeze", host);
      logs.beforeCut(hosts.home(host));
      volumes.beforeCut(hosts.home(host));
      hosts.cutPower(host);
      TimeUnit.MILLISECONDS.sleep(leads ? moment.leadMillis() : 0);
    }
    service.onPowerCut();
    return order;
  }

  private void boot(String host) throws IOException, InterruptedException {
    hosts.powerOn(host);
    logs.afterBoot(hosts.home(host));
    volumes.afterBoot(hosts.home(host));
    hosts.startService(host);
  }

  private List<String> shuffled() {
    List<String> order = new ArrayList<>(HostGroup.NAMES);
    Collections.shuffle(order, random);
    return order;
  }
}
