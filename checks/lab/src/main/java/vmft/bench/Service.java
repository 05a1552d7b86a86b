package vmft.bench;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.cluster.ClusterException;
import vmft.cluster.Programs;

/**
 * A service and its usual benchmark client. Each has a script among the resources, which runs among
 * the native packages with the server's password in {@code PASSWORD}, its address in {@code
 * SERVER}, and these arguments:
 *
 * <ul>
 *   <li>{@code serve PORT}: runs the native server.
 *   <li>{@code probe PORT}: succeeds if the server answers.
 *   <li>{@code prepare PORT}: creates data, if the load needs any.
 *   <li>{@code load PORT CONNECTIONS SECONDS REQUESTS}: runs the client either for that time or for
 *       that many requests.
 * </ul>
 *
 * <p>A web application is only recorded, and has the client of nginx. Its script is in {@code
 * applications}, and starts it in the guest.
 */
enum Service {
  REDIS(
      6379,
      1000,
      "^\"SET\",\"([0-9.]+)\"",
      List.of(
          new Load("Redis, 50 connections", "SET under redis-benchmark", 50),
          new Load("Redis, 1 connection", "SET under redis-benchmark", 1))),
  POSTGRESQL(
      5432,
      50,
      "^tps = ([0-9.]+)",
      List.of(new Load("PostgreSQL, 4 connections", "transactions of pgbench", 4))),
  NGINX(
      80,
      1000,
      "^Requests/sec: +([0-9.]+)",
      List.of(new Load("nginx, 50 connections", "requests of wrk for a small page", 50))),
  MARIADB(
      3306,
      20,
      "^transactions: +\\d+ +\\(([0-9.]+) per sec",
      List.of(new Load("MariaDB, 4 connections", "transactions of sysbench's oltp_read_write", 4))),
  NODE(
      80,
      500,
      "^Requests/sec: +([0-9.]+)",
      List.of(new Load("Node.js, 50 connections", "requests of wrk for a page of orders", 50))),
  TLS(443, "nginx with TLS", "nginx", "openssl"),
  PYTHON(80, "Flask with SQLite", "python3-flask", "gunicorn"),
  PHP(80, "PHP with SQLite", "nginx", "php8.4-cgi", "php8.4-sqlite3"),
  JAVA(80, "Java server", "openjdk-21-jre-headless");

  /** One measurement. */
  record Load(String name, String what, int connections) {}

  static final List<String> NAMES = Stream.of(values()).map(Service::lowerCase).toList();

  /** Those that a guest starts by itself. */
  static final List<String> READY_MADE =
      NAMES.stream().filter(it -> !named(it).isApplication()).toList();

  /** wrk counts these among its requests, and succeeds. */
  private static final Pattern ERRORS = Pattern.compile("(Non-2xx.*|Socket errors.*)");

  private final int guestPort;
  private final double coldRate;
  private final Pattern rate;

  @SuppressWarnings("ImmutableEnumChecker") // from List.of
  private final List<Load> loads;

  @SuppressWarnings("ImmutableEnumChecker") // from List.of
  private final List<String> packages;

  /** A web application. */
  Service(int guestPort, String title, String... packages) {
    this(guestPort, 0, "", List.of(new Load(title, "requests of wrk", 8)), packages);
  }

  Service(int guestPort, double coldRate, String rate, List<Load> loads, String... packages) {
    this.packages = List.of(packages);
    this.guestPort = guestPort;
    this.coldRate = coldRate;
    this.rate = Pattern.compile(rate);
    this.loads = loads;
  }

  static Service named(String name) {
    return values()[NAMES.indexOf(name)];
  }

  String lowerCase() {
    return name().toLowerCase(Locale.ROOT);
  }

  boolean isApplication() {
    return !packages.isEmpty();
  }

  /** The Debian packages that an application needs. */
  List<String> packages() {
    return packages;
  }

  /** The service whose script and native packages have the client. */
  Service client() {
    return isApplication() ? NGINX : this;
  }

  String guestName() {
    return "linux-bench-" + lowerCase();
  }

  /** What to type on the guest's console to start an application; otherwise empty. */
  String startCommands() throws IOException {
    if (!isApplication()) {
      return "";
    }
    String script = Programs.source(Service.class, "applications/" + lowerCase() + ".sh");
    return "cat >/tmp/start <<'SCRIPT'\n" + script + "SCRIPT\n(sh /tmp/start || poweroff -f) &";
  }

  int guestPort() {
    return guestPort;
  }

  /** The option of vmft that leads a port of this computer to the service. */
  String publication(int port) {
    return "--publish=127.0.0.1:" + port + ":" + guestPort;
  }

  /** Requests a second that are expected before the first run. */
  double coldRate() {
    return coldRate;
  }

  List<Load> loads() {
    return loads;
  }

  /** The program and arguments that run its script. */
  List<String> script(String password, Object... arguments) throws IOException {
    String scheme = this == TLS ? "https" : "http";
    String text = Programs.source(Service.class, client().lowerCase() + ".sh");
    return Programs.concat(
        List.of("env", "PASSWORD=" + password, "SCHEME=" + scheme, "sh", "-c", text, lowerCase()),
        Stream.of(arguments).map(Object::toString).toList());
  }

  /** How many requests a client has made that was given both limits. wrk heeds the time. */
  double requestsMade(double perSecond, long seconds, long requests) {
    return client() == NGINX || this == NODE ? perSecond * seconds : requests;
  }

  /**
   * Requests a second, from what the client has printed.
   *
   * @throws ClusterException if the rate is missing, or if requests have failed
   */
  double rate(Transcript client) {
    Optional<String> errors = client.find(ERRORS);
    if (errors.isPresent()) {
      throw new ClusterException(client.contender() + ": requests have failed: " + errors.get());
    }
    return Double.parseDouble(client.require(client().rate));
  }
}
