package vmft.host.records;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.net.LoopbackPorts;
import vmft.net.Publication;

/**
 * What operators want of a machine. Hosts only finish what their commands have begun.
 *
 * @param version counts changes from 1
 * @param detached whether {@code vmft host} runs the replicas; otherwise {@code vmft up} does
 * @param replacing whether an {@code up} is powering the machine off in order to boot it again
 * @param next what that {@code up} wants to boot, which is empty if hosts can only undo it; or the
 *     machine after an update
 * @param release the number of that update's release, which has to work first; 0 without one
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
    long release,
    int backups,
    LoopbackPorts hostPorts) {
  public Description(long version, Wanted wanted, boolean detached, Blueprint blueprint) {
    this(version, wanted, detached, blueprint, false, Optional.empty(), 0, 1, LoopbackPorts.NONE);
  }

  /** The state that hosts bring the machine into. */
  public enum Wanted {
    RUNNING,
    STOPPED,
    REMOVED
  }

  /** The ports that no other machine may take. A replacement or an update reserves its own. */
  public List<Publication> ports() {
    return next.isEmpty()
        ? blueprint.ports()
        : Stream.concat(blueprint.ports().stream(), next.get().ports().stream()).toList();
  }

  /** The machine after the update that is announced. */
  public Optional<Blueprint> update() {
    return next.filter(_ -> release > 0);
  }

  /** The next version. An update stays announced as long as the machine is the same. */
  public Description changed(Wanted state, boolean detach, Blueprint parts) {
    Optional<Blueprint> update = update().filter(_ -> parts.equals(blueprint));
    return new Description(
        version + 1,
        state,
        detach,
        parts,
        false,
        update,
        update.isPresent() ? release : 0,
        backups,
        hostPorts);
  }

  /** The next version, with an update in place of any other. */
  public Description announcing(Blueprint after, long number) {
    return new Description(
        version + 1,
        wanted,
        detached,
        blueprint,
        false,
        Optional.of(after),
        number,
        backups,
        hostPorts);
  }

  /** The next version, without an update or a replacement. */
  public Description updated(Blueprint parts) {
    return new Description(
        version + 1, wanted, detached, parts, false, Optional.empty(), 0, backups, hostPorts);
  }

  public Description changed(Wanted state) {
    return changed(state, detached, blueprint);
  }

  public Description withBackups(int count) {
    return new Description(
        version, wanted, detached, blueprint, replacing, next, release, count, hostPorts);
  }

  public Description withHostPorts(LoopbackPorts ports) {
    return new Description(
        version, wanted, detached, blueprint, replacing, next, release, backups, ports);
  }
}
