package vmft.store.linux;

import java.util.concurrent.ThreadFactory;
import vmft.core.Daemon;
import vmft.linux.Libc;

/** Threads that leave the processors to those for which clients wait. */
public final class Background {
  private Background() {}

  /**
   * Makes the daemon threads of an executor. Java's own priorities have no effect on Linux.
   *
   * @param nicer as for nice(1): at 5, a thread gets a third of another one's time, and at 10 a
   *     ninth
   */
  public static ThreadFactory threads(String name, int nicer) {
    return task ->
        Daemon.threads(name)
            .newThread(() -> {
              Libc.NICE.call(nicer); // on Linux, only this thread
              task.run();
            });
  }
}
