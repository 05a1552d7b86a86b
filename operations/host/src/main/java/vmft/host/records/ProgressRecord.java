package vmft.host.records;

import java.util.Optional;

/**
 * What a host has last said about its store of a machine, or about its volume if no store counts.
 *
 * @param life see {@link Blueprint#life}
 * @param has what the files say
 * @param reached the most that they have ever said
 * @param term the newest one at that time
 * @param ended whether no replica of that term runs on the host, so that the copy gets no further
 * @param version counts the records of that host from 1
 */
public record ProgressRecord(
    Copy copy,
    String life,
    Progress has,
    Progress reached,
    long term,
    boolean ended,
    long version) {

  String text() {
    return Fields.of("progress")
        .put("copy", copy)
        .put("life", life)
        .put("has", has)
        .put("reached", reached)
        .put("term", term)
        .put("ended", ended)
        .toString();
  }

  static Optional<ProgressRecord> parse(String text, long version) {
    Fields fields = Fields.parse(text);
    return Copy.parse(fields.get("copy"))
        .map(copy ->
            new ProgressRecord(
                copy,
                fields.get("life"),
                Progress.parse(fields.get("has")),
                Progress.parse(fields.get("reached")),
                fields.number("term"),
                fields.flag("ended"),
                version));
  }
}
