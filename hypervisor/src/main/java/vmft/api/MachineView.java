package vmft.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** The state of a stopped machine. The guest does not notice these calls. */
public interface MachineView {
  /**
   * Returns the instruction count.
   *
   * @return instructions that all harts together have retired since power-on
   */
  long count();

  /**
   * Returns guest time. A replay knows only the times that the guest has read.
   *
   * @return time since power-on
   */
  Duration time();

  /**
   * Copies the registers of all harts.
   *
   * @return the harts by number
   */
  List<Hart> harts();

  /**
   * Copies the registers of the hart whose turn it is.
   *
   * @return one of {@link #harts}
   */
  Hart hart();

  /**
   * Gives access to RAM.
   *
   * @return a view that always shows the present content
   */
  Memory memory();

  /**
   * Translates an address through a hart's page tables. Ignores permissions.
   *
   * @param hart whose mode and {@code satp} apply
   * @param address virtual
   * @return the physical address; empty unless it is mapped to RAM
   */
  OptionalLong translate(Hart hart, long address);

  /**
   * Tells whether the machine is off, and how the guest has ended.
   *
   * @return the guest's exit code, 1 after a crash, 0 after {@link VirtualMachine#powerOff}; empty
   *     while the machine is on
   */
  OptionalInt exitCode();

  /**
   * Explains a crash.
   *
   * @return one line; empty unless the guest has crashed
   */
  Optional<String> crash();

  /**
   * Computes a digest of registers, devices and memory.
   *
   * @return a text that is equal for equal states within one release of vmft
   */
  String digest();
}
