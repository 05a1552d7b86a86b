package vmft.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.cluster.ClusterException;
import vmft.cluster.Programs;

/**
 * A service and its usual benchmark client. Each has a script among the resources, which runs among
 * the native packages with the server's password in {@code PASSWORD}, and these arguments:
 *
 * <ul>
 *   <li>{@code serve PORT}: runs the native server.
 *   <li>{@code probe PORT}: succeeds if the server answers.
 *   <li>{@code prepare PORT}: creates data, if the load needs any.
 *   <li>{@code load PORT CONNECTIONS SECONDS REQUESTS}: runs the client either for that time or for
 *       that many requests.
 * </ul>
 */
enum Service {
  REDIS(
      6379,
      1000,
      "^\"SET\",\"([0-9.]+)\"",
      List.of(
          new Load("Redis, 50 connections", "SET under redis-benchmark", 50, 2.5),
          new Load("Redis, 1 connection", "SET under redis-benchmark", 1, 2))),
  POSTGRESQL(
      5432,
      50,
      "^tps = ([0-9.]+)",
      List.of(new Load("PostgreSQL, 4 connections", "transactions of pgbench", 4, 2.5))),
  NGINX(
      80,
      1000,
      "^Requests/sec: +([0-9.]+)",
      List.of(new Load("nginx, 50 connections", "requests of wrk for a small page", 50, 1)));

  /**
   * One measurement.
   *
   * @param goal the least rate of a protected machine, relative to that of the other vmft
   */
  record Load(String name, String what, int connections, double goal) {}

  static final List<String> NAMES = Stream.of(values()).map(Service::lowerCase).toList();

  /** wrk counts these among its requests, and succeeds. */
  private static final Pattern ERRORS = Pattern.compile("(Non-2xx.*|Socket errors.*)");

  private final int guestPort;
  private final double coldRate;
  private final Pattern rate;

  @SuppressWarnings("ImmutableEnumChecker") // from List.of
  private final List<Load> loads;

  Service(int guestPort, double coldRate, String rate, List<Load> loads) {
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
    try (InputStream script = Service.class.getResourceAsStream(lowerCase() + ".sh")) {
      String text = new String(script.readAllBytes(), UTF_8);
      return Programs.concat(
          List.of("env", "PASSWORD=" + password, "sh", "-c", text, lowerCase()),
          Stream.of(arguments).map(Object::toString).toList());
    }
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
    return Double.parseDouble(client.require(rate));
  }
}
