package vmft.demo.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.control.ReplicaReport;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Proof;

/** {@code vmft demo update}: a web application gets new versions, and no request fails. */
@Command(
    name = "update",
    description = {
      "See a web application get new versions beside its database, while no request fails. One"
          + " version is broken, and the primary dies during another.",
      ""
    },
    footer = {"", "The demo starts a lab."})
public final class DemoUpdateCommand extends ShopDemo {
  private static final int BROKEN_UPDATE = 2;
  private static final int UPDATE_WITH_TAKEOVER = 3;
  private static final int ORDERS_BETWEEN_UPDATES = 5;

  /** The update after which the machine has two versions, and has warmed up. */
  private static final int STEADY_UPDATE = 5;

  @Option(
      names = "--updates",
      paramLabel = "N",
      description = "Number of updates, 3 to 1000 (default 3).")
  private int count = UPDATE_WITH_TAKEOVER;

  /**
   * One {@code up}.
   *
   * @param release the one that serves afterwards
   * @param pauseMillis the longest wait of a client meanwhile
   */
  private record Update(int exitCode, String release, double seconds, double pauseMillis) {}

  /** What the guest's kernel and programs cannot give back, and what the versions take, in kB. */
  private record Usage(long memory, long volume) {
    /** Allowances for what varies with the moment, such as a health check that is under way. */
    private static final Usage NOISE = new Usage(8 << 10, 64);

    private static final String SCRIPT =
        "awk '/^(AnonPages|SUnreclaim|KernelStack|PageTables|Percpu):/ { sum += $2 } END { print"
            + " sum }' /proc/meminfo; du -sxk /volume/versions";

    static Usage of(HostGroup hosts) throws IOException, InterruptedException {
      List<String> command = List.of("exec", NAME, "--machine", "--", "sh", "-c", SCRIPT);
      String[] words = Programs.output(hosts.command("b", command)).split("\\s+", -1);
      return new Usage(Long.parseLong(words[0]), Long.parseLong(words[1]));
    }

    void checkSince(Usage before, Proof proof) {
      proof.check(
          memory - before.memory <= NOISE.memory && volume - before.volume <= NOISE.volume,
          "memory and the volume have not grown since update " + STEADY_UPDATE,
          "memory %d kB, then %d; versions %d kB, then %d"
              .formatted(before.memory, memory, before.volume, volume));
    }
  }

  private final List<Update> updates = new ArrayList<>();

  /** The updates that have ended otherwise than they should. */
  private final List<String> wrong = new ArrayList<>();

  private Customers customers;

  /** The guest's usage after {@link #STEADY_UPDATE}. */
  private Usage steady;

  @Override
  protected void checkOptions() {
    Ranges.require("--updates", count, UPDATE_WITH_TAKEOVER, 1000);
    super.checkOptions();
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    customers = keep(new Customers(false));
    var _ = startShop();
    customers.connect("a");
    customers.connect("c");
    Process session = exec("db", "psql", "-qAtU", "postgres").start();
    String backend = backendOf(session);
    screen.heading("Clients order through a and c, and a session with the database is open");
    return proof -> {
      if (count > STEADY_UPDATE) {
        Usage.of(hosts).checkSince(steady, proof);
      }
      proof.checkNo(
          wrong, "each good release served, and the broken one never", "as the shop says");
      proof.check(
          !backend.isEmpty() && backend.equals(backendOf(session)),
          "the session with the database stayed open",
          "its server process is " + backend);
      customers.audit("a", proof);
    };
  }

  @Override
  protected Faults faults() {
    return Faults.times(count, this::update);
  }

  @Override
  protected String claim(Proof proof) {
    int orders = customers.confirmedOrders();
    figures.putAll(Map.of("updates", updates, "confirmedOrders", orders));
    double pause = updates.stream().mapToDouble(Update::pauseMillis).max().orElseThrow();
    return text(
        "none of %d requests failed in %d updates. Clients waited at most %.1f s.",
        orders, count, pause / 1e3);
  }

  private String update(int number) throws IOException, InterruptedException {
    long primary = hosts.awaitProtection().holder().map(ReplicaReport::process).orElseThrow();
    long start = System.nanoTime();
    ProcessBuilder command = up().redirectErrorStream(true);
    command.environment().put("SHOP_RELEASE", Integer.toString(number));
    if (number == BROKEN_UPDATE) {
      command.environment().put("SHOP_USER", "nobody");
    }
    Process up = command.start();
    String last = "";
    try (BufferedReader lines = up.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        last = line;
        if (number == UPDATE_WITH_TAKEOVER && line.contains("Updating " + NAME)) {
          hosts.awaitStatus(it -> it.holder().filter(DemoUpdateCommand::isUpdating).isPresent());
          ProcessHandle.of(primary).orElseThrow().destroyForcibly();
          screen.progress("the primary is killed");
        }
      }
    }
    int exitCode = up.waitFor();
    double seconds = secondsSince(start);
    customers.awaitOrders(ORDERS_BETWEEN_UPDATES);
    String release = Programs.output(exec("web", "printenv", "RELEASE")).strip();
    Update update = new Update(exitCode, release, seconds, customers.pauseMillis(start));
    updates.add(update);
    boolean isBroken = number == BROKEN_UPDATE;
    if (exitCode != (isBroken ? 1 : 0)
        || !release.equals(Integer.toString(isBroken ? number - 1 : number))) {
      wrong.add("update %d: %s".formatted(number, update));
    }
    steady = number == STEADY_UPDATE ? Usage.of(hosts) : steady;
    return text(
        "takes %.1f s; clients wait at most %.2f s. %s", seconds, update.pauseMillis / 1e3, last);
  }

  private static boolean isUpdating(ReplicaReport live) {
    return live.services() != null && live.services().version().updating() != null;
  }

  private ProcessBuilder exec(String service, String... command) {
    return hosts.command(
        "b", Programs.concat(List.of("exec", NAME, "--service", service, "--"), command));
  }

  /** The process of PostgreSQL that serves a session; empty if the session has ended. */
  private static String backendOf(Process session) {
    try {
      Writer input = session.outputWriter(UTF_8);
      input.write("select pg_backend_pid();\n");
      input.flush();
      return Objects.requireNonNullElse(session.inputReader(UTF_8).readLine(), "");
    } catch (IOException e) {
      return "";
    }
  }
}
