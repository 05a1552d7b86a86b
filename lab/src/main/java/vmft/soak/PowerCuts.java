package vmft.soak;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import vmft.demo.harness.Await;
import vmft.demo.hosts.LabHosts;
import vmft.demo.scenario.Screen;
import vmft.picture.PictureData.Check;
import vmft.soak.Moments.Moment;

/**
 * All hosts lose power, in any order and at any moment: under load, while a backup joins, and while
 * the machine recovers from the last time.
 */
final class PowerCuts {
  /** Between two hosts. Long enough for a takeover. */
  private static final int MAX_GAP_MILLIS = 1_500;

  /** The usual time between two checkpoints of a busy guest. */
  private static final int WORK_MILLIS = 3_000;

  /** Of all cores. A host that waits for the others needs less. */
  private static final double QUIET_LOAD = 0.25;

  /**
   * How the cuts went.
   *
   * @param secondsToAnswer from the return of the last host, for each recovery that has ended
   * @param moments how often the power has failed at each
   */
  record Totals(
      int cuts,
      List<Double> secondsToAnswer,
      List<Check> lastAudit,
      Map<String, Integer> moments) {}

  private final LabHosts hosts;
  private final Books books;
  private final List<String> service;
  private final List<String> addresses;
  private final Random random;
  private final Map<String, Integer> counts = new TreeMap<>();

  /** The other arguments are those of {@link HostFaults}. */
  PowerCuts(LabHosts hosts, Books books, List<String> service, List<String> addresses, long seed) {
    this.hosts = hosts;
    this.books = books;
    this.service = service;
    this.addresses = addresses;
    this.random = new Random(seed);
  }

  /** Stops when the service has lost something. */
  Totals run(int times, Moments moments, Screen screen) throws IOException, InterruptedException {
    List<Double> recoveries = new ArrayList<>();
    List<Check> checks = List.of();
    int cuts = 0;
    while (cuts < times && checks.stream().allMatch(Check::passed)) {
      String address = addresses.get(random.nextInt(addresses.size()));
      books.awaitAnswer(address);
      books.work(address);
      screen.line("%4d  %s".formatted(++cuts, cut(moments.duringWork(random))));
      while (cuts < times && random.nextDouble() < moments.interrupted()) {
        screen.line("%4d  %s".formatted(++cuts, cut(moments.duringRecovery(random))));
      }
      recoveries.add(secondsToAnswer(address));
      checks = audit(address, recoveries, cuts == times, screen);
    }
    return new Totals(cuts, recoveries, checks, counts);
  }

  /**
   * The hosts return one after another, so that the one that recovers the machine has the cores to
   * itself, as on a computer of its own. The time runs from its return, which makes a majority.
   */
  Totals runInTurn(int times, String machine, int stretch, Screen screen)
      throws IOException, InterruptedException {
    String address = addresses.get(0);
    List<Double> recoveries = new ArrayList<>();
    List<Check> checks = List.of();
    while (recoveries.size() < times && checks.stream().allMatch(Check::passed)) {
      books.work(address);
      String primary = hosts.awaitProtection().machine().holder().host();
      TimeUnit.MILLISECONDS.sleep(stretch * (long) WORK_MILLIS + random.nextInt(WORK_MILLIS));
      String backup = hosts.fleet().machine(machine).backup().orElseThrow().host();
      List<String> spare = new ArrayList<>(LabHosts.NAMES);
      spare.removeAll(List.of(primary, backup));
      hosts.freezeAll();
      for (String host : shuffled()) {
        hosts.cutPower(host);
      }
      books.onPowerCut();
      counts.merge("while protected", 1, Integer::sum);
      hosts.boot(spare.get(0), service);
      awaitFreeCores();
      hosts.boot(primary, service);
      recoveries.add(secondsToAnswer(address));
      hosts.boot(backup, service);
      screen.line("%4d  %s returns after %s".formatted(recoveries.size(), primary, spare.get(0)));
      var unused = hosts.awaitProtection(); // the audit types commands, and a join needs all cores
      checks = audit(address, recoveries, recoveries.size() == times, screen);
    }
    return new Totals(recoveries.size(), recoveries, checks, counts);
  }

  private void awaitFreeCores() throws InterruptedException {
    OperatingSystemMXBean computer =
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    Await.until(
        () -> {
          var unused = computer.getCpuLoad(); // the next call tells the load since this one
          TimeUnit.SECONDS.sleep(2);
          return computer.getCpuLoad() < QUIET_LOAD;
        },
        LabHosts.PATIENCE,
        () -> "this computer stays busy");
  }

  private double secondsToAnswer(String address) throws IOException, InterruptedException {
    long back = System.nanoTime();
    books.awaitAnswer(address);
    return (System.nanoTime() - back) / 1e9;
  }

  private List<Check> audit(String address, List<Double> recoveries, boolean last, Screen screen)
      throws IOException, InterruptedException {
    List<Check> checks = last ? books.audit(address) : books.interimAudit(address);
    screen.line(
        String.format(
            Locale.ROOT,
            "      answers after %.1f s; %s",
            recoveries.get(recoveries.size() - 1),
            checks.get(0).evidence()));
    return checks;
  }

  /** Takes the power of all hosts, gives it back, and says in which order. */
  private String cut(Moment moment) throws IOException, InterruptedException {
    counts.merge(moment.name(), 1, Integer::sum);
    List<String> off = shuffled();
    if (moment.first().isPresent()) {
      off.remove(moment.first().get());
      hosts.cutPower(moment.first().get());
      TimeUnit.MILLISECONDS.sleep(moment.lead().toMillis());
    }
    boolean atOnce = moment.first().isEmpty() && random.nextBoolean();
    if (atOnce) {
      hosts.freezeAll();
    }
    for (String host : off) {
      TimeUnit.MILLISECONDS.sleep(atOnce ? 0 : random.nextInt(MAX_GAP_MILLIS));
      hosts.cutPower(host);
    }
    books.onPowerCut();
    List<String> on = shuffled();
    for (String host : on) {
      TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_GAP_MILLIS / 3));
      hosts.boot(host, service);
    }
    moment.first().ifPresent(first -> off.add(0, first));
    return "%s: %s lose power %s; %s return"
        .formatted(
            moment.name(),
            String.join(", ", off),
            atOnce ? "at once" : "one by one",
            String.join(", ", on));
  }

  private List<String> shuffled() {
    List<String> order = new ArrayList<>(LabHosts.NAMES);
    Collections.shuffle(order, random);
    return order;
  }
}
