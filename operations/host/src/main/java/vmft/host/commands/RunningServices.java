package vmft.host.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.Sha256;
import vmft.core.VmftException;
import vmft.host.decisions.Change;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.Notes;
import vmft.host.records.Blueprint;
import vmft.host.records.Description.Wanted;
import vmft.host.records.MachineRecord;
import vmft.host.records.Setting;
import vmft.mail.GuestCommand;
import vmft.mail.GuestVersions;
import vmft.mail.ServicesReport;
import vmft.net.Publication;
import vmft.run.OfferedMachine;

/**
 * Updates the services of a running machine without a boot. The guest keeps the wished version on
 * its volume and moves its containers there, so this class only begins that, and watches.
 *
 * @param blueprint of the machine before the update
 * @param state of its guest then
 * @param progress receives lines for the operator
 */
public record RunningServices(
    Registry registry,
    String name,
    Blueprint blueprint,
    GuestVersions.State state,
    Consumer<String> progress) {
  /** The time in which a replica has to take over, or a guest has to boot. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(60);

  /** The time limit for each service. The first start of a database can take minutes. */
  private static final Duration SERVICE_TIMEOUT = Duration.ofMinutes(10);

  private static final long POLL_MILLIS = 100;

  /**
   * Connects to a machine's services. Returns empty unless it runs a guest that takes updates.
   *
   * @param waits whether to wait for a replica or a guest that does not answer yet
   */
  public static Optional<RunningServices> of(
      Registry registry, String name, boolean waits, Consumer<String> progress)
      throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    for (long end = System.nanoTime() + ANSWER_TIMEOUT.toNanos(); ; pause()) {
      MachineRecord machine = registry.readMachine(name);
      if (!machine.hasReplica()
          || !machine.has(Blueprint::hasServices)
          || !machine.isWanted(Wanted.RUNNING)) {
        return Optional.empty();
      }
      Optional<ReplicaReport> live = ask(registry, machine);
      if (waits && live.filter(ReplicaReport::keepsDeadGuest).isPresent()) {
        throw new VmftException(
            Failure.UNREACHABLE,
            "%s is unchanged: %s".formatted(name, live.get().death().sentence()));
      }
      Optional<ServicesReport> report = live.map(ReplicaReport::services);
      if (report.filter(it -> it.version() != null && !it.isStale()).isPresent()) {
        GuestVersions.State state = new GuestVersions(new ListedRoute(registry, name)).describe();
        return Optional.of(
            new RunningServices(
                registry, name, machine.blueprint().orElseThrow(), state, progress));
      }
      if (report.isPresent() || !waits || System.nanoTime() - end > 0) {
        return Optional.empty();
      }
      notes.onceItLasts(
          "WAITING for %s: %s"
              .formatted(
                  name,
                  live.isEmpty() ? "its live replica does not answer" : "its guest is booting"));
    }
  }

  private static Optional<ReplicaReport> ask(Registry registry, MachineRecord machine) {
    try {
      return machine.holder().address().isEmpty()
          ? Optional.empty()
          : Optional.of(
                  OfferedMachine.status(
                      machine.holder().address().get(), registry.tls(), ClusterClient.PATIENCE))
              .filter(it -> it.status().state().isLive());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static void pause() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
  }

  /** Whether the guest of a machine is dead, so that its services cannot end. */
  static boolean hasDeadGuest(Registry registry, String name) throws IOException {
    return ask(registry, registry.readMachine(name))
        .filter(ReplicaReport::keepsDeadGuest)
        .isPresent();
  }

  public GuestVersions guest() {
    return new GuestVersions(new ListedRoute(registry, name));
  }

  /**
   * Publishes the new ports, and hands the guest a version whose parts it has.
   *
   * @param tar that version; empty for the previous one
   * @param next the machine with its images and ports
   */
  public void begin(Optional<byte[]> tar, Blueprint next) throws IOException, InterruptedException {
    List<Publication> ports = new ArrayList<>(blueprint.ports());
    next.ports().stream()
        .filter(it -> blueprint.ports().stream().noneMatch(it::overlaps))
        .forEach(ports::add);
    String both = ports.stream().map(Object::toString).collect(Collectors.joining(" "));
    describe(ports.isEmpty() ? blueprint : blueprint.with(Setting.PUBLISH, both));
    List<Integer> targets =
        next.ports().stream()
            .filter(it -> it.protocol() == Publication.Protocol.TCP)
            .map(Publication::guestPort)
            .distinct()
            .toList();
    try {
      guest()
          .begin(tar, state.version(), seal(blueprint.get(Setting.PUBLISH).orElse("")), targets)
          .forEach(progress);
    } catch (GuestCommand.Refused e) {
      if (guest().describe().version() == state.version()) { // else another update owns the ports
        describe(blueprint);
      }
      throw e;
    }
  }

  /** Changes the published ports and the names of the images. */
  public void describe(Blueprint next) throws InterruptedException {
    new Operator(registry, name, progress)
        .change(seen -> Change.update(seen.fleet(), seen.machine(), next));
  }

  /**
   * Waits until the update that has begun is over, and lets the description follow it.
   *
   * @throws VmftException if it has failed
   */
  public void finish(Blueprint next) throws IOException, InterruptedException {
    ServicesReport report = awaitEnd();
    ServicesReport.Version version = report.version();
    boolean isLatest = version.number() == state.version() + 1;
    if (isLatest && !version.images().isEmpty()) {
      Blueprint present = registry.readMachine(name).blueprint().orElseThrow();
      describe(
          (version.failure() == null ? next : present)
              .with(Setting.SERVICES, version.imageNames()));
    }
    report.warnings().forEach(it -> progress.accept("WARNING: %s: %s".formatted(name, it)));
    if (!isLatest) {
      throw new VmftException(
          Failure.FAILED, "another command has updated %s meanwhile".formatted(name));
    } else if (version.failure() != null) {
      showFailedOutput();
      String back =
          report.problem().isPresent()
              ? Program.named(". To return to the previous version: ./vmft rollback ") + name
              : "";
      throw new VmftException(
          Failure.FAILED,
          "the update of %s has failed: %s%s".formatted(name, version.failure(), back));
    } else if (report.problem().isPresent()) {
      throw new VmftException(
          Failure.FAILED,
          Program.named("%s is updated, but %s. To see why: ./vmft logs %1$s")
              .formatted(name, report.problem().get()));
    }
  }

  private ServicesReport awaitEnd() throws InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    String last = "";
    for (long end = 0; ; pause()) {
      Optional<ServicesReport> report = look();
      Optional<String> obstacle =
          report.isEmpty() ? Optional.of("its guest does not answer") : obstacle(report.get());
      if (obstacle.isEmpty()) {
        return report.orElseThrow();
      }
      if (!obstacle.get().equals(last)) {
        last = obstacle.get();
        end = System.nanoTime() + SERVICE_TIMEOUT.toNanos();
      } else if (System.nanoTime() - end > 0) {
        throw unfinished(last);
      }
      notes.onceItLasts("WAITING for %s: %s".formatted(name, last));
    }
  }

  /** Returns the guest's report, or empty unless it has reported the new version lately. */
  private Optional<ServicesReport> look() {
    try {
      MachineRecord machine = registry.readMachine(name);
      if (!machine.isWanted(Wanted.RUNNING)) {
        throw unfinished("it has been stopped");
      }
      return ask(registry, machine)
          .map(ReplicaReport::services)
          .filter(it ->
              !it.isStale() && it.version() != null && it.version().number() > state.version());
    } catch (IOException e) {
      return Optional.empty(); // the hosts may be electing
    }
  }

  private static Optional<String> obstacle(ServicesReport report) {
    ServicesReport.Version version = report.version();
    if (version.updating() != null) {
      return version.sentence();
    }
    return version.failure() != null || report.problem().isPresent()
        ? Optional.empty()
        : report.pending();
  }

  private VmftException unfinished(String why) {
    return new VmftException(
        Failure.FAILED,
        Program.named(
                "the update of %s is unfinished: %s. It continues by itself; see ./vmft status %1$s")
            .formatted(name, why));
  }

  private void showFailedOutput() throws InterruptedException {
    try {
      List<String> lines = guest().failedOutput();
      progress.accept(
          lines.isEmpty()
              ? "The new container has printed nothing."
              : "The last output of the new container:");
      lines.forEach(it -> progress.accept("  " + it));
    } catch (IOException e) {
      // no container has failed since the last boot
    }
  }

  /** Returns to the previous version, with its ports. False if the guest has none. */
  public boolean rollBack() throws IOException, InterruptedException {
    guest().guardFiles(state, true).forEach(progress);
    if (state.previous().isEmpty()) {
      return false;
    }
    Blueprint next =
        unseal(state.previous().get())
            .filter(it -> !it.isEmpty())
            .map(it -> blueprint.with(Setting.PUBLISH, it))
            .orElse(blueprint);
    progress.accept(
        state.digest().isPresent()
            ? "Undoing the last update of the services. Options of the machine, such as --memory, stay."
            : "Undoing the last update, which has failed or is incomplete.");
    begin(Optional.empty(), next);
    finish(next);
    return true;
  }

  /** Makes a word that the guest can keep, but cannot forge. */
  private String seal(String text) {
    String encoded = Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    MessageDigest digest = Sha256.create();
    digest.update(encoded.getBytes(UTF_8));
    byte[] key = registry.hosts().machine(name).keyFor(MachineId.Reader.REPLICA);
    return Base64.getEncoder().encodeToString(digest.digest(key)) + ":" + encoded;
  }

  private Optional<String> unseal(String word) {
    try {
      String text = new String(Base64.getDecoder().decode(word.replaceFirst(".*:", "")), UTF_8);
      return Optional.of(text).filter(it -> seal(it).equals(word));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
