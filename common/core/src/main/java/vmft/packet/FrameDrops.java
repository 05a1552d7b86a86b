package vmft.packet;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.core.Note;

/**
 * Tells the operator about dropped frames: the first, the tenth, the hundredth, and so on. Bugs are
 * counted separately, so that ordinary drops never hide the first one. Thread-safe.
 */
public final class FrameDrops {
  private final String direction;
  private final Consumer<Note> notes;
  private final AtomicLong drops = new AtomicLong();
  private final AtomicLong bugs = new AtomicLong();

  private FrameDrops(String direction, Consumer<Note> notes) {
    this.direction = direction;
    this.notes = notes;
  }

  public static FrameDrops forGuest(Consumer<Note> notes) {
    return new FrameDrops("for", notes);
  }

  public static FrameDrops fromGuest(Consumer<Note> notes) {
    return new FrameDrops("from", notes);
  }

  /**
   * @param reason a format for the values
   */
  public void add(String reason, Object... values) {
    report(drops.incrementAndGet(), reason, values);
  }

  /**
   * Does work on one frame. A bug in it drops that frame, because the same frame would end the
   * backup after its takeover.
   *
   * <p>Replicas stay equal only if the work precedes the frame's log entry, follows its release, or
   * is a pure function of the frame. Errors of the JVM depend on the host, so they pass.
   *
   * @return empty if the frame is dropped
   */
  public <T> Optional<T> guard(Supplier<T> work) {
    try {
      return Optional.of(work.get());
    } catch (RuntimeException | AssertionError e) {
      String place = e.getStackTrace().length == 0 ? "" : " at " + e.getStackTrace()[0];
      report(
          bugs.incrementAndGet(),
          "%s%s. This is a bug in vmft",
          e.toString().replace('\n', ' '),
          place);
      return Optional.empty();
    }
  }

  private void report(long total, String reason, Object... values) {
    long rest = total;
    while (rest % 10 == 0) {
      rest /= 10;
    }
    if (rest == 1) {
      String text = "dropped a frame %s the guest (%d so far): ".formatted(direction, total);
      notes.accept(new Note(Note.Kind.FRAME_DROPPED, text + reason.formatted(values)));
    }
  }
}
