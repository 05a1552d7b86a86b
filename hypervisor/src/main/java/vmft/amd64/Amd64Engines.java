package vmft.amd64;

import vmft.engine.CpuEngine;
import vmft.machine.Board;

/**
 * Creates the harts and RAM of an amd64 machine, and thereby chooses the board.
 *
 * <p>Entering the handler of an exception or interrupt counts as one instruction. So does each part
 * of a {@code rep} instruction; a part ends where a pointer leaves its page.
 *
 * <p>An engine stops only in these places: after a call, a return, an indirect jump, {@code
 * syscall} or {@code sysret}; after any other instruction if the next one is not further on in the
 * same page; at the start of a handler; and after an instruction that asks for attention, halts or
 * pauses.
 */
public interface Amd64Engines extends Board.Factory {
  /**
   * Creates an engine with its harts and RAM.
   *
   * @param ramBytes a multiple of the page size. RAM starts at address 0, and is full of zeros
   * @return an engine at count 0, which replays answers until {@link CpuEngine#answerLive}
   */
  CpuEngine<Amd64State> create(long ramBytes, int harts, Amd64Bus bus);

  @Override
  default Board<?> create(Board.Parts parts) {
    return new Amd64Board(parts, this);
  }
}
