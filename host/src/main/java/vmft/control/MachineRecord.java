package vmft.control;

import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.core.MachineId;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Winner;

/**
 * What the arbiter knows of a machine: the newest term that a replica of it has won, and what that
 * replica said.
 *
 * @param term its number; 0 if the machine has never run
 * @param text a replica's unique name, usually followed by a blank and its address; or {@value
 *     #OFF}
 * @param silence since the winner has last repeated its claim
 */
public record MachineRecord(long term, String text, Duration silence) {
  public static final MachineRecord NONE = new MachineRecord(0, "", Duration.ZERO);

  /** Written after power-off, by every replica that was there. */
  public static final String OFF = "off";

  static MachineRecord of(Winner newest) {
    Claim claim = newest.claim();
    return new MachineRecord(claim.term().number(), claim.claimant(), newest.silence());
  }

  public boolean isOff() {
    return text.equals(OFF);
  }

  /** What precedes the first blank. */
  public String author() {
    return text.split(" ", 2)[0];
  }

  /** What follows the first blank; empty if there is nothing. */
  public String message() {
    int blank = text.indexOf(' ');
    return blank < 0 ? "" : text.substring(blank + 1);
  }

  /** Says that the replica at {@link #address} does not answer. */
  public String silent(String machine) {
    return "%s does NOT ANSWER. It ran at %s; the arbiter has not heard of it for %d s."
        .formatted(MachineId.displayName(machine), message(), silence.toSeconds());
  }

  /** Where the replica that runs the machine waits for others; empty if it did not say. */
  public Optional<HostAndPort> address() {
    try {
      return Optional.of(HostAndPort.parse(message()));
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // any host can write there
    }
  }
}
