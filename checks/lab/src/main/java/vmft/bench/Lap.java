package vmft.bench;

import java.util.function.ToLongFunction;

/**
 * The cost of a phase of a guest's work, or absolute readings to subtract.
 *
 * @param wallNanos elapsed time
 * @param cpuNanos CPU time of the thread that runs the guest; the fairer number on a busy machine
 * @param processNanos CPU time of its whole process
 * @param logBytes growth of the log; 0 without one
 */
record Lap(long wallNanos, long cpuNanos, long processNanos, long logBytes) {
  Lap minus(Lap start) {
    return new Lap(
        wallNanos - start.wallNanos,
        cpuNanos - start.cpuNanos,
        processNanos - start.processNanos,
        logBytes - start.logBytes);
  }

  /** One of its times, relative to that of another lap. */
  double over(Lap reference, ToLongFunction<Lap> time) {
    return (double) time.applyAsLong(this) / time.applyAsLong(reference);
  }

  double logMbitPerSecond() {
    return logBytes * 8e3 / wallNanos;
  }

  double mibPerSecond(double mib) {
    return mib * 1e9 / wallNanos;
  }
}
