package vmft.host.records;

import java.time.Duration;
import java.util.Optional;

/**
 * The state of a machine, decoded from its description, the claim of its newest term, and the
 * silence of its replicas. What belongs to a state is in that claim, the {@link Holder}. Whether
 * operators want the machine to run is no state, but the goal in its {@link Description}.
 *
 * <p>docs/internals/CONTROL_PLANE.md has the diagram, and {@link vmft.host.decisions.Transition}
 * its arrows.
 */
public enum MachineState {
  /** The arbiter has no description, and knows no replica. */
  UNKNOWN,
  /**
   * A replica holds the term, but the arbiter has no description. An older release has started the
   * machine, or the arbiter has lost its data.
   */
  UNDESCRIBED,
  /** A new arbiter has the description, but no claim that says where the machine is. */
  UNCLAIMED,
  /** An operator has asked for a boot, and no host has begun it. */
  BOOTING,
  /** A replica holds the term, and it or its backup has repeated its claim lately. */
  RUNNING,
  /** A replica holds the term, but both replicas are silent, as after a power cut. */
  LOST,
  /** The last replica has written the memory to its host's disk, and ended. */
  SAVED,
  /** The guest has powered off. */
  OFF,
  /** An {@code up} has powered the guest off, and is about to boot it with other services. */
  REPLACING,
  /** An operator has removed the machine, so the hosts delete its files. */
  REMOVED;

  static MachineState of(Optional<Description> found, long term, Holder holder, Duration silence) {
    if (found.isEmpty()) {
      return holder instanceof Holder.Running ? UNDESCRIBED : UNKNOWN;
    }
    Description description = found.get();
    if (description.wanted() == Description.Wanted.REMOVED) {
      return REMOVED;
    }
    if (term == 0) {
      return UNCLAIMED;
    }
    if (holder instanceof Holder.Running) {
      return silence.compareTo(MachineRecord.LOST) < 0 ? RUNNING : LOST;
    }
    if (holder instanceof Holder.Saved) {
      return SAVED;
    }
    // With hosts of release 1.3, a boot takes two writes, and counts only after its description.
    if (holder instanceof Holder.Boot boot && boot.version() <= description.version()) {
      return BOOTING;
    }
    return description.replacing() ? REPLACING : OFF;
  }
}
