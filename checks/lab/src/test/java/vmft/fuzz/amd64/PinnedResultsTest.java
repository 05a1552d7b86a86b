package vmft.fuzz.amd64;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.info.OpCodeInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import vmft.amd64.Amd64State;
import vmft.amd64.Reg;
import vmft.amd64.jit.Amd64Engine;
import vmft.amd64.jit.Amd64Engine.Tuning;
import vmft.amd64.jit.codegen.HostModel;
import vmft.amd64.jit.isa.X87;
import vmft.amd64.jit.verifier.Iced;
import vmft.core.Processor;

/**
 * Each instruction of ring 3 has a fixed checksum for fixed operands and states, so hosts that pass
 * agree with each other. The fuzzer cannot show that, because it compares a processor with itself.
 *
 * <p>A change to the fuzzer's random choices changes the checksums. Then copy the lines from {@code
 * target/pinned-*.txt}, on a host that has passed before.
 */
@Tag("slow")
@EnabledOnOs(architectures = "amd64")
class PinnedResultsTest {
  private static final Tuning IN_WINDOWS = Tuning.USUAL.withCode(16 << 20).eager();
  private static final int ENCODINGS = 8;
  private static final int STATES = 6;

  /** x87 has far more states that matter: its stack, masks, rounding, precision and codes. */
  private static final int X87_STATES = 120;

  private static final int ERROR_SUMMARY = 0x8080;

  /** Where two operands and a mask must all be special, as for the denormal that AMD underflows. */
  private static final BitSet REDUCTIONS = Iced.named(Mnemonic.class, "FSCALE FPREM1?");

  /** Stops after which a program has ended, also with faults and with repeated strings. */
  private static final int MAX_STOPS = 20;

  @Test
  void integerAndVectorInstructionsHaveTheirChecksums() throws IOException {
    assertThat(differences("others", code -> !isX87(code), IN_WINDOWS)).isEmpty();
  }

  /** Only AMD's processors have confirmed these checksums, so Intel's report what differs. */
  @Test
  void x87InstructionsHaveTheirChecksums() throws IOException {
    List<String> differences = differences("x87", PinnedResultsTest::isX87, IN_WINDOWS);
    assumeTrue(
        differences.isEmpty() || Processor.name().contains("AMD"),
        () -> Processor.name() + " differs from AMD's processors; please report: " + differences);
    assertThat(differences).isEmpty();
  }

  @Test
  void plantedDifferenceIsNamed() throws IOException {
    IntPredicate some = code -> Code.mnemonic(code) == Mnemonic.FCOMI || code == Code.FSQRT;
    assertThat(checksums(some, IN_WINDOWS.on(HostModel.FAULTY_X87)))
        .filteredOn(Set.copyOf(checksums(some, IN_WINDOWS))::contains)
        .singleElement()
        .asString()
        .endsWith("FSQRT");
  }

  private static boolean isX87(int code) {
    return Arrays.binarySearch(Model.X87, code) >= 0;
  }

  private static List<String> differences(String group, IntPredicate codes, Tuning tuning)
      throws IOException {
    String file = "pinned-" + group + ".txt";
    List<String> found = checksums(codes, tuning);
    Files.write(Path.of("target", file), found, US_ASCII);
    Set<String> pinned = Set.copyOf(Files.readAllLines(Path.of("src/test/resources", file)));
    assertThat(found).hasSameSizeAs(pinned);
    return found.stream().filter(line -> !pinned.contains(line)).toList();
  }

  /** A line for each form of an instruction. The host never executes jumps as they are. */
  private static List<String> checksums(IntPredicate codes, Tuning tuning) {
    try (Amd64Engine engine = Variants.create(tuning)) {
      return IntStream.of(Model.USER)
          .filter(codes.and(code -> Code.flowControl(code) == FlowControl.NEXT))
          .mapToObj(code -> line(Code.toOpCode(code), engine))
          .toList();
    }
  }

  private static String line(OpCodeInfo form, Amd64Engine engine) {
    String name = form.toOpCodeString() + ": " + form.toInstructionString();
    RandomValues values = new RandomValues(name.hashCode());
    Image image = new Image(values);
    RandomCode code = new RandomCode(values, new Operands(values));
    CRC32 sum = new CRC32();
    int[] starts = new int[ENCODINGS + 1];
    starts[0] = Image.CODE;
    for (int i = 0; i < ENCODINGS; i++) {
      starts[i + 1] = append(image, starts[i], code.draw(form.getCode(), starts[i]));
    }
    engine.memory().write(0, image.ram, 0, Image.BYTES);
    int states = isX87(form.getCode()) ? X87_STATES : STATES;
    states *= REDUCTIONS.get(form.getMnemonic()) ? 20 : 1;
    for (int round = 0; round < ENCODINGS * states; round++) {
      engine.importState(start(values, starts[round % ENCODINGS]));
      int end = starts[round % ENCODINGS + 1] - 2;
      for (int stops = 0; stops < MAX_STOPS && engine.exportState().pc() != end; stops++) {
        engine.run(engine.count() + 1);
      }
      sum.update(engine.exportState().toBytes());
      sum.update(engine.memory().view().slice(Image.DATA - Image.BASE, Image.DATA_BYTES));
      sum.update(engine.memory().view().slice(Image.physical(Image.CHECKSUM), Long.BYTES));
    }
    return HexFormat.of().toHexDigits((int) sum.getValue()) + " " + name;
  }

  /** Writes instructions, and a jump to itself. Returns the address after that. */
  private static int append(Image image, int start, List<byte[]> pieces) {
    int pc = start;
    for (byte[] piece : pieces) {
      image.put(pc, piece);
      image.put(Image.resumption(pc), Short.BYTES, pc + piece.length - Image.CODE);
      pc += piece.length;
    }
    image.put(pc, Image.assemble("ebfe"));
    return pc + 2;
  }

  /** Some states have an exception of x87 pending, or any registers empty. */
  private static Amd64State start(RandomValues values, int pc) {
    Amd64State start = Image.start(values, pc);
    if (!values.oneIn(4)) {
      return start;
    }
    long control = values.bits() & X87.CONTROL_BITS | X87.CONTROL_SET;
    long status =
        values.bits() & ~ERROR_SUMMARY & 0xffff & (values.oneIn(3) ? -1 : ~X87.EXCEPTIONS);
    return start
        .with(Reg.FCW, control)
        .with(Reg.FSW, (status & ~control & X87.EXCEPTIONS) == 0 ? status : status | ERROR_SUMMARY)
        .with(Reg.FTW, values.below(256));
  }

  private record Operands(RandomValues values) implements RandomCode.Places {
    @Override
    public long operand() {
      return Image.operand(values);
    }

    @Override
    public long target(long end, boolean isShort) {
      return end;
    }
  }
}
