package vmft.amd64.jit.codegen;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBX;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.engine.jit.platform.X86Assembler;

/** Writers that break a rule of {@link BlockWriter} fail before their code can run. */
class BlockWriterTest {
  private final Emitter e =
      new Emitter(new X86Assembler(ByteBuffer.allocateDirect(4096).order(ByteOrder.LITTLE_ENDIAN)));
  private final BlockWriter block = new BlockWriter(e, null, null, null);

  @BeforeEach
  void startBlock() {
    block.startBlock(0, new Flags(e, HostModel.REAL, false));
  }

  @Test
  void refusesExitAfterARegisterHasChanged() {
    block.mayExit();
    e.storeGuest(RBX, RAX);
    assertThatThrownBy(() -> block.exit(Exit.INTERPRET, 0)).hasMessageContaining("no register");
  }

  @Test
  void refusesExitAfterTheStackPointerHasMoved() {
    block.mayExit();
    e.moveStack(Long.BYTES);
    assertThatThrownBy(() -> block.exit(Exit.INTERPRET, 0)).hasMessageContaining("no register");
  }

  @Test
  void refusesExitThatOnlyAnEarlierInstructionHasPrepared() {
    block.mayExit();
    block.startInstruction(3);
    assertThatThrownBy(() -> block.exit(Exit.INTERPRET, 0))
        .hasMessageContainingAll("mayExit", "offset=3");
  }

  @Test
  void refusesToStartOverWithinARunOfPushes() {
    block.stackDebt = -Long.BYTES;
    assertThatThrownBy(block::mayExit).hasMessageContaining("exact stack pointer");
  }

  @Test
  void refusesAnotherPageBeforeTheColdCodeIsWritten() {
    block.later(() -> {});
    assertThatThrownBy(() -> block.begin(null, null, null)).hasMessageContaining("cold code");
  }
}
