package vmft.api;

/**
 * A machine that repeats a trace; see {@link MachineLoader#replay}. It compares every output and
 * the digests of its state with the recording. The end of the trace limits each run.
 */
public interface Replay extends MachineView, AutoCloseable {
  /**
   * Replays to an instruction count, as {@link VirtualMachine#runTo} runs to it.
   *
   * @param count instructions since power-on
   * @return false if the trace ends before
   * @throws MachineException if the machine differs from the recording, the trace is damaged, a
   *     device fails, or the thread is interrupted
   */
  boolean runTo(long count);

  /**
   * Replays the rest of the trace.
   *
   * @throws MachineException as {@link #runTo}
   */
  void runToEnd();

  /**
   * Returns the console output that has been replayed.
   *
   * @return the output as UTF-8; of a long one, at least the last 4 MiB
   */
  String console();

  /**
   * Closes the trace and frees the guest's memory. Afterwards, methods other than this one and
   * {@link #console} throw {@link IllegalStateException}.
   */
  @Override
  void close();
}
