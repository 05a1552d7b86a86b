package vmft.host.records;

import java.time.Duration;
import java.util.stream.Stream;

/**
 * The last attempt to archive a machine. Times are seconds since 1970.
 *
 * @param version counts changes from 1, so that one host wins each attempt
 * @param series see {@link ArchivePlan#series}
 * @param host that makes the attempt, as {@link #isOf} knows it
 * @param at when the state has begun
 * @param last the moment of the newest archive; 0 without one
 * @param failure of the last attempt that has ended; or empty
 * @param silence since its host has repeated the record
 */
public record ArchiveRun(
    long version,
    State state,
    String series,
    String host,
    long at,
    long last,
    String failure,
    Duration silence) {
  public static final ArchiveRun NONE = none(0, "");

  /** How far the attempt has come. */
  public enum State {
    /** An operator wants an archive now. */
    WANTED,
    RUNNING,
    ENDED
  }

  static ArchiveRun none(long version, String series) {
    return new ArchiveRun(version, State.ENDED, series, "", 0, 0, "", Duration.ZERO);
  }

  public boolean isOf(String name) {
    return host.equals(Records.checksum(name));
  }

  /** Whether a host that is alive makes an archive. */
  public boolean isUnderWay() {
    return state == State.RUNNING && silence.compareTo(MachineRecord.LOST) < 0;
  }

  public ArchiveRun wanted(long now) {
    return new ArchiveRun(
        version + 1, State.WANTED, series, host, now, last, failure, Duration.ZERO);
  }

  public ArchiveRun begun(String by, long now) {
    return new ArchiveRun(
        version + 1,
        State.RUNNING,
        series,
        Records.checksum(by),
        now,
        last,
        failure,
        Duration.ZERO);
  }

  public ArchiveRun ended(long now, long newest, String why) {
    return new ArchiveRun(version + 1, State.ENDED, series, host, now, newest, why, Duration.ZERO);
  }

  String text() {
    return Fields.of(state.name())
        .put("series", series)
        .put("host", host)
        .put("at", at)
        .put("last", last)
        .put("why", Fields.shortened(failure, 170))
        .toString();
  }

  static ArchiveRun parse(String text, long version, Duration silence) {
    Fields fields = Fields.parse(text);
    return new ArchiveRun(
        version,
        Stream.of(State.values())
            .filter(it -> it.name().equals(fields.word()))
            .findFirst()
            .orElse(State.ENDED),
        fields.get("series"),
        fields.get("host"),
        fields.number("at"),
        fields.number("last"),
        fields.get("why"),
        silence);
  }
}
