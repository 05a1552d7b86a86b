package vmft.control;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import vmft.core.Program;
import vmft.event.Event;
import vmft.host.records.Reach;
import vmft.mail.ServicesReport;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/**
 * What a running replica answers to every {@link ReplicaRequest}.
 *
 * @param obstacle why the replica did not do what was asked, in one line; null if it did
 * @param atMicros wall clock of the replica's host, in microseconds since 1970 UTC
 * @param machine unique name
 * @param process the replica's process; 0 if it runs on another host
 * @param address where the replica waits for another one; null if it does not
 * @param partner where the other replica listens or listened; null if there was none
 * @param protect the command that starts a new backup; null if the replica takes none
 * @param supervised whether another program has started this replica and replaces a dead backup
 * @param changedMicros wall clock at which the machine became protected or lost its protection, in
 *     microseconds since 1970 UTC
 * @param takeover the steps by which this replica took the machine over, from the last message of
 *     the other one; null if it did not
 * @param reach null if its release does not say
 * @param console where {@code vmft console} attaches; null if it does not listen
 * @param services null if the guest has not reported any to this replica
 * @param warnings what slows or endangers the replica on its host, one line each
 * @param death the last one of its guest; null if this replica knows of none
 * @param consoleRun when the offsets of its console began, in milliseconds since 1970 UTC; 0 if the
 *     replica keeps no log of the console
 */
public record ReplicaReport(
    String obstacle,
    long atMicros,
    String machine,
    long process,
    String address,
    String partner,
    String protect,
    boolean supervised,
    long changedMicros,
    List<Event> takeover,
    ReplicaStatus status,
    Reach reach,
    String console,
    ServicesReport services,
    List<String> warnings,
    GuestDeath death,
    long consoleRun) {
  /** The process that means a replica of another host. */
  private static final long ELSEWHERE = 0;

  private static final Pattern LOOPBACK = Pattern.compile("127\\.|localhost:|\\[::1]");

  public ReplicaReport {
    // Older releases send none.
    warnings = warnings == null ? List.of() : warnings.stream().filter(Objects::nonNull).toList();
  }

  /** Returns this report as another host sees the replica. */
  public ReplicaReport elsewhere() {
    return new ReplicaReport(
        obstacle,
        atMicros,
        machine,
        ELSEWHERE,
        address,
        partner,
        protect,
        supervised,
        changedMicros,
        takeover,
        status,
        reach,
        console,
        services,
        warnings,
        death,
        consoleRun);
  }

  public boolean keepsDeadGuest() {
    return death != null && death.isKept();
  }

  public boolean hasDeadGuest() {
    return death != null && death.isDead();
  }

  public boolean isHere() {
    return process != ELSEWHERE;
  }

  /**
   * Returns the replica's host. Replicas that can only be on one computer differ in their ports.
   */
  public String place() {
    return address == null ? "process " + process : placeOf(address);
  }

  /** Returns the {@link #place} of the other replica. */
  public String partnerPlace() {
    return partner == null ? "its primary" : placeOf(partner);
  }

  private static String placeOf(String address) {
    return LOOPBACK.matcher(address).lookingAt() ? address : address.replaceFirst(":\\d+$", "");
  }

  /** Lines that say how an unprotected machine gets a backup; none in any other state. */
  public List<String> howToProtect() {
    if (status.state() != ReplicaState.UNPROTECTED) {
      return List.of();
    }
    if (supervised) {
      return List.of(
          status.protectionOff()
              ? Program.named("To turn protection on again: ./vmft reprotect ") + machine
              : "It gets a new backup soon.");
    }
    return protect == null
        ? List.of(
            Program.named(
                "It was started without a way to add a backup; see ./vmft protect --help"))
        : List.of("To protect it, start a new backup:", "  " + protect);
  }

  /** Whether both reports come from one replica. */
  public boolean isSameAs(ReplicaReport other) {
    return address == null ? process == other.process : address.equals(other.address);
  }
}
