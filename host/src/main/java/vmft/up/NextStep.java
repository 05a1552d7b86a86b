package vmft.up;

import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.control.MachineRecord;
import vmft.control.ReplicaReport;
import vmft.protocol.ReplicaState;

/** What {@code vmft up} does next about its machine. */
public sealed interface NextStep {
  /** Nobody runs the machine: claim this term, and switch it on. */
  record Start(long term) implements NextStep {}

  /** The machine runs without a backup: become it. */
  record Join(HostAndPort live) implements NextStep {}

  /** Look again later; {@code why} is one line for the operator. */
  record Wait(String why) implements NextStep {}

  /** There is nothing to run; {@code why} is one line for the operator. */
  record End(String why) implements NextStep {}

  /**
   * A live replica repeats its claim every few seconds. After this time without one it has lost its
   * host, or the arbiter and with it the right to speak for long.
   */
  Duration LOST = Duration.ofSeconds(15);

  /**
   * What this host knows and wants.
   *
   * @param name of the machine, for messages
   * @param anew whether the operator accepts that an earlier run is gone
   * @param survivesPowerCut whether the machine can start again from a disk that shuts out its old
   *     replicas, as after a power cut
   */
  record Wish(String name, boolean anew, boolean survivesPowerCut) {}

  /**
   * @param record what the arbiter knows
   * @param holder what the live replica says that the arbiter names; empty if it does not answer
   */
  static NextStep of(Wish wish, MachineRecord record, Optional<ReplicaReport> holder) {
    if (record.term() == 0) {
      return new Start(1);
    }
    if (record.isOff()) {
      return wish.anew
          ? new Start(record.term() + 1)
          : new End(
              "%s was switched off by its guest. To start it again: ./vmft up %1$s --new"
                  .formatted(wish.name));
    }
    if (holder.isPresent()) {
      return besides(holder.get(), record.address().orElseThrow());
    }
    String place = record.address().map(it -> " at " + it).orElse("");
    if (record.silence().compareTo(LOST) < 0) {
      return new Wait("%s runs%s, which does not answer here".formatted(wish.name, place));
    }
    return wish.anew || wish.survivesPowerCut
        ? new Start(record.term() + 1)
        : new Wait(
            "%s ran%s, which has been silent for long. It lives there in memory, so only that host can continue it. If it is lost, start it anew: ./vmft up %s --new"
                .formatted(wish.name, place, wish.name));
  }

  /** The machine runs elsewhere. */
  private static NextStep besides(ReplicaReport live, HostAndPort address) {
    if (live.status().protectionOff()) {
      return new Wait(
          "an operator has turned protection off; to turn it on, type at %s: ./vmft reprotect %s"
              .formatted(address.host(), live.machine()));
    }
    return live.status().state() == ReplicaState.UNPROTECTED
        ? new Join(address)
        : new Wait(
            "SPARE: the machine runs at %s and has a backup. This host becomes the next one"
                .formatted(address));
  }
}
