package vmft.host.records;

import java.time.Duration;

/**
 * When the hosts archive a machine. It has no secret, because witnesses store it, too.
 *
 * @param version counts changes from 1
 * @param id of the hosts' files with the repository's secrets; empty if there are no archives
 * @param era tells the machine from a removed one of its name; see {@link #eraOf}
 * @param series marks the archives that this plan may delete. A new repository begins a new one
 * @param since when the series has begun, in seconds since 1970
 * @param seconds between two archives
 * @param keep how many stay
 * @param place the repository, for people
 */
public record ArchivePlan(
    long version,
    String id,
    String era,
    String series,
    long since,
    long seconds,
    int keep,
    String place) {
  public static final ArchivePlan NONE = off(0);

  public static ArchivePlan off(long version) {
    return new ArchivePlan(version, "", "", "", 0, 0, 0, "");
  }

  /** Returns the life of the last removed machine of this name. A restore does not change that. */
  public static String eraOf(Blueprint blueprint) {
    return blueprint.formerLives().stream().findFirst().orElse("");
  }

  /** Whether this machine gets archives. */
  public boolean isFor(MachineRecord machine) {
    return !id.isEmpty() && machine.has(it -> eraOf(it).equals(era));
  }

  public TimeSpan every() {
    return new TimeSpan(Duration.ofSeconds(seconds));
  }

  String text() {
    return Fields.of("plan")
        .put("id", id)
        .put("era", era)
        .put("series", series)
        .put("since", since)
        .put("every", seconds)
        .put("keep", keep)
        .put("in", Fields.shortened(place, 100))
        .toString();
  }

  static ArchivePlan parse(String text, long version) {
    Fields fields = Fields.parse(text);
    return new ArchivePlan(
        version,
        fields.get("id"),
        fields.get("era"),
        fields.get("series"),
        fields.number("since"),
        fields.number("every"),
        (int) fields.number("keep"),
        fields.get("in"));
  }
}
