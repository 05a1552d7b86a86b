package vmft.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.decisions.Advice;
import vmft.host.decisions.Keepers;
import vmft.host.files.FolderLock;
import vmft.host.files.MachineFolder;
import vmft.host.loops.Notes;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.tls.Hosts;

/**
 * Empties this host for maintenance. A file asks {@code vmft host} to record that at the arbiter,
 * where replicas and other hosts see it. It lasts until the service starts again.
 */
public final class Drain {
  private static final long POLL_MILLIS = 250;

  private Drain() {}

  private static Path file(Hosts hosts) {
    return MachineFolder.ofHost(hosts).resolve("draining");
  }

  static boolean isOn(Hosts hosts) {
    return Files.exists(file(hosts));
  }

  /** Lets this host take replicas again. */
  public static void cancel(Hosts hosts) throws IOException {
    Files.deleteIfExists(file(hosts));
  }

  /**
   * Returns when this host has no replica left, and other hosts have fetched the copies that it
   * keeps.
   *
   * @param progress receives a line for each machine, and while the command waits
   * @throws IOException with one line if no majority of the hosts answers
   */
  public static void run(Registry registry, Consumer<String> progress)
      throws IOException, InterruptedException {
    Hosts hosts = registry.hosts();
    HostService.requireRunning(hosts);
    Fleet fleet = registry.read();
    Files.write(file(hosts), new byte[0]);
    Set<String> left = new TreeSet<>();
    Notes notes = new Notes(System::nanoTime, progress);
    do {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      for (MachineRecord machine : fleet.machines().values()) {
        if (hasReplica(machine, hosts)) {
          left.add(machine.name());
        } else if (!isUndecided(machine, hosts.self()) && left.remove(machine.name())) {
          progress.accept(whereabouts(machine, hosts.self()));
        }
      }
      notes.onceItLasts(
          "Waiting for %s to leave this host; ./vmft status says more."
              .formatted(String.join(", ", left)));
      if (left.isEmpty() && fleet.host(hosts.self()).filter(it -> !it.isDraining()).isEmpty()) {
        moveCopies(registry, fleet, progress);
        return;
      }
      fleet = registry.read();
    } while (isOn(hosts));
    throw new VmftException(
        Failure.FAILED, "the drain was cancelled, or ./vmft host has started again");
  }

  /** Waits for a while until the machines that do not run have the copies that they can get. */
  private static void moveCopies(Registry registry, Fleet first, Consumer<String> progress)
      throws IOException, InterruptedException {
    String self = registry.hosts().self();
    Notes notes = new Notes(System::nanoTime, progress);
    long began = System.nanoTime();
    Set<String> kept = new TreeSet<>();
    Fleet fleet = first;
    while (true) {
      Set<String> waiting = new TreeSet<>();
      for (MachineRecord machine : fleet.machines().values()) {
        Keepers keepers = new Keepers(fleet, machine);
        if (machine.described().isPresent() && machine.keepers().contains(self)) {
          kept.add(machine.name());
        }
        boolean keeps =
            kept.contains(machine.name()); // it stops counting before its successor does
        if (keepers.isAboutToNeed(self)
            || (keeps
                ? !keepers.candidates().isEmpty()
                : keepers.candidates().equals(List.of(self)))) {
          waiting.add(machine.name());
        }
      }
      if (waiting.isEmpty() || System.nanoTime() - began >= Keepers.PATIENCE.toNanos()) {
        break;
      }
      notes.onceItLasts("Waiting for a second copy of " + String.join(", ", waiting));
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      fleet = registry.read();
    }
    for (String name : kept) {
      progress.accept(whereCopiesAre(new Keepers(fleet, fleet.machine(name)), self));
    }
  }

  /**
   * @throws VmftException if another host should have fetched the only copy
   */
  private static String whereCopiesAre(Keepers keepers, String self) {
    String name = keepers.machine().name();
    if (!keepers.dependOn(self)) {
      return keepers
          .sentence()
          .map(it -> name + " does not run. " + it)
          .orElse(name + " runs again.");
    }
    if (keepers.candidates().isEmpty()) {
      return "WARNING: " + Advice.keptOnlyOn(self, name);
    }
    throw new VmftException(
        Failure.FAILED,
        "only %s has the data of %s, and %s has not fetched it yet; see the log of that host, and repeat this command"
            .formatted(self, name, keepers.candidates().get(0)));
  }

  private static boolean hasReplica(MachineRecord machine, Hosts hosts) throws IOException {
    boolean holds = machine.hasReplica() && machine.holder().host().equals(hosts.self());
    boolean follows =
        machine.hasReplica()
            && machine.backup().filter(it -> it.host().equals(hosts.self())).isPresent();
    if (machine.description().isEmpty() && holds && !machine.isLost()) {
      throw VmftException.badInput(
          "an older release runs %s here, which cannot drain; type ./vmft failover %1$s, and stop its ./vmft up",
          machine.name());
    }
    return (holds || follows) && FolderLock.isTaken(MachineFolder.of(hosts, machine.name()).path());
  }

  /** The replica has ended, and the arbiter has not said yet what has become of its machine. */
  private static boolean isUndecided(MachineRecord machine, String self) {
    return machine.hasReplica() && machine.holder().host().equals(self) && !machine.isLost();
  }

  private static String whereabouts(MachineRecord machine, String self) {
    String name = machine.name();
    String host = machine.holder().host();
    if (machine.hasReplica()) {
      return host.equals(self)
          ? "The replica of %s has ended here, and no other host runs it; see ./vmft status"
              .formatted(name)
          : "%s runs on %s.".formatted(name, host);
    }
    if (machine.state() != MachineState.SAVED || !host.equals(self)) {
      return "%s does not run any more; see ./vmft status".formatted(name);
    }
    return "%s is SAVED here, because no other host could take it. It continues when this host does."
        .formatted(name);
  }
}
