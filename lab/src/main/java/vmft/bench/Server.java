package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import vmft.bench.Contender.Kind;
import vmft.bench.Service.Load;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;

/** A service that one contender runs on a port of this computer, and the client that loads it. */
final class Server implements AutoCloseable {
  private static final Pattern PASSWORD = Pattern.compile("password of the user \\w+ is (\\w+)");
  private static final String PROTECTED = "vmft: PROTECTED";
  private static final Pattern UNPROTECTED = Pattern.compile("(NOT PROTECTED: .*)");

  /** A guest reports that it is ready after a minute, even if its database still initializes. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(10);

  private final Workbench bench;
  private final Contender contender;
  private final Service service;
  private final NativePackages packages;
  private final int port = Cluster.freePort().port();
  private final Session session;
  private final Map<Load, Double> lastRates = new HashMap<>();

  /** Starts the server and returns at once; see {@link #prepare}. */
  Server(Workbench bench, Contender contender, Service service, NativePackages packages)
      throws IOException {
    this.bench = bench;
    this.contender = contender;
    this.service = service;
    this.packages = packages;
    session = new Session(bench, service.lowerCase() + ", " + contender.name(), command());
  }

  private List<String> command() throws IOException {
    Guest guest = Guest.linuxService(packages.guest());
    String publish = "--publish=127.0.0.1:%d:%d".formatted(port, service.guestPort());
    String logs = "--dir=" + bench.scratch("pair-" + port);
    return switch (contender.kind()) {
      case NATIVE -> packages.command(service.script("", "serve", port));
      case UNPROTECTED -> contender.vmft(guest.arguments("run", List.of(publish)));
      case PROTECTED -> contender.vmft(guest.arguments("protect", List.of(publish, logs)));
      case QEMU ->
          Workbench.concat(Qemu.command(guest), Qemu.publishing(port, service.guestPort()));
    };
  }

  /** Waits until the server answers, and creates its data. */
  void prepare() throws IOException, InterruptedException {
    session.await("vmft: ready");
    if (contender.kind() == Kind.PROTECTED) {
      session.await(PROTECTED);
    }
    long deadline = System.nanoTime() + ANSWER_TIMEOUT.toNanos();
    while (!answers()) {
      if (!session.isAlive() || System.nanoTime() > deadline) {
        throw session.failure("the server does not answer");
      }
      Thread.sleep(500);
    }
    try (Session client = client("prepare", port)) {
      var unused = client.finish();
    }
  }

  private boolean answers() throws IOException, InterruptedException {
    try (Session client = client("probe", port)) {
      return client.succeeds();
    }
  }

  /** Runs the client for about that time, and returns its requests a second. */
  double measure(Load load, long seconds) throws IOException, InterruptedException {
    // A client that counts requests ends early while the expected rate is too low.
    long start;
    do {
      start = System.nanoTime();
      long requests = (long) Math.ceil(seconds * lastRates.getOrDefault(load, service.coldRate()));
      try (Session client = client("load", port, load.connections(), seconds, requests)) {
        lastRates.put(load, service.rate(client.finish()));
      }
    } while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(seconds) / 2);
    requireBackup();
    return lastRates.get(load);
  }

  /** Without its backup, a machine would look faster. It has none while it starts. */
  private void requireBackup() {
    Optional<String> loss = session.transcript().from(PROTECTED).find(UNPROTECTED);
    if (loss.isPresent()) {
      throw new ClusterException(contender.name() + " has lost its backup: " + loss.get());
    }
  }

  private Session client(Object... arguments) throws IOException {
    String password = session.transcript().find(PASSWORD).orElse("");
    return new Session(
        bench,
        "client of %s, %s".formatted(service.lowerCase(), contender.name()),
        packages.command(service.script(password, arguments)));
  }

  @Override
  public void close() {
    session.close();
  }
}
