package vmft.run;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import vmft.engine.GuestClock;
import vmft.log.LogPosition;
import vmft.machine.Machine;
import vmft.replay.DigestSchedule;
import vmft.replay.InputQueue;
import vmft.replay.Recorder;
import vmft.replay.RunLoop;

/**
 * Boots a copy of a guest that is connected to nothing, so that the JVM has compiled the engine
 * before clients wait for it.
 */
public final class Rehearsal {
  /** The longest rehearsal, which is enough for Linux to start its first processes. */
  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The rehearsal ends once the guest has been idle for this long in total. */
  private static final int MAX_IDLE_MILLIS = 300;

  /** Instructions between two checks of the clock. */
  private static final long STRETCH = 200_000;

  private Rehearsal() {}

  /**
   * @param copy switched off; useless afterwards
   */
  public static void run(Machine copy) {
    long start = System.nanoTime();
    GuestClock clock = new GuestClock(0, start);
    Recorder recorder =
        new Recorder(
            new InputQueue(),
            clock,
            byte[]::new,
            entry -> LogPosition.START,
            DigestSchedule.OFF,
            0);
    RunLoop loop = new RunLoop(copy, recorder, (output, entry) -> {});
    copy.powerOn(0);
    copy.answerLive(clock);
    int idle = 0;
    while (idle < MAX_IDLE_MILLIS && System.nanoTime() - start < MAX_NANOS && !copy.poweredOff()) {
      if (loop.turn(System.nanoTime(), copy.count() + STRETCH) == RunLoop.Turn.IDLE) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        idle++;
      }
    }
  }
}
