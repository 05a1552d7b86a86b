package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
 * What the durable web server of docs/tutorials/PROTECT.md costs, on one computer and on three
 * hosts.
 */
record WebServerCost(CostBenchmark cost, Lineup lineup, String contender) {
  /** Only the second start counts, because the first one may build the guest. */
  void onOneComputer() throws IOException, InterruptedException {
    Path home = Files.createTempDirectory(lineup.bench().scratch(""), "web");
    List<String> up = Programs.concat(List.of("up", "--detach"), server(home, FreePorts.next()));
    for (boolean counts : List.of(false, true)) {
      long began = System.nanoTime();
      try {
        type(home, up);
        if (counts) {
          cost.add("web server on one computer: until up returns", "s", Demo.secondsSince(began));
        }
      } finally {
        type(home, List.of("stop", "web"));
        type(home, List.of("remove", "web", "--discard"));
      }
    }
  }

  private void type(Path home, List<String> arguments) throws IOException, InterruptedException {
    Programs.output(new ProcessBuilder(lineup.launcherIn(home, contender, arguments)));
  }

  /** The hosts of a lab cannot download, so they get this user's cache. */
  void onHosts(HostGroup hosts) throws IOException, InterruptedException {
    List<String> cache =
        List.of("env", "XDG_CACHE_HOME=" + UserFolders.cache(System.getenv()).getParent());
    hosts.use(arguments -> Programs.concat(cache, lineup.launcher(contender, arguments)));
    HostAndPort port = Lab.isPresent() ? new HostAndPort("a", 8080) : Cluster.freePort();
    hosts.startAll().up("a", server(hosts.folder(), port.port()));
    awaitAnswer(port);
    cost.command(hosts, "exec -- true", "exec", "web", "--", "true");

    hosts.cutPower();
    long began = System.nanoTime();
    hosts.bootAll();
    awaitAnswer(port);
    cost.add("web server: from a power cut's end until it answers", "s", Demo.secondsSince(began));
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

  private List<String> server(Path folder, int port) throws IOException {
    Path pages = Files.createDirectories(folder.resolve("www"));
    Files.writeString(pages.resolve("index.html"), "hello\n");
    return cost.withArchitecture(
        List.of(
            "web",
            "--copy=" + pages + ":/www",
            "--volume=/data:32M",
            "--publish=" + port + ":80",
            "--durable",
            "--",
            "httpd",
            "-f",
            "-h",
            "/www"));
  }
}
