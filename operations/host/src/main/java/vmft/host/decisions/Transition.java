package vmft.host.decisions;

import static vmft.host.records.MachineState.BOOTING;
import static vmft.host.records.MachineState.LOST;
import static vmft.host.records.MachineState.OFF;
import static vmft.host.records.MachineState.REPLACING;
import static vmft.host.records.MachineState.RUNNING;
import static vmft.host.records.MachineState.SAVED;

import java.util.EnumSet;
import java.util.Set;
import java.util.function.BiConsumer;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Records.Reliance;
import vmft.log.Invariants;

/**
 * The claims with which hosts and commands change the {@link MachineState}, each with the states
 * that it may leave. A takeover changes no state, and belongs to {@code vmft.protocol}.
 */
public enum Transition {
  /** {@code up} or {@code start} asks for a boot, or {@code recover} names the files to use. */
  COMMAND(EnumSet.complementOf(EnumSet.of(RUNNING))),
  /** A host asks for the boot that a replacing {@code up} has not asked for. */
  END_REPLACEMENT(EnumSet.of(REPLACING)),
  /** A replica boots the guest. */
  BOOT(EnumSet.of(BOOTING, RUNNING, LOST)),
  /** A replica continues from saved memory. */
  RESUME(EnumSet.of(SAVED)),
  /** A replica continues from a store. A new arbiter may learn of one while a boot is pending. */
  RECOVER(EnumSet.of(RUNNING, LOST, SAVED, BOOTING)),
  /** The last replica has saved the machine, or its guest has powered off. */
  END(EnumSet.of(RUNNING, LOST)),
  /** One of the two {@link Keepers} stops counting, so that another host can replace it. */
  DROP_KEEPER(EnumSet.of(SAVED, OFF, REPLACING));

  @SuppressWarnings("ImmutableEnumChecker") // never changed
  private final Set<MachineState> sources;

  Transition(Set<MachineState> sources) {
    this.sources = sources;
  }

  /** Asserts the invariants of a claim, before it is sent. */
  public void check(MachineRecord from, Holder to, Reliance reliance) {
    BiConsumer<Boolean, String> require =
        (holds, rule) ->
            Invariants.check(holds, "%s: transition=%s from=%s to=%s", rule, this, from, to);
    require.accept(sources.contains(from.state()), "the state allows the transition");
    require.accept(
        this == END || reliance != Reliance.NOTHING,
        "a claim loses if the description has changed");
    if ((from.state() == LOST || from.state() == RUNNING) && (this == COMMAND || this == BOOT)) {
      require.accept(
          from.hasEnded() || (from.state() == LOST && reliance == Reliance.DESCRIPTION_AND_SILENCE),
          "memory is given up only while both replicas are silent, or after their end");
    }
    if (this != COMMAND) {
      require.accept(
          from.currentCopies().containsAll(to.copies()),
          "only an operator makes an old copy current");
    }
    if (to instanceof Holder.Running) {
      require.accept(
          to.copies().stream().allMatch(it -> it.host().equals(to.host())),
          "a replica starts from its own host's copy");
      require.accept(
          from.copies().rankedOn(to.host()).stream().allMatch(it -> it.rank().mayStart()),
          "the newest copy starts");
    }
  }
}
