package vmft.amd64.jit.verifier;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.amd64.jit.memory.Context;

class VerifierTest {
  private static final int START = 16;

  /** rorx eax,esi,8; and eax,mask; sub rsi,[rbp+rax+tlb]; cmp rsi,4088; ja; add rsi,[rbp+rax+…] */
  private static final String CHECK =
      "c4e37bf0c608 25f0ff0700 482bb405%08x 4881fef80f0000 0f8700000000 4803b405%08x";

  /** rorx rsi,rbx,32; movzx esi,si; mov rsi,[rbp+rsi*8+deltas]; 17 bytes */
  private static final String LOOK_UP =
      HexFormat.of().formatHex(assemble("c4e3fbf0f320 0fb7f6 488bb4f5%08x", Context.DELTAS));

  private final ByteBuffer code = ByteBuffer.allocate(4096).order(ByteOrder.LITTLE_ENDIAN);
  private final Verifier verifier = new Verifier();
  private boolean usesWindows;

  /** Bytes from hexadecimal digits, with a little-endian word for each {@code %08x}. */
  private static byte[] assemble(String digits, int... words) {
    Object[] reversed = IntStream.of(words).map(Integer::reverseBytes).boxed().toArray();
    return HexFormat.of().parseHex(digits.formatted(reversed).replace(" ", ""));
  }

  private static String check(int tlb) {
    return HexFormat.of().formatHex(assemble(CHECK, tlb, tlb + Long.BYTES));
  }

  /** Writes a piece that ends with a return. READ and WRITE check eight bytes in their TLB. */
  private void write(String digits) {
    code.put(0, assemble("cc c3"));
    verifier.written(code, 0, 2, false);
    byte[] bytes =
        assemble(
            digits
                    .replace("LOOK_UP", LOOK_UP)
                    .replace("DELTAS", "%08x".formatted(Integer.reverseBytes(Context.DELTAS)))
                    .replace("READ", check(Context.READ_TLB))
                    .replace("WRITE", check(Context.WRITE_TLB))
                + "c3");
    code.put(START, bytes);
    for (int at = START; at < START + bytes.length; at++) {
      if (code.getShort(at) == (short) 0x870f) { // the jump of a check leads to the stub
        code.putInt(at + 2, 1 - (at + 6));
      }
    }
    verifier.written(code, START, START + bytes.length, usesWindows);
  }

  private void verify(String digits) {
    write(digits);
    verifier.clearing(code);
  }

  @ParameterizedTest
  @CsvSource({
    "load, READ 488b0e",
    "store, WRITE 48890e",
    "register of the guest, 488b45c0",
    "count, 4d8d7fff 4983ef05",
    "division, 4839f2 73fb 498bc1 48f7f6",
    "bit within its operand, WRITE 83e03f 480fab06",
    "aligned exchange, 40f6c607 75fa WRITE 48870e",
    "jump through the jump cache, c1e811 48034578 ff64c500"
  })
  void acceptsConfinedCode(String what, String digits) {
    verify(digits);
  }

  @ParameterizedTest
  @CsvSource({
    "syscall, 0f05, is not on the list",
    "rdtsc, 0f31, is not on the list",
    "ldmxcsr, 0fae5528, is not on the list",
    "std, fd, is not on the list",
    "push, 50, is not on the list",
    "AVX-512, 62f17c4858c0, is not on the list",
    "lock, WRITE f048010e, has a prefix",
    "fs, READ 64488b0e, has a prefix",
    "write to rbp, 4889c5, uses a reserved register",
    "read of rbp, 488d4d00, uses a reserved register",
    "write to rsp, 4883c408, uses a reserved register",
    "write to r15, 4989c7, uses a reserved register",
    "write to a segment, 8ee0, uses a reserved register",
    "address of the code, 488d0d00000000, uses the host's rip",
    "jump through a register, ffe1, uses the host's rip",
    "jump through a field, ff6528, has an unconfined operand",
    "address of RAM, READ 4889f1, shows an address of the host",
    "register of the guest as base, 488b0b, has an unconfined operand",
    "the host's stack, 488b0c24, uses a reserved register",
    "no check, 488b0e, has no check of the TLB",
    "displacement after the check, READ 488b4e08, has no check of the TLB",
    "change after the check, READ 488b75c0 488b0e, has no check of the TLB",
    "store after a check for loads, READ 48890e, exceeds its check of the TLB",
    "16 bytes after a check for 8, READ 0f1006, exceeds its check of the TLB",
    "exchange without alignment, WRITE 48870e, may be misaligned",
    "bit in any place, WRITE 480fab0e, may reach a bit outside its operand",
    "the host's stack pointer, 488b4d38, uses no permitted field",
    "write to a code page's address, 48898d00100400, uses no permitted field",
    "address of the jump cache, c1e811 48034578 4889c1, uses no permitted field",
    "jump beyond the jump cache, c1e810 48034578 ff64c500, uses no permitted field",
    "jump beside the jump cache, c1e811 ff64c500, leaves its table",
    "jump past a hash, 7403 c1e811 48034578 ff64c500, bypasses a check",
    "unbounded index, 488b8c0500040000, leaves its table",
    "division without a guard, 498bc1 48f7f6, has no guard",
    "signed division with the unsigned guard, 4839f2 73fb 498bc1 48f7fe, has no guard",
    "x87 without the guest's state, d9e8, uses the host's x87 unit",
    "x87 with a loan for MMX, 488b4530 4883b8b804000001 72f0 d9e8, uses the host's x87 unit",
    "jump into an instruction, 7401 b80f050000, leads to no instruction",
    "jump out of the code, e900000100, leads to no instruction",
    "jump into a check, 7406 READ 488b0e, bypasses a check",
    "jump past a check, 7428 READ 488b0e, bypasses a check",
    "open end, b0, runs off the end"
  })
  void rejectsPlantedCode(String what, String digits, String reason) {
    assertThatThrownBy(() -> verify(digits))
        .isInstanceOf(Verifier.Rejection.class)
        .hasMessageEndingWith(reason);
  }

  /** {@code mov rax} with a constant announces the exit for the access at that position. */
  @ParameterizedTest
  @CsvSource({
    "load, LOOK_UP 488b4c3308 48b82100000000000000",
    "load after a shift, c4e2d3f7f3 488bb4f5DELTAS 488b4c3308 48b81d00000000000000",
    "pointer, LOOK_UP 488d341e 488b4e08 48b82500000000000000",
    "push, 49894af8 4d8d52f8 48b81000000000000000",
    "the guest's stack pointer, 488b4550 4a8d0410",
    "another stack, 4c8bd1 e8e9ffffff"
  })
  void acceptsConfinedAccessesToWindows(String what, String digits) {
    usesWindows = true;
    verify(digits);
  }

  @ParameterizedTest
  @CsvSource({
    "no exit, LOOK_UP 488b4c3308, has no exit for a fault",
    "delta of another register, LOOK_UP 488b4c3108, has an unconfined operand",
    "change after the look-up, LOOK_UP 4883c308 488b4c3308, has an unconfined operand",
    "scaled delta, LOOK_UP 488b4c7308, has an unconfined operand",
    "shift by another count, c4e2f3f7f3 488bb4f5DELTAS, has an unconfined operand",
    "index without a bound, c4e3fbf0f320 488bb4f5DELTAS, has an unconfined operand",
    "far displacement, LOOK_UP 488b8c3300000040, reaches beyond the guard",
    "exchange, LOOK_UP 48870c33, must not use a window",
    "bit in any place, LOOK_UP 480fab0c33, must not use a window",
    "the delta as a value, LOOK_UP 4889f1, shows an address of the host",
    "the stack pointer as a value, 4c89d1, shows an address of the host",
    "its offset as a value, 488b4550, uses no permitted field",
    "long step of the stack, 4d8d9200001000, shows an address of the host",
    "another stack without a look-up, 4c8bd1, moves the stack pointer anywhere",
    "number as a pointer, 48894d58, uses no permitted field",
    "jump past a look-up, 7411 LOOK_UP 488b4c3308 48b82300000000000000, bypasses a check"
  })
  void rejectsPlantedAccessesToWindows(String what, String digits, String reason) {
    usesWindows = true;
    assertThatThrownBy(() -> verify(digits))
        .isInstanceOf(Verifier.Rejection.class)
        .hasMessageEndingWith(reason);
  }

  @Test
  void rejectsAccessToAWindowInCodeForTheTlb() {
    assertThatThrownBy(() -> verify("49894af8")).hasMessageEndingWith("has an unconfined operand");
  }

  @Test
  void rejectsCodeThatChangesLater() {
    write("4889c8");
    code.put(START + 2, (byte) 0xc5);
    assertThatThrownBy(() -> verifier.clearing(code)).hasMessageEndingWith("has changed");
  }

  @Test
  void acceptsInvertedBranch() {
    write("0f8400000000");
    code.put(START + 1, (byte) 0x85);
    verifier.clearing(code);
  }

  @Test
  void rejectsInvertedBranchOfACheck() {
    write("READ 488b0e");
    code.put(START + check(Context.READ_TLB).indexOf("0f87") / 2 + 1, (byte) 0x86);
    assertThatThrownBy(() -> verifier.clearing(code)).hasMessageEndingWith("has changed");
  }

  @Test
  void rejectsCheckWithAnotherMask() {
    assertThatThrownBy(() -> verify(check(Context.READ_TLB).replace("25f0ff0700", "25f0ff0f00")))
        .hasMessageEndingWith("leaves its table");
  }

  @Test
  void rejectsLinkThatIsPatchedIntoACheck() {
    write("e900000000 READ 488b0e");
    code.put(START + 1, (byte) 6);
    assertThatThrownBy(() -> verifier.clearing(code)).hasMessageEndingWith("bypasses a check");
  }
}
