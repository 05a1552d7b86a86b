package vmft.host.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.Sha256;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.decisions.Change;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.Notes;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.host.records.Description.Wanted;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Setting;
import vmft.mail.GuestCommand;
import vmft.mail.GuestReleases;
import vmft.mail.Releases;
import vmft.mail.ServicesReport;
import vmft.net.Publication;
import vmft.run.OfferedMachine;

/**
 * Gives a running machine a release. The guest keeps it on its volume and moves its containers
 * there, and the hosts follow with the ports. So a command only begins that; see {@link
 * UpdateWatch}.
 *
 * @param blueprint of the machine before the update
 * @param state of its guest then
 * @param progress receives lines for the operator
 */
public record RunningServices(
    Registry registry,
    String name,
    Blueprint blueprint,
    GuestReleases.State state,
    Consumer<String> progress) {
  /** The time in which a replica has to take over, or to start. */
  private static final Duration REPLICA_TIMEOUT = TimeLimit.ofSeconds(60);

  /** A guest that is only slow has not failed, and one that hangs is reset earlier. */
  static final Duration GUEST_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration POLL = Duration.ofMillis(100);

  /** What a release changes in the description of its machine. */
  public record Looks(Optional<String> ports, Optional<String> images) {
    public Blueprint of(Blueprint machine) {
      Blueprint next = images.map(it -> machine.with(Setting.SERVICES, it)).orElse(machine);
      return ports
          .filter(_ -> machine.usesGateways())
          .map(it -> next.with(Setting.PUBLISH, it))
          .orElse(next);
    }
  }

  /**
   * Connects to a machine's services. Returns empty if no replica answers, or its guest takes no
   * updates.
   *
   * @param waits whether to wait for a replica
   * @throws VmftException if the guest is dead or silent
   */
  public static Optional<RunningServices> of(
      Registry registry, String name, boolean waits, Consumer<String> progress)
      throws IOException, InterruptedException {
    Notes notes = new Notes(System::nanoTime, progress);
    for (long began = System.nanoTime(), answered = began; ; Thread.sleep(POLL)) {
      MachineRecord machine = registry.readMachine(name);
      boolean starts =
          machine.isDetached()
              && (machine.state() == MachineState.BOOTING || machine.state() == MachineState.SAVED);
      if (!(machine.hasReplica() || starts)
          || !machine.has(Blueprint::hasServices)
          || !machine.isWanted(Wanted.RUNNING)) {
        return Optional.empty();
      }
      Optional<ReplicaReport> live = ask(registry, machine);
      if (live.filter(ReplicaReport::keepsDeadGuest).isPresent()) {
        throw new VmftException(
            Failure.UNREACHABLE,
            "%s is unchanged: %s".formatted(name, live.get().death().sentence()));
      }
      Optional<ServicesReport> report =
          live.map(ReplicaReport::services).filter(it -> !it.isStale());
      if (report.isPresent()) {
        return report.get().version() == null
            ? Optional.empty()
            : Optional.of(
                new RunningServices(
                    registry,
                    name,
                    machine.blueprint().orElseThrow(),
                    new GuestReleases(new ListedRoute(registry, name)).describe(),
                    progress));
      }
      answered = live.isPresent() ? System.nanoTime() : answered;
      if (live.isEmpty() && (!waits || System.nanoTime() - answered > REPLICA_TIMEOUT.toNanos())) {
        return Optional.empty();
      } else if (System.nanoTime() - began > GUEST_TIMEOUT.toNanos()) {
        throw new VmftException(
            Failure.UNREACHABLE,
            Program.named(
                    "%s is unchanged: its guest does not answer; to reset it: ./vmft restart %1$s --hard")
                .formatted(name));
      }
      notes.onceItLasts(
          "WAITING for %s: %s"
              .formatted(
                  name,
                  live.isEmpty() && !starts
                      ? "its live replica does not answer"
                      : "its guest is booting"));
    }
  }

  static Optional<ReplicaReport> ask(Registry registry, MachineRecord machine) {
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

  /** Whether the guest of a machine is dead, so that its services cannot end. */
  static boolean hasDeadGuest(Registry registry, String name) throws IOException {
    return ask(registry, registry.readMachine(name))
        .filter(ReplicaReport::keepsDeadGuest)
        .isPresent();
  }

  public GuestReleases guest() {
    return new GuestReleases(new ListedRoute(registry, name));
  }

  /** The number that the next release gets. */
  public long nextNumber() {
    return state.version() + 1;
  }

  /** Tells the hosts what to describe once a release works, and lets the guest move to it. */
  public void begin(GuestReleases.Next release, Looks looks)
      throws IOException, InterruptedException {
    Blueprint next = looks.of(blueprint);
    new Operator(registry, name, progress)
        .change(seen -> Change.announce(seen.fleet(), seen.machine(), next, nextNumber()));
    try {
      guest().guardFiles(state, release instanceof GuestReleases.Next.Kept).forEach(progress);
      hand(release, next, Optional.empty());
    } catch (GuestCommand.Refused e) {
      if (guest().describe().version() == state.version()) { // else another update owns the ports
        describe(new Looks(Optional.empty(), Optional.empty()));
      }
      throw e;
    }
  }

  /** Leaves a release on the volume. It changes nothing until a boot has this wish. */
  public void stage(GuestReleases.Next release, Looks looks, BootWish wish)
      throws IOException, InterruptedException {
    hand(release, looks.of(blueprint), Optional.of(wish));
  }

  private void hand(GuestReleases.Next release, Blueprint next, Optional<BootWish> wish)
      throws IOException, InterruptedException {
    List<Integer> targets =
        next.ports().stream()
            .filter(it -> it.protocol() == Publication.Protocol.TCP)
            .map(Publication::guestPort)
            .distinct()
            .toList();
    String note =
        seal(
            blueprint.get(Setting.PUBLISH).orElse("")
                + "\n"
                + blueprint.get(Setting.SERVICES).orElseThrow());
    guest().begin(release, state.version(), note, targets, wish).forEach(progress);
  }

  /** Describes the release that runs. */
  public void describe(Looks looks) throws IOException, InterruptedException {
    new UpdateWatch(registry, name, progress).describe(looks);
  }

  /** Returns how the machine was described while it had a kept release, as far as that is known. */
  public Looks looksOf(Releases.Entry release) {
    List<String> lines = unseal(release.note()).stream().flatMap(String::lines).toList();
    return new Looks(
        lines.stream().findFirst().filter(it -> !it.isEmpty()), lines.stream().skip(1).findFirst());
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
