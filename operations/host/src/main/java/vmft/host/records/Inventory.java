package vmft.host.records;

import java.util.Optional;
import java.util.Set;

/**
 * What one host has of a machine.
 *
 * @param copies ids of its copies of the disk
 * @param savedBy the replica whose memory is saved here; empty if there is none
 * @param hasGuest whether it has all files of the guest
 * @param hasNextGuest the same for {@link Description#next}
 * @param progress of its copy among {@link Copies#current}; empty if that has not been measured
 */
public record Inventory(
    String host,
    Set<String> copies,
    Optional<String> savedBy,
    boolean hasGuest,
    boolean hasNextGuest,
    Optional<Progress> progress) {
  public Inventory(String host, Set<String> copies, Optional<String> savedBy, boolean hasGuest) {
    this(host, copies, savedBy, hasGuest, false, Optional.empty());
  }

  public Inventory with(Progress measured) {
    return new Inventory(host, copies, savedBy, hasGuest, hasNextGuest, Optional.of(measured));
  }

  public Inventory withNextGuest() {
    return new Inventory(host, copies, savedBy, hasGuest, true, progress);
  }

  public static Inventory empty(String host) {
    return new Inventory(host, Set.of(), Optional.empty(), false);
  }

  /** This host's store, if it counts. Whether its files are there, only a recovery finds out. */
  public Optional<Copy> currentStore(MachineRecord machine) {
    return Copy.on(host, machine.currentStores());
  }

  /** This host's copy, if it is current. */
  public Optional<Copy> currentCopy(MachineRecord machine) {
    return machine.currentCopies().stream()
        .filter(copy -> copy.host().equals(host) && copies.contains(copy.id()))
        .findFirst();
  }

  /** Whether the saved memory is the machine's: no other replica has won a term since. */
  public boolean hasMemoryOf(MachineRecord machine) {
    return savedBy.filter(machine.holder().replica()::equals).isPresent();
  }
}
