package vmft.sim.volume;

import static vmft.sim.volume.SimCopy.BLOCK;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import vmft.disk.CopyOrder;
import vmft.sim.FaultyFile;
import vmft.sim.SimRandom;
import vmft.volume.CheckedImage;
import vmft.volume.CheckedSource;
import vmft.volume.CopySource;
import vmft.volume.DamageException;
import vmft.volume.ImageCopy;
import vmft.volume.Layout;
import vmft.volume.OtherCopies;
import vmft.volume.Revision;

/**
 * A model of two replicas, as far as their volumes go. The backup repeats the guest's requests
 * later. A replica whose request fails leaves the machine to the other one.
 */
final class VolumePair {
  /**
   * A request of the guest.
   *
   * @param data null for a read; a flush has none and no length
   */
  record Request(int offset, int length, byte[] data) {
    static final Request FLUSH = new Request(0, 0, new byte[0]);

    @Override
    public String toString() {
      return length == 0
          ? "flush"
          : (data == null ? "read" : "write") + " of " + length + " bytes at " + offset;
    }
  }

  /** Something that may write to the files, but not for the guest. */
  @FunctionalInterface
  interface Upkeep {
    void run() throws IOException;
  }

  private final Layout layout;
  private final BlockChecker checker;
  private final SimRandom random;
  private final VolumeBug bug;
  private final Consumer<String> story;

  /** The copy from which the machine runs or would start. */
  SimCopy live;

  SimCopy other;

  /** Whether the machine could start from the other copy. */
  boolean otherIsCurrent;

  private final Deque<Request> log = new ArrayDeque<>();

  /** The copying for a join, or null unless the other copy is joining. */
  private ImageCopy join;

  private CopyOrder order;
  private final List<Integer> copying = new ArrayList<>();

  VolumePair(
      List<SimCopy> copies,
      Layout layout,
      BlockChecker checker,
      SimRandom random,
      VolumeBug bug,
      Consumer<String> story) {
    this.live = copies.get(0);
    this.other = copies.get(1);
    this.layout = layout;
    this.checker = checker;
    this.random = random;
    this.bug = bug;
    this.story = story;
  }

  boolean runs() {
    return live.checked != null;
  }

  boolean isProtected() {
    return runs() && other.checked != null && otherIsCurrent;
  }

  private void open(SimCopy copy) throws IOException {
    SimCopy partner = copy == live ? other : live;
    copy.open((range, taker) -> {
      if (partner.hasPower) {
        var _ = taker.test(partner.image.copy(range.offset(), range.length()));
      }
      return partner.hasPower;
    });
  }

  /** The machine starts from a current copy. An operator accepts one that is partly restored. */
  void start() throws IOException {
    if (otherIsCurrent
        && !other.hasTableFromThePast()
        && (live.hasTableFromThePast() || random.chance(50))) {
      swap();
    }
    otherIsCurrent = false;
    story.accept("the machine starts on " + live);
    checker.onStart(live);
    open(live);
    live.hashAll();
  }

  private void swap() {
    SimCopy next = other;
    other = live;
    live = next;
  }

  // ---- requests --------------------------------------------------------------------------------

  void request(Request request) throws IOException {
    attempt(request, true);
  }

  private void attempt(Request request, boolean first) throws IOException {
    story.accept(live + ": " + request);
    try {
      carryOut(live, request);
      if (other.checked != null) {
        log.add(request);
      }
    } catch (DamageException e) {
      story.accept("%s: %s".formatted(live, e.getMessage()));
      if (!e.isEverywhere() && handOver()) {
        request(request);
      } else if (!e.isEverywhere() && first) {
        attempt(request, false);
      } else if (join == null || log.isEmpty()) { // else the block may still be on its way
        checker.onError(live, request.offset, request.length);
      }
    }
  }

  private void carryOut(SimCopy copy, Request request) throws IOException {
    CheckedImage image = copy.checked;
    if (request.length == 0) {
      image.flush();
    } else if (request.data == null) {
      ByteBuffer found = ByteBuffer.allocate(request.length);
      guarded(() -> {
        if (!image.readAtOnce(request.offset, found)) {
          image.read(request.offset, found);
        }
      });
      if (copy == live || otherIsCurrent) {
        checker.onRead(copy, request.offset, found.array());
      }
    } else {
      write(copy, request);
    }
  }

  private void write(SimCopy copy, Request request) throws IOException {
    copy.coolings = 0;
    byte[] before = copy.image.copy(0, layout.bytes());
    ByteBuffer data = ByteBuffer.wrap(request.data);
    try {
      if (data.equals(ByteBuffer.allocate(request.length))) {
        copy.checked.writeZeroes(request.offset, request.length, random.chance(50));
      } else if (!copy.checked.writeAtOnce(request.offset, data)) {
        copy.checked.write(request.offset, data);
      }
    } catch (SimCopy.Killed e) {
      copy.onInterrupted(request.offset, request.data, before);
      throw e;
    }
    copy.onWritten(request.offset, request.data);
  }

  /** Checks that a step overwrites no intact block. Faults that wait for a write are exempt. */
  void guarded(Upkeep step) throws IOException {
    boolean exempt =
        live.image.next != FaultyFile.Fault.NONE || other.image.next != FaultyFile.Fault.NONE;
    BitSet before = exempt ? new BitSet() : checker.intact(live);
    // The backup is about to write these itself.
    log.forEach(it -> before.clear(it.offset / BLOCK, (it.offset + it.length + BLOCK - 1) / BLOCK));
    step.run();
    checker.onCopied(live, before);
  }

  /** The backup repeats one request, or copies one region. Returns false if it has no work. */
  boolean advanceBackup() throws IOException {
    if (!copying.isEmpty() && (log.isEmpty() || random.chance(50) || !isCopied(log.peek()))) {
      int region = copying.remove(random.below(copying.size()));
      other.coolings = 0;
      guarded(() -> join.copy(layout.rangeOf(region)));
      order.onCopied(region);
    } else if (!log.isEmpty()) {
      repeat();
    } else if (join != null) {
      becomeCurrent();
    } else {
      return false;
    }
    return true;
  }

  private boolean isCopied(Request request) {
    boolean[] copied = {false};
    order.await(request.offset, request.length, () -> copied[0] = true);
    return copied[0];
  }

  private void repeat() throws IOException {
    try {
      carryOut(other, log.peek());
      log.remove();
    } catch (DamageException e) {
      story.accept("%s halts: %s".formatted(other, e.getMessage()));
      SimCopy backup = other;
      dropBackup();
      backup.close();
    }
  }

  void catchUp() throws IOException {
    while (join == null && advanceBackup()) {}
  }

  // ---- changes of the pair ---------------------------------------------------------------------

  void beginJoin() throws IOException {
    story.accept(other + " joins");
    open(other);
    copying.clear();
    order = new CopyOrder(layout.bytes(), layout.regionBytes(), copying::add);
    join = new ImageCopy(other.checked, source(), other);
    join.findEqual(order::skip);
    order.begin();
  }

  private CopySource source() throws IOException {
    CopySource source = new CheckedSource(live.checked);
    if (bug != VolumeBug.SOURCE_DOES_NOT_VERIFY) {
      return source;
    }
    long key = ByteBuffer.wrap(source.summaries(0)).getLong();
    FaultyFile scratch = new FaultyFile((int) layout.tableBytes(), at -> 512, random, () -> {});
    CheckedImage.Parts raw =
        new CheckedImage.Parts(
            layout, live.image, scratch, OtherCopies.NONE, CheckedImage.Observer.NONE);
    return new CopySource() {
      @Override
      public byte[] summaries(int first) throws IOException {
        return rehashed().summaries(first);
      }

      @Override
      public byte[] differences(long same, long first, byte[] checksums) throws IOException {
        return rehashed().differences(same, first, checksums);
      }

      private CopySource rehashed() throws IOException {
        return new CheckedSource(CheckedImage.open(raw, Revision.FRESH, () -> key));
      }
    };
  }

  private void becomeCurrent() throws IOException {
    other.checked.flush();
    other.written = live.written.clone();
    checker.onJoined(other);
    story.accept(other + " is current");
    join = null;
    otherIsCurrent = true;
  }

  private void dropBackup() {
    log.clear();
    copying.clear();
    join = null;
    otherIsCurrent = false;
  }

  /** Returns whether the backup has taken over. */
  boolean handOver() throws IOException {
    catchUp();
    if (!isProtected()) {
      return false;
    }
    story.accept(live + " hands over");
    swap();
    dropBackup();
    other.close();
    return true;
  }

  void stop() throws IOException {
    catchUp();
    story.accept("the machine stops");
    boolean current = isProtected();
    dropBackup();
    if (other.checked != null) {
      other.close();
    }
    otherIsCurrent = current;
    live.close();
  }

  /** The copy's process has ended, and its disk may have lost its power. */
  void onDeath(SimCopy dead) throws IOException {
    if (dead == other) {
      boolean current = otherIsCurrent && !runs();
      dropBackup();
      otherIsCurrent = current;
    } else if (other.checked != null && otherIsCurrent) {
      story.accept(other + " takes over");
      List<Request> rest = List.copyOf(log);
      swap();
      dropBackup();
      for (Request request : rest) {
        request(request);
      }
    } else if (other.checked != null) {
      dropBackup();
      other.close();
    }
  }

  /** Both copies stay current, although the backup's lacks the last requests. */
  void onBlackout() {
    boolean current = otherIsCurrent;
    dropBackup();
    otherIsCurrent = current;
  }
}
