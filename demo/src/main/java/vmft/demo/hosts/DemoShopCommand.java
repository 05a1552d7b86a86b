package vmft.demo.hosts;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import vmft.cluster.HostGroup;
import vmft.demo.scenario.Proof;
import vmft.host.records.MachineRecord;
import vmft.picture.PictureData.Check;

/** {@code vmft demo shop}: the services of a Compose file survive power cuts. */
@Command(
    name = "shop",
    description = {
      "See a Compose file with a web application and PostgreSQL survive power cuts. Three hosts"
          + " lose power in turn, then all at once, while clients place orders. No confirmed order"
          + " may be lost.",
      ""
    },
    footer = {
      "",
      "A power cut loses what was not synced. Run the demo as root, in a lab. The lab",
      "has no internet, so build the images first:",
      "  examples/shop/build-images",
      "  tools/lab up --fast ${vmft} demo shop"
    })
public final class DemoShopCommand extends ShopDemo {
  /** About five seconds, in which the replicas connect to a host that has returned. */
  private static final int ORDERS_BETWEEN_CUTS = 50;

  /** More than the answers that can be in flight when a host fails. */
  private static final int ORDERS_DURING_OUTAGE = 10;

  /**
   * The power cut of one host.
   *
   * @param role what the host was for the machine
   * @param pauseMillis the longest wait of a client of another host, until protection was restored
   * @param secondsToProtection from the cut until the host was back and the machine was protected
   */
  private record Cut(String host, String role, double pauseMillis, double secondsToProtection) {}

  /** The power cut of all hosts. Times count from the return of the power. */
  private record Blackout(double secondsToAnswer, double secondsToProtection) {}

  /** The outcome, also printed by {@code --json}. */
  private record Results(
      boolean verdict,
      double secondsToStart,
      List<Cut> cuts,
      Blackout blackout,
      int confirmedOrders,
      List<Check> checks)
      implements Result {}

  @Override
  protected Result run() throws IOException, InterruptedException {
    provideImages();
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LAB_WITH_DISKS);
        Customers customers = new Customers(true)) {
      hosts.startAll();
      double secondsToStart = start(hosts);
      for (String host : HostGroup.NAMES) {
        customers.connect(host);
      }
      screen.announceProtection(
          text("after %.0f s; clients order through a, b and c", secondsToStart));
      customers.awaitOrders(ORDERS_BETWEEN_CUTS);

      screen.heading("Each host loses power");
      List<Cut> cuts = cutEach(hosts, customers);
      screen.heading("All hosts lose power at once");
      Blackout blackout = cutAll(hosts, customers);

      Proof proof = new Proof();
      customers.audit("a", proof);
      int orders = customers.confirmedOrders();
      boolean proved = screen.conclude(proof, summary(orders, cuts, blackout));
      return new Results(proved, secondsToStart, cuts, blackout, orders, proof.checks());
    }
  }

  /** Cuts the primary whenever it has not had its turn, because a takeover is the hardest case. */
  private List<Cut> cutEach(HostGroup hosts, Customers customers)
      throws IOException, InterruptedException {
    List<Cut> cuts = new ArrayList<>();
    List<String> remaining = new ArrayList<>(HostGroup.NAMES);
    while (!remaining.isEmpty()) {
      MachineRecord machine = hosts.awaitProtection().machine();
      String primary = machine.holder().host();
      String host = remaining.contains(primary) ? primary : remaining.get(0);
      remaining.remove(host);
      cuts.add(cutOne(hosts, customers, host, HostGroup.roleOf(host, machine)));
      customers.connect(host);
      customers.awaitOrders(ORDERS_BETWEEN_CUTS);
    }
    return cuts;
  }

  private Cut cutOne(HostGroup hosts, Customers customers, String host, String role)
      throws IOException, InterruptedException {

    long start = System.nanoTime();
    hosts.cutPower(host);
    customers.disconnect(host);
    customers.awaitOrders(ORDERS_DURING_OUTAGE);
    hosts.boot(host);
    hosts.awaitProtection();
    double seconds = secondsSince(start);
    customers.awaitOrders(1); // an order that still waits belongs to this pause
    Cut cut = new Cut(host, role, customers.pauseMillis(start), seconds);
    screen.progress(
        "%s (%s): clients wait at most %.2f s; protected again after %.0f s; %d orders so far",
        host, role, cut.pauseMillis / 1e3, seconds, customers.confirmedOrders());
    return cut;
  }

  private Blackout cutAll(HostGroup hosts, Customers customers)
      throws IOException, InterruptedException {
    hosts.awaitProtection();
    hosts.cutPower();
    for (String host : HostGroup.NAMES) {
      customers.disconnect(host);
    }
    screen.progress("a, b and c are off after %d orders", customers.confirmedOrders());
    long start = System.nanoTime();
    hosts.bootAll();
    for (String host : HostGroup.NAMES) {
      customers.connect(host);
    }
    double secondsToAnswer = secondsSince(start);
    hosts.awaitProtection();
    Blackout blackout = new Blackout(secondsToAnswer, secondsSince(start));
    screen.progress(
        "the power returns: the shop takes orders after %.0f s, and is protected after %.0f s",
        blackout.secondsToAnswer, blackout.secondsToProtection);
    customers.awaitOrders(ORDERS_DURING_OUTAGE);
    return blackout;
  }

  private static String summary(int orders, List<Cut> cuts, Blackout blackout) {
    return text(
        "none of %d confirmed orders was lost. Clients waited at most %.1f s when a host failed,"
            + " and %.0f s after all had failed.",
        orders,
        cuts.stream().mapToDouble(Cut::pauseMillis).max().orElseThrow() / 1e3,
        blackout.secondsToAnswer);
  }
}
