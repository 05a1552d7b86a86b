package vmft.watch;

import java.util.Locale;

/**
 * Something that an operator should know about a machine.
 *
 * @param millis wall clock, since 1970 UTC
 * @param machine its unique name
 * @param text one line that says what, and why
 */
public record MachineEvent(long millis, Kind kind, String machine, String text) {
  /** Other hosts have written parts of it, and it may become the subject of a mail. */
  public MachineEvent {
    machine = machine.replaceAll("\\p{Cntrl}", " ");
    text = text.replaceAll("\\p{Cntrl}", " ");
  }

  /** What happened. Commands and pages get the name in lower case. */
  public enum Kind {
    /** Either host can fail. */
    PROTECTED,
    /** The loss of one more host would end the machine. */
    UNPROTECTED,
    /** Another replica runs the machine. */
    MOVED,
    /** No replica answers. */
    SILENT,
    /** The machine has booted again, so what it had in memory is gone. */
    RESTARTED,
    /** The machine's guest has powered off. */
    OFF,
    /** An operator has stopped it. */
    STOPPED,
    /** The guest's kernel has panicked, or the guest has fallen silent. */
    DIED,
    /** A service has failed, is unhealthy or has been restarted, or the guest is silent. */
    DOWN,
    /** All services have run for half a minute since. */
    UP,
    /** Less than a tenth of the volume is free. */
    FILLING,
    /** An attempt to archive the machine has failed, or its last archive is old. */
    UNARCHIVED,

    /** It has a new archive since. */
    ARCHIVED,

    /** A host has repaired its files of the machine from another copy. */
    REPAIRED,

    /** A host has found damage that it could not repair. */
    DAMAGED,

    /** No majority of the hosts answers, so nothing is known. It names no machine. */
    UNKNOWN;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
