package vmft.engine.jit;

import java.util.Arrays;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.PerfMap;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Decides where generated code lies. The first half of the memory has what usually runs, and the
 * second half has the exits.
 *
 * <p>Blocks are appended to lanes, one for each depth of the guest's calls. So the code after a
 * call follows the call without a jump, although the callee was translated in between. The host
 * then fetches each lane in ascending order, which it can prefetch.
 */
public final class CodeSpace {
  /** A power of two. */
  public static final int LANES = 32;

  /** What a lane takes from the memory at once. */
  private static final int CHUNK = 32 << 10;

  /** The room that stays free in each half, which is more than any block or loop needs. */
  private static final int RESERVE = 1 << 19;

  /** The amount of code below which a huge page is not worth it. */
  private static final int SMALL_CODE = 128 << 10;

  private static final int JUMP_BYTES = 5;

  private final NativeMemory code;
  private final X86Assembler x;
  private final int first;
  private final PerfMap names = PerfMap.ON ? PerfMap.create() : null;
  private final Relayout relayout = new Relayout();
  public final int half;

  // These hold, for each lane, the end of its code, the end of its chunk, and whether its last jump
  // may be replaced.
  private final int[] ends = new int[LANES];
  private final int[] limits = new int[LANES];
  private final boolean[] open = new boolean[LANES];

  private int lane;
  private int chunksEnd;
  private int exitsEnd;

  // Code up to here lies in huge pages, because a Linux guest has more than the host's TLB covers
  private int hugeEnd;
  private int exitsHugeEnd;

  /**
   * @param first position of the first block
   */
  public CodeSpace(NativeMemory code, X86Assembler x, int first) {
    this.code = code;
    this.x = x;
    this.first = first;
    half = code.bytes().capacity() / 2;
    exitsHugeEnd = half;
  }

  public void clear() {
    Arrays.fill(ends, 0);
    Arrays.fill(limits, 0);
    Arrays.fill(open, false);
    chunksEnd = first;
    exitsEnd = half;
    x.position(first);
    hugeEnd = release(0, hugeEnd);
    exitsHugeEnd = release(half, exitsHugeEnd);
    if (PerfMap.ON) {
      names.clear(first, half, 2 * half);
    }
  }

  /** Returns the huge pages of a half to the host, except for the first. Returns their new end. */
  private int release(int start, int end) {
    int kept = Math.min(start + NativeMemory.HUGE_PAGE, end);
    if (kept < end) {
      code.discardCode(kept, start + half - kept);
    }
    return kept;
  }

  /** A slice has ended in the code at this position; see {@link Relayout}. */
  public boolean needsRelayout(int position) {
    return relayout.isDue(position, chunksEnd);
  }

  public boolean isFull() {
    return Math.max(chunksEnd, exitsEnd - half) > half - RESERVE;
  }

  /** Whether the jump at a site ends a lane, so that its target may replace it. */
  public boolean isOpen(int inLane, int site) {
    return open[inLane] && site + Integer.BYTES == ends[inLane];
  }

  /**
   * Moves the assembler to a place for so many bytes, and returns it.
   *
   * @param site of a jump that has to lead there, or 0. If it ends the lane, the code replaces it
   */
  public int begin(int inLane, int maxBytes, int site) {
    lane = inLane;
    boolean fits = ends[lane] + maxBytes <= limits[lane];
    boolean replaces = fits && isOpen(lane, site);
    if (replaces) {
      ends[lane] -= JUMP_BYTES;
    } else if (!fits) {
      ends[lane] = chunksEnd;
      chunksEnd += Math.max(CHUNK, maxBytes);
      limits[lane] = chunksEnd;
    }
    x.position(ends[lane]);
    if (site != 0 && !replaces) {
      x.bind(site);
    }
    return ends[lane];
  }

  /**
   * @param withOpenJump whether the code ends with a jump that its target may replace
   * @param pc the guest's address of the code, for profilers
   */
  public void end(boolean withOpenJump, long pc) {
    if (x.position() > limits[lane]) {
      throw new IllegalStateException("engine: a block is too long, pc=" + Long.toHexString(pc));
    }
    written(ends[lane], pc);
    ends[lane] = x.position();
    open[lane] = withOpenJump;
  }

  /** Moves the assembler to a place for code of any size, outside of the lanes, and returns it. */
  public int beginLoop() {
    x.position(chunksEnd);
    return chunksEnd;
  }

  public void endLoop(long pc) {
    written(chunksEnd, pc);
    chunksEnd = x.position();
  }

  private void written(int start, long pc) {
    x.flush();
    if (PerfMap.ON) {
      names.name(start, x.position(), pc);
    }
    if (exitsEnd - half > SMALL_CODE) { // a few blocks may take many chunks
      hugeEnd = inHugePages(hugeEnd, x.position());
      exitsHugeEnd = inHugePages(exitsHugeEnd, exitsEnd);
    }
  }

  private int inHugePages(int from, int to) {
    if (to <= from + SMALL_CODE) {
      return from;
    }
    code.collapse(from);
    return from + NativeMemory.HUGE_PAGE;
  }

  /** Lets the writer add code to the exits. */
  public void writeApart(Runnable writer) {
    int end = x.position();
    x.position(exitsEnd);
    writer.run();
    exitsEnd = x.position();
    x.position(end);
  }

  public void close() {
    if (PerfMap.ON) {
      names.write(code.address());
    }
  }
}
