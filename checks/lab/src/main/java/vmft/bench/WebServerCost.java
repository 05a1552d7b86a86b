package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import vmft.channel.HostAndPort;
import vmft.cluster.Await;
import vmft.cluster.Cluster;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.FreePorts;
import vmft.core.UserFolders;
import vmft.demo.scenario.Demo;

/**
 * What it costs to start the web server of docs/tutorials/PROTECT.md, on one computer and after a
 * power cut of three hosts.
 */
record WebServerCost(CostBenchmark cost, Lineup lineup, String contender) {
  static final List<String> STARTS = List.of("up", "start", "protect hello");
  static final String CPU_TIME = "CPU time";

  /**
   * @param mayBuild whether the guest may be missing, so that a first start does not count
   */
  void onOneComputer(Path home, boolean mayBuild) throws IOException, InterruptedException {
    List<String> up =
        Programs.concat(List.of("up", "--detach"), server(home, FreePorts.next(), true));
    List<String> stop = List.of("stop", "web");
    for (boolean counts : mayBuild ? List.of(false, true) : List.of(true)) {
      try {
        if (counts) {
          profile("up", home, "web", up);
          type(home, stop);
          profile("start", home, "web", List.of("start", "web"));
        } else {
          type(home, up);
        }
      } finally {
        type(home, stop);
        type(home, List.of("remove", "web", "--discard"));
      }
    }
    profile("protect hello", home, "hello", List.of("protect", "hello"));
  }

  private void profile(String start, Path home, String machine, List<String> arguments)
      throws IOException, InterruptedException {
    Path logs = home.resolve("vmft/local/machine-%s/logs".formatted(machine));
    StartProfile profile =
        StartProfile.of(lineup.launcherIn(home, contender, arguments), home, logs);
    Sheet sheet = sheetOf(lineup, start);
    profile.phases().forEach((phase, seconds) -> sheet.add(contender + ": " + phase, "s", seconds));
    sheet.add(contender + ": " + CPU_TIME, "s", profile.cpuSeconds());
    profile.threads().forEach((name, seconds) -> sheet.add(contender + ": " + name, "s", seconds));
  }

  static Sheet sheetOf(Lineup lineup, String start) {
    return lineup
        .bench()
        .sheet(start + " on one computer", "where a start goes: by phase, process and thread");
  }

  private void type(Path home, List<String> arguments) throws IOException, InterruptedException {
    Programs.output(new ProcessBuilder(lineup.launcherIn(home, contender, arguments)));
  }

  /** The hosts of a lab cannot download, so they get this user's cache. */
  void onHosts(HostGroup hosts, boolean durable) throws IOException, InterruptedException {
    List<String> cache =
        List.of("env", "XDG_CACHE_HOME=" + UserFolders.cache(System.getenv()).getParent());
    hosts.use(arguments -> Programs.concat(cache, lineup.launcher(contender, arguments)));
    HostAndPort port = Lab.isPresent() ? new HostAndPort("a", 8080) : Cluster.freePort();
    hosts.startAll().up("a", server(hosts.folder(), port.port(), durable));
    awaitAnswer(port);
    cost.command(hosts, "exec -- true", "exec", "web", "--", "true");

    hosts.cutPower();
    long began = System.nanoTime();
    hosts.bootAll();
    awaitAnswer(port);
    String name = durable ? "durable web server" : "web server";
    cost.add(name + ": from a power cut's end until it answers", "s", Demo.secondsSince(began));
  }

  private static void awaitAnswer(HostAndPort port) throws InterruptedException {
    Await.success(
        () -> {
          if (!CostBenchmark.answers(port)) {
            throw new IOException("an empty answer");
          }
          return port;
        },
        Duration.ofMinutes(3),
        "the web server did not answer");
  }

  private List<String> server(Path folder, int port, boolean durable) throws IOException {
    Path pages = Files.createDirectories(folder.resolve("www"));
    Files.writeString(pages.resolve("index.html"), "hello\n");
    List<String> words =
        new ArrayList<>(
            List.of(
                "web",
                "--copy=" + pages + ":/www",
                "--volume=/data:256M",
                "--publish=" + port + ":80"));
    words.addAll(durable ? List.of("--durable") : List.of());
    return cost.withArchitecture(Programs.concat(words, "--", "httpd", "-f", "-h", "/www"));
  }
}
