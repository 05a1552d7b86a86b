package vmft.host.records;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.net.LoopbackPorts;
import vmft.net.Publication;

/**
 * What operators want of a machine. Only their commands change that.
 *
 * @param version counts changes from 1
 * @param detached whether {@code vmft host} runs the replicas; otherwise {@code vmft up} does
 * @param replacing whether an {@code up} is powering the machine off in order to boot it again
 * @param next what that {@code up} wants to boot; empty if hosts can only undo it
 * @param backups how many the machine should have, 1 or 2
 * @param hostPorts what its guest may reach of its host's 127.0.0.1
 */
public record Description(
    long version,
    Wanted wanted,
    boolean detached,
    Blueprint blueprint,
    boolean replacing,
    Optional<Blueprint> next,
    int backups,
    LoopbackPorts hostPorts) {
  public Description(long version, Wanted wanted, boolean detached, Blueprint blueprint) {
    this(version, wanted, detached, blueprint, false, Optional.empty(), 1, LoopbackPorts.NONE);
  }

  /** The state that hosts bring the machine into. */
  public enum Wanted {
    RUNNING,
    STOPPED,
    REMOVED
  }

  /** The ports that no other machine may take. A replacement reserves those of its next boot. */
  public List<Publication> ports() {
    return next.isEmpty()
        ? blueprint.ports()
        : Stream.concat(blueprint.ports().stream(), next.get().ports().stream()).toList();
  }

  /** The next version. */
  public Description changed(Wanted state, boolean detach, Blueprint parts) {
    return new Description(
        version + 1, state, detach, parts, false, Optional.empty(), backups, hostPorts);
  }

  public Description changed(Wanted state) {
    return changed(state, detached, blueprint);
  }

  public Description withBackups(int count) {
    return new Description(version, wanted, detached, blueprint, replacing, next, count, hostPorts);
  }

  public Description withHostPorts(LoopbackPorts ports) {
    return new Description(version, wanted, detached, blueprint, replacing, next, backups, ports);
  }
}
