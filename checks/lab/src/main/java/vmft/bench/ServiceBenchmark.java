package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import vmft.bench.Lineup.Ratio;
import vmft.bench.Service.Load;
import vmft.cluster.Await;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.cluster.VmftProcess;
import vmft.core.DurableFile;
import vmft.demo.scenario.Demo;
import vmft.machine.Architecture;
import vmft.setup.GuestFolder;

/**
 * The throughput of a service in a guest, compared with the same packages on the host. Each run has
 * a new server, because an idle protected machine would take CPU time from the others.
 *
 * <p>A protected machine runs as operators have it: detached on three hosts with TLS, with a volume
 * and a published port. In a lab, a further one has an address instead, and clients have their own
 * host.
 */
record ServiceBenchmark(
    Lineup lineup, Service service, Map<Architecture, NativePackages> packages) {
  /** The word of {@code --only} that leaves out the machines without a backup. */
  static final String ONLY_PROTECTED = "protected";

  /** This one also leaves out those with a published port. It needs a lab. */
  static final String ONLY_ADDRESS = "address";

  private static final String MACHINE = "bench";
  private static final String AT_ADDRESS = "vmft at an address";
  private static final String CPU = ", CPU";
  private static final String PRIMARY = ", primary";
  private static final String PRIMARY_HOST = ", primary's host";
  private static final String WAY = ", CPU beside the guest";
  private static final String PASST = "native behind passt";
  private static final String LOG = ", log";
  private static final String IDLE_LOG = ", idle log";

  /** Clients have ended at each reading, so they do not count. */
  private static final Meter ALL_PROCESSES = new Meter(CPU, "us", () -> cpuMicros(servers()));

  private static final Meter WAKE_UPS = new Meter(", wake-ups", "", () -> Job.wakeUps(servers()));

  /**
   * A total that grows with each request.
   *
   * @param suffix follows the contender in the name of its figure
   */
  private record Meter(String suffix, String unit, Await.Attempt<Double> total) {}

  /**
   * @param rate requests a second
   * @param costs of one request
   */
  private record Result(double rate, Map<Meter, Double> costs) {}

  /**
   * One section for each load.
   *
   * @param only the words of {@code --only}
   */
  void measure(List<String> only) throws IOException, InterruptedException {
    List<String> machines = new ArrayList<>();
    if (only.contains(ONLY_PROTECTED)) {
      machines.addAll(lineup.releases(Lineup.PROTECTED));
    } else if (!only.contains(ONLY_ADDRESS)) {
      machines.addAll(lineup.machines(Lineup.VMFT, Lineup.PROTECTED));
    }
    if (lineup.other().isPresent() && !Lab.isPresent()) {
      // Outside a lab only one host can open a port, which 8ae2b1e2 does not call PROTECTED.
      machines.removeIf(it -> it.startsWith(Lineup.OTHER) && it.endsWith(Lineup.PROTECTED));
      sheet(service.loads().get(0))
          .note("to protect the other vmft too, run this in tools/lab up --fast");
    }
    if (Lab.isPresent()) {
      machines.addAll(lineup.forEachArchitecture(AT_ADDRESS));
    }
    if (Lab.isPresent() && service == Service.NGINX && !only.contains(ONLY_ADDRESS)) {
      machines.add(PASST); // on loopback, it would only splice sockets
    }
    lineup.takeTurns(machines, this::run);
    for (Load load : service.loads()) {
      Sheet sheet = sheet(load);
      lineup.addNotes(sheet, packages);
      sheet.note("CPU is the time per request of all processes but the client");
      sheet.note("the lines after it divide that time among the threads, by their jobs");
      sheet.note("primary is the CPU time of the thread that runs the primary's guest");
      sheet.note("primary's host is the CPU time of all processes there");
      sheet.note("log is per request; idle log is that of the server before its first request");
      sheet.note("all databases sync each commit to the same disk of this computer");
      addRatios(sheet, machines);
    }
  }

  private static void addRatios(Sheet sheet, List<String> machines) {
    machines.forEach(it -> sheet.addRatio(new Ratio(it, Lineup.NATIVE), ""));
    machines.stream()
        .filter(it -> sheet.has(it + PRIMARY))
        .forEach(it -> sheet.addRatio(it + PRIMARY, Lineup.NATIVE + CPU));
    for (String suffix : List.of("", CPU, WAY, PRIMARY, PRIMARY_HOST, LOG, IDLE_LOG)) {
      Lineup.ratiosAmong(machines).forEach(it -> sheet.addRatio(it, suffix));
    }
    sheet.addRatio(new Ratio(AT_ADDRESS, Lineup.OTHER_PROTECTED), CPU);
  }

  private NativePackages packagesOf(String contender) {
    return packages.get(lineup.guestOf(contender));
  }

  private Sheet sheet(Load load) {
    return lineup.bench().sheet("Services: " + load.name(), load.what());
  }

  private void run(String contender) throws IOException, InterruptedException {
    int port = Cluster.freePort().port();
    if (contender.endsWith(Lineup.PROTECTED) || contender.endsWith(AT_ADDRESS)) {
      lineup.onHosts(contender, hosts -> runProtected(contender, hosts, port));
      return;
    }
    try (Session server = new Session(contender, command(contender, port))) {
      int warmUp = contender.endsWith(Lineup.VMFT) ? 20 : 2;
      String host = contender.equals(PASST) ? Lab.ADDRESS_OF_A : "127.0.0.1";
      ServiceClient client = new ServiceClient(service, packagesOf(contender), server, host, port);
      client.prepare();
      applyLoads(
          client,
          warmUp,
          3,
          contender.endsWith(Lineup.VMFT) ? metersOfThreads() : List.of(ALL_PROCESSES, WAKE_UPS));
    }
  }

  private List<String> command(String contender, int port) throws IOException {
    Path data = Files.createTempDirectory(lineup.bench().scratch(""), "data");
    if (contender.equals(Lineup.NATIVE)) {
      return nativeServer(data, "127.0.0.1", port);
    }
    if (contender.equals(PASST)) {
      String script =
          """
          touch "$0" && unshare --net="$0" true
          pasta -fq4 --runas 0 --netns-only --no-netns-quit --config-net -i eth0 -a 10.0.2.15 -g 10.0.2.2 -t %d --netns "$0" &
          exec nsenter --net="$0" "$@"
          """
              .formatted(port);
      return Programs.concat(
          Programs.concat(
              Lab.on("a"), "unshare", "--mount", "sh", "-ec", script, data + ".network"),
          nativeServer(data, "0.0.0.0", port));
    }
    Path image = data.resolve("volume.img");
    DurableFile.resize(image, 1L << 30);
    GuestFolder folder = packagesOf(contender).guest();
    Guest guest = Guest.linuxWith(folder, folder.append() + " vmft.volume=/data", List.of());
    if (Lineup.isQemu(contender)) {
      String network = "hostfwd=tcp:127.0.0.1:" + port + "-:" + service.guestPort();
      return guest.qemu(
          Lineup.architectureOf(contender),
          Programs.concat(Guest.qemuDevices(network), Guest.qemuDisk("volume", "file=" + image)));
    }
    return lineup.vmft(
        contender,
        guest.arguments("run", List.of(service.publication(port), "--disk=" + image + ",mode=rw")));
  }

  private List<String> nativeServer(Path data, String address, int port) throws IOException {
    List<String> server =
        Programs.concat(List.of("env", "SERVER=" + address), service.script("", "serve", port));
    return Programs.concat(
        List.of("env", "VMFT_VOLUME=" + data), packagesOf(Lineup.NATIVE).command(server));
  }

  /** An option of {@code up}, and where clients then connect. */
  private record WayIn(String option, String host, int port) {}

  private WayIn wayIn(String contender, int port) {
    if (contender.endsWith(AT_ADDRESS)) {
      return new WayIn("--address=" + Lab.GUEST_ADDRESS, Lab.GUEST_ADDRESS, service.guestPort());
    }
    return Lab.isPresent()
        ? new WayIn("--publish=" + port + ":" + service.guestPort(), Lab.ADDRESS_OF_A, port)
        : new WayIn(service.publication(port), "127.0.0.1", port);
  }

  private void runProtected(String contender, HostGroup hosts, int port)
      throws IOException, InterruptedException {
    String guest =
        packagesOf(contender).guest().files().kernel().toAbsolutePath().getParent().toString();
    WayIn way = wayIn(contender, port);
    hosts.startAll();
    hosts.up("a", List.of(guest, "--name=" + MACHINE, "--volume=/data:1G", way.option));
    long term = hosts.holder(MACHINE).term();
    Meter log = new Meter(LOG, "B", () -> (double) hosts.holder(MACHINE).log().logBytes());
    try (Session console =
        new Session(contender, hosts.command("a", List.of("console", MACHINE)).command())) {
      ServiceClient client =
          new ServiceClient(service, packagesOf(contender), console, way.host, way.port);
      client.awaitAnswer();
      console.kill(); // it polls the arbiter
      double idle = growthPerSecond(log);
      client.createData();
      applyLoads(client, 55, 20, meters(hosts, log));
      sheet(service.loads().get(0)).add(contender + IDLE_LOG, "B/s", idle);
    }
    hosts.requireProtection(MACHINE);
    if (hosts.holder(MACHINE).term() != term) {
      throw new ClusterException(
          contender + " has replaced a replica; repeat this on a quieter computer");
    }
  }

  private static List<Meter> meters(HostGroup hosts, Meter log) throws InterruptedException {
    VmftProcess host = hosts.process(hosts.fleet().machine(MACHINE).holder().host(), "host");
    GuestThread primary =
        host.tree().stream()
            .flatMap(process -> GuestThread.find(process.pid(), "primary").stream())
            .findFirst()
            .orElseThrow(() -> new ClusterException(host.name() + " has no thread of a primary"));
    List<Meter> all = metersOfThreads();
    all.add(new Meter(PRIMARY, "us", () -> primary.cpuNanos() / 1e3));
    all.add(new Meter(PRIMARY_HOST, "us", () -> cpuMicros(host.tree())));
    all.add(log);
    all.add(new Meter(", batches", "", () -> (double) hosts.holder(MACHINE).work().batches()));
    all.add(
        new Meter(
            ", returns to Java", "", () -> (double) hosts.holder(MACHINE).work().returnsToJava()));
    return all;
  }

  private static List<Meter> metersOfThreads() {
    List<Meter> all = new ArrayList<>(List.of(ALL_PROCESSES));
    all.add(new Meter(WAY, "us", () -> cpuMicros(servers()) - Job.GUEST.cpuMicros(servers())));
    for (Job job : Job.values()) {
      all.add(new Meter(", " + job.label, "us", () -> job.cpuMicros(servers())));
    }
    all.add(WAKE_UPS);
    return all;
  }

  private static List<ProcessHandle> servers() {
    return ProcessHandle.current().descendants().toList();
  }

  private double growthPerSecond(Meter meter) throws IOException, InterruptedException {
    double before = meter.total.get();
    long start = System.nanoTime();
    TimeUnit.SECONDS.sleep(lineup.bench().quick() ? 3 : 10);
    return (meter.total.get() - before) / Demo.secondsSince(start);
  }

  /**
   * @param warmUp seconds for all loads together, in which the JVMs compile the way of a request
   * @param seconds of each measurement
   */
  private void applyLoads(ServiceClient client, int warmUp, int seconds, List<Meter> meters)
      throws IOException, InterruptedException {
    String contender = client.server().name();
    for (Load load : service.loads()) {
      try {
        double rate = service.coldRate();
        if (!lineup.bench().quick()) {
          rate = warmUp(client, load, warmUp / service.loads().size());
        }
        lineup.bench().progress(contender + ": " + load.name());
        Result result = apply(client, load, seconds, rate, meters);
        sheet(load).add(contender, "1/s", result.rate);
        result.costs.forEach((meter, cost) -> {
          if (cost > 0) { // else it lacks such threads, or does not count that
            sheet(load).add(contender + meter.suffix, meter.unit, cost);
          }
        });
      } catch (ClusterException e) {
        if (!Lineup.isQemu(contender)) { // its failure must not cost the other figures
          throw e;
        }
        sheet(load)
            .note(
                load.name() + " has no figure for " + contender + ", where its client has failed");
      }
    }
  }

  /**
   * Returns the last rate. Clients count requests, and the rate rises meanwhile, so one long run
   * would warm each contender for a different time.
   */
  private double warmUp(ServiceClient client, Load load, int seconds)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    double rate = apply(client, load, 1, service.coldRate(), List.of()).rate;
    while (Demo.secondsSince(start) < seconds) {
      rate = apply(client, load, Math.max(1, seconds / 5), rate, List.of()).rate;
    }
    return rate;
  }

  /**
   * Runs the client for about that time. One that counts requests ends early while the expected
   * rate is too low.
   */
  private Result apply(
      ServiceClient client, Load load, long seconds, double expectedRate, List<Meter> meters)
      throws IOException, InterruptedException {
    long requests = (long) Math.ceil(seconds * expectedRate);
    long start = System.nanoTime();
    Map<Meter, Double> before = read(meters);
    double rate = client.apply(load, seconds, requests);
    double made = service.requestsMade(rate, seconds, requests);
    Map<Meter, Double> costs = read(meters);
    costs.replaceAll((meter, after) -> (after - before.get(meter)) / made);
    return Demo.secondsSince(start) < seconds / 2.0
        ? apply(client, load, seconds, rate, meters)
        : new Result(rate, costs);
  }

  private static Map<Meter, Double> read(List<Meter> meters)
      throws IOException, InterruptedException {
    Map<Meter, Double> totals = new LinkedHashMap<>();
    for (Meter meter : meters) {
      totals.put(meter, meter.total.get());
    }
    return totals;
  }

  private static double cpuMicros(List<ProcessHandle> processes) {
    return Proc.cpuSeconds(processes) * 1e6;
  }
}
