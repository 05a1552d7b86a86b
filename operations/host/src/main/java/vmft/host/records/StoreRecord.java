package vmft.host.records;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a host has last said about its store of a machine. Without such a record, a store that a
 * claim names is {@link State#KEPT}.
 *
 * @param store its host and its id
 * @param why it is not kept, in one line; else empty
 * @param version counts the records of that host from 1
 */
public record StoreRecord(Copy store, State state, String why, long version) {
  /** A record has room for 255 bytes, with the name of the host. */
  private static final int MAX_WHY = 140;

  /** What has become of the store. */
  public enum State {
    /** The store has the log of every output that has left. */
    KEPT,
    /**
     * The store's disk was full or slow, and outputs have left without it. It must not be
     * recovered.
     */
    LAPSED,
    /** A recovery has failed. Its host tries again, in case an operator has helped. */
    UNUSABLE
  }

  public StoreRecord {
    why = why.replace(';', ',').replaceAll("[^ -~]", "?");
    why = why.substring(0, Math.min(why.length(), MAX_WHY));
  }

  String text() {
    return Fields.of(state.name().toLowerCase(Locale.ROOT))
        .put("store", store)
        .put("why", why)
        .toString();
  }

  /** An unknown state counts as lapsed. */
  static Optional<StoreRecord> parse(String text, long version) {
    Fields fields = Fields.parse(text);
    State state =
        Stream.of(State.values())
            .filter(it -> it.name().equalsIgnoreCase(fields.word()))
            .findFirst()
            .orElse(State.LAPSED);
    return Copy.parse(fields.get("store"))
        .map(store -> new StoreRecord(store, state, fields.get("why"), version));
  }
}
