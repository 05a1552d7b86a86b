package vmft.host.volume;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import vmft.volume.CheckedImage;

/**
 * The result of one step of a scrub.
 *
 * @param next the region with which it continues
 * @param regions of the volume; 0 if that has no checksums yet
 * @param damaged how many blocks or files of this step stay damaged
 */
public record Scrubbed(int next, int regions, long damaged) {
  public static final Scrubbed NO_CHECKSUMS = new Scrubbed(0, 0, 0);

  /** Short enough for an operator who watches, and for a machine that wants to start. */
  private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Scrubs regions from this one on, for about a second. */
  public static Scrubbed from(int first, CheckedImage image, Pace pace) throws IOException {
    if (first <= 0) {
      image.scrubTable();
    }
    long end = System.nanoTime() + STEP_NANOS;
    int regions = image.layout().regions();
    int next = Math.max(0, first);
    long damaged = 0;
    for (; next < regions && System.nanoTime() < end; next++) {
      if (!image.isEmpty(next)) {
        damaged += image.scrub(next);
        pace.after(image.layout().regionBytes());
      }
    }
    return new Scrubbed(next, regions, damaged);
  }

  public boolean isLast() {
    return next >= regions;
  }
}
