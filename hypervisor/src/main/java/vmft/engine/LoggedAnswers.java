package vmft.engine;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import vmft.engine.Answers.Kind;

/**
 * The answers from the log that wait for the guest, and the time that it has seen. They lie in one
 * buffer, so that generated code can take a reading of the clock by itself. Constants are offsets
 * of longs in that buffer.
 */
public final class LoggedAnswers {
  /** The offset of the next entry. */
  public static final int HEAD = 0;

  public static final int LAST_TICKS = 8;

  /** What the guest has added to the ticks by setting its clock. */
  public static final int TIME_OFFSET = 16;

  /**
   * The offset of an entry's key. The key is the count for a reading of the clock, and negative for
   * anything else.
   */
  public static final int KEY = 0;

  public static final int VALUE = 8;
  public static final int ENTRY_BYTES = 16;

  private static final int FIRST = 32;

  private final ByteBuffer bytes;
  private final int capacity;

  /** The offset of the entry that marks the end. */
  private int tail;

  /**
   * @param bytes zeros, as many as {@link #bytesFor} says
   */
  LoggedAnswers(int capacity, ByteBuffer bytes) {
    this.capacity = capacity;
    this.bytes = bytes.order(ByteOrder.LITTLE_ENDIAN);
    clear();
  }

  /** Room for twice the capacity, so that entries seldom have to move. */
  public static int bytesFor(int capacity) {
    return FIRST + (2 * capacity + 1) * ENTRY_BYTES;
  }

  long get(int field) {
    return bytes.getLong(field);
  }

  void set(int field, long value) {
    bytes.putLong(field, value);
  }

  private int head() {
    return (int) get(HEAD);
  }

  int size() {
    return (tail - head()) / ENTRY_BYTES;
  }

  void clear() {
    set(HEAD, FIRST);
    endAt(FIRST);
  }

  private void endAt(int entry) {
    tail = entry;
    set(tail + KEY, -1);
  }

  /** Returns false if it is full. */
  boolean add(Kind kind, long count, long value) {
    if (size() == capacity) {
      return false;
    }
    int head = head();
    if (head - FIRST >= tail - head) { // moves no more than has been taken
      for (int at = head; at < tail; at += Long.BYTES) {
        set(FIRST + at - head, get(at));
      }
      set(HEAD, FIRST);
      tail -= head - FIRST;
    }
    set(tail + KEY, kind == Kind.CLOCK ? count : ~count);
    set(tail + VALUE, value);
    endAt(tail + ENTRY_BYTES);
    return true;
  }

  // These require an entry

  Kind nextKind() {
    return get(head() + KEY) >= 0 ? Kind.CLOCK : Kind.SEED;
  }

  long nextCount() {
    long key = get(head() + KEY);
    return key >= 0 ? key : ~key;
  }

  /** Returns its value. */
  long remove() {
    int head = head();
    set(HEAD, (long) head + ENTRY_BYTES);
    return get(head + VALUE);
  }
}
