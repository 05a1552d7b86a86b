package vmft.host.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.decisions.Change;
import vmft.host.loops.Notes;
import vmft.host.records.Description.Wanted;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.mail.GuestReleases;
import vmft.mail.ServicesReport;

/**
 * Waits until a guest has moved to its latest release, and says how that went. Nothing depends on
 * the command that waits.
 *
 * @param progress receives lines for the operator
 */
public record UpdateWatch(Registry registry, String name, Consumer<String> progress) {
  /** The time limit for each service. The first start of a database can take minutes. */
  private static final Duration SERVICE_TIMEOUT = Duration.ofMinutes(10);

  /** A guest that has a release reports it within this time. */
  private static final Duration REPORT_TIMEOUT = TimeLimit.ofSeconds(30);

  private static final Duration POLL = Duration.ofMillis(100);
  private static final String NOT_BEGUN = "its guest has not taken the release";

  /**
   * Returns when clients get the release with this number, and nothing else.
   *
   * @throws VmftException if it has failed
   */
  public void finish(long number, RunningServices.Looks looks)
      throws IOException, InterruptedException {
    ServicesReport report = awaitEnd(number);
    ServicesReport.Version version = report.version();
    showWarnings(report);
    if (version.number() != number) {
      throw new VmftException(
          Failure.FAILED, "another command has updated %s meanwhile".formatted(name));
    }
    requireSuccess(report);
    describe(
        new RunningServices.Looks(
            looks.ports(),
            looks
                .images()
                .or(() -> Optional.of(version.imageNames()).filter(it -> !it.isEmpty()))));
    if (report.problem().isPresent()) {
      throw new VmftException(
          Failure.FAILED,
          Program.named("%s is updated, but %s. To see why: ./vmft logs %1$s")
              .formatted(name, report.problem().get()));
    }
  }

  /**
   * The same after a boot, for which the hosts have described the release already.
   *
   * @param before the description that a withdrawal brings back
   */
  public void finishBoot(long number, RunningServices.Looks looks, RunningServices.Looks before)
      throws IOException, InterruptedException {
    ServicesReport.Version version = awaitEnd(number).version();
    if (version.number() == number && version.wasWithdrawn()) {
      describe(before);
    }
    finish(number, looks);
  }

  private void showWarnings(ServicesReport report) {
    report.warnings().forEach(it -> progress.accept("WARNING: %s: %s".formatted(name, it)));
  }

  void requireSuccess(ServicesReport report) throws InterruptedException {
    String failure = report.version().failure();
    if (failure != null) {
      showFailedOutput();
      throw new VmftException(
          Failure.FAILED,
          "the update of %s has failed: %s%s"
              .formatted(
                  name,
                  failure,
                  report.version().wasWithdrawn()
                      ? ""
                      : Program.named(
                              ". To return to the last release that has worked: ./vmft rollback ")
                          + name));
    }
  }

  void describe(RunningServices.Looks looks) throws IOException, InterruptedException {
    new Operator(registry, name, progress)
        .change(seen -> Change.update(seen.fleet(), seen.machine(), looks.of(seen.blueprint())));
    if (looks.ports().isPresent()) {
      new PortsWatch(registry, name, progress).await();
    }
  }

  /** Waits until the guest has at least this release, and has done all that it can for it. */
  ServicesReport awaitEnd(long number) throws InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    String last = "";
    for (long end = 0; ; Thread.sleep(POLL)) {
      Optional<ServicesReport> report = look();
      Optional<String> obstacle =
          report.isEmpty()
              ? Optional.of("its guest does not answer")
              : obstacle(report.get(), number);
      if (obstacle.isEmpty()) {
        return report.orElseThrow();
      }
      if (!obstacle.get().equals(last)) {
        last = obstacle.get();
        end =
            System.nanoTime()
                + (last.equals(NOT_BEGUN) ? REPORT_TIMEOUT : SERVICE_TIMEOUT).toNanos();
      } else if (System.nanoTime() - end > 0) {
        report.ifPresent(this::showWarnings);
        throw unfinished(last);
      }
      notes.onceItLasts("WAITING for %s: %s".formatted(name, last));
    }
  }

  /** Returns the guest's report, or empty unless it has sent one lately. */
  private Optional<ServicesReport> look() {
    try {
      MachineRecord machine = registry.readMachine(name);
      if (!machine.isWanted(Wanted.RUNNING) || machine.state() == MachineState.OFF) {
        throw unfinished("it has been stopped");
      }
      Optional<ReplicaReport> live = RunningServices.ask(registry, machine);
      if (live.filter(ReplicaReport::keepsDeadGuest).isPresent()) {
        throw unfinished(live.get().death().sentence().replaceFirst("\\.$", ""));
      }
      return live.map(ReplicaReport::services).filter(it -> !it.isStale() && it.version() != null);
    } catch (IOException e) {
      return Optional.empty(); // the hosts may be electing
    }
  }

  private static Optional<String> obstacle(ServicesReport report, long number) {
    ServicesReport.Version version = report.version();
    if (version.number() < number || report.isHeld()) {
      return Optional.of(NOT_BEGUN);
    } else if (version.updating() != null) {
      return version.sentence().or(() -> Optional.of("its services are starting"));
    }
    return report.problem().isPresent() ? Optional.empty() : report.pending();
  }

  private VmftException unfinished(String why) {
    return new VmftException(
        Failure.FAILED,
        Program.named("the update of %s is unfinished: %s; see ./vmft status %1$s")
            .formatted(name, why));
  }

  void showFailedOutput() throws InterruptedException {
    try {
      List<String> lines = new GuestReleases(new ListedRoute(registry, name)).failedOutput();
      progress.accept(
          lines.isEmpty()
              ? "The new container has printed nothing."
              : "The last output of the new container:");
      lines.forEach(it -> progress.accept("  " + it));
    } catch (IOException e) {
      // no container has failed since the last boot
    }
  }
}
