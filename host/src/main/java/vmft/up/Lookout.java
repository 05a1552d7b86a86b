package vmft.up;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.fleet.Fleet;
import vmft.fleet.Here;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.Watch;
import vmft.run.OfferedMachine;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/** Follows one machine at the arbiter and at its holder. Not thread-safe. */
public final class Lookout {
  /** A replica answers in milliseconds, unless its host is very busy. */
  public static final Duration PATIENCE = Duration.ofSeconds(3);

  private final Registry registry;
  private final TlsSettings tls;
  private final String name;
  private final Watch watch = new Watch();
  private boolean noReplicaHere;

  /**
   * One look at the machine.
   *
   * @param machine silent for at most as long as it has been {@code watched}
   * @param holder what the replica at the holder's address says, if it runs this machine
   * @param vacant see {@link Watch#vacant}
   */
  public record Sight(
      Fleet fleet,
      MachineRecord machine,
      Optional<ReplicaReport> holder,
      Duration watched,
      Duration vacant) {
    public NextStep nextStep(Here here, boolean invited, boolean leaving) {
      NextStep.Part part = new NextStep.Part(invited, leaving, vacant);
      return NextStep.of(fleet, machine, here, part, holder.map(ReplicaReport::status));
    }
  }

  public Lookout(Registry registry, TlsSettings tls, String name) {
    this.registry = registry;
    this.tls = tls;
    this.name = name;
  }

  /** For a caller that has the lock of the machine's folder, or has found it free. */
  public Lookout withoutReplicaHere() {
    noReplicaHere = true;
    return this;
  }

  /**
   * @param everything whether the fleet has the other machines, too
   * @param patience with the holder
   * @throws IOException with one line if no majority of the hosts answers
   */
  public Sight look(boolean everything, Duration patience) throws IOException {
    long began = System.nanoTime();
    try {
      Fleet fleet = everything ? registry.read() : registry.read(name);
      return look(fleet, began, System.nanoTime(), patience);
    } catch (IOException e) {
      watch.onGap();
      throw e;
    }
  }

  /** Uses a read that another thread has made between two monotonic times. */
  public Sight look(Fleet fleet, long began, long ended, Duration patience) {
    MachineRecord machine = watch.onRead(fleet.machine(name), began, ended);
    // Replicas of older releases take no lock, but they have no store either.
    boolean dead =
        noReplicaHere
            && !machine.holder().store().isEmpty()
            && machine.holder().host().equals(registry.hosts().self());
    Optional<ReplicaReport> holder =
        machine.holder().address().filter(it -> !dead).flatMap(it -> ask(it, patience));
    return new Sight(
        fleet, machine, holder, watch.watched(), watch.vacant(holder.map(ReplicaReport::status)));
  }

  /** Another machine may have taken the address since. */
  private Optional<ReplicaReport> ask(HostAndPort address, Duration patience) {
    try {
      return Optional.of(OfferedMachine.status(address, tls, patience))
          .filter(it -> it.machine().equals(registry.hosts().machine(name).name()))
          .filter(it -> it.status().state().isLive() || it.status().state().isClaiming());
    } catch (IOException | TlsException e) { // the operator may be copying the certificate
      return Optional.empty();
    }
  }
}
