package vmft.host.decisions;

import java.util.Collections;
import java.util.List;
import vmft.core.Program;
import vmft.tas.Reached;

/**
 * Whether a process runs on its host, or on a clone of it. Both have the same certificate and
 * files, so the other hosts decide: the host is the computer that they reach at its address.
 *
 * <p>{@code vmft host} asks again every 30 s, and stops acting only if the others reach another
 * computer. One that has met the real host does not ask to be added at a new address until it
 * restarts.
 */
public enum Identity {
  /** No other host has answered yet. Every process starts here. */
  UNCONFIRMED,
  HOST,
  /** Nobody answers at the old address. It becomes the host once the arbiter has its new one. */
  MOVED,
  /**
   * Nobody answers at the address, but the others see this computer's requests come from there. So
   * {@code vmft host} does not run here, or this is a clone behind the host's NAT.
   */
  PRESUMED,
  /** A clone of a host that is down, or a host behind a one-way link. */
  UNREACHED,
  CLONE;

  /**
   * @param answers one for each other host
   */
  public Identity after(List<Reached> answers) {
    int elsewhere = Collections.frequency(answers, Reached.ELSEWHERE);
    if (answers.isEmpty() || Collections.frequency(answers, Reached.HERE) > elsewhere) {
      return HOST;
    }
    if (elsewhere > 0) {
      return CLONE;
    }
    // A broken link takes nothing from a host, and a reboot of the host gives its clone nothing.
    if (this == HOST || this == CLONE) {
      return this;
    }
    if (answers.contains(Reached.NEW_ADDRESS)) {
      return MOVED;
    }
    if (answers.contains(Reached.SAME_SOURCE)) {
      return PRESUMED;
    }
    return answers.contains(Reached.NOBODY) ? UNREACHED : this;
  }

  /** Whether its part of the arbiter may stand for election, and ask to be added. */
  public boolean joinsArbiter() {
    return this == HOST || this == MOVED;
  }

  /**
   * Whether it may start replicas and write records.
   *
   * @param typed whether it is an operator's command, which works without {@code vmft host}
   */
  public boolean acts(boolean typed) {
    return this == HOST || (typed && this == PRESUMED);
  }

  /** One line that says why it does not act. */
  public String obstacle(String host) {
    return switch (this) {
      case HOST -> throw new IllegalStateException("the host acts: host=" + host);
      case UNCONFIRMED -> Advice.NO_MAJORITY;
      case MOVED -> "the other hosts have not added %s at its new address yet".formatted(host);
      case PRESUMED, UNREACHED ->
          Program.named(
                  "the other hosts do not reach this computer at the address of %s, so it starts nothing."
                      + " If it is a clone, switch it off. Otherwise restart ./vmft host here, and check the firewall")
              .formatted(host);
      case CLONE ->
          ("host %s exists twice: the other hosts reach another computer at its address. This clone"
                  + " starts nothing and changes nothing; switch it off")
              .formatted(host);
    };
  }
}
