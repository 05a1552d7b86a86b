package vmft.watch;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.json.Json;
import vmft.picture.Picture;

/** What a host shows over HTTP. Nothing there changes a machine. */
public final class WatchPages {
  private static final String OK = "200 OK";

  private static final String UNAVAILABLE = "503 Service Unavailable";
  private static final String READY = "/ready";

  private static final String PAGE = Picture.live();

  /**
   * What a browser gets.
   *
   * @param status of HTTP, such as {@code 200 OK}
   */
  public record Page(String status, String type, String text) {
    /** Returns a page of plain text, for people and scripts. */
    public static Page text(String status, String text) {
      return new Page(status, "text/plain", text);
    }
  }

  /**
   * A machine whose ports this host should publish.
   *
   * @param obstacle why clients do not reach it through this host; empty if they do
   */
  public record Published(String machine, boolean stopped, Optional<String> obstacle) {
    private boolean isServed() {
      return !stopped && obstacle.isEmpty();
    }

    private String line() {
      return isServed()
          ? "This host serves %s.\n".formatted(machine)
          : "This host does not serve %s: %s.\n"
              .formatted(machine, stopped ? "it is stopped" : obstacle.orElseThrow());
    }
  }

  private WatchPages() {}

  /**
   * Creates {@code /ready/NAME} for one machine, or {@code /ready} for all that are not stopped.
   * They tell a load balancer whether to send clients to this host, so protection does not matter.
   *
   * @return empty for any other path
   */
  public static Optional<Page> readiness(String path, List<Published> published) {
    boolean all = path.equals(READY);
    if (!all && !path.startsWith(READY + "/")) {
      return Optional.empty();
    }
    List<Published> meant =
        published.stream()
            .filter(it -> all ? !it.stopped() : path.equals(READY + "/" + it.machine()))
            .toList();
    if (meant.isEmpty()) {
      String what = all ? "a running machine" : "a machine with that name";
      return Optional.of(Page.text(UNAVAILABLE, "This host publishes no port of " + what + ".\n"));
    }
    return Optional.of(
        Page.text(
            meant.stream().allMatch(Published::isServed) ? OK : UNAVAILABLE,
            meant.stream().map(Published::line).collect(Collectors.joining())));
  }

  /**
   * Creates the page at a path.
   *
   * @param machines all that are known
   * @param votes empty without a list of hosts
   * @param certificateEnd of this host; empty without a certificate
   */
  public static Page at(
      String path,
      List<MachineHistory> machines,
      Optional<Votes> votes,
      Optional<Instant> certificateEnd) {
    return switch (path) {
      case "/" -> new Page(OK, "text/html", PAGE);
      case "/data" ->
          new Page(
              OK,
              "application/json",
              Json.line(LivePicture.of(machines, votes, isWell(machines, votes))));
      case "/health" -> health(machines, votes);
      case "/metrics" ->
          new Page(OK, "text/plain; version=0.0.4", Metrics.of(machines, votes, certificateEnd));
      default ->
          Page.text(
              "404 Not Found",
              "There are / for people, /health, /ready for load balancers, and /metrics for Prometheus.\n");
    };
  }

  /**
   * Fails if a machine is not protected or one of its services is down, or if that is unknown, so
   * that any monitoring can use it.
   */
  private static Page health(List<MachineHistory> machines, Optional<Votes> votes) {
    boolean blind = votes.filter(it -> !it.answers()).isPresent();
    boolean servicesRun = machines.stream().allMatch(it -> it.servicesDown().isEmpty());
    String text =
        blind && machines.isEmpty() ? votes.orElseThrow().unknown() + "\n" : sentences(machines);
    return Page.text(isWell(machines, votes) && servicesRun ? OK : UNAVAILABLE, text);
  }

  private static boolean isWell(List<MachineHistory> machines, Optional<Votes> votes) {
    return votes.map(Votes::answers).orElse(true)
        && machines.stream().allMatch(it -> it.isProtected() || it.isStopped());
  }

  private static String sentences(List<MachineHistory> machines) {
    return machines.isEmpty()
        ? "No machine is running.\n"
        : machines.stream()
            .flatMap(it ->
                Stream.concat(
                    Stream.of(it.sentence()), it.servicesDown().stream().map(line -> "  " + line)))
            .collect(Collectors.joining("\n", "", "\n"));
  }
}
