package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import vmft.bench.Service.Load;
import vmft.cluster.Await;
import vmft.cluster.Programs;

/**
 * The native client of a service that a contender runs.
 *
 * @param server has the guest's console
 * @param host the IP address of the service
 */
record ServiceClient(
    Service service, NativePackages packages, Session server, String host, int port) {
  private static final Pattern PASSWORD = Pattern.compile("password of the user \\w+ is (\\w+)");

  /** A guest reports that it is ready after a minute, even if its database still initializes. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(10);

  /** Waits until the server answers, and creates its data. */
  void prepare() throws IOException, InterruptedException {
    awaitAnswer();
    createData();
  }

  void awaitAnswer() throws IOException, InterruptedException {
    server.await("vmft: ready");
    if (service.isApplication()) {
      server.type(service.startCommands());
    }
    Await.success(
        () -> {
          if (!server.isAlive()) {
            throw server.failure("the server does not answer");
          }
          TimeUnit.SECONDS.sleep(1); // probes take CPU time from the server
          return Programs.output(new ProcessBuilder(command("probe", port)));
        },
        ANSWER_TIMEOUT,
        server.name() + " did not answer");
  }

  void createData() throws IOException, InterruptedException {
    run("prepare", port);
  }

  /** Runs either for that time or for that many requests. Returns requests a second. */
  double apply(Load load, long seconds, long requests) throws IOException, InterruptedException {
    return service.rate(run("load", port, load.connections(), seconds, requests));
  }

  private Transcript run(Object... arguments) throws IOException, InterruptedException {
    return Session.run("client of " + server.name(), command(arguments));
  }

  private List<String> command(Object... arguments) throws IOException {
    String password = server.transcript().find(PASSWORD).orElse("");
    return packages.command(
        Programs.concat(List.of("env", "SERVER=" + host), service.script(password, arguments)));
  }
}
