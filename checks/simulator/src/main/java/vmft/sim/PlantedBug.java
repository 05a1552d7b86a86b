package vmft.sim;

import vmft.channel.Message;
import vmft.replica.Watchdog;

/**
 * Changes one part of an otherwise correct run. Tests plant bugs to prove that the checkers find
 * them.
 */
interface PlantedBug {
  PlantedBug NONE = new PlantedBug() {};

  /** Creates the ports of the replica on this host. */
  default SimPorts ports(SimHost host, SimRandom random) {
    return host.world.hasIllGuest() ? new WatchedPorts(host, random) : new SimPorts(host, random);
  }

  /** Whether some seeds have a guest that falls ill. Only the usual ports watch such a guest. */
  default boolean allowsIllness() {
    return this == NONE;
  }

  /** Replaces the rules of each watchdog. */
  default Watchdog.Rules watchdog(Watchdog.Rules rules) {
    return rules;
  }

  /** Creates the machine of a replica. */
  default SimMachine machine(Role role, SimMachine.Parts parts) {
    return new SimMachine(parts);
  }

  /** Replaces a message that {@code to} receives. */
  default Message received(Role to, Message message) {
    return message;
  }

  /** How much later than it arrives a replica handles the log. */
  default long backlog(Role to) {
    return 0;
  }

  /**
   * A disk request has reached the server, has been executed, or its answer has reached the host.
   */
  default void diskStep(Role role) {}

  /** Guarantees of the disk server. */
  enum DiskGuarantee {
    /** Only the newest holder writes. */
    FENCE,
    /** An opening is answered after all requests of earlier holders have ended. */
    DRAIN,
    /** A flush is answered after all earlier writes are durable. */
    FLUSH,
    /** Whoever copies the disk gets every write that its owner has seen complete. */
    COMPLETE_VIEW
  }

  default boolean diskKeeps(DiskGuarantee guarantee) {
    return true;
  }

  /** Whether a client ignores an answer that it has received before. */
  default boolean clientsDiscardRepeats() {
    return true;
  }

  /** Whether a live replica's regular question contains the claim that it has won. */
  default boolean repeatsWonClaims() {
    return true;
  }

  /** Whether the arbiter answers a winner that asks again that it has won. */
  default boolean retriedClaimWins() {
    return true;
  }
}
