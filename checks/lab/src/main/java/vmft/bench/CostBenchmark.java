package vmft.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.cluster.ClusterException;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.FreePorts;
import vmft.demo.scenario.Demo;
import vmft.machine.Architecture;

/**
 * What hosts, an idle machine and commands cost with default settings. All commands go through a
 * launcher, because that chooses the options of their JVMs.
 *
 * @param architecture of services; empty for the default of each release
 */
record CostBenchmark(Lineup lineup, String contender, Optional<Architecture> architecture) {
  static final List<String> PARTS = List.of("hosts", "folder", "web", "recovery", "blackout");

  /** The first start of a service downloads its packages. */
  private static final Duration BUILD = Duration.ofMinutes(15);

  private static final int ANSWER_MILLIS = 1000;

  static void measure(
      Lineup lineup, List<String> parts, Optional<Architecture> architecture, Supplier<Path> guest)
      throws IOException, InterruptedException {
    for (int run = 1; run <= lineup.bench().repetitions(); run++) {
      for (String contender : lineup.releases(Lineup.VMFT)) {
        CostBenchmark cost = new CostBenchmark(lineup, contender, architecture);
        if (parts.contains("hosts")) {
          lineup.onHosts(contender, hosts -> cost.hosts(hosts, guest.get()));
        }
        if (parts.contains("folder")) {
          cost.folder();
        }
        WebServerCost web = new WebServerCost(cost, lineup, contender);
        if (parts.contains("web")) {
          String home = "web-" + contender.replace(' ', '-');
          web.onOneComputer(Files.createDirectories(lineup.bench().scratch(home)), run == 1);
        }
        if (parts.contains("recovery")) {
          lineup.onHosts(contender, hosts -> web.onHosts(hosts, true));
        }
        if (parts.contains("blackout")) {
          lineup.onHosts(contender, hosts -> web.onHosts(hosts, false));
        }
      }
    }
    for (String start : parts.contains("web") ? WebServerCost.STARTS : List.<String>of()) {
      for (String figure : List.of(StartProfile.ELAPSED, WebServerCost.CPU_TIME)) {
        WebServerCost.sheetOf(lineup, start)
            .addRatio(new Lineup.Ratio(Lineup.VMFT, Lineup.OTHER_VMFT), ": " + figure);
      }
    }
  }

  private void hosts(HostGroup hosts, Path guest) throws IOException, InterruptedException {
    double before = cpuSeconds();
    hosts.startAll();
    add("CPU time until three hosts are ready", "s", cpuSeconds() - before);
    idle("three idle hosts");

    before = cpuSeconds();
    List<String> machine =
        List.of(guest.toAbsolutePath().toString(), "--name=cost", "--memory=256");
    // Outside a lab only one host can open a port, which 8ae2b1e2 does not call PROTECTED.
    List<String> port =
        lineup.other().isPresent() && !Lab.isPresent()
            ? List.of()
            : List.of("--publish=127.0.0.1:%d:80".formatted(FreePorts.next()));
    hosts.up("a", Programs.concat(machine, port));
    add("CPU time of up --detach until PROTECTED", "s", cpuSeconds() - before);
    idle(port.isEmpty() ? "with an idle machine, no port" : "with an idle machine and its port");
    hosts.requireProtection("cost");

    command(hosts, "status", "status");
    command(hosts, "logs", "logs", "cost");
    command(hosts, "--version", "--version");
  }

  /** Counts only the command's own process. */
  void command(HostGroup hosts, String name, String... words)
      throws IOException, InterruptedException {
    double before = Proc.childrenCpuSeconds(ProcessHandle.current());
    hosts.type("a", words);
    add("CPU time of " + name, "s", Proc.childrenCpuSeconds(ProcessHandle.current()) - before);
  }

  private void idle(String what) throws InterruptedException {
    int seconds = lineup.bench().quick() ? 1 : 20;
    TimeUnit.SECONDS.sleep(3L * seconds); // the guest boots, and the JVMs compile
    Proc.Cost cost = Proc.watch(ProcessHandle.current().descendants().toList(), seconds);
    add(what + ", of a core", "%", cost.percentOfCore());
    add(what + ", memory", "MiB", cost.mebibytes());
  }

  /** Returns the CPU time of all processes that this one has started. */
  private static double cpuSeconds() {
    ProcessHandle self = ProcessHandle.current();
    return Proc.childrenCpuSeconds(self) + Proc.cpuSeconds(self.descendants().toList());
  }

  /** The README's folder on one computer. Only the second start counts. */
  private void folder() throws IOException, InterruptedException {
    Path home = Files.createTempDirectory(lineup.bench().scratch(""), "folder");
    Files.writeString(
        Files.createDirectory(home.resolve("shop")).resolve("app.py"),
        """
        import sqlite3, http.server as h
        sqlite3.connect('/data/shop.db').execute('create table if not exists orders (n)')
        h.HTTPServer(('', 8000), h.SimpleHTTPRequestHandler).serve_forever()
        """);
    int port = FreePorts.next();
    String up =
        "up shop --package python3 --copy ./shop:/shop --volume /data:1G --publish 127.0.0.1:%d:8000 -- python3 /shop/app.py"
            .formatted(port);

    ProcessBuilder command =
        new ProcessBuilder(
                lineup.launcherIn(home, contender, withArchitecture(List.of(up.split(" ")))))
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(home.resolve("up.log").toFile());
    var _ = start(command, port);
    Start second = start(command, port);
    add("a folder, second time: first answer", "s", second.answer);
    add("a folder, second time: PROTECTED", "s", second.protection);
    add("a folder, second time: CPU time until both", "s", second.cpu);
  }

  /** Adds the option after the first word. */
  List<String> withArchitecture(List<String> words) {
    List<String> all = new ArrayList<>(words);
    architecture.ifPresent(it -> all.add(1, "--arch=" + it));
    return all;
  }

  /** The times of one start, in seconds. Each is 0 until its step has happened. */
  private static final class Start {
    double answer;
    double protection;
    double cpu;
  }

  private static Start start(ProcessBuilder command, int port)
      throws IOException, InterruptedException {
    Start start = new Start();
    double before = cpuSeconds();
    long began = System.nanoTime();
    Process up = command.start();
    try {
      return Await.success(
          () -> {
            String log = Proc.read(command.redirectOutput().file().toPath()).strip();
            String last = log.substring(log.lastIndexOf('\n') + 1);
            if (!up.isAlive()) {
              throw new ClusterException("up has ended: " + last);
            }
            if (start.protection == 0 && log.replace("NOT PROTECTED", "").contains("PROTECTED:")) {
              start.protection = Demo.secondsSince(began);
            }
            if (start.answer == 0 && answers(new HostAndPort("127.0.0.1", port))) {
              start.answer = Demo.secondsSince(began);
            }
            if (start.answer == 0 || start.protection == 0) {
              throw new IOException(last);
            }
            start.cpu = cpuSeconds() - before;
            return start;
          },
          BUILD,
          "the service did not start");
    } finally {
      List<ProcessHandle> parts = up.descendants().toList();
      up.toHandle().destroy();
      var _ = up.waitFor(HostGroup.PATIENCE.toSeconds(), TimeUnit.SECONDS);
      up.destroyForcibly();
      parts.forEach(ProcessHandle::destroyForcibly);
    }
  }

  static boolean answers(HostAndPort server) throws IOException {
    try (Socket client = new Socket()) {
      client.connect(server.toSocketAddress(), ANSWER_MILLIS);
      client.setSoTimeout(ANSWER_MILLIS);
      client.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
      return client.getInputStream().readAllBytes().length > 0;
    }
  }

  void add(String name, String unit, double value) {
    lineup.bench().progress("%s: %s: %.2f %s".formatted(contender, name, value, unit));
    lineup
        .bench()
        .sheet(
            "Cost of " + contender,
            "how many machines fit on small hosts, and how long their operator waits")
        .note(
            "all processes together, except for the short commands; memory is the proportional set size")
        .add(name, unit, value);
  }
}
