package vmft.machine;

import vmft.device.Words;

/**
 * The kinds of processors, with what released formats say about their boards. The architecture is
 * part of a machine's identity, and never changes.
 */
public enum Architecture {
  /** The device tree lies at the top of RAM. The engine computes offsets in RAM with 32 bits. */
  RISCV64("riscv-virt-", 9, 5, 0x8000_0000L, 64 << 10, 4 << 10),

  AMD64("amd64-microvm-", 1, 1, 0, 0, 64 << 10);

  private final String boardPrefix;

  /**
   * The version of the board, whichever engine runs it. Increment the number in each release that
   * changes what a guest can notice or what a snapshot contains.
   */
  private final int board;

  /** The oldest version whose snapshots this one can continue. */
  final int oldestSavedBoard;

  private final long ramBase;

  /** Bytes at the top of RAM that a guest image may not fill. */
  final int reservedBytes;

  public final int maxMemoryMiB;

  Architecture(
      String boardPrefix,
      int board,
      int oldestSavedBoard,
      long ramBase,
      int reservedBytes,
      int maxMemoryMiB) {
    this.boardPrefix = boardPrefix;
    // Tests of upgrades pretend to be a later release.
    this.board = board + Integer.getInteger("vmft.later", 0);
    this.oldestSavedBoard = oldestSavedBoard;
    this.ramBase = ramBase;
    this.reservedBytes = reservedBytes;
    this.maxMemoryMiB = maxMemoryMiB;
  }

  /**
   * @param word as on the command line
   * @throws IllegalArgumentException with a message for the user
   */
  public static Architecture of(String word) {
    return Words.parse("architecture", Architecture.class, word);
  }

  /** The architecture of a board's name in any version. Releases before 1.2 knew only one. */
  static Architecture ofBoard(String name) {
    for (Architecture each : values()) {
      if (name.startsWith(each.boardPrefix)) {
        return each;
      }
    }
    return RISCV64;
  }

  /** Physical address of the first byte of RAM. */
  public long ramBase() {
    return ramBase;
  }

  int board() {
    return board;
  }

  String boardName() {
    return boardName(board);
  }

  String boardName(int version) {
    return boardPrefix + version;
  }

  /** Returns the architecture's name, as Docker and Debian spell it. */
  @Override
  public String toString() {
    return Words.of(this);
  }
}
