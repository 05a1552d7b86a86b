package vmft.machine;

import java.util.OptionalLong;

/** What a debugger sees of the devices. Nothing here has an effect on them. */
public final class DeviceView {
  private final Board board;

  DeviceView(Board board) {
    this.board = board;
  }

  /** A byte of a register; empty if there is none, or if reading it would change something. */
  public OptionalLong byteAt(long physical) {
    int size = MemoryMap.UART.contains(physical) ? 1 : 4;
    OptionalLong register = board.peek(physical & -size, size);
    return register.isEmpty()
        ? register
        : OptionalLong.of(register.getAsLong() >>> 8 * (physical & size - 1) & 0xff);
  }

  /** What the guest has last seen of {@code mtime} and {@code time}. */
  public long time() {
    return board.clint.lastTime();
  }

  /** Content of {@code stimecmp}. */
  public long supervisorTimer(int hart) {
    return board.clint.supervisorTimer(hart);
  }

  /** What the guest has written to the UART, which still collects it for one output. */
  public byte[] unsentConsole() {
    return board.uart.unsent();
  }
}
