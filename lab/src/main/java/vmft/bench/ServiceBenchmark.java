package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import vmft.bench.Service.Load;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.demo.scenario.Demo;

/**
 * The throughput of a service in a guest, compared with the same packages on the host. Each run has
 * a new server, because an idle protected machine would take CPU time from the others.
 */
record ServiceBenchmark(Lineup lineup, Service service, NativePackages packages) {
  private static final long SECONDS = 3;

  /** vmft's own code, which the JVM compiles under load, needs the longest. */
  private static final Duration WARM_UP = Duration.ofSeconds(8);

  private static final String PROTECTED = "vmft: PROTECTED";
  private static final Pattern UNPROTECTED = Pattern.compile("(NOT PROTECTED: .*)");

  /** A contender's server on a port of this computer, with the last rate of each load. */
  private record Server(Session session, ServiceClient client, Map<Load, Double> rates) {}

  /** One section for each load. */
  void measure() throws IOException, InterruptedException {
    List<String> machines = lineup.machines(Lineup.VMFT, Lineup.PROTECTED);
    lineup.takeTurns(machines, this::run);
    for (Load load : service.loads()) {
      Sheet sheet = sheet(load);
      lineup.addNotes(sheet, packages);
      machines.stream().filter(sheet::has).forEach(it -> sheet.addRatio(it, Lineup.NATIVE));
      if (lineup.other().isPresent()) {
        sheet.addRatio(Lineup.VMFT, Lineup.OTHER + Lineup.VMFT).atLeast(1);
        sheet.addRatio(Lineup.PROTECTED, Lineup.OTHER + Lineup.PROTECTED).atLeast(load.goal());
      }
    }
  }

  private Sheet sheet(Load load) {
    return lineup.bench().sheet("Services: " + load.name(), load.what());
  }

  private void run(String contender) throws IOException, InterruptedException {
    int port = Cluster.freePort().port();
    try (Session session = new Session(contender, command(contender, port))) {
      Server server =
          new Server(
              session, new ServiceClient(service, packages, session, port), new LinkedHashMap<>());
      service.loads().forEach(load -> server.rates.put(load, service.coldRate()));
      if (contender.endsWith(Lineup.PROTECTED)) {
        session.await(PROTECTED);
      }
      server.client.prepare();
      if (!lineup.bench().quick()) {
        long end = System.nanoTime() + (contender.contains(Lineup.VMFT) ? WARM_UP.toNanos() : 0);
        do {
          applyLoads(server, 2);
        } while (System.nanoTime() < end);
      }
      applyLoads(server, SECONDS);
      server.rates.forEach((load, rate) -> sheet(load).add(contender, "1/s", rate));
    }
  }

  private List<String> command(String contender, int port) throws IOException {
    Guest guest = Guest.linuxWith(packages.guest(), packages.guest().append(), List.of());
    List<String> publish = List.of(service.publication(port));
    List<String> logs = List.of("--dir=" + lineup.bench().scratch("pair-" + port));
    return switch (contender) {
      case Lineup.NATIVE -> packages.command(service.script("", "serve", port));
      case Lineup.QEMU ->
          guest.qemu(
              Guest.qemuDevices("hostfwd=tcp:127.0.0.1:" + port + "-:" + service.guestPort()));
      case Lineup.VMFT, Lineup.OTHER + Lineup.VMFT ->
          lineup.vmft(contender, guest.arguments("run", publish));
      default -> lineup.vmft(contender, guest.arguments("protect", publish, logs));
    };
  }

  /** A client that fails with QEMU must not cost the other figures; only its load is left out. */
  private void applyLoads(Server server, long seconds) throws IOException, InterruptedException {
    for (Load load : List.copyOf(server.rates.keySet())) {
      try {
        apply(server, load, seconds);
      } catch (ClusterException e) {
        if (!server.session.name().equals(Lineup.QEMU)) {
          throw e;
        }
        sheet(load).note(load.name() + " has no figure for QEMU, where its client has failed");
        server.rates.remove(load);
      }
    }
    // Without its backup, a machine would look faster. It has none while it starts.
    Optional<String> loss = server.session.transcript().from(PROTECTED).find(UNPROTECTED);
    if (loss.isPresent()) {
      throw new ClusterException(server.session.name() + " has lost its backup: " + loss.get());
    }
  }

  /**
   * Runs the client for about that time. One that counts requests ends early while the expected
   * rate is too low.
   */
  private void apply(Server server, Load load, long seconds)
      throws IOException, InterruptedException {
    long start;
    do {
      start = System.nanoTime();
      long requests = (long) Math.ceil(seconds * server.rates.get(load));
      server.rates.put(load, server.client.apply(load, seconds, requests));
    } while (Demo.secondsSince(start) < seconds / 2.0);
  }
}
