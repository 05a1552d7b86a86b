package vmft.amd64.jit.verifier;

import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.dec.CodeReader;
import com.github.icedland.iced.x86.dec.Decoder;
import com.github.icedland.iced.x86.info.InstructionInfoFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import vmft.amd64.jit.codegen.CodeListener;

/**
 * Checks that generated code cannot leave the guest's sandbox, as NaCl's verifier does. It shares
 * only the layout of the {@link Context} with the generator.
 *
 * <p>{@link Rules} checks each piece of code before it runs. Links change code later, so before it
 * is dropped, the verifier checks that nothing else has changed, and where all jumps lead. The
 * stubs are trusted, as are the tables that Java fills, and the places where Java enters.
 */
public final class Verifier implements CodeListener {
  private static final int JUMP_BYTES = 5;

  /** What is known about places in the code. */
  static final class Marks {
    /**
     * The positions between a check and the instruction that relies on it. No jump may land there.
     */
    final BitSet guarded = new BitSet();

    /** The positions of accesses to windows. */
    final BitSet accesses = new BitSet();

    /** The positions that have an exit for a fault. */
    final BitSet caught = new BitSet();
  }

  /**
   * One piece of checked code.
   *
   * @param places the positions of its instructions, and then that of its end
   * @param bytes its code when it was checked
   */
  private record Piece(int[] places, byte[] bytes) {
    int end() {
      return places[places.length - 1];
    }
  }

  /** The pieces by their first position. */
  private final TreeMap<Integer, Piece> pieces = new TreeMap<>();

  /** The positions at which instructions start. */
  private final BitSet starts = new BitSet();

  /** The positions of jumps and calls with a fixed target. */
  private final BitSet branches = new BitSet();

  /** The positions at which a jump has replaced other instructions. */
  private final BitSet redirected = new BitSet();

  /**
   * The positions of code that uses windows. Its stack pointer has another form, so no jump may
   * enter or leave it.
   */
  private final BitSet withWindows = new BitSet();

  private final InstructionInfoFactory infos = new InstructionInfoFactory();

  /** What {@link #decoder} reads. A new decoder costs more than several instructions. */
  private ByteBuffer input = ByteBuffer.allocate(0);

  private final Decoder decoder =
      new Decoder(
          64,
          new CodeReader() {
            @Override
            public int readByte() {
              return input.hasRemaining() ? input.get() & 0xff : -1;
            }
          });

  private Marks marks = new Marks();
  private int stubsEnd;

  /** Generated code has broken a rule. */
  public static final class Rejection extends RuntimeException {
    private static final long serialVersionUID = 1;

    Rejection(Instruction instruction, String reason) {
      super(
          "verifier: '%s' at 0x%x %s"
              .formatted(Iced.text(instruction), instruction.getIP(), reason));
    }
  }

  @Override
  public void written(ByteBuffer code, int start, int end, boolean usesWindows) {
    if (start == end) {
      return;
    }
    byte[] bytes = bytes(code, start, end);
    List<Instruction> instructions = new ArrayList<>();
    for (int at = start; at < end; at = (int) decoder.getIP()) {
      instructions.add(decode(bytes, start, at));
    }
    Map.Entry<Integer, Piece> previous = pieces.lowerEntry(start);
    if (previous != null && previous.getValue().end() > start) { // its last jump has been replaced
      Piece old = previous.getValue();
      int kept = old.places.length - 1;
      if (old.places[kept - 1] != start || withWindows.get(start) != usesWindows) {
        throw new Rejection(instructions.get(0), "does not continue the code before it");
      }
      pieces.put(previous.getKey(), new Piece(Arrays.copyOf(old.places, kept), old.bytes));
    }
    int[] places = new int[instructions.size() + 1];
    starts.clear(start, end);
    for (int k = 0; k < instructions.size(); k++) {
      places[k] = (int) instructions.get(k).getIP();
      starts.set(places[k]);
      branches.set(places[k], isBranch(instructions.get(k)));
    }
    places[instructions.size()] = end;
    withWindows.set(start, end, usesWindows);
    if (stubsEnd == 0) {
      stubsEnd = end;
    } else {
      new Rules(instructions, marks, usesWindows, stubsEnd, infos).check();
      pieces.put(start, new Piece(places, bytes));
    }
  }

  @Override
  public void redirecting(int position) {
    redirected.set(position);
    starts.clear(position + 1, position + JUMP_BYTES);
  }

  @Override
  public void clearing(ByteBuffer code) {
    try {
      pieces.values().forEach(piece -> checkAgain(code, piece));
    } finally {
      pieces.clear();
      redirected.clear();
      withWindows.clear();
      marks = new Marks();
      starts.clear(stubsEnd, Math.max(stubsEnd, starts.length()));
    }
  }

  private static boolean isBranch(Instruction i) {
    return i.getOp0Kind() == OpKind.NEAR_BRANCH64;
  }

  /** Returns a hash of an instruction, without the parts that links change. */
  private static int shape(Instruction i) {
    return isBranch(i) || Rules.comparesWithCodePage(i) ? i.getCode() : i.hashCode();
  }

  /**
   * Checks that only links have changed a piece, and where its jumps lead. It decodes as little as
   * possible, because a replica that stands still for a second loses its partner.
   */
  private void checkAgain(ByteBuffer code, Piece piece) {
    int start = piece.places[0];
    byte[] present = bytes(code, start, piece.end());
    for (int k = 0; k + 1 < piece.places.length; k++) {
      int at = piece.places[k];
      if (!starts.get(at)) {
        continue;
      }
      int from = at - start;
      int to = piece.places[k + 1] - start;
      boolean isSame = Arrays.equals(present, from, to, piece.bytes, from, to);
      boolean lacksExit = marks.accesses.get(at) && !marks.caught.get(at);
      if (isSame && !lacksExit && !branches.get(at) && !redirected.get(at)) {
        continue;
      }
      Instruction now = decode(present, start, at);
      if (redirected.get(at)
          ? !now.isJmpNear()
          : !isSame && !isLinked(decode(piece.bytes, start, at), now)) {
        throw new Rejection(now, "has changed");
      }
      if (lacksExit) {
        throw new Rejection(now, "has no exit for a fault");
      }
      if (isBranch(now)) {
        checkTarget(now, now.getNearBranch64(), code.capacity());
      }
    }
  }

  /** Whether a link explains the difference between two instructions at one place. */
  private boolean isLinked(Instruction before, Instruction now) {
    if (before.isJccNear()
        && !marks.guarded.get((int) now.getIP())
        && shape(before) != shape(now)) {
      before.negateConditionCode(); // an inverted branch, on which no check rests
    }
    return shape(before) == shape(now);
  }

  private void checkTarget(Instruction jump, long target, int codeBytes) {
    if (target <= 0 || target >= codeBytes || !starts.get((int) target)) {
      throw new Rejection(jump, "leads to no instruction");
    }
    if (marks.guarded.get((int) target)) {
      throw new Rejection(jump, "bypasses a check");
    }
    if (target >= stubsEnd
        && withWindows.get((int) target) != withWindows.get((int) jump.getIP())) {
      throw new Rejection(jump, "leads to code of another form");
    }
  }

  private static byte[] bytes(ByteBuffer code, int start, int end) {
    byte[] bytes = new byte[end - start];
    code.get(start, bytes);
    return bytes;
  }

  /** Decodes the instruction at a position of code that begins at {@code start}. */
  private Instruction decode(byte[] code, int start, int at) {
    input = ByteBuffer.wrap(code).position(at - start);
    decoder.setIP(at);
    return decoder.decode();
  }
}
