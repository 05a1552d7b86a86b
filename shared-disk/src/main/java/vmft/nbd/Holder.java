package vmft.nbd;

import java.util.Optional;
import vmft.core.Term;

/**
 * The replica on whose behalf an export is opened for writing, and the fencing rule. An export
 * belongs to one machine and term. Opening it in a later term of that machine shuts out all earlier
 * terms permanently.
 *
 * @param term of a machine with a name of 1 to {@value #MAX_NAME} letters, digits or '-'
 * @param begins whether the machine is just starting. Only then may it take an export from another
 *     machine: one that lost its disk must never get it back through a late packet
 */
public record Holder(Term term, boolean begins) {
  public static final int MAX_NAME = 64;

  public Holder {
    if (!term.machine().name().matches("[A-Za-z0-9-]{1," + MAX_NAME + "}")) {
      throw new IllegalArgumentException(
          "machine: expected 1 to %d letters, digits or '-', found '%s'"
              .formatted(MAX_NAME, term.machine()));
    }
  }

  /** Returns this holder after its first opening. */
  public Holder begun() {
    return new Holder(term, false);
  }

  /**
   * Checks whether this holder may open an export.
   *
   * @param owner who opened the export last, if any machine ever did
   * @param inUse whether a holder that is not shut out has the export open
   * @return the reason for a refusal; empty if the holder becomes the owner
   */
  public Optional<String> refusal(Optional<Term> owner, boolean inUse) {
    if (owner.isEmpty()) {
      return Optional.empty();
    }
    Term current = owner.get();
    if (current.machine().equals(term.machine())) {
      return term.number() >= current.number()
          ? Optional.empty()
          : Optional.of(
              "expected term %d or later, found %d: another replica has taken over machine %s"
                  .formatted(current.number(), term.number(), term.machine()));
    }
    if (!begins) {
      return Optional.of(
          "the disk belongs to %s; machine %s can take it only when it starts"
              .formatted(current, term.machine()));
    }
    return inUse
        ? Optional.of("the disk belongs to %s, which is using it; stop it first".formatted(current))
        : Optional.empty();
  }
}
