package vmft.demo.hosts;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import vmft.cluster.HostGroup;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Proof;
import vmft.host.records.MachineRecord;

/** {@code vmft demo shop}: the services of a Compose file survive power cuts. */
@Command(
    name = "shop",
    description = {
      "See a Compose file with a web application and PostgreSQL survive power cuts. Three hosts"
          + " lose power in turn, then all at once, while clients place orders. No confirmed order"
          + " may be lost.",
      ""
    },
    footer = {"", "A power cut loses what was not synced. Run the demo as root; it starts a lab."})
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

  private final List<Cut> cuts = new ArrayList<>();
  private Customers customers;
  private Blackout blackout;

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB_WITH_DISKS;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    customers = keep(new Customers(true));
    double seconds = startShop();
    figures.put("secondsToStart", seconds);
    for (String host : HostGroup.NAMES) {
      customers.connect(host);
    }
    screen.announceProtection(text("after %.0f s; clients order through a, b and c", seconds));
    customers.awaitOrders(ORDERS_BETWEEN_CUTS);
    return proof -> customers.audit("a", proof);
  }

  @Override
  protected Faults faults() {
    return Faults.inTurn(this::cutEach, this::cutAll);
  }

  /** Cuts the primary whenever it has not had its turn, because a takeover is the hardest case. */
  private void cutEach() throws IOException, InterruptedException {
    screen.heading("Each host loses power");
    List<String> remaining = new ArrayList<>(HostGroup.NAMES);
    while (!remaining.isEmpty()) {
      MachineRecord machine = hosts.awaitProtection().machine();
      String primary = machine.holder().host();
      String host = remaining.contains(primary) ? primary : remaining.get(0);
      remaining.remove(host);
      cuts.add(cutOne(host, HostGroup.roleOf(host, machine)));
      customers.connect(host);
      customers.awaitOrders(ORDERS_BETWEEN_CUTS);
    }
  }

  private Cut cutOne(String host, String role) throws IOException, InterruptedException {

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

  private void cutAll() throws IOException, InterruptedException {
    screen.heading("All hosts lose power at once");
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
    blackout = new Blackout(secondsToAnswer, secondsSince(start));
    screen.progress(
        "the power returns: the shop takes orders after %.0f s, and is protected after %.0f s",
        blackout.secondsToAnswer, blackout.secondsToProtection);
    customers.awaitOrders(ORDERS_DURING_OUTAGE);
  }

  @Override
  protected String claim(Proof proof) {
    int orders = customers.confirmedOrders();
    figures.putAll(Map.of("cuts", cuts, "blackout", blackout, "confirmedOrders", orders));
    return text(
        "none of %d confirmed orders was lost. Clients waited at most %.1f s when a host failed,"
            + " and %.0f s after all had failed.",
        orders,
        cuts.stream().mapToDouble(Cut::pauseMillis).max().orElseThrow() / 1e3,
        blackout.secondsToAnswer);
  }
}
