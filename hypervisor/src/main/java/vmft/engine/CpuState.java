package vmft.engine;

import java.util.List;
import java.util.Map;
import vmft.api.Hart;

/** The architectural state of a stopped hart, as code that knows no architecture needs it. */
public interface CpuState {
  /** The result of a translation for an address that has no physical one. */
  long UNMAPPED = -1;

  /** A century of instructions. Engines calculate with counts beyond the present one. */
  long MAX_COUNT = 1L << 62;

  /** Instructions that the machine has retired since power-on. */
  long count();

  /** Virtual address of the next instruction. */
  long pc();

  /**
   * What a virtual address means to this hart, which may lie outside RAM; or {@link #UNMAPPED}. It
   * sets no accessed bits.
   */
  long physical(long address, GuestMemory memory);

  /** Returns this state as the library shows it. */
  Hart asHart(int number);

  /** The state as snapshots and edits hold it. The board reads it. */
  byte[] toBytes();

  /** What state digests compare. */
  default byte[] fingerprint() {
    return toBytes();
  }

  /** Every register by name, in hexadecimal. */
  Map<String, String> listing();

  /** The registers that explain a crash, in a few lines. The first says where the hart stands. */
  List<String> registerDump();
}
