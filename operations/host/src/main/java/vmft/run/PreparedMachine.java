package vmft.run;

import vmft.core.Term;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.run.MachineOffer.Services;
import vmft.snapshot.Checkpoint;

/**
 * A machine that a replica on this host is about to run. The code that runs it closes the machine
 * and the disk.
 *
 * @param self identifies it
 * @param guestFiles see {@link vmft.image.GuestFiles#text}
 * @param disk outside the machine
 * @param services what it uses on other hosts
 * @param at where it stands; null before power-on
 */
public record PreparedMachine(
    Machine machine,
    MachineIdentity self,
    String guestFiles,
    DiskAttachment disk,
    Services services,
    Checkpoint at) {

  /** Returns this machine after a snapshot has been restored. */
  public PreparedMachine at(Checkpoint restored) {
    return new PreparedMachine(machine, self, guestFiles, disk, services, restored);
  }

  public PreparedMachine in(Term term) {
    return new PreparedMachine(machine, self.in(term), guestFiles, disk, services, at);
  }
}
