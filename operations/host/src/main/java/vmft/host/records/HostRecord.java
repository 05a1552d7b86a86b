package vmft.host.records;

import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;

/**
 * A member of the list of hosts, as the arbiter knows it.
 *
 * @param address its name or IP address in the network
 * @param version of its record; 0 without one
 * @param facts empty if it has never run {@code vmft host} of this release
 * @param silence since it last repeated them
 */
public record HostRecord(
    String name,
    String address,
    long version,
    Optional<HostFacts> facts,
    Duration silence,
    LinkRecord links) {
  /** Returns the host's facts, or empty if it is dead. */
  public Optional<HostFacts> present() {
    return facts.filter(it -> silence.compareTo(HostFacts.DEAD) < 0);
  }

  /** Whether it has repeated its record in time, and has no complaint about a link. */
  boolean isPunctual() {
    return facts.isPresent()
        && silence.compareTo(HostFacts.PERIOD) <= 0
        && links.saysSameAs(LinkRecord.NONE);
  }

  public boolean votes() {
    return present().filter(HostFacts::votes).isPresent();
  }

  public boolean isDraining() {
    return facts.filter(HostFacts::draining).isPresent();
  }

  /** Returns the host's disk, or empty if the host is dead or does not report it. */
  public Optional<HostDisk> disk() {
    return present().flatMap(HostFacts::disk);
  }

  public boolean hasSickDisk() {
    return disk().filter(HostDisk::isSick).isPresent();
  }

  /** Where it offers the files of machines; empty if it is dead, or offers none. */
  public Optional<HostAndPort> filesAt() {
    return present()
        .filter(it -> it.filesPort() > 0)
        .flatMap(it -> it.gateway().map(at -> new HostAndPort(at.host(), it.filesPort())));
  }

  /** Whether it would run a replica of some machine; {@link Fitness} decides for each. */
  public boolean takesReplicas() {
    return present().filter(it -> !it.witness() && !it.draining()).isPresent() && !hasSickDisk();
  }
}
