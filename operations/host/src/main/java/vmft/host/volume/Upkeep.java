package vmft.host.volume;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import vmft.core.Daemon;
import vmft.core.Program;
import vmft.nbd.store.FileStore;
import vmft.volume.CheckedImage;

/**
 * What a replica does for its volume in the background. One thread completes the checksums and
 * makes them durable. Another one scrubs, and retries the repairs that have failed. Neither is ever
 * interrupted, because that would close the image.
 *
 * <p>Both go on after a failure of the storage, which the guest's requests and the host report.
 */
public final class Upkeep implements AutoCloseable {
  /** A zone stays hot for one or two of these, so that a commit seldom has to heat one. */
  private static final long COOLING_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long RETRY_SECONDS = 15;

  /** Lets the repairs of one request, and of those that follow it, make one finding. */
  private static final long GATHERING_MILLIS = 500;

  /** A disk that keeps damaging blocks must not be read all the time. */
  private static final long URGENT_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final VolumeFiles files;
  private final Object inode;
  private final CheckedImage image;
  private final Scrubber scrubber;
  private final Repairs repairs;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Semaphore news = new Semaphore(0);
  private volatile long usedBytes;

  /** Whether there is a reason to scrub soon. */
  private volatile boolean suspect;

  private volatile long urgentFrom = System.nanoTime();

  private Upkeep(VolumeFiles files, Object inode, CheckedImage image, Repairs repairs) {
    this.inode = inode;
    this.files = files;
    this.image = image;
    this.scrubber = new Scrubber(image);
    this.repairs = repairs;
  }

  /**
   * Opens an image with its checksums, and starts to keep those up.
   *
   * @param file closed with the {@link #image}, or after a failure
   */
  public static Upkeep open(VolumeFiles files, FileStore file, ProgressFile progress)
      throws IOException {
    Repairs repairs = new Repairs(files.findings());
    Duration later = files.changedAfterTable();
    Upkeep upkeep = new Upkeep(files, files.inode(), files.open(file, progress, repairs), repairs);
    files.onOwned();
    // Another program may have put the image there. A replica that was killed has written it last.
    Duration explained = upkeep.image.hasUnhashedRegions() ? Duration.ofMinutes(1) : Duration.ZERO;
    upkeep.suspect = upkeep.image.hadTable() && later.compareTo(explained) > 0;
    upkeep.usedBytes = upkeep.image.usedBytes();
    repairs.tell(upkeep::onNews);
    Daemon.start("volume-checksums", upkeep::keepChecksums);
    return upkeep;
  }

  public CheckedImage image() {
    return image;
  }

  /** Returns the volume's used bytes as of some seconds ago. It never blocks. */
  public long usedBytes() {
    return usedBytes;
  }

  private void onNews() {
    suspect = true;
    news.release();
  }

  private void keepChecksums() {
    long end;
    do {
      end = System.nanoTime() + COOLING_NANOS;
      try {
        image.cool();
        while (System.nanoTime() < end && image.hashNext()) {}
        usedBytes = image.usedBytes();
      } catch (IOException e) {
        // the zones stay hot
      }
    } while (!awaitClose(end - System.nanoTime()));
  }

  private boolean awaitClose(long nanos) {
    try {
      return closed.await(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      return true;
    }
  }

  /** Starts to scrub, once the image is a whole copy. */
  public void onCurrent() {
    Daemon.start("volume-scrub", this::keepBlocks);
  }

  private void keepBlocks() {
    try {
      while (!awaitClose(TimeUnit.MILLISECONDS.toNanos(GATHERING_MILLIS))) {
        news.drainPermits();
        try {
          scrubIfDue();
          retryRepairs();
        } catch (IOException e) {
          // the next turn begins anew
        }
        repairs.report(image);
        var _ = news.tryAcquire(RETRY_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      // the process ends
    }
  }

  private boolean isUrgent() {
    return suspect && System.nanoTime() - urgentFrom >= 0;
  }

  private void scrubIfDue() throws IOException {
    if (!isUrgent() && !files.scrubMark().isDue()) {
      return;
    }
    Scrubbed step = new Scrubbed(0, 1, 0);
    while (!step.isLast()) {
      repairs.report(image);
      step = scrubber.step(step.next(), isUrgent() ? Pace.URGENT : Pace.SLOW);
    }
    onScrubbed();
  }

  private void onScrubbed() throws IOException {
    if (isUrgent()) {
      urgentFrom = System.nanoTime() + URGENT_PAUSE_NANOS;
    }
    suspect = false;
    files.scrubMark().renew();
  }

  /** Another host may have returned. If it lacks the first blocks, the next turn takes others. */
  private void retryRepairs() throws IOException {
    List<Integer> regions = image.damagedRegions();
    int start = (int) Math.floorMod(System.nanoTime(), (long) Math.max(1, regions.size()));
    for (int i = 0; i < regions.size(); i++) {
      if (image.scrub(regions.get((start + i) % regions.size())) > 0) {
        return;
      }
    }
  }

  /** One step of a scrub that an operator has asked for. */
  public Scrubbed verify(int firstRegion) throws IOException {
    if (Files.notExists(files.image()) || !files.inode().equals(inode)) {
      throw new IOException(
          Program.named(
                  "%s was deleted or replaced while its replica uses it. Make a backup with ./vmft disk copy; then stop the machine, and verify it again")
              .formatted(files.image()));
    }
    Scrubbed step = scrubber.step(firstRegion, Pace.FULL);
    repairs.report(image);
    if (step.isLast()) {
      onScrubbed();
    }
    return step;
  }

  /** Makes all completed writes and their checksums durable, and closes the image. */
  @Override
  public void close() throws IOException {
    closed.countDown();
    news.release();
    try {
      image.close();
    } finally {
      repairs.report(image);
    }
  }
}
