package vmft.cli;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.control.ReplicaReport;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.find.FoundMachine;
import vmft.find.Machines;
import vmft.host.decisions.Health;
import vmft.host.loops.Notes;
import vmft.host.records.Blueprint;

/** Waits until machines are protected and their services work, for {@code status --wait}. */
final class Readiness {
  static final Duration USUAL_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration POLL = Duration.ofMillis(500);

  private Readiness() {}

  /**
   * Returns what is still missing after the timeout.
   *
   * @param name or its beginning; empty for all machines
   */
  static Optional<String> await(
      TlsOptions tls, String name, Duration timeout, Consumer<String> progress)
      throws InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    for (long end = System.nanoTime() + timeout.toNanos(); ; Thread.sleep(POLL)) {
      Optional<String> obstacle = obstacle(tls, name);
      if (obstacle.isEmpty() || System.nanoTime() - end >= 0) {
        return obstacle.map(it -> "after %d s, %s".formatted(timeout.toSeconds(), it));
      }
      notes.onceItLasts("WAITING: " + obstacle.get());
    }
  }

  private static Optional<String> obstacle(TlsOptions tls, String name)
      throws InterruptedException {
    try {
      Machines.Selection found = tls.machines(_ -> {}).select(name);
      return found.failures().stream()
          .findFirst()
          .or(() -> Optional.of("no machine runs").filter(_ -> found.machines().isEmpty()))
          .or(() -> found.machines().stream().flatMap(it -> obstacle(it).stream()).findFirst());
    } catch (VmftException e) {
      if (e.failure() == Failure.BAD_INPUT) {
        throw e;
      }
      return Optional.of(e.getMessage()); // the hosts may be starting
    }
  }

  private static Optional<String> obstacle(FoundMachine machine) {
    ReplicaReport live;
    try {
      live = machine.live();
    } catch (VmftException _) {
      return Optional.of(machine.name() + " does not run");
    }
    if (!machine
        .checkup()
        .map(it -> it.health().level() == Health.Level.PROTECTED)
        .orElse(live.status().isProtected())) {
      return Optional.of(machine.name() + " is not protected");
    } else if (live.hasDeadGuest()) {
      return Optional.of("the guest of %s is dead".formatted(machine.name()));
    } else if (live.services() != null) {
      return live.services().obstacle().map(it -> machine.name() + ": " + it);
    }
    return machine
        .checkup()
        .filter(it -> it.machine().has(Blueprint::hasServices))
        .map(_ -> "the guest of %s is booting".formatted(machine.name()));
  }
}
