package vmft.api;

/**
 * A machine that repeats a trace; see {@link MachineLoader#replay}. It compares every output and
 * the digests of its state with the recording. The end of the trace limits each run.
 */
public interface Replay extends MachineView, AutoCloseable {
  /**
   * Replays to an instruction count, as {@link VirtualMachine#runTo} runs to it. A replay never
   * goes back: for a count in the past, it stays where it is.
   *
   * @param count instructions since power-on
   * @return false if a complete trace ends before
   * @throws MachineException if the machine differs from the recording, the trace is damaged, it
   *     ends before the count and is not {@linkplain #isComplete complete}, a device fails, or the
   *     thread is interrupted
   */
  boolean runTo(long count);

  /**
   * Replays the rest of the trace.
   *
   * @throws MachineException as {@link #runTo}
   */
  void runToEnd();

  /**
   * Tells whether the recording has ended in order. If not, the trace replays as far as it goes,
   * and a run beyond that throws. The machine and its console stay readable.
   *
   * @return false if the file is cut off, was still being recorded when this replay opened it, or
   *     was ended by a failure, such as that of a {@link Device}
   */
  boolean isComplete();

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
