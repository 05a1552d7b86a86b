package vmft.amd64.jit.isa;

import java.nio.ByteBuffer;
import vmft.amd64.jit.memory.Cpu;

/** The host's processor, as the interpreter uses it. */
public interface Host {
  /**
   * Executes one instruction on the hart's registers, with its memory operand at {@link
   * Context#OPERAND}. It cannot fault, and leaves undefined flags as the host sets them.
   */
  void execute(Op op, Cpu cpu);

  /** Returns the memory of the present {@link Context}, which has the buffer for the operand. */
  ByteBuffer buffers();
}
