package vmft.watch;

import java.util.Optional;
import java.util.function.BiConsumer;
import vmft.mail.ServicesReport;
import vmft.watch.MachineEvent.Kind;

/**
 * Turns the reports of one guest into events. A service that keeps failing also runs for moments,
 * so it counts as up only after a calm period; otherwise each attempt would send two mails.
 */
final class ServiceAlarms {
  /** How long all services must have run before they count as up. */
  private static final long CALM_MILLIS = 30_000;

  /** The share of the volume that must be free before it can raise an alarm again. */
  private static final double ROOMY_SHARE = 0.15;

  private boolean isDown;
  private boolean isFilling;
  private long troubledAt;

  /** The restarts in the last report; none before the first one are news. */
  private long restarts = Long.MAX_VALUE;

  /**
   * @param millis wall clock, since 1970 UTC
   */
  void update(String machine, ServicesReport report, long millis, BiConsumer<Kind, String> events) {
    Optional<String> trouble = report.outage().or(() -> restarted(report));
    restarts = report.restarts();
    if (trouble.isPresent() || report.pending().isPresent()) {
      troubledAt = millis;
    }
    if (trouble.isPresent() && !isDown) {
      isDown = true;
      events.accept(Kind.DOWN, "%s: %s.".formatted(machine, trouble.get()));
    } else if (isDown && millis - troubledAt >= CALM_MILLIS) {
      isDown = false;
      events.accept(Kind.UP, machine + ": its services are up again.");
    }
    if (report.isVolumeLow() && !isFilling) {
      events.accept(Kind.FILLING, "%s: %s.".formatted(machine, report.volumeSentence()));
    }
    isFilling =
        report.isVolumeLow()
            || (isFilling && report.volumeFreeBytes() < ROOMY_SHARE * report.volumeBytes());
  }

  /** A restart may begin and end between two reports. */
  private Optional<String> restarted(ServicesReport report) {
    return report.services().stream()
        .filter(it -> report.restarts() > restarts && it.restarts() > 0)
        .map(ServicesReport.Service::sentence)
        .reduce((one, other) -> one + "; " + other);
  }
}
