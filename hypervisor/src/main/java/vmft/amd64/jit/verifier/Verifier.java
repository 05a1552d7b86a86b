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
   * @param places the positions of its instructions
   * @param shapes their hashes when they were checked, without the parts that links change
   */
  private record Piece(int end, int[] places, int[] shapes) {}

  /** The pieces by their first position. */
  private final TreeMap<Integer, Piece> pieces = new TreeMap<>();

  /** The positions at which instructions start. */
  private final BitSet starts = new BitSet();

  /** The positions at which a jump has replaced other instructions. */
  private final BitSet redirected = new BitSet();

  /**
   * The positions of code that uses windows. Its stack pointer has another form, so no jump may
   * enter or leave it.
   */
  private final BitSet withWindows = new BitSet();

  private final InstructionInfoFactory infos = new InstructionInfoFactory();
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
    List<Instruction> instructions = decode(code, start, end);
    Map.Entry<Integer, Piece> previous = pieces.lowerEntry(start);
    if (previous != null && previous.getValue().end > start) { // its last jump has been replaced
      Piece old = previous.getValue();
      int kept = old.places.length - 1;
      if (old.places[kept] != start || withWindows.get(start) != usesWindows) {
        throw new Rejection(instructions.get(0), "does not continue the code before it");
      }
      pieces.put(previous.getKey(), new Piece(start, Arrays.copyOf(old.places, kept), old.shapes));
    }
    int[] places = instructions.stream().mapToInt(it -> (int) it.getIP()).toArray();
    starts.clear(start, end);
    Arrays.stream(places).forEach(starts::set);
    withWindows.set(start, end, usesWindows);
    if (stubsEnd == 0) {
      stubsEnd = end;
    } else {
      new Rules(instructions, marks, usesWindows, stubsEnd, infos).check();
      pieces.put(
          start, new Piece(end, places, instructions.stream().mapToInt(Verifier::shape).toArray()));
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

  private static int shape(Instruction i) {
    boolean isLink = i.getOp0Kind() == OpKind.NEAR_BRANCH64 || Rules.comparesWithCodePage(i);
    return isLink ? i.getCode() : i.hashCode();
  }

  private void checkAgain(ByteBuffer code, Piece piece) {
    for (int k = 0; k < piece.places.length; k++) {
      int at = piece.places[k];
      if (!starts.get(at)) {
        continue;
      }
      Instruction now = decoder(code, at, piece.end).decode();
      if (now.isJccNear() && !marks.guarded.get(at) && shape(now) != piece.shapes[k]) {
        now.negateConditionCode(); // an inverted branch, on which no check rests
      }
      if (redirected.get(at) ? !now.isJmpNear() : shape(now) != piece.shapes[k]) {
        throw new Rejection(now, "has changed");
      }
      if (marks.accesses.get(at) && !marks.caught.get(at)) {
        throw new Rejection(now, "has no exit for a fault");
      }
      if (now.getOp0Kind() == OpKind.NEAR_BRANCH64) {
        checkTarget(now, now.getNearBranch64(), code.capacity());
      }
    }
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

  private static Decoder decoder(ByteBuffer code, int start, int end) {
    ByteBuffer bytes = code.duplicate().limit(end).position(start);
    Decoder decoder =
        new Decoder(
            64,
            new CodeReader() {
              @Override
              public int readByte() {
                return bytes.hasRemaining() ? bytes.get() & 0xff : -1;
              }
            });
    decoder.setIP(start);
    return decoder;
  }

  private static List<Instruction> decode(ByteBuffer code, int start, int end) {
    Decoder decoder = decoder(code, start, end);
    List<Instruction> instructions = new ArrayList<>();
    while (decoder.getIP() < end) {
      instructions.add(decoder.decode());
    }
    return instructions;
  }
}
