package vmft.api;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * A machine that runs on the caller's thread, and only while a method runs it.
 *
 * <pre>{@code
 * try (VirtualMachine vm = VirtualMachine.of(Path.of("hello.elf")).start()) {
 *   vm.runUntil("hello: done", Duration.ofSeconds(1));
 * }
 * }</pre>
 *
 * <p>All durations are guest time. Unless the machine has {@linkplain MachineBuilder#realTime real
 * time}, that is virtual: an instruction takes 2 ns, and the time in which the guest waits is
 * skipped. So equal calls give equal runs.
 *
 * <p>Each method that runs the guest has a limit. It also ends with a {@link MachineException} if
 * its thread is interrupted, or a {@link Device} fails.
 */
public interface VirtualMachine extends MachineView, AutoCloseable {
  /**
   * Describes a new machine.
   *
   * @param guest a Linux {@code Image}, an ELF file, a flat binary, or a folder with a {@code
   *     guest.properties}
   * @return a builder with the guest's own settings
   */
  static MachineBuilder of(Path guest) {
    return Implementations.of(MachineBuilder.class).guest(guest);
  }

  /**
   * Describes the machine in a snapshot or a trace.
   *
   * @param file written by this library or by the {@code vmft} command
   * @return a loader that can restore or replay the file
   */
  static MachineLoader from(Path file) {
    return Implementations.of(MachineLoader.class).file(file);
  }

  /**
   * Runs until the guest has printed a text. The search starts after the previous match.
   *
   * @param text to find on the console; not empty
   * @param limit longest time to run
   * @return what the guest has printed after the previous match, up to the end of this one
   * @throws MachineException if the text does not come; the message has the guest's last lines
   */
  String runUntil(String text, Duration limit);

  /**
   * Runs until the guest powers off.
   *
   * @param limit longest time to run
   * @return the guest's exit code
   * @throws MachineException if the guest crashes, stays on, or was stopped by {@link #powerOff}
   */
  int runUntilOff(Duration limit);

  /**
   * Runs to an instruction count. The machine stops at the first possible place from there on, at
   * most 2048 instructions later.
   *
   * @param count instructions since power-on
   * @param limit longest time to run
   * @return why the machine has stopped
   */
  Stop runTo(long count, Duration limit);

  /**
   * Lets time pass, also for a guest that is idle.
   *
   * @param time how long to run; at most a century passes
   * @return {@link Stop#TIME_PASSED}, unless the machine is off
   */
  Stop runFor(Duration time);

  /**
   * Types at the console. The guest gets the text when it runs. Wait for a prompt first, because a
   * guest may drop input while it sets up its UART.
   *
   * @param text sent as UTF-8; {@code \n} ends a line
   * @throws IllegalStateException if more than 64 KiB would wait for the guest
   */
  void type(String text);

  /**
   * Returns the console output since this object was created.
   *
   * @return the output as UTF-8; of a long one, at least the last 4 MiB
   */
  String console();

  /**
   * Sends a frame to the network card, whose address is 52:54:00:12:34:56 unless a snapshot has
   * another. The guest gets the frame when it runs and has a buffer for it.
   *
   * @param frame an Ethernet frame without its checksum
   * @throws IllegalArgumentException if no frame has this length
   * @throws IllegalStateException if more than 4096 frames or 6 MiB would wait for the guest
   */
  void sendFrame(byte[] frame);

  /**
   * Takes the oldest frame that the guest has sent. If there is none, runs until there is one. At
   * most 4096 frames wait to be taken; the machine drops further ones, as a network would.
   *
   * @param limit longest time to run; zero to take only a frame that is waiting
   * @return the frame; empty if the limit has passed, or the guest is idle or off
   */
  Optional<byte[]> receiveFrame(Duration limit);

  /**
   * Saves the machine for {@link MachineLoader#restore} and {@code vmft run --from}. The machine
   * can run on. Input that the guest has not taken yet is not saved.
   *
   * @param file replaced if it is a snapshot or empty; of a symbolic link, the link is replaced
   * @throws MachineException if the file cannot be written, has other content, or belongs to the
   *     guest or to a recording that goes on
   * @throws IllegalStateException if the machine is off
   */
  void snapshot(Path file);

  /**
   * Records a trace from now on, for {@link MachineLoader#replay} and {@code vmft replay}. Unless
   * the machine is at power-on, this also writes a snapshot: the trace's name with {@code .vm}.
   *
   * @param trace replaced if it is a trace or empty. The snapshot replaces only that trace's own
   * @throws MachineException if a file cannot be written, has other content, or belongs to the
   *     guest or to a recording that goes on
   * @throws IllegalStateException if the machine is off or records already
   */
  void record(Path trace);

  /**
   * Completes the trace, if the machine records one. After a {@link Device} has failed, the trace
   * ends before the failure, and is not {@linkplain Replay#isComplete complete}.
   *
   * @throws MachineException if the trace could not be written
   */
  void stopRecording();

  /**
   * Switches the machine off, if it is on. Its registers and memory stay readable. The exit code is
   * then 0, which says nothing about the guest.
   */
  void powerOff();

  /**
   * Completes the trace, if there is one, and frees the guest's memory. Afterwards, methods other
   * than this one and {@link #console} throw {@link IllegalStateException}.
   *
   * @throws MachineException if the trace could not be written
   */
  @Override
  void close();
}
