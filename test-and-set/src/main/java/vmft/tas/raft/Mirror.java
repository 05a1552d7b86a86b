package vmft.tas.raft;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.raft.Command.MalformedCommandException;

/**
 * A client's copy of a range of the leader's {@link TermTable}, so that a read transfers only what
 * has changed. Immutable. Times are those of the leader's clock. Big-endian:
 *
 * <pre>
 * question:  first name | end name | table i64 | revision of claims i64 | revision of times i64
 * answer:    table i64 | revision i64 | now i64 | count u16 | count × (time i64 | length u16 | claim)
 *            | if that is all: size of the range u16 | to the end: position u16 | time i64
 * </pre>
 *
 * @param complete false if the last answer had no room for all changes
 */
public record Mirror(
    Question next, NavigableMap<String, Heard> claims, long now, boolean complete) {
  /** The most claims in one answer, of up to 520 bytes each. */
  static final int MAX_CLAIMS = 1000;

  private static final int TIME_BYTES = Short.BYTES + Long.BYTES;

  /**
   * Asks for the changes in a range.
   *
   * @param end exclusive
   * @param table in which the revisions count. Any other table answers with the whole range.
   * @param claimsSince the client has all claims up to this revision
   * @param timesSince the client knows of all repetitions up to this revision
   */
  public record Question(String from, String end, long table, long claimsSince, long timesSince) {
    byte[] encode() {
      ByteBuffer out = ByteBuffer.allocate(2 * (1 + Command.MAX_NAME_BYTES) + 3 * Long.BYTES);
      Command.putName(out, "machine", from, 0);
      Command.putName(out, "machine", end, 0);
      out.putLong(table).putLong(claimsSince).putLong(timesSince);
      return Arrays.copyOf(out.array(), out.position());
    }

    static Question decode(ByteBuffer in) throws MalformedCommandException {
      try {
        String from = Command.getName(in, "machine", 0);
        String end = Command.getName(in, "machine", 0);
        if (from.compareTo(end) > 0) {
          throw new MalformedCommandException("expected a range that ends after its beginning");
        }
        return new Question(from, end, in.getLong(), in.getLong(), in.getLong());
      } catch (BufferUnderflowException e) {
        throw new MalformedCommandException("expected a range, a table and two revisions");
      }
    }

    /** Returns this question as the table with this id understands it. */
    Question in(long id) {
      return id == table ? this : new Question(from, end, id, 0, 0);
    }
  }

  /** A won claim, and when it was last made or repeated. */
  public record Heard(Claim claim, long nanos) {}

  /** When the claim at a position of the range was repeated. */
  record Repetition(int position, long nanos) {}

  /** Returns the mirror of a range before its first read. */
  public static Mirror empty(String from, String end) {
    return new Mirror(new Question(from, end, 0, 0, 0), Collections.emptyNavigableMap(), 0, false);
  }

  /** An answer with the first of too many changes, up to a revision. */
  static byte[] partOfAnswer(long table, long revision, long now, List<Heard> changed) {
    byte[][] claims = new byte[changed.size()][];
    Arrays.setAll(claims, i -> TermTable.encode(List.of(changed.get(i).claim())));
    int bytes = Arrays.stream(claims).mapToInt(claim -> Long.BYTES + claim.length).sum();
    ByteBuffer out = ByteBuffer.allocate(3 * Long.BYTES + Short.BYTES + bytes);
    out.putLong(table).putLong(revision).putLong(now).putShort((short) claims.length);
    for (int i = 0; i < claims.length; i++) {
      out.putLong(changed.get(i).nanos()).put(claims[i]);
    }
    return out.array();
  }

  /** Makes a {@link #partOfAnswer} with all changes complete. */
  static byte[] wholeAnswer(byte[] part, int size, List<Repetition> repeated) {
    ByteBuffer out = ByteBuffer.allocate(part.length + Short.BYTES + repeated.size() * TIME_BYTES);
    out.put(part).putShort((short) size);
    repeated.forEach(it -> out.putShort((short) it.position()).putLong(it.nanos()));
    return out.array();
  }

  /** The copy after the answer to {@link #next}. */
  Mirror after(ByteBuffer answer) throws MalformedCommandException {
    try {
      Question asked = next.in(answer.getLong());
      long revision = answer.getLong();
      long time = answer.getLong();
      NavigableMap<String, Heard> all =
          asked.equals(next) ? new TreeMap<>(claims) : new TreeMap<>();
      for (int left = Short.toUnsignedInt(answer.getShort()); left > 0; left--) {
        long nanos = answer.getLong();
        Claim claim = TermTable.decodeClaim(answer);
        all.put(claim.term().machine().name(), new Heard(claim, nanos));
      }
      boolean isAll = answer.hasRemaining();
      if (isAll) {
        repeat(all, answer);
      } else if (revision <= asked.claimsSince() || all.size() > TermTable.MAX_MACHINES) {
        throw new MalformedCommandException("expected answers that come to an end");
      }
      long times = isAll ? revision : asked.timesSince();
      return new Mirror(
          new Question(next.from(), next.end(), asked.table(), revision, times), all, time, isAll);
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new MalformedCommandException("expected whole changes of known claims");
    }
  }

  private static void repeat(NavigableMap<String, Heard> all, ByteBuffer in)
      throws MalformedCommandException {
    int size = Short.toUnsignedInt(in.getShort());
    if (size != all.size()) {
      throw new MalformedCommandException(
          "expected a range of " + all.size() + " claims, found " + size);
    }
    List<Heard> byPosition = new ArrayList<>(all.values());
    while (in.hasRemaining()) {
      Claim claim = byPosition.get(Short.toUnsignedInt(in.getShort())).claim();
      all.put(claim.term().machine().name(), new Heard(claim, in.getLong()));
    }
  }

  /**
   * Reads from a table in this process, for measurements.
   *
   * @param sizes receives the bytes of each answer
   */
  public Mirror follow(TermTable table, IntConsumer sizes) {
    byte[] answer = table.changes(next);
    sizes.accept(answer.length);
    try {
      Mirror newer = after(ByteBuffer.wrap(answer));
      return newer.complete ? newer : newer.follow(table, sizes);
    } catch (MalformedCommandException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the winners as of the last answer, sorted by name. */
  List<Winner> winners() {
    return claims.values().stream()
        .map(it ->
            new Winner(
                it.claim(), Duration.ofSeconds(TimeUnit.NANOSECONDS.toSeconds(now - it.nanos()))))
        .toList();
  }
}
