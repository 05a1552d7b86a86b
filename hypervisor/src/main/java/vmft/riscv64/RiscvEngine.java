package vmft.riscv64;

import vmft.engine.CpuEngine;
import vmft.engine.EngineUnavailableException;
import vmft.engine.StopReason;
import vmft.machine.Board;

/**
 * RISC-V harts and their RAM. A trapping instruction does not retire.
 *
 * <p>The engine stops only in these places: after a jump or a return from a trap; after any other
 * instruction if the next one is not further on in the same page; and, at a count without such a
 * place, before an instruction that raises an exception. Entering the handler of an exception is
 * none of them.
 */
public interface RiscvEngine extends CpuEngine<HartState> {
  // Bits of mip, for setInterruptLines (privileged specification, section 3.1.9).
  int MSIP = 1 << 3;
  int STIP = 1 << 5;
  int MTIP = 1 << 7;
  int SEIP = 1 << 9;
  int MEIP = 1 << 11;

  /** The instruction set that all engines have in common. */
  String RV64GC = "rv64imafdc_zicntr_zicsr_zifencei_zihpm";

  /** A page has room for so many instructions. */
  long LONGEST_BLOCK = 2048;

  /** Creates the harts and RAM of a machine, and thereby chooses the board. */
  interface Factory extends Board.Factory {
    /**
     * @param ramBase physical address, page-aligned
     * @param ramBytes a multiple of the page size; RAM starts out zeroed
     * @return an engine in reset state at count 0, which replays answers until {@link #answerLive}
     */
    RiscvEngine create(long ramBase, long ramBytes, RiscvBus bus);

    @Override
    default Board<?> create(Board.Parts parts) {
      return new RiscvBoard(parts, this);
    }
  }

  @Override
  default long longestBlock() {
    return LONGEST_BLOCK;
  }

  /** The instruction set, written as in a device tree's {@code riscv,isa}. */
  String isa();

  /**
   * Removes all extensions beyond {@link #RV64GC}, so that the guest runs alike on every engine.
   * Only in reset state.
   */
  void restrictToRv64gc();

  /**
   * Adds the extensions for AES and carry-less multiplication. Only in reset state, and only if
   * {@link #isa} is more than {@link #RV64GC}.
   */
  default void addCryptography() {
    throw new IllegalStateException("no extensions: engine=" + identity());
  }

  /**
   * Sets the number of harts, which is 1 at first. They share RAM, the count and the clock. Only in
   * reset state, and before all other settings.
   */
  void setHarts(int number);

  /**
   * Sets the levels of the platform's interrupt lines: {@link #MSIP}, {@link #MTIP}, {@link #SEIP}
   * and {@link #MEIP}, plus {@link #STIP} after {@link #stopAtFirmwareCalls} and with Sstc. Leaves
   * the bits of {@code mip} that software owns alone. Bus calls may lower lines.
   */
  void setInterruptLines(int mip);

  /**
   * Sets {@link #lastClock}, and what {@code rdtime} adds to the clock since the guest has set it.
   * Also from Bus calls.
   */
  void setClock(long last, long offset);

  // Firmware outside the guest

  /**
   * Makes the caller the guest's firmware. From now on the guest runs only in supervisor and user
   * mode. An {@code ecall} from supervisor mode stops the run with {@link
   * StopReason#FIRMWARE_CALL}; any other trap to machine mode is fatal to the guest.
   */
  void stopAtFirmwareCalls();

  /** Makes each later call of semihosting stop the run with {@link StopReason#HOST_CALL}. */
  default void stopAtHostCalls() {
    throw new EngineUnavailableException(
        "engine " + identity() + ": has no semihosting; use --engine jit");
  }

  /** Reads integer registers, starting with number {@code first}, until {@code into} is full. */
  void readRegisters(int first, long[] into);

  void writeRegister(int number, long value);

  /** Sets SSIP in {@code mip}. The supervisor clears it. */
  void raiseSupervisorSoftwareInterrupt();

  /** Executes SFENCE.VMA for all addresses and address spaces. */
  void flushAddressTranslations();
}
