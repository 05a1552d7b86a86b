package vmft.machine;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import vmft.core.Note;
import vmft.device.Device.OutputSink;
import vmft.device.RealTimeClock;
import vmft.device.disk.DiskImage;
import vmft.engine.CpuState;
import vmft.engine.StopReason;
import vmft.image.GuestImage;

/**
 * What an architecture supplies to a {@link Machine}: its harts, interrupt controllers, timers and
 * firmware, wired to the {@link Devices} that all machines have.
 *
 * @param <S> the registers of one hart
 */
public interface Board<S extends CpuState> {
  /**
   * What a board is built from.
   *
   * @param disk content of the image disk; null without one
   * @param plugs one for each of {@link MachineConfig#devices}
   * @param notes takes remarks for the operator
   */
  record Parts(
      MachineConfig config,
      GuestImage image,
      DiskImage disk,
      List<PlatformBus.Plug> plugs,
      OutputSink outputs,
      Consumer<Note> notes) {}

  /** Creates boards with one kind of engine. */
  @FunctionalInterface
  interface Factory {
    /** Returns a board in reset state, with empty RAM. */
    Board<?> create(Parts parts);
  }

  Harts<S> harts();

  Devices devices();

  RealTimeClock clock();

  /** Loads the guest and starts the harts. RAM must be zero. The instruction count continues. */
  void boot();

  /** What the guest learns about the machine: a device tree, or ACPI tables. */
  byte[] description();

  /** Answers the {@link StopReason#FIRMWARE_CALL} or {@link StopReason#HOST_CALL} of a hart. */
  default void answerCall(StopReason call) {
    throw new IllegalStateException("board: expected no call, found " + call);
  }

  /** Asks the guest to shut down. A board without such a button ignores it. */
  default void pressPowerButton() {}

  /** Passes the levels of the interrupt lines on to the harts. */
  void updateInterrupts();

  /** Guest time at which the next timer or alarm expires; negative if none will. */
  long timerDeadline();

  /** Applies the event that guest time has reached the deadline. */
  void expireTimers();

  /** Resets the devices, and leaves all interrupt lines low. */
  void reset();

  /**
   * Reads what {@link CpuState#toBytes} returned.
   *
   * @throws IllegalArgumentException with one line if no hart of this board can have that state
   */
  S readState(ByteBuffer in);

  /** The states of harts and devices have been replaced, so the harts need their lines again. */
  void onRestored();

  /** Gives a hart the registers that a debugger has chosen. */
  default void edit(int hart, S state) {
    harts().edit(hart, state);
  }
}
