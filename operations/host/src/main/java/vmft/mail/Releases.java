package vmft.mail;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.VmftException;

/**
 * The history of a volume; see {@code guest-images/runtime/programs/releases.h}.
 *
 * @param current the number of the release that should run
 * @param kept the oldest first
 */
public record Releases(long current, List<Entry> kept) {
  private static final Pattern LINE =
      Pattern.compile(
          "(\\d{1,9}) (\\d{1,9}) (untried|worked|failed) (\\w{1,64})\\|([\\w ]*)\\|([^|]*)\\|(\\S*)");

  /** What has become of a release. */
  public enum Outcome {
    UNTRIED,
    WORKED,
    FAILED
  }

  /**
   * One release.
   *
   * @param minutes since 1970, when it came; 0 if that is unknown
   * @param digest equal for releases that run the same
   * @param bootFacts what only a boot changes
   * @param note the word that a command has left about it; may be empty
   */
  public record Entry(
      long number,
      long minutes,
      Outcome outcome,
      String digest,
      Set<String> parts,
      Map<String, String> bootFacts,
      String note) {
    public boolean hasWorked() {
      return outcome == Outcome.WORKED;
    }
  }

  /** Skips lines that it does not understand. */
  public static Releases parse(long current, Stream<String> lines) {
    return new Releases(
        current,
        lines
            .map(LINE::matcher)
            .filter(Matcher::matches)
            .map(it ->
                new Entry(
                    Long.parseLong(it.group(1)),
                    Long.parseLong(it.group(2)),
                    Outcome.valueOf(it.group(3).toUpperCase(Locale.ROOT)),
                    it.group(4),
                    Stream.of(it.group(5).split(" "))
                        .filter(key -> !key.isEmpty())
                        .collect(Collectors.toSet()),
                    GuestReleases.pairs(Stream.of(it.group(6).split(" ")), "="),
                    it.group(7)))
            .toList());
  }

  /** The newest first. */
  public List<Entry> worked() {
    return kept.reversed().stream().filter(Entry::hasWorked).toList();
  }

  /**
   * Returns where a rollback goes. After an update that has not worked, that is the release before
   * it, even if that runs again. So {@code up || rollback} never goes too far.
   *
   * @param to the number that the operator has named
   * @throws VmftException if there is no such release
   */
  public Entry rollbackTarget(String machine, Optional<Long> to) {
    if (to.isPresent()) {
      return worked().stream()
          .filter(it -> it.number == to.get())
          .findFirst()
          .orElseThrow(() ->
              VmftException.badInput(
                  "%s keeps no release %d that has worked; choose one of: %s",
                  machine,
                  to.get(),
                  worked().stream()
                      .map(it -> Long.toString(it.number))
                      .collect(Collectors.joining(", "))));
    }
    return worked().stream()
        .filter(it -> !kept.getLast().hasWorked() || !it.digest.equals(kept.getLast().digest))
        .findFirst()
        .orElseThrow(() ->
            VmftException.badInput(
                "%s keeps no other release that has worked; use up with the options of one",
                machine));
  }

  /** The releases that may go to make room, the oldest first. */
  public List<Entry> dispensable() {
    Optional<Entry> good = worked().stream().findFirst();
    return kept.stream()
        .filter(it ->
            it.number != current && !it.equals(kept.getLast()) && !good.equals(Optional.of(it)))
        .toList();
  }
}
