package vmft.store;

import java.util.List;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;

/** What the log files of a store consist of. */
@SuppressWarnings("ArrayRecordComponent") // never changed
public sealed interface LogRecord {
  /**
   * The first record of a file.
   *
   * @param vmft the release that has written the file
   * @param replay see {@link #replayOf}
   * @param previousBytes how much of the file before this one is log; the rest is torn
   */
  record Header(int format, String vmft, String replay, long previousBytes) implements LogRecord {
    static final int FORMAT = 1;

    /** Equal for all releases that can replay each other's log of this machine. */
    static String replayOf(MachineIdentity machine) {
      String engine = machine.engine();
      return machine.machineVersion() + "/" + engine.substring(engine.indexOf(' ') + 1);
    }
  }

  /**
   * Consecutive log entries.
   *
   * @param packed by {@link vmft.log.EntryEncoder}
   * @param horizon no later entry has a smaller count, and the machine can stop there
   * @param ticks guest time by then
   * @param millis wall clock by then, since 1970 UTC
   */
  record Entries(int count, byte[] packed, long horizon, long ticks, long millis)
      implements LogRecord {

    /**
     * @throws StoreException if they are malformed
     */
    public List<LogEntry> unpack() {
      try {
        return EntryCodec.unpack(packed, count);
      } catch (MalformedDataException e) {
        throw new StoreException("its log is damaged: " + e.getMessage(), e);
      }
    }
  }

  /**
   * What a part of the volume had before its first change since a checkpoint.
   *
   * @param checkpoint its number
   * @param data empty for zeros
   */
  record Overwritten(long checkpoint, long offset, int length, byte[] data) implements LogRecord {}

  /**
   * The log has everything that was {@link Overwritten} since this checkpoint.
   *
   * @param checkpoint its number, or {@link #NEVER}
   */
  record VolumeSince(long checkpoint) implements LogRecord {
    static final long NEVER = Long.MAX_VALUE;
  }

  /** Ends a file whose successor exists, so that a reader misses that one if it is deleted. */
  record Continued() implements LogRecord {}
}
